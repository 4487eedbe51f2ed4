import type { RowRange } from '../../../data/rows/row-numbers.ts'
import { type DualMachine, dualWords } from '../../../base/kernels/dual-rows.ts'
import { conversionWords } from '../../../base/kernels/stored-rows.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { type LinearInput, outputsOf } from './design.ts'
import type { OptionValues } from '../../define.ts'
import type { dualOptions } from './objective-options.ts'

/** The arrays that a worker needs besides its rows to fit linear SVMs by dual coordinate descent. */
export type DualMemory = ReturnType<typeof layOutDual>

/** The options that determine the bounds of the multipliers. */
export type DualOptions = OptionValues<typeof dualOptions>

/** The SVM of one class against all others. With two classes, the second is the positive one. */
export interface ClassMachine extends DualMachine {
  readonly output: number
}

/** Maximum number of SVMs per worker. */
const mostMachines = (shape: RoleShape): number => Math.ceil(outputsOf(shape).outputs / shape.worldSize)

export function layOutDual(shape: RoleShape, allocate: Allocate) {
  const { rows: n, width: d, isSparse } = shape
  const machines = mostMachines(shape)
  return {
    /** The state of each of this worker's SVMs; see {@link DualMachine}. */
    kept: allocate('float64', machines * n * dualWords, 'multipliers'),
    weights: allocate('float64', machines * (d + 1), 'weights'),
    /** `counted` lists the rows with a weight. `order` lists the rows of the current SVM in the order of their visits. */
    counted: allocate('int32', n, 'rows that count'),
    order: allocate('int32', n, 'order of rows'),
    largest: allocate('float64', 1, 'largest slope'),
    conversion: allocate('float64', isSparse ? 0 : conversionWords(d), 'converted row'),
  }
}

/** The numbers of the rows whose weight is not 0. */
export function countedRows({ data, rows: n, memory }: Site<DualMemory>): Int32Array {
  let count = 0
  for (let row = 0; row < n; row++) if (data.weight?.[row] !== 0) memory.counted[count++] = row
  return memory.counted.subarray(0, count)
}

/** The SVMs that this worker trains, new or from a checkpoint. */
export function openMachines(site: Site<DualMemory, DualOptions>): readonly ClassMachine[] {
  const { rows: n, width: d, rank, worldSize, memory, options, resumed } = site
  const { outputs } = outputsOf(site)
  const { l2, fitIntercept, interceptL2 } = options
  memory.kept.set((resumed?.['dual:kept']?.values as F64 | undefined) ?? [])
  memory.weights.set((resumed?.['dual:weights']?.values as F64 | undefined) ?? [])
  const machines: ClassMachine[] = []
  for (let output = rank; output < outputs; output += worldSize) {
    const at = machines.length
    const kept = memory.kept.subarray(at * n * dualWords, (at + 1) * n * dualWords)
    const weights = memory.weights.subarray(at * (d + 1), (at + 1) * (d + 1))
    machines.push({ ...memory, kept, weights, output, share: fitIntercept ? l2 / interceptL2 : 0 })
    if (!resumed) startMultipliers(site, output, kept, l2)
  }
  return machines
}

/** Writes the bound and the diagonal term of each row's multiplier to `kept`, for the SVM of one class and the penalty `l2`. */
export function startMultipliers(
  site: Site<unknown, DualOptions>,
  output: number,
  kept: F64,
  l2: number,
  { start, end }: RowRange = { start: 0, end: site.rows },
): void {
  const { data, options } = site
  const isHinge = options.loss === 'hinge'
  const { classWeights }: LinearInput = site.input
  const positive = outputsOf(site).outputs === 1 ? 1 : output
  for (let row = start, at = start * dualWords; row < end; row++, at += dualWords) {
    const ofClass = (data.targets[row] === output && classWeights?.[output]) || 1
    const most = ((data.weight?.[row] ?? 1) * ofClass) / l2
    kept[at + 2] = isHinge ? 0 : 0.5 / most
    kept[at + 3] = (data.targets[row] === positive ? 1 : -1) * (isHinge ? most : Number.POSITIVE_INFINITY)
  }
}

/** ½|w|² + Σ ½bᵢαᵢ² − αᵢ, with the intercept as a weight. */
export function dualObjective({ kept, weights, share }: Pick<DualMachine, 'kept' | 'weights' | 'share'>): number {
  const last = weights.length - 1
  let sum = share === 0 ? 0 : weights[last] ** 2 / (2 * share)
  for (let j = 0; j < last; j++) sum += 0.5 * weights[j] ** 2
  for (let at = 0; at < kept.length; at += dualWords) {
    const multiplier = kept[at]
    if (multiplier !== 0) sum += multiplier * (0.5 * kept[at + 2] * multiplier - 1)
  }
  return sum
}

/** This worker's state for a checkpoint. */
export const savedMachines = ({ kept, weights }: DualMemory): State => ({
  'dual:kept': { shape: [kept.length], values: kept },
  'dual:weights': { shape: [weights.length], values: weights },
})

/** The coefficients and intercepts of the SVMs of all workers. */
export function* joinMachines(site: Site<DualMemory, DualOptions>, machines: readonly ClassMachine[]): Task<State> {
  const { width: d } = site
  const { outputs } = outputsOf(site)
  const coef = new Float64Array(outputs * d)
  const intercept = new Float64Array(outputs)
  for (const { output, weights } of machines) {
    coef.set(weights.subarray(0, d), output * d)
    intercept[output] = weights[d]
  }
  yield* site.sum(coef)
  yield* site.sum(intercept)
  return { coef: { shape: [outputs, d], values: coef }, intercept: { shape: [outputs], values: intercept } }
}
