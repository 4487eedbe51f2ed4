import type { Dataset } from './dataset.ts'
import { sparseBlocks, storedValues } from './disk/blocks.ts'
import { denseBytes, lazyOf, lazyTensor } from './disk/lazy-tensor.ts'
import type { Recipe } from './disk/recipe.ts'
import { storedRows } from './disk/row-writer.ts'
import { ScratchFile } from './disk/scratch-file.ts'
import { hashArrays } from './hash.ts'
import { isSparse } from './sparse.ts'

/** Hashing more zeros than these would take longer than most fits. */
const mostHashedZeros = 2 ** 28

const fingerprints = new WeakMap<Dataset, string>()

/**
 * Identifies the rows of a run. It equals `dataset.hash`, except where that would be slow: a split or the preprocessing of rows on the
 * disk is identified by its recipe, and large sparse rows without their zeros.
 */
export function fingerprintOf(dataset: Dataset): string {
  const { features, target, normalize, rows } = dataset
  const recipe = lazyOf(features)?.recipe
  const isView = recipe !== undefined && recipe.kind !== 'stored'
  if (!isView && (!isSparse(features) || denseBytes(features) <= mostHashedZeros)) return dataset.hash
  const arrays = function* (): Generator<ArrayBufferView> {
    if (isView) yield* describedBy(recipe)
    else for (const { starts, columns, values } of sparseBlocks(features, { start: 0, end: rows })) yield* [starts, columns, values]
    if (target) yield* storedValues(target)
  }
  const label = `fingerprint ${features.shape.join('x')} ${normalize.scale} ${normalize.shift}`
  if (!fingerprints.has(dataset)) fingerprints.set(dataset, hashArrays([{ label, values: arrays() }]))
  return fingerprints.get(dataset)!
}

const fileHashes = new WeakMap<ScratchFile, string>()

function* describedBy(recipe: Recipe): Generator<ArrayBufferView> {
  yield Buffer.from(`${recipe.kind} ${recipe.dtype} ${recipe.shape.join('x')}`)
  if ('of' in recipe) yield* describedBy(recipe.of)
  if (recipe.kind === 'subset') yield recipe.bits
  if (recipe.kind === 'prepared') yield Buffer.from(JSON.stringify([{ ...recipe.table, name: '' }, recipe.preparation]))
  if (recipe.kind !== 'stored') return
  const file = ScratchFile.named(recipe.file.name)!
  if (!fileHashes.has(file)) fileHashes.set(file, hashArrays([{ label: '', values: storedValues(lazyTensor(storedRows(recipe, file))) }]))
  yield Buffer.from(fileHashes.get(file)!)
}
