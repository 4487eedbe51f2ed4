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
      // One `update` accepts at most 2 GiB, and arrays can be longer.
      const bytes = new Uint8Array(part.buffer, part.byteOffset, part.byteLength)
      for (let start = 0; start < bytes.length; start += 1 << 28) hash.update(bytes.subarray(start, start + (1 << 28)))
    }
  }
  return hash.digest('hex')
}

/**
 * SHA-256 (hex) of the features, target, shapes, dtypes and normalisation. Names are not included. Sparse rows have the same hash as their
 * dense form, unless the dense form would be too large to store.
 * @remarks Reads every byte once, which takes about 0.1 s per 50 MB.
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
