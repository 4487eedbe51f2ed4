/**
 * The runs of LeNet-5 on eight simulated workers. A synchronous system learns the same on every link, so it trains only on the slow one.
 * Elsewhere, a few steps give the price of a step.
 */
import { present } from '../../../base/present.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { networkProfiles } from '../../../fabric/link-costs.ts'
import { findSystem } from '../../../systems/index.ts'
import { type Standing, standingsOf } from '../../compare/answers/standing.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { groupCases } from '../../compare/verdict/case.ts'
import { withFinalScore } from '../final-score.ts'
import type { Results } from './experiment.ts'

export const [fast, slow, slowed] = ['network: 1 Gbit/s', 'network: 100 Mbit/s', 'straggler']
export const compressing = ['topk', 'natc', 'qsgd', 'tern', 'sign', 'pwr', 'bidir']

const target = 0.97
/** The steps between two scores. They contain whole periods of `local`. */
const period = 24
/** The last part of the group of the short runs. */
const priced = 'steps'

/** How far a run goes: through its budget, until the target, or only for the price of a step. */
const extents = {
  whole: { until: { epochs: 2 }, reach: target },
  target: { until: { epochs: 2, metric: target }, reach: target },
  price: { until: { steps: period } },
} as const
type Extent = keyof typeof extents

function casesWith({ group, faults, ...link }: Partial<CompareCase>, systems: Partial<Record<Extent, string[]>>): CompareCase[] {
  return Object.entries(systems).flatMap(([extent, ids]) => {
    const name = [group, extent === 'price' && priced].filter(Boolean).join(': ')
    const common = { workload: 'lenet-5/mnist', fabric: 'virtual', train: { costs: 'measured', evaluateEvery: period } } as const
    return ids.map((system) => ({
      ...common,
      ...link,
      ...extents[extent as Extent],
      ...(name !== '' && { group: name }),
      ...(findSystem(system).isSerial ? { workers: 1 } : { workers: 8, ...(faults && { faults }) }),
      system,
    }))
  })
}

/** Asynchronous systems cannot stop at a score. `bsp` uses its whole budget too, because its final score is compared with that of `asp`. */
export const linkCases = (): CompareCase[] => [
  ...casesWith(
    { group: '100 Mbit/s', network: networkProfiles['100mbit'] },
    { whole: ['bsp', 'asp', 'ssp'], target: [...compressing, 'solo', 'local', 'dbs', 'backup'] },
  ),
  ...casesWith(
    { group: '1 Gbit/s', network: networkProfiles.lan },
    { whole: ['asp', 'ssp'], target: ['backup'], price: ['bsp', ...compressing, 'solo', 'local', 'dbs'] },
  ),
]

/** The steps of `dbs` have no single price here, because it moves rows away from the slow worker. */
export const stragglerCases = (): CompareCase[] =>
  casesWith(
    { network: networkProfiles.lan, faults: [{ kind: 'slow', rank: -1, afterOperations: 0, factor: 3 }] },
    { whole: ['asp', 'ssp'], target: ['backup', 'dbs'], price: ['bsp', 'topk', 'natc', 'solo', 'local'] },
  )

/** The run that `short` would have become, if it had gone on like `learned`. */
function continued(short: RunRow, learned: RunRow): RunRow {
  const { id, network, faulty, slowed: delay } = short
  const stepSeconds = short.trainSeconds / short.steps
  const curve = learned.curve.map((point) => ({ ...point, time: point.step * stepSeconds }))
  return { ...learned, ...present({ id, network, faulty, slowed: delay }), curve, trainSeconds: learned.steps * stepSeconds }
}

/** The configurations of a group, including those that trained only on the slow link. */
export function standingsIn(results: Results, group: string): Standing[] {
  const runsIn = (name: string): RunRow[] =>
    results.cases.filter((of) => of.group === name).flatMap(({ cells }) => cells.flatMap(({ runs }) => runs))
  const derived = runsIn(`${group}: ${priced}`).flatMap((short) => {
    if (short.status !== 'done') return [short]
    const learned = runsIn(slow).find(({ system, seed }) => system === short.system && seed === short.seed)
    return learned ? [continued(short, learned)] : []
  })
  const all = [...runsIn(group), ...derived.map((run) => ({ ...run, group }))]
  return groupCases(all).flatMap(standingsOf).map(withFinalScore)
}
