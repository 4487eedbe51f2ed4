/** Makes the features of a batch from the rows as they are stored. `gatherRows` and the kernel `flipShift` do the same on the host. */
import type { F32, U8 } from '../../../../base/memory/dtype.ts'
import { elementCount } from '../../../graph/graph.ts'
import { type Dims, type HloBuilder, integers } from './builder.ts'
import { slicesAt } from './indexing.ts'

/** The inputs that replace the features. Both are int32: the place of each row, and whether to mirror it and how far to move it down and right. */
export const rowInputs = { places: 'row places', moves: 'row moves' } as const

export interface StoredRows {
  /** The input that the rows become. */
  readonly input: string
  readonly stored: U8 | F32
  readonly scale: number
  readonly shift: number
  /** Whether the rows are images that are mirrored and moved. */
  readonly isAugmented: boolean
}

/** @param stored - The flat array @param shape - That of the features */
export function lowerRows(hlo: HloBuilder, rows: StoredRows, shape: Dims, stored: string, places: string, moves?: string): string {
  const width = elementCount(shape.slice(1))
  const all = hlo.reshape(stored, [rows.stored.length / width, width])
  const values = moves === undefined ? hlo.convert(slicesAt(hlo, all, 0, places), 'f32') : moved(hlo, all, shape, places, moves)
  return hlo.add(hlo.times(rows.scale, hlo.reshape(values, shape)), hlo.scalar(rows.shift))
}

/** One gather reads each pixel from where it was before the move. */
function moved(hlo: HloBuilder, all: string, shape: Dims, places: string, moves: string): string {
  const [count, [height, width]] = [shape[0], shape.slice(-2)]
  const planes = hlo.shapeOf(all)[1] / (height * width)
  const pixels = [count, height, width]
  const whole = (value: number): string => hlo.scalar(value, 'i32')
  const ofRows = (values: string): string => hlo.spread(hlo.reshape(values, [count]), pixels, [0])
  const [isMirrored, down, right] = hlo.split(moves, 1, 3).map(ofRows)
  const [y, x] = [hlo.sub(hlo.positions(pixels, 1), down), hlo.sub(hlo.positions(pixels, 2), right)]
  const isWithin = (at: string, end: number): string =>
    hlo.each('and', [hlo.compare(at, 'GE', whole(0)), hlo.compare(at, 'LT', whole(end))])
  const column = hlo.select(hlo.compare(isMirrored, 'EQ', whole(1)), hlo.sub(whole(width - 1), x), x)
  const starts = hlo.concat(
    [ofRows(places), y, column].map((part) => hlo.reshape(part, [...pixels, 1])),
    3,
  )
  const dims = 'offset_dims = [1], collapsed_slice_dims = [0, 2, 3], start_index_map = [0, 2, 3], index_vector_dim = 3'
  const attributes = `dimension_numbers = #stablehlo.gather<${dims}>, ${integers('slice_sizes', [1, planes, 1, 1])}`
  const images = hlo.reshape(all, [hlo.shapeOf(all)[0], planes, height, width])
  const found = hlo.convert(hlo.op('gather', [images, starts], { shape: pixels.toSpliced(1, 0, planes), attributes }), 'f32')
  const isCovered = hlo.spread(hlo.each('and', [isWithin(y, height), isWithin(x, width)]), hlo.shapeOf(found), [0, 2, 3])
  return hlo.select(isCovered, found, hlo.scalar(0))
}
