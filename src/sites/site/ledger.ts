/** The budget of a site for differential privacy. It lasts across runs, and covers all tables, because one person may be in several. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { formatNumber } from '../../base/text/format.ts'
import { epsilonOfAll, type NoisySteps } from '../../engine/privacy/accountant.ts'
import { readChecked, writePrivate } from '../link/private-files.ts'
import { count } from '../shared/fields.ts'
import { refuseUnless, type Rules } from './rules.ts'

const ledger = v.array(v.strictObject({ noise: v.number(), sampleRate: v.number(), steps: count }))

const pathOf = (dir: string): string => join(dir, 'ledger.json')
const entriesIn = (dir: string): NoisySteps[] => (existsSync(pathOf(dir)) ? readChecked(undefined, ledger, pathOf(dir)) : [])

/** The epsilon that the site has spent so far. */
export const spentEpsilon = (dir: string, { delta }: Rules): number => epsilonOfAll(entriesIn(dir), delta)

/** @throws {Refusal} if these steps would exceed the budget */
export function requireBudget(dir: string, rules: Rules, planned: NoisySteps): void {
  if (rules.epsilon === null) return
  const after = epsilonOfAll([...entriesIn(dir), planned], rules.delta)
  const [spent, total] = [spentEpsilon(dir, rules), after].map((epsilon) => formatNumber(epsilon))
  refuseUnless(
    after <= rules.epsilon,
    `its privacy budget is ${rules.epsilon}, and the request would raise the spent epsilon from ${spent} to ${total}`,
  )
}

/** Writes steps to the disk. Call it before their result leaves the site. */
export function spend(dir: string, { noise, sampleRate, steps }: NoisySteps): void {
  const entries = entriesIn(dir)
  const same = entries.find((each) => each.noise === noise && each.sampleRate === sampleRate)
  writePrivate(pathOf(dir), [...entries.filter((each) => each !== same), { noise, sampleRate, steps: steps + (same?.steps ?? 0) }])
}
