import { createHash } from 'node:crypto'
import type { Dataset, Tensor } from './dataset.ts'
import { sparseArrays, storedValues } from './disk/blocks.ts'
import { denseBytes } from './disk/lazy-tensor.ts'
import { hashArrays } from './hash.ts'
import { isSparse } from './sparse.ts'
import { hasRecipe, sumsOf } from './facts/tensor-facts.ts'
import { joinChecksums } from '../base/files/join-checksums.ts'
import { keptTextsOf } from './splits/kept-texts.ts'

/** Sparse rows above this dense size are hashed without their zeros, because hashing would take longer than most fits. */
const mostHashedZeros = 2 ** 28

const fingerprints = new WeakMap<Dataset, string>()

/** Identifies the rows of a run. The same rows have another fingerprint on the disk than in memory, so compare with {@link hasFingerprint}. */
export const fingerprintOf = (dataset: Dataset): string => (hasRecipe(dataset.features) ? hashOfChecksums(dataset) : hashOfValues(dataset))

/** Whether a fingerprint belongs to these rows. It may come from a process that held them in another way. */
export function hasFingerprint(dataset: Dataset, fingerprint: string | undefined): boolean {
  return [fingerprintOf, hashOfValues, hashOfChecksums, ({ hash }: Dataset) => hash].some((hashOf) => hashOf(dataset) === fingerprint)
}

/** The workers compute the checksums of their splits. They are joined, so that only kept texts depend on where the splits end. */
function hashOfChecksums({ features, target, normalize, categories = [] }: Dataset): string {
  const partOf = (tensor: Tensor) => {
    const values = new Uint32Array(3)
    for (const { checksums } of sumsOf(tensor))
      for (const [at, { sum, bytes }] of checksums.entries()) values[at] = joinChecksums(values[at], sum, bytes)
    return { label: `checksums ${tensor.dtype} ${tensor.shape.join('x')} ${normalize.scale} ${normalize.shift}`, values }
  }
  // The cells of kept texts only count them, so a changed text shows only in the checksum of its split.
  const kept = categories.flatMap((words) => keptTextsOf(words) ?? [])
  const ofTexts = kept.map(({ pieces }) => ({ label: 'texts', values: Uint32Array.from(pieces, ({ split }) => split.checksum!) }))
  return hashArrays([...(target ? [features, target] : [features]).map(partOf), ...ofTexts])
}

/** It equals `dataset.hash`, except for large sparse rows, whose zeros it skips. */
export function hashOfValues(dataset: Dataset): string {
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
