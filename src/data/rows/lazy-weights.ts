/** The weights of a large table stay with its workers, as a lazy tensor behind the option `sampleWeight`. */
import type { Dataset, Tensor } from '../dataset.ts'
import { copiedRows, tensorBlocks } from '../disk/blocks.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import { remembered } from '../preprocessing/remembered.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { RememberedPass } from '../splits/remembered-pass.ts'
import { mapped } from './views.ts'

export type Weights = Tensor<'float64'>

const tensors = new WeakMap<object, Weights>()

/** All weights in one array. Unlike `values`, it leaves the tensor lazy. */
export const loadWeights = remembered(
  (tensor: Weights): Float64Array => (lazyOf(tensor) ? copiedRows(tensor, { start: 0, end: tensor.shape[0] }) : tensor).values,
)

/** A value for `sampleWeight`. Reading an element loads all weights, so code for large tables asks {@link lazyWeightsOf} first. */
export function asSampleWeight(tensor: Weights): ArrayLike<number> {
  if (!lazyOf(tensor)?.recipe) return loadWeights(tensor)
  const get = (own: object, key: string | symbol): unknown =>
    typeof key === 'string' && Number(key) >= 0 ? loadWeights(tensor)[Number(key)] : Reflect.get(own, key)
  const weights = new Proxy<ArrayLike<number>>({ length: tensor.shape[0] }, { get })
  tensors.set(weights, tensor)
  return weights
}

/** The lazy tensor behind the result of {@link asSampleWeight}. It always has a recipe. */
export const lazyWeightsOf = (weights: ArrayLike<number> | undefined): Weights | undefined => weights && tensors.get(weights)

/** Divides all weights by a number. Lazy weights stay lazy. */
export function scaledWeights(weights: ArrayLike<number>, divisor: number): ArrayLike<number> {
  const lazy = lazyWeightsOf(weights)
  return lazy
    ? asSampleWeight(mapped(lazy, { kind: 'rescale', centre: 0, divisor }, lazy))
    : new Float64Array(weights).map((weight) => weight / divisor)
}

export interface WeightSums {
  total: number
  /** The sum of each class, or of each range of rows. */
  readonly parts: Float64Array
  /** The first weight that is not a finite number of at least 0. */
  invalid?: { readonly row: number; readonly weight: number } | undefined
}

/** The parts are classes, or else ranges of rows with these ends. */
type Parts = Pick<Dataset, 'target' | 'classes'> & { readonly ends?: readonly number[] | undefined }

const noSums = ({ classes, ends }: Parts): WeightSums => ({ total: 0, parts: new Float64Array((classes ?? ends ?? []).length) })

function addWeights(sums: WeightSums, weights: ArrayLike<number>, first: number, labels?: ArrayLike<number>, ends?: readonly number[]) {
  for (let at = 0, part = 0; at < weights.length; at++) {
    const weight = weights[at]
    if (!(weight >= 0 && Number.isFinite(weight))) sums.invalid ??= { row: first + at, weight }
    while (ends && first + at >= ends[part]) part++
    sums.total += weight
    if (labels ?? ends) sums.parts[labels ? labels[at] : part] += weight
  }
  return sums
}

export const sumSplitWeights: SplitTask<Parts['ends'], WeightSums> = {
  module: import.meta.url,
  name: 'sumSplitWeights',
  start: (ends) => (split) => {
    const { features, target } = split.rows
    const sums = noSums(ends ? { ends } : split.rows)
    for (const { first, block } of tensorBlocks(features)) {
      const labels = target && copiedRows(target, { start: first, end: first + block.shape[0] }).values
      addWeights(sums, block.values, split.first + first, labels, ends)
    }
    return sums
  },
}

const known = new RememberedPass<WeightSums>()

/** Checks and adds up any weights. The workers do this for lazy ones. */
export function sumWeights(weights: ArrayLike<number>, parts: Parts = {}): WeightSums {
  const { target, classes, ends } = parts
  const [features, sums] = [lazyWeightsOf(weights), noSums(parts)]
  if (!features) return addWeights(sums, weights, 0, target && copiedRows(target, { start: 0, end: weights.length }).values, ends)
  const found = known.get(features)
  if (found && sums.parts.length === 0) return found
  for (const some of overSplits(makeDataset({ name: 'the weights', features, target, classes }), sumSplitWeights, ends)) {
    sums.total += some.total
    sums.invalid ??= some.invalid
    for (const [at, sum] of some.parts.entries()) sums.parts[at] += sum
  }
  return known.set(features, sums)
}
