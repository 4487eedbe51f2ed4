import { withChosenWorkers } from '../launch/auto-workers.ts'
import { trainingSize } from '../../systems/job-sizes.ts'
import { prepareModelAndRows } from '../prepare/train-plan.ts'
import { givenWorkers } from '../launch/spread.ts'
import { ConfigError } from '../../base/errors.ts'
import { systems } from '../../systems/index.ts'
import type { TrainSpec } from '../options/spec.ts'
import { learnsAsOne, plan, type PlanOptions, trainsNetworks, type Way } from './plan.ts'
import { hasOpenWorkers } from '../../fabric/host-choice.ts'

/** A system, and a one-line reason for choosing it. */
export interface ChosenSystem {
  readonly system: string
  readonly reason: string
}

/**
 * Finds the fastest system that runs on the fabric and learns the same as one worker. @throws {ConfigError} if no system can train the
 * model
 */
export async function chooseSystem(given: TrainSpec, options: PlanOptions = {}): Promise<ChosenSystem> {
  const { system: _, ...rest } = given
  const spec = withChosenWorkers(rest, () => trainingSize(prepareModelAndRows(rest)))
  if (hasOpenWorkers(spec)) return { system: 'bsp', reason: 'auto: bsp, for any number of workers' }
  if ((givenWorkers(spec) ?? 1) === 1) return { system: 'solo', reason: 'auto: solo, for one worker' }
  const all = Object.values(systems)
  const { ways, leftOut } = await plan({ ...spec, systems: all.filter((each) => trainsNetworks(each) && learnsAsOne(each)) }, options)
  const [first, ...others] = ways
  if (first === undefined)
    throw new ConfigError(
      `auto: no system can train this — ${leftOut[0]?.system}: ${leftOut[0]?.reason} (tutti plan --all lists the reason for each system)`,
    )
  const times = ({ system, speedup }: Way): string => `${system} ${speedup.toPrecision(2)}`
  const beside = others.length === 0 ? '' : ` (${others.slice(0, 3).map(times).join(', ')})`
  const advice = first.speedup < 1 ? '; one worker is faster: leave workers out' : ''
  return {
    system: first.system,
    reason: `auto: ${first.system}, expected to be ${first.speedup.toPrecision(2)} times as fast as one worker${beside}${advice}`,
  }
}
