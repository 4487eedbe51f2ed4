import { type Kind, kinds, oneOf } from '../../option-checks.ts'
import type { CompareSpec } from '../../compare/compare.ts'
import type { FitSpec } from '../fit.ts'
import type { RunOptions, SpreadOptions, TrainSpec } from './spec.ts'

/**
 * Every key of a type: the compiler finds one that is missing here or no longer there. `true`: checked where it is used, with what it depends on.
 */
type KeysOf<T> = { readonly [K in keyof Required<T>]: true | Kind }

/** How work is spread. */
export const spreadOptions: KeysOf<SpreadOptions> = {
  system: true,
  systemOptions: kinds.object,
  fabric: true,
  workers: true,
  threadsPerProcess: true,
  hosts: kinds.array,
  mpirunArgs: kinds.array,
  memory: true,
  passes: kinds.flag,
  reproducible: kinds.flag,
  timeoutMs: kinds.positive,
  network: kinds.object,
  faults: kinds.array,
  out: kinds.text,
  overwrite: kinds.flag,
  resume: kinds.text,
  seed: kinds.wholeNumber,
}
/** How a run is watched and stopped. */
export const run: KeysOf<RunOptions> = { signal: true, onEvent: true, workload: true }

/** Options of `train`. */
export const trainOptions: KeysOf<TrainSpec> = {
  ...spreadOptions,
  model: true,
  data: true,
  prepare: true,
  validation: true,
  loss: true,
  metric: true,
  augmentation: true,
  optimizer: true,
  schedule: true,
  globalBatchSize: true,
  lastBatch: oneOf('drop', 'pad'),
  partition: true,
  microBatches: true,
  until: true,
  earlyStopping: true,
  evaluateEvery: true,
  gradClipNorm: kinds.positive,
  gradClipValue: kinds.positive,
  checkpointEverySeconds: kinds.notNegative,
  keepBest: kinds.flag,
  warmUpSteps: true,
  driver: true,
  intraOpThreads: true,
}
/** Options of `compare`. */
export const compareOptions: KeysOf<CompareSpec> = {
  cases: kinds.array,
  skipped: kinds.array,
  systems: kinds.array,
  workloads: kinds.array,
  fabrics: kinds.array,
  workers: kinds.array,
  rows: kinds.array,
  repeat: kinds.count,
  until: kinds.object,
  memoryLimitBytes: kinds.positive,
  systemOptions: kinds.object,
  train: kinds.object,
  out: kinds.text,
  network: kinds.object,
  hosts: kinds.array,
  mpirunArgs: kinds.array,
  timeoutMs: kinds.positive,
  reproducible: kinds.flag,
}

/** Options of `fit`; estimators pass those of the run through. */
export const fitOptions: KeysOf<FitSpec & RunOptions> = {
  ...spreadOptions,
  ...run,
  data: true,
  partition: true,
  sampleWeight: true,
  maxSteps: true,
  extra: true,
  checkpointEverySeconds: kinds.notNegative,
}
