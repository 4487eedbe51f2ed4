/**
 * Computes Σ w·x(x·W + b)ᵀ with ONNX Runtime, in float64. It reads W once for a block of rows. The kernel `power` reads it for each row,
 * which is faster only if most values are 0, or if the rows are few.
 */
import { OnnxBuilder } from '../../../base/files/onnx.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { RoleShape, Site } from '../../../engine/roles/role.ts'
import { placeOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { OrtSession } from '../../../nn/runtime/ort.ts'
import { hasOrtLibrary } from '../../../nn/runtime/ort-library.ts'
import { addTo } from '../../shared/vectors.ts'

const blockRows = 128

/** From this many multiplications on each worker, ONNX Runtime is worth its start-up time. */
const nativeSize = 2 ** 27

/** A narrower W stays in the cache. */
const leastColumns = 256

type RowsShape = Pick<RoleShape, 'rows' | 'width' | 'worldSize' | 'isSparse' | 'featureDtype' | 'windowRows'>
type PowerMemory = ReturnType<typeof layOutPower>

/** Allocates nothing if the kernel is faster. @param wide - The columns of W */
export function layOutPower(shape: RowsShape, wide: number, allocate: Allocate) {
  const { width: d, isSparse, featureDtype, windowRows } = shape
  if (isSparse || featureDtype === 'uint8' || (windowRows && windowRows < blockRows)) return undefined
  const rows = shape.rows / shape.worldSize
  if (d < leastColumns || rows < 8 * blockRows || rows * d * wide < nativeSize) return undefined
  return {
    block: allocate('float64', blockRows * d, 'block of rows'),
    rowWeights: allocate('float64', blockRows, 'weights of a block'),
    product: allocate('float64', d * wide, 'products of a block'),
  }
}

/** Adds the full blocks of a worker's rows to `into`, which has the shape of W. @returns the first row that was not added */
export function addPowers(
  { data, range }: Pick<Site, 'data' | 'range'>,
  memory: PowerMemory,
  origin: F64,
  factors: { readonly weights: F64; readonly offsets: F64 },
  into: F64,
): number {
  const { features, weight, width: d, scale } = visibleRows(data)
  if (!memory || !hasOrtLibrary()) return range.start
  const { block, rowWeights, product } = memory
  const wide = factors.offsets.length
  const inputs = {
    x: matrix(block, d),
    w: matrix(rowWeights.fill(1), 1),
    W: matrix(factors.weights, wide),
    b: matrix(factors.offsets, wide),
  }
  const session = OrtSession.create(model(inputs), { intraOpThreads: 1, arena: 'own' })
  using _ = { [Symbol.dispose]: () => session.close() }
  const multiply = session.bind(new Map(Object.entries(inputs)), new Map([['product', matrix(product, wide)]]))
  const isPlain = scale === 1 && origin.every((value) => value === 0)
  let row = range.start
  for (; row + blockRows <= range.end; row += blockRows) {
    const place = placeOf(data, row, row + blockRows, range.end)
    block.set(features.subarray(place * d, (place + blockRows) * d))
    if (!isPlain) moveRows(block, d, scale, origin)
    if (weight) rowWeights.set(weight.subarray(place, place + blockRows))
    multiply()
    addTo(into, product)
  }
  return row
}

function moveRows(rows: F64, d: number, scale: number, origin: F64): void {
  for (let first = 0; first < rows.length; first += d) for (let j = 0; j < d; j++) rows[first + j] = rows[first + j] * scale - origin[j]
}

const matrix = (data: F64, columns: number) => ({ shape: [data.length / columns, columns], type: 'float64' as const, data })

function model(inputs: Readonly<Record<'x' | 'w' | 'W' | 'b', ReturnType<typeof matrix>>>): Uint8Array {
  const onnx = new OnnxBuilder()
  for (const [name, { shape }] of Object.entries(inputs)) onnx.input(name, shape, 'float64')
  const weighted = onnx.emit('Mul', [onnx.emit('Gemm', ['x', 'W', 'b']), 'w'])
  onnx.node('Gemm', ['x', weighted], { transA: 1 }, ['product'])
  onnx.output('product', inputs.W.shape, 'float64')
  return onnx.finish('power of rows')
}
