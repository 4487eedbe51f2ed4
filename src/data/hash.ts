import { createHash } from 'node:crypto'
import type { Dataset } from './dataset.ts'
import { storedValues, tensorBlocks } from './disk/blocks.ts'
import { denseBytes } from './disk/lazy-tensor.ts'
import { denseBlocks, largestDenseBytes, sparseOf, widthOf } from './sparse.ts'

/** SHA-256 (hex) of a list of typed arrays, each preceded by its description. */
export function hashArrays(
  parts: readonly { readonly label: string; readonly values: ArrayBufferView | Iterable<ArrayBufferView> }[],
): string {
  const hash = createHash('sha256')
  for (const { label, values } of parts) {
    hash.update(`${label}\n`)
    for (const part of ArrayBuffer.isView(values) ? [values] : values) {
      // Files and segments can be longer than the 2 GiB that one update takes.
      const bytes = new Uint8Array(part.buffer, part.byteOffset, part.byteLength)
      for (let start = 0; start < bytes.length; start += 1 << 28) hash.update(bytes.subarray(start, start + (1 << 28)))
    }
  }
  return hash.digest('hex')
}

/**
 * SHA-256 (hex) of what a run computes with: features, target, shapes, element kinds and normalisation. Names do not count.
 * Sparse rows have the hash of the dense ones that they stand for, unless those would be too many to be held.
 * @remarks Reads every byte once: about 0.1 s per 50 MB.
 */
export function hashDataset(dataset: Pick<Dataset, 'features' | 'target' | 'normalize'>): string {
  const { features, target, normalize } = dataset
  const parts: Parameters<typeof hashArrays>[0][number][] = [
    {
      label: `features ${features.dtype} ${features.shape.join('x')} ${normalize.scale} ${normalize.shift}`,
      values: hashedValues(features),
    },
  ]
  if (target) parts.push({ label: `target ${target.dtype} ${target.shape.join('x')}`, values: storedValues(target) })
  return hashArrays(parts)
}

function* hashedValues(features: Dataset['features']): Generator<ArrayBufferView> {
  for (const { block } of tensorBlocks(features)) {
    const sparse = sparseOf(block)
    if (!sparse) yield block.values
    else if (denseBytes(features) > largestDenseBytes) yield* [sparse.starts, sparse.columns, sparse.values]
    else yield* denseBlocks(sparse, widthOf({ features }))
  }
}
