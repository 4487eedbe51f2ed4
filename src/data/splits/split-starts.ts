import type { Tensor } from '../dataset.ts'
import { cutRange, denseBytes, lazyOf, type TensorType } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import { RowSet } from '../disk/row-set.ts'
import { mostBytesInMemory } from '../disk/row-writer.ts'
import { keptStarts } from './kept-rows.ts'

/** A split has at least this many rows, unless its file is cut elsewhere. */
const fewestRows = 1024

/**
 * The first row of each split, and then the number of rows. A tensor in memory is one split. The splits depend only on the source, and not on
 * the workers. A subset has the splits of its whole, so some may be empty.
 */
export function splitStarts(tensor: Tensor): number[] {
  const lazy = lazyOf(tensor)
  if (!lazy) return [0, tensor.shape[0]]
  return lazy.recipe ? startsOf(lazy.recipe) : evenStarts(lazy)
}

/** {@link splitStarts} of a recipe. */
export function startsOf(recipe: Recipe): number[] {
  switch (recipe.kind) {
    case 'stored':
    case 'sparse':
      return evenStarts(recipe)
    case 'kept':
      return [...keptStarts(recipe)]
    case 'first':
      return startsOf(recipe.of).map((start) => Math.min(start, recipe.shape[0]))
    case 'subset': {
      const rows = RowSet.withBits(recipe.bits)
      return startsOf(recipe.of).map((start) => rows.countBefore(start))
    }
    case 'view':
      return recipe.view.kind === 'selection' ? [...recipe.view.starts] : startsOf(recipe.of)
    case 'prepared':
      return startsOf(recipe.of)
  }
}

function evenStarts(type: TensorType): number[] {
  const [rows] = type.shape
  const size = Math.max(fewestRows, Math.ceil((rows * mostBytesInMemory()) / (2 * denseBytes(type) || 1)))
  return [0, ...Array.from(cutRange({ start: 0, end: rows }, size), ({ end }) => end)]
}
