import type { Tensor } from '../dataset.ts'
import { denseRows, lazyTensor } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import { makeDataset } from '../make-dataset.ts'
import { overSplits, type SplitTask } from './over-splits.ts'
import { joinPlain, type PlainRows, plainRows } from './plain-rows.ts'
import { startsOf } from './split-starts.ts'

export const copyPicked: SplitTask<undefined, PlainRows, Int32Array> = {
  module: import.meta.url,
  name: 'copyPicked',
  start: () => (split) => plainRows(split.rows.features, split.own),
}

/** Fetches rows with ascending numbers from the workers of a recipe. */
export function pickRows(recipe: Recipe, rising: Int32Array): Tensor {
  const starts = startsOf(recipe)
  let to = 0
  const bySplit = starts.slice(1).map((end, index) => {
    const from = to
    while (rising[to] < end) to++
    return rising.subarray(from, to).map((row) => row - starts[index])
  })
  // Only the workers read these rows, so the recipe is enough.
  const rows = makeDataset({ name: 'rows', features: lazyTensor(denseRows(recipe, () => {}, recipe)) })
  const pieces = overSplits(rows, copyPicked, undefined, { each: (_, index) => bySplit[index], only: (index) => bySplit[index].length > 0 })
  return joinPlain([...pieces], { dtype: recipe.dtype, shape: [rising.length, ...recipe.shape.slice(1)] })
}
