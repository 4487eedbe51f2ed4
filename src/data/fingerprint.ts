import { createHash } from 'node:crypto'
import type { Dataset } from './dataset.ts'
import { sparseArrays, storedValues } from './disk/blocks.ts'
import { denseBytes } from './disk/lazy-tensor.ts'
import { hashArrays } from './hash.ts'
import { isSparse } from './sparse.ts'

/** Sparse rows above this dense size are hashed without their zeros, because hashing would take longer than most fits. */
const mostHashedZeros = 2 ** 28

const fingerprints = new WeakMap<Dataset, string>()

/** Identifies the rows of a run. It equals `dataset.hash`, except for large sparse rows, whose zeros it skips. */
export function fingerprintOf(dataset: Dataset): string {
  const { features } = dataset
  if (!isSparse(features) || denseBytes(features) <= mostHashedZeros) return dataset.hash
  if (!fingerprints.has(dataset)) fingerprints.set(dataset, sparseHash(dataset))
  return fingerprints.get(dataset)!
}

function sparseHash({ features, target, normalize, rows }: Dataset): string {
  const hashes = [0, 1, 2].map(() => createHash('sha256'))
  for (const arrays of sparseArrays(features, { start: 0, end: rows })) for (const [at, array] of arrays.entries()) hashes[at].update(array)
  return hashArrays([
    { label: `sparse ${features.shape.join('x')} ${normalize.scale} ${normalize.shift}`, values: hashes.map((hash) => hash.digest()) },
    { label: 'target', values: target ? storedValues(target) : [] },
  ])
}
