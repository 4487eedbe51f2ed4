/** Which backend and kernels are fastest on x86 processors. To check it on another processor, compare the backends `auto` and `measured`. */
import { cpus } from 'node:os'
import type { Anchor } from '../onednn/rules/table.ts'
import type { CpuDriver } from './driver-plan.ts'

/** With more filters in any convolution, oneDNN is about as fast as ONNX Runtime or faster. */
const fewFilters = 32

/**
 * On Zen 4, oneDNN was as fast as ONNX Runtime or faster for nearly all graphs with an anchor. With AVX2, its version 2 is slow for
 * channels that do not fill a vector. That decides in a narrow network if it applies to the first and largest images, as in LeNet-5.
 * @param lanes - The number of float32 values in a vector of the processor
 * @param version - That of oneDNN
 */
export function fasterBackend(anchors: readonly Anchor[], lanes: number, version: string): CpuDriver {
  if (lanes >= 16 || !version.startsWith('2.')) return 'onednn'
  const filters = anchors.flatMap(({ node, shapes }) => (node.op === 'conv' ? [shapes[1] ?? []] : []))
  const isNarrow = filters.length > 0 && filters.every((shape) => shape.length === 4 && (shape[0] as number) <= fewFilters)
  return isNarrow && filters[0]![0]! % lanes !== 0 ? 'onnxruntime' : 'onednn'
}

/** The sizes of a product `[rows, inner] · [inner, columns]`, and which operands are stored transposed. */
export interface ProductShape {
  readonly rows: number
  readonly inner: number
  readonly columns: number
  readonly transposeA: boolean
  readonly transposeB: boolean
}

/** A layer with at least this many inputs or outputs does not fit into the cache, so it is packed block by block. */
const wide = 2560

/** Products that are packed on every processor. For a single row, packing was two to six times as fast. */
function isWideOrSingle({ rows, inner, columns, transposeA }: ProductShape): boolean {
  return rows === 1 || columns >= wide || (transposeA ? rows : inner) >= wide
}

/** When packing is faster than copying, by processor. The first row whose name matches applies. */
const table: readonly { readonly name: RegExp; readonly packs: (product: ProductShape) => boolean }[] = [
  // Measured on Zen 4. Both gradients of a dense layer gain up to a fifth, but the layer itself gains only if it widens its input.
  {
    name: /AMD/,
    packs: ({ rows, inner, columns, transposeB }) => Math.min(rows, inner) >= 128 && columns >= (transposeB ? 4 * inner : 128),
  },
  // Measured on Cascade Lake, where the gain was up to a half.
  { name: /(?:)/, packs: ({ columns, transposeA, transposeB }) => !transposeA && !transposeB && columns >= 512 },
]

let known: string | undefined

function processorName(): string {
  known ??= cpus()[0]?.model ?? ''
  return known
}

/** Whether oneDNN should pack the operands of a product block by block, instead of copying them first. */
export function isPacked(product: ProductShape, processor = processorName()): boolean {
  return isWideOrSingle(product) || table.find(({ name }) => name.test(processor))?.packs(product) === true
}

/** oneDNN's AVX2 kernel packs the operands itself if 1 / rows + 1 / columns is below this. */
const packsItselfBelow = 0.0038

/** A larger weight is not copied, to save memory. */
const mostCopied = 2 ** 24

/**
 * The operands that oneDNN's AVX2 kernel reads column by column, so that their rows evict each other from the cache. A copy with longer
 * rows is then faster. Measured on Zen 3, where the step of a wide network gained up to a quarter.
 */
export function evictedOperands({ rows, inner, columns, transposeA, transposeB }: ProductShape): 'none' | 'second' | 'both' {
  // The gradient of a weight.
  if (transposeA) return Math.min(rows, columns) >= 128 && rows * columns < 2 ** 20 ? 'both' : 'none'
  if (transposeB || columns % 512 !== 0) return 'none'
  // The gradient of an input. With fewer rows, the copy takes longer than it saves.
  return rows >= 32 && 1 / rows + 1 / columns >= packsItselfBelow && inner * columns <= mostCopied ? 'second' : 'none'
}
