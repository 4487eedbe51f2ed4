/** Reads rows that lie in scratch files in the form in which training needs them. */
import { read } from 'node:fs'
import { promisify } from 'node:util'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { bytesPerElement, type NumericArray } from '../../base/memory/dtype.ts'
import type { Tensor } from '../../data/dataset.ts'
import { cutRange, lazyOf, rowLength } from '../../data/disk/lazy-tensor.ts'
import { readScratch, type ScratchRef } from '../../data/disk/scratch-file.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import type { SparseRows } from '../../data/sparse.ts'
import { extentsOf } from '../../data/splits/kept-rows.ts'

/** A position in a file that this process has open, in bytes. */
export interface FilePlace {
  readonly file: ScratchRef
  readonly at: number
}

/** Consecutive rows of a process in a file. Dense values and sparse starts begin with the row `start`. Plain data. */
export interface Stretch extends RowRange {
  readonly values: FilePlace
  /** The starts are int32, or float64 if the file may have more entries. */
  readonly sparse?: { readonly starts: FilePlace; readonly columns: FilePlace; readonly isLong: boolean } | undefined
}

/** An array that must be filled from a file. */
export interface Read extends FilePlace {
  readonly into: Uint8Array
}

/** Finds a range of rows in the files of task workers. @param place - The number of its first row in the process */
export function keptStretches(tensor: Tensor, range: RowRange, place: number): Stretch[] | undefined {
  const [lazy, rowBytes] = [lazyOf(tensor), rowLength(tensor) * bytesPerElement(tensor.dtype)]
  let next = place
  return (lazy && extentsOf(lazy, range))?.map(({ file, tensor: { valuesAt, sparse }, start, end }) => {
    const rows = { start: next, end: next + end - start }
    next = rows.end
    if (!sparse) return { ...rows, values: { file, at: valuesAt + start * rowBytes } }
    const starts = { file, at: sparse.startsAt + 4 * start }
    return { ...rows, values: { file, at: valuesAt }, sparse: { starts, columns: { file, at: sparse.columnsAt }, isLong: false } }
  })
}

/** The parts of ascending stretches that lie in a range. */
export function* overlaps(stretches: readonly Stretch[], { start, end }: RowRange): Generator<readonly [Stretch, RowRange]> {
  let [at, last] = [0, stretches.length]
  while (at < last) {
    const middle = (at + last) >> 1
    if (stretches[middle]!.end <= start) at = middle + 1
    else last = middle
  }
  for (let stretch = stretches[at]; stretch && stretch.start < end; stretch = stretches[++at])
    yield [stretch, { start: Math.max(start, stretch.start), end: Math.min(end, stretch.end) }]
}

function readOf({ file, at }: FilePlace, first: number, into: NumericArray | SparseRows[keyof SparseRows]): Read {
  return { file, at: at + first * into.BYTES_PER_ELEMENT, into: bytesOf(into) }
}

/** The reads that bring dense rows to the start of an array. */
export function* denseReads(stretches: readonly Stretch[], range: RowRange, into: NumericArray, width: number): Generator<Read> {
  for (const [{ values, start: first }, { start, end }] of overlaps(stretches, range))
    yield readOf(values, (start - first) * width, into.subarray((start - range.start) * width, (end - range.start) * width))
}

/** The reads that bring sparse rows to the entry `into.starts[0]`. The other starts are filled on the way. */
export function* sparseReads(stretches: readonly Stretch[], range: RowRange, into: SparseRows): Generator<Read> {
  for (const [{ values, sparse, start: first }, { start, end }] of overlaps(stretches, range)) {
    const starts = into.starts.subarray(start - range.start, end - range.start + 1)
    const [before, inFile] = [starts[0]!, sparse!.isLong ? new Float64Array(starts.length) : starts]
    readNow([readOf(sparse!.starts, start - first, inFile)])
    const entry = inFile[0]!
    shift(inFile, before - entry, starts)
    yield readOf(sparse!.columns, entry, into.columns.subarray(before, starts.at(-1)))
    yield readOf(values, entry, into.values.subarray(before, starts.at(-1)))
  }
}

function shift(starts: ArrayLike<number>, by: number, into: Int32Array): void {
  for (let row = 0; row < starts.length; row++) into[row] = starts[row]! + by
}

export function readNow(reads: Iterable<Read>): void {
  for (const { file, into, at } of reads) readScratch(file, into, at)
}

const mostReadBytes = 2 ** 23

/** Reads on several threads of Node's pool at once. It ends only when none of them writes any more. */
export async function readInParallel(reads: Generator<Read>, lanes: number, signal: AbortSignal): Promise<void> {
  const lane = async (): Promise<void> => {
    for (const { file, into, at } of reads)
      for (const { start, end } of cutRange({ start: 0, end: into.length }, mostReadBytes)) {
        if (signal.aborted) return
        const { bytesRead } = await promisify(read)(file.fd, into.subarray(start, end), 0, end - start, at + start)
        readScratch(file, into.subarray(start + bytesRead, end), at + start + bytesRead)
      }
  }
  for (const result of await Promise.allSettled(Array.from({ length: lanes }, lane))) if (result.status === 'rejected') throw result.reason
}
