import type { SpreadOptions } from '../../../run/options/spec.ts'

/** The options of a run that also apply to predictions. */
export const workerOptionNames = [
  'fabric',
  'workers',
  'threadsPerProcess',
  'hosts',
  'hostsFrom',
  'minWorkers',
  'restarts',
  'timeoutMs',
  'mpirunArgs',
] as const

export type WorkerOptions = Pick<SpreadOptions, (typeof workerOptionNames)[number]>
