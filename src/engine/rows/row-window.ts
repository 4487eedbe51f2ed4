import type { RowRange } from '../../data/rows/row-numbers.ts'
import type { PlacedRows } from './batch-source.ts'
import { koffi } from '../../base/memory/koffi.ts'
import { denseReads, overlaps, readNow, sparseReads, type Stretch } from './stretches.ts'

/** The scratch files with the rows of a process. Plain data. */
export interface RowFiles {
  readonly features: readonly Stretch[]
  readonly targets: readonly Stretch[]
  /** Number of rows in them. */
  readonly rows: number
}

/** Consecutive rows in memory: `[start, end)` are positions in {@link visibleRows}. */
export interface RowPart extends RowRange {
  /** Add it to a position to get the number of the row, counted as in `range`. */
  readonly offset: number
}

/** A window holds a multiple of this many rows, so that learners can keep the blocks in which they add up rows. */
export const windowStep = 512

/** The rows that one worker has in memory at the moment. */
export class RowWindow {
  /** The arrays of the window; `rows` is its capacity. */
  readonly data: PlacedRows
  readonly #files: RowFiles
  readonly #weight: Float64Array | undefined
  #start = 0
  #end = 0

  /** @param weight - The weights of all rows in the files */
  constructor(data: PlacedRows, files: RowFiles, weight?: Float64Array) {
    this.data = data
    this.#files = files
    this.#weight = weight
  }

  /** Moves the window to `[start, limit)`, unless it has rows `[start, end)`. Returns the position of row `start`. */
  show(start: number, end: number, limit: number): number {
    if (start < this.#start || end > this.#end) {
      const last = Math.max(end, Math.min(limit, start + this.data.rows, this.#files.rows))
      this.read(start, last, 0)
      this.#start = start
      this.#end = last
    }
    return start - this.#start
  }

  /** Reads rows `[start, end)` to a position in the window, which must be 0 for sparse rows. */
  read(start: number, end: number, place: number): void {
    const { features, targets, sparse, weight, width, targetWidth, rows } = this.data
    const last = place + end - start
    if (last > rows) throw new RangeError(`a window of ${rows} rows has no room for ${last}`)
    this.#end = this.#start
    const [files, range] = [this.#files, { start, end }]
    if (sparse) sparse.starts[0] = 0
    readNow(
      sparse ? sparseReads(files.features, range, sparse) : denseReads(files.features, range, features.subarray(place * width), width),
    )
    readNow(denseReads(files.targets, range, targets.subarray(place * targetWidth), targetWidth))
    weight?.set(this.#weight!.subarray(start, end), place)
  }

  /** Lets the system fetch rows from the disk while the worker computes. It does so by itself for rows that are read in order. */
  expect(start: number, end: number): void {
    const { features, targets, width, targetWidth } = this.data
    const expectIn = (stretches: readonly Stretch[], rowBytes: number): void => {
      for (const [{ values, start: first }, some] of overlaps(stretches, { start, end }))
        readAhead(values.file.fd, values.at + (some.start - first) * rowBytes, (some.end - some.start) * rowBytes)
    }
    expectIn(this.#files.features, width * features.BYTES_PER_ELEMENT)
    expectIn(this.#files.targets, targetWidth * targets.BYTES_PER_ELEMENT)
  }
}

/** The arrays to which {@link partsOf} and {@link placeOf} refer: the window in passes, otherwise all rows. They never move. */
export function visibleRows(data: PlacedRows): PlacedRows {
  return data.window?.data ?? data
}

/** One pass over a range of rows. Rows in memory are a single part. */
export function* partsOf({ window }: Pick<PlacedRows, 'window'>, { start, end }: RowRange): Generator<RowPart> {
  if (!window) return yield { start, end, offset: 0 }
  for (let first = start; first < end; first += window.data.rows) {
    const last = Math.min(end, first + window.data.rows)
    const place = window.show(first, last, last)
    yield { start: place, end: place + last - first, offset: first - place }
  }
}

/**
 * Brings rows `[start, end)` into memory, and returns the place of the first one. They may be at most {@link windowStep} rows.
 * @param limit - The rows up to this one are read, too, as far as there is room. Give the end of the range for a pass (default: `end`).
 */
export function placeOf({ window }: Pick<PlacedRows, 'window'>, start: number, end = start + 1, limit = end): number {
  return window ? window.show(start, end, limit) : start
}

/** `POSIX_FADV_WILLNEED` */
const willNeed = 3

let advise: ((fd: number, position: number, bytes: number, advice: number) => number) | undefined

/** Asks Linux to read a part of a file into its cache in the background. Does nothing on other systems. */
function readAhead(fd: number, position: number, bytes: number): void {
  if (process.platform !== 'linux' || bytes === 0) return
  advise ??= koffi.load(null).func('int posix_fadvise(int fd, int64_t position, int64_t bytes, int advice)')
  advise(fd, position, bytes, willNeed)
}
