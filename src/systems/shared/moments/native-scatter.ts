/**
 * Computes scatter matrices with the matrix product of ONNX Runtime, which uses the widest vector instructions. Each block is multiplied in
 * float32, and blocks are summed in float64. The result has about eight digits relative to the largest columns. Bytes are
 * multiplied exactly, and by a kernel unless there are many.
 */
import { addressesOf, exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { kindOf, padded } from '../../../base/kernels/products.ts'
import type { F32 } from '../../../base/memory/dtype.ts'
import { OnnxBuilder } from '../../../base/files/onnx.ts'
import { OrtSession } from '../../../nn/runtime/ort.ts'
import { hasOrtLibrary } from '../../../nn/runtime/ort-library.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { placeOf } from '../../../engine/rows/row-window.ts'

/** Width of a strip. Each strip is multiplied only with the columns up to its end, which skips most products below the diagonal. */
const stripColumns = 64

/** Column counts are rounded up to a multiple of this, so that prepared products can be reused. */
const step = 16

/** The products of columns `[0, last)` with `[first, last)`. The second range is narrow, because it is repacked for each product. */
interface Strip {
  readonly first: number
  readonly last: number
  readonly multiply: () => void
}

const mostBlockRows = 512

/** A transposed block of rows and the products of its columns, in the segment of the rows. */
export type ColumnMemory = ReturnType<typeof layOutBlocks>

export function layOutBlocks(d: number, allocate: Allocate) {
  return {
    /** The origin of each column, in the units of the stored rows, `[padded(d)]`. */
    origin: allocate('float32', padded(d), 'origins of columns'),
    /** `[padded(d), rows]` */
    columns: allocate('float32', padded(d) * mostBlockRows, 'columns of a block'),
    /** The index of each of these columns, `[padded(d)]`. */
    numbers: allocate('int32', padded(d), 'columns that hold something'),
    /** `[padded(d)]` */
    scratch: allocate('int32', padded(d), 'counts of columns'),
    /** The products of one strip of columns with all columns up to the end of that strip. */
    products: allocate('float32', Math.max(2 * mostBlockRows, stripColumns * padded(d)), 'products of a block'),
  }
}

/**
 * Adds the full blocks of rows `[start, end)` to the upper triangle of `gram` `[padded(d), padded(d)]` and to `sums` `[padded(d)]`,
 * relative to the origin. The lower triangle must be 0.
 * @param data - If the rows are on the disk, `features` are those of the window
 * @returns the first row that was not added
 */
export function addBlocks(
  data: Pick<PlacedRows, 'width' | 'scale' | 'window'> & { readonly features: Float32Array | Uint8Array },
  memory: ColumnMemory,
  { start, end }: { readonly start: number; readonly end: number },
  gram: Float64Array,
  sums: Float64Array,
): number {
  const { features, width: d, scale } = data
  const wasm = exportsOn(gram)
  const [origin, columns, numbers, scratch, products] = addressesOf(
    memory.origin,
    memory.columns,
    memory.numbers,
    memory.scratch,
    memory.products,
  )
  const into = [gram.byteOffset, padded(d)] as const
  const isBytes = features instanceof Uint8Array
  let native = isBytes ? undefined : nativeProducts(memory)
  using _ = { [Symbol.dispose]: () => native?.close() }
  const leastRows = isBytes ? 8 : mostBlockRows / 2
  let row = start
  for (let rows = 0; end - row >= leastRows; row += rows) {
    // float32 holds the sum of 256 products of bytes exactly.
    rows = Math.min(isBytes && native ? 256 : mostBlockRows, leastRows * Math.floor((end - row) / leastRows))
    const from = features.byteOffset + placeOf(data, row, row + rows, end) * d * features.BYTES_PER_ELEMENT
    const count = wasm.layColumns(
      kindOf(features, false),
      from,
      rows,
      d,
      origin,
      scale,
      sums.byteOffset,
      numbers,
      columns,
      scratch,
      ...into,
    )
    if (!native) {
      wasm.addByteProducts(columns, count, rows, numbers, scale ** 2, ...into, products)
      if (paysForBytes(end - row, count)) native = nativeProducts(memory)
      continue
    }
    const wide = Math.min(padded(d), Math.ceil(count / step) * step)
    memory.columns.fill(0, count * rows, wide * rows)
    for (const { first, last, multiply } of native.stripsOf(wide, rows)) {
      multiply()
      wasm.addStrip(products, last - first, first, Math.min(last, count), numbers, scratch, scale ** 2, ...into)
    }
  }
  wasm.foldTriangle(...into)
  return row
}

/** Whether ONNX Runtime repays its start-up. The kernel for bytes is nearly as fast while a block fits into the L2 cache. */
const paysForBytes = (rows: number, columns: number): boolean => rows * columns ** 2 >= 2 ** (columns > 400 ? 31 : 34) && hasOrtLibrary()

/** Opens a session, and prepares the strips of each shape of block once. */
function nativeProducts({ columns, products }: ColumnMemory) {
  const session = OrtSession.create(model(), { intraOpThreads: 1, arena: 'own' })
  const prepared = new Map<string, readonly Strip[]>()

  function strips(count: number, rows: number): readonly Strip[] {
    return Array.from({ length: Math.ceil(count / stripColumns) }, (_, i) => {
      const first = i * stripColumns
      const last = Math.min(count, first + stripColumns)
      const some = (from: number) => tensor(columns.subarray(from * rows, last * rows), last - from, rows)
      const inputs = { left: some(0), right: some(first) }
      const outputs = { products: tensor(products.subarray(0, last * (last - first)), last, last - first) }
      return { first, last, multiply: session.bind(new Map(Object.entries(inputs)), new Map(Object.entries(outputs))) }
    })
  }

  return {
    stripsOf(count: number, rows: number): readonly Strip[] {
      const kind = `${count} × ${rows}`
      if (!prepared.has(kind)) prepared.set(kind, strips(count, rows))
      return prepared.get(kind)!
    },
    close: () => session.close(),
  }
}

const tensor = (data: F32, rows: number, columns: number) => ({
  shape: [rows, columns],
  type: 'float32' as const,
  data,
})

/** An ONNX model for left · rightᵀ. */
function model(): Uint8Array {
  const onnx = new OnnxBuilder()
  for (const name of ['left', 'right']) onnx.input(name, ['batch', 'batch'], 'float32')
  onnx.node('Gemm', ['left', 'right'], { transB: 1 }, ['products'])
  onnx.output('products', ['batch', 'batch'], 'float32')
  return onnx.finish('products of columns')
}
