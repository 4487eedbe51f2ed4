/**
 * The few training options that classical workloads and agents accept. Networks accept all of them.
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

/** Whether a workload accepts a training option, such as `until.epochs` or `globalBatchSize`. */
export function takes({ kind }: Pick<Workload, 'kind'>, option: string): boolean {
  return kind === 'deep' || (taken[kind] as readonly string[]).includes(option)
}

/** Keeps the options that a workload accepts. A comparison needs this, because it passes the same options to all workloads. */
export function ownTraining(workload: Workload, { until = {}, train = {} }: Training): Training {
  const own = (options: object, prefix: string) =>
    Object.fromEntries(Object.entries(options).filter(([name]) => takes(workload, `${prefix}${name}`)))
  return { until: own(until, 'until.'), train: own(train, '') }
}

/** @throws {ConfigError} naming the options that the workload does not accept */
export function requireTaken(workload: Workload, { until = {}, train = {} }: Training): void {
  const named = [...Object.entries(until).map(([name, value]) => [`until.${name}`, value] as const), ...Object.entries(train)]
  const foreign = named.flatMap(([name, value]) => (value === undefined || takes(workload, name) ? [] : [name]))
  if (workload.kind === 'deep' || foreign.length === 0) return
  throw new ConfigError(
    `${workload.id}: is not a network, so it does not accept ${foreign.join(', ')} — expected only ${taken[workload.kind].join(', ')}`,
  )
}
