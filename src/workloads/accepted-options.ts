/**
 * Which options of training apply to what is no network: classical learners and agents have few of them.
 * @packageDocumentation
 */
import { ConfigError } from '../errors.ts'
import type { WorkloadOptions } from './run.ts'
import type { Workload } from './workload.ts'

type Training = Pick<WorkloadOptions, 'until' | 'train'>

const taken = {
  statistic: ['until.steps', 'partition', 'checkpointEverySeconds'],
  agent: ['until.steps', 'until.metric', 'evaluateEvery', 'checkpointEverySeconds'],
} as const

/** Whether a workload has an option of training: `until.epochs`, `globalBatchSize`, … */
export function takes({ kind }: Pick<Workload, 'kind'>, option: string): boolean {
  return kind === 'deep' || (taken[kind] as readonly string[]).includes(option)
}

/** Those of the given options that a workload has: a comparison gives the same to all. */
export function ownTraining(workload: Workload, { until = {}, train = {} }: Training): Training {
  const own = (options: object, prefix: string) =>
    Object.fromEntries(Object.entries(options).filter(([name]) => takes(workload, `${prefix}${name}`)))
  return { until: own(until, 'until.'), train: own(train, '') }
}

/** @throws {ConfigError} naming the options that a workload does not have */
export function requireTaken(workload: Workload, { until = {}, train = {} }: Training): void {
  const named = [...Object.entries(until).map(([name, value]) => [`until.${name}`, value] as const), ...Object.entries(train)]
  const foreign = named.flatMap(([name, value]) => (value === undefined || takes(workload, name) ? [] : [name]))
  if (workload.kind === 'deep' || foreign.length === 0) return
  throw new ConfigError(
    `${workload.id}: is no network and has no ${foreign.join(', ')} — expected ${taken[workload.kind].join(', ')} at most`,
  )
}
