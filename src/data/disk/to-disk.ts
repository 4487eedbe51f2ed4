import type { Dataset, Tensor } from '../dataset.ts'
import { isSparse } from '../sparse.ts'
import { sparseBlocks, storedValues } from './blocks.ts'
import { lazyOf } from './lazy-tensor.ts'
import type { Recipe } from './recipe.ts'
import { ScratchFile } from './scratch-file.ts'

/** A recipe, and the scratch files that were written for it. */
interface WrittenRecipe {
  readonly recipe: Recipe
  readonly files: readonly ScratchFile[]
}

/** The recipe of any tensor. A tensor that has none is written to scratch files first. @throws {MemoryError} if the disk is full */
export function recipeOf(tensor: Tensor): WrittenRecipe {
  const lazy = lazyOf(tensor)
  if (lazy?.recipe) return { recipe: lazy.recipe, files: [] }
  if (isSparse(tensor as Dataset['features'])) return sparseRecipe(tensor as Dataset['features'])
  const file = ScratchFile.create()
  for (const values of storedValues(tensor)) file.write(values)
  return { recipe: { kind: 'stored', dtype: tensor.dtype, shape: tensor.shape, file: file.ref }, files: [file] }
}

function sparseRecipe(features: Dataset['features']): WrittenRecipe {
  const { dtype, shape } = features
  const [starts, columns, values] = [ScratchFile.create(), ScratchFile.create(), ScratchFile.create()]
  let entries = 0
  starts.write(Float64Array.of(0))
  for (const block of sparseBlocks(features, { start: 0, end: shape[0] })) {
    starts.write(Float64Array.from(block.starts.subarray(1), (at) => entries + at))
    columns.write(block.columns)
    values.write(block.values)
    entries += block.columns.length
  }
  const stored = ({ ref: file }: ScratchFile, kind: Tensor['dtype'], length: number): Recipe => ({
    kind: 'stored',
    dtype: kind,
    shape: [length],
    file,
  })
  const arrays = {
    starts: stored(starts, 'float64', shape[0] + 1),
    columns: stored(columns, 'int32', entries),
    values: stored(values, dtype, entries),
  }
  return { recipe: { kind: 'sparse', dtype, shape, ...arrays }, files: [starts, columns, values] }
}
