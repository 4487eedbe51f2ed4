import { expect, it } from 'vitest'
import { padded, productKernels, scatterBytes } from '../../../base/kernels/products.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { rng } from '../../../base/rng.ts'
import { addBlocks, layOutBlocks } from './native-scatter.ts'

it.each([
  ['uint8', 1 / 255, 1, 0.01],
  ['uint8', 1, 150, 0.01],
  ['float32', 1, 21, 0.01],
  ['float32', 0.5, 203, 0.01],
  // Some of these columns are rare enough to be multiplied separately, and some are not.
  ['uint8', 1 / 255, 70, 0.05],
  ['float32', 0.5, 203, 0.05],
  // After the first block, ONNX Runtime continues.
  ['uint8', 1, 2400, 1],
] as const)('sums blocks of %s rows with scale %s, %i columns and density %s like the plain kernel', (kind, scale, d, density) => {
  const [start, end] = [3, 600]
  const segment = Segment.create(2 ** 27, 'blocks')
  const random = rng(d)
  const features = segment.allocate(kind, end * d)
  // Columns: far from 0, full, mostly zeros, and zeros only.
  for (let at = 0; at < features.length; at++) {
    const value = kind === 'uint8' ? random.integer(256) : random.normal()
    const column = at % d
    features[at] =
      column === 0 ? 100 + Math.abs(value % 50) : column % 5 < 2 ? value : column % 5 < 4 && random.uniform() < density ? value : 0
  }
  const numbers = (length: number) => segment.allocate('float64', length)
  const memory = layOutBlocks(d, (dtype, length, label) => segment.allocate(dtype, length, label))
  const origin = numbers(padded(d))
  memory.origin[0] = 100
  origin[0] = 100 * scale
  const [gram, sums, plain, plainSums] = [padded(d) ** 2, padded(d), padded(d) ** 2, padded(d)].map(numbers) as [
    Float64Array,
    Float64Array,
    Float64Array,
    Float64Array,
  ]
  const rest = addBlocks({ features, width: d, scale }, memory, { start, end }, gram, sums)
  expect(rest).toBe(start + (kind === 'uint8' ? 592 : 512))
  const scratch = segment.allocate('uint8', scatterBytes(d))
  productKernels({ features, width: d, scale }).scatter(start, rest, origin, undefined, plain, plainSums, scratch)
  // Errors are relative to the Cauchy–Schwarz bound of each sum.
  let off = 0
  for (let i = 0; i < d; i++) {
    const own = plain[i * (padded(d) + 1)] || 1
    off = Math.max(off, Math.abs(sums[i] - plainSums[i]) / Math.sqrt(512 * own))
    for (let j = i; j < d; j++) {
      const other = plain[j * (padded(d) + 1)] || 1
      off = Math.max(off, Math.abs(gram[i * padded(d) + j] - plain[i * padded(d) + j]) / Math.sqrt(own * other))
    }
  }
  expect(off).toBeLessThan(kind === 'uint8' ? 1e-13 : 1e-6)
})
