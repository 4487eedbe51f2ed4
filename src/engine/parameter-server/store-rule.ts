import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import type { Replica } from '../buffers/buffers.ts'
import type { TrainJob } from '../job/job.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import type { ElasticRule, StoreRule, StoreSpec } from '../program/program.ts'
import { applyRule, makeSlots } from '../parameters/update-rule.ts'

/** The update rule of the parameter server: the Program's own rule, or else the optimiser of the run. */
export function storeRule({ program, optimizer }: Pick<TrainJob, 'program' | 'optimizer'>): StoreRule {
  return program.store?.rule ?? optimizer
}

/** Creates and initialises the state arrays of a rule. The `elastic` rule has none. */
export function makeStoreSlots(rule: StoreRule, make: (name: string) => F32): F32[] {
  return rule.kind === 'elastic' ? [] : makeSlots(rule, make)
}

/** Learning rate for the n-th update of the store. */
export type RateAt = (update: number) => number

/**
 * Returns a function that applies the rule to the elements `[start, end)` of the server's parameters. The `elastic` rule also changes
 * `pushed`. `update` is the number of the update, from 1, and `missed` counts the updates since the last push of the same worker.
 */
export function storeUpdate(kernels: Kernels, rule: StoreRule, layout: ParameterLayout, { parameters, slots }: Replica, rateAt: RateAt) {
  return (pushed: F32, start: number, end: number, update: number, missed: number): void => {
    if (rule.kind === 'elastic')
      pullTogether(kernels, elasticRates(rule, missed), pushed.subarray(start, end), parameters.subarray(start, end))
    else applyRule(kernels, rule, layout, parameters, pushed, slots, rateAt(update), update, start, end)
  }
}

interface ElasticRates {
  readonly ofCenter: number
  readonly ofWorker: number
}

/** A worker that is twice as late as allowed counts half, and is pulled as by two exchanges. */
function elasticRates({ rate, lateAfter = Infinity }: ElasticRule, missed: number): ElasticRates {
  if (missed <= lateAfter) return { ofCenter: rate, ofWorker: rate }
  const lateness = missed / lateAfter
  return { ofCenter: rate / lateness, ofWorker: 1 - (1 - rate) ** lateness }
}

/** This needs no array for d = x − x̃, because the new x is the new x̃ plus the part of d that neither side has covered. */
function pullTogether(kernels: Kernels, { ofCenter, ofWorker }: ElasticRates, x: F32, center: F32): void {
  kernels.axpy(-1, center, x)
  kernels.axpy(ofCenter, x, center)
  kernels.scale(1 - (ofCenter + ofWorker), x)
  kernels.axpy(1, center, x)
}

/** How many pushes of the same clock make a synchronous step: those of all ranks, or of the fastest ones (Chen et al. 2016). */
export function pushesPerStep({ admission }: StoreSpec, worldSize: number): number {
  return admission.kind === 'backup' ? Math.max(1, worldSize - admission.spare) : worldSize
}

/**
 * into ← Σ pushes, in order. If ranks are missing, the sum covers only a fraction of the global batch, so it is divided by that fraction.
 * @param shareAt - The index at which each push holds its fraction of the global batch
 */
export function sumPushes(kernels: Kernels, into: F32, pushes: readonly F32[], shareAt: number, worldSize: number): void {
  const [first, ...others] = pushes as [F32, ...F32[]]
  if (first !== into) kernels.copy(first, into)
  for (const other of others) kernels.reduce('sum', into, other, into)
  const share = into[shareAt] as number
  // A last batch may have rows for some ranks only.
  if (pushes.length < worldSize && share > 0) kernels.scale(1 / share, into)
}
