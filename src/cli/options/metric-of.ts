import { type AnyWorkload, metricOfWorkload } from '../../workloads/workload.ts'
import type { AnySystem } from '../../systems/define.ts'

/** Name of what a run's evaluations measure, before it starts. */
export function metricOf(workload: AnyWorkload, system: AnySystem): string {
  if (workload.kind === 'deep') return metricOfWorkload(workload)
  return system.kind === 'deep' ? 'metric' : scoreOfStep(system)
}

/** Name of what a learning step reports: networks a loss, statistics and roles their own score. */
export function scoreOfStep(system: AnySystem): string {
  return system.kind === 'deep' ? 'loss' : system.code.metric.name
}
