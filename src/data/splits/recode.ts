import { exportsOn } from '../../base/kernels/kernel-memory.ts'
import type { F32, NumericArray } from '../../base/memory/dtype.ts'
import { Segment } from '../../base/memory/segment.ts'
import { cellOfText } from './text-cells.ts'

/**
 * For each column of a split: the value that each of its own codes has in the whole table, or the number of its first kept text. NaN and
 * negative codes stay.
 */
export type Recoding = readonly (ArrayLike<number> | number | undefined)[]

/** The kernel takes blocks with this many values. */
const blockLength = { least: 256, most: 2 ** 20 } as const
/** Memory for the kernel: a block, and the values of one column. */
let room: F32 | undefined

/** Converts dense rows of a split to those of the whole table. `into` may be `own`, or have another dtype. */
export function recode(own: NumericArray, rows: number, recoding: Recoding | undefined, into: NumericArray): void {
  const width = (own.length / rows) | 0
  const suitsKernel =
    own instanceof Float32Array && into instanceof Float32Array && own.length >= blockLength.least && own.length <= blockLength.most
  const usesKernel = suitsKernel && recoding?.every((values) => typeof values !== 'object' || values.length <= own.length)
  if (usesKernel) into.set(recodedByKernel(own, width, recoding!))
  else if (into !== own) into.set(own)
  for (const [column, values] of recoding?.entries() ?? []) {
    if (typeof values === 'number') for (let at = column; at < own.length; at += width) into[at] = cellOfText(values + into[at])
    else if (values && !usesKernel) replaceCodes(into, column, own.length, width, values)
  }
}

/** Replaces the codes of one column of dense rows by their numbers. */
export function replaceCodes(values: NumericArray, start: number, end: number, step: number, numbers: ArrayLike<number>): void {
  for (let at = start; at < end; at += step) {
    const code = values[at]
    if (code >= 0) values[at] = numbers[code | 0]
  }
}

function recodedByKernel(own: Float32Array, width: number, recoding: Recoding): F32 {
  room ??= Segment.create(8 * blockLength.most, 'codes').allocate('float32', 2 * blockLength.most)
  const end = room.byteOffset + own.byteLength
  room.set(own)
  for (const [column, values] of recoding.entries()) {
    if (typeof values !== 'object') continue
    room.set(values, own.length)
    exportsOn(room).recodeColumn(room.byteOffset + 4 * column, end, 4 * width, end)
  }
  return room.subarray(0, own.length)
}
