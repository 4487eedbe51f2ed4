/** Brings one tensor of a job into the data segment of a process, or onto its disk. */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import type { Dataset, Tensor } from '../../data/dataset.ts'
import { copyTensor, sparseBlocks } from '../../data/disk/blocks.ts'
import { blockRowsOf, cutRange, emptyArray, lazyOf, rowLength } from '../../data/disk/lazy-tensor.ts'
import { ScratchFile } from '../../data/disk/scratch-file.ts'
import { countOf, type RowRange } from '../../data/rows/row-numbers.ts'
import type { SparseRows } from '../../data/sparse.ts'
import type { ProcessInfo } from '../../fabric/launch.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import { numbersIn, type RowPlan } from './row-plan.ts'
import type { PlacedSet } from './row-layout.ts'
import { denseReads, keptStretches, readInParallel, sparseReads, type Stretch } from './stretches.ts'
import { piecesIn } from '../../data/splits/kept-rows.ts'

/** Loads ranges of rows in ascending order. Rows that task workers have kept on this host are only read, or even left in their files. */
export class RowLoader {
  /** For training in passes: where the rows are. */
  readonly stretches: Stretch[] = []
  readonly #set: PlacedSet
  readonly #process: ProcessInfo
  readonly #into: NumericArray | SparseRows
  readonly #isOnDisk: boolean
  readonly #pause: Copy['pause']
  readonly #files = new Map<string, ScratchFile>()
  /** The entries of sparse rows so far, and the rows in the files of this loader. */
  #entries = 0
  #written = 0

  /** @param into - With `isOnDisk`, it only shows whether the rows are sparse */
  constructor(set: PlacedSet, process: ProcessInfo, into: NumericArray | SparseRows, isOnDisk: boolean) {
    this.#set = set
    this.#process = process
    this.#into = into
    this.#isOnDisk = isOnDisk
    this.#pause = pauses(process)
  }

  /** @param first - Number of the tensor's first row @param columns - The columns to keep (default: all) */
  async load(tensor: Tensor, all: RowRange, first = 0, columns?: RowRange): Promise<void> {
    const [{ rows: plan, span }, into] = [this.#set, this.#into]
    const { recipe, isSparse = false } = lazyOf(tensor) ?? {}
    const isAsKept = recipe?.kind === 'kept' && !plan.order && !columns && first === 0 && isSparse === 'starts' in into
    const ranges = isAsKept
      ? piecesIn(recipe, all).map((piece) => ({ start: piece.first + piece.start, end: piece.first + piece.end }))
      : [all]
    const waiting = this.#isOnDisk ? this.stretches : []
    for (const range of ranges) {
      const copy = { plan, range, first, place: range.start - span.start, pause: this.#pause }
      const kept = isAsKept && keptStretches(tensor, range, copy.place)
      if (kept) waiting.push(...kept)
      else if (this.#isOnDisk) waiting.push(await this.#write(tensor, copy, columns))
      else {
        await this.#read(waiting.splice(0), rowLength(tensor))
        if ('starts' in into) this.#entries = await fillSparse(tensor as Dataset['features'], into, this.#entries, copy)
        else await fill(tensor, into, copy, columns)
      }
    }
    if (!this.#isOnDisk) await this.#read(waiting, rowLength(tensor))
    // The files of a tensor close when nothing refers to it.
    else this.#process.closed.addEventListener('abort', () => tensor)
  }

  async #read(stretches: readonly Stretch[], width: number): Promise<void> {
    if (stretches.length === 0) return
    const [into, { ranks, closed }] = [this.#into, this.#process]
    const range = { start: stretches[0]!.start, end: stretches.at(-1)!.end }
    if ('starts' in into) {
      const starts = into.starts.subarray(range.start).fill(this.#entries, 0, 1)
      await readInParallel(sparseReads(stretches, range, { ...into, starts }), ranks.length, closed)
      this.#entries = into.starts[range.end]!
    } else await readInParallel(denseReads(stretches, range, into.subarray(range.start * width), width), ranks.length, closed)
    await this.#pause()
  }

  async #write(tensor: Tensor, given: Copy, columns: RowRange | undefined): Promise<Stretch> {
    const [copy, values] = [{ ...given, place: this.#written }, this.#file('values')]
    const rows = { start: given.place, end: given.place + countOf(copy.range) }
    this.#written += countOf(rows)
    if (!('starts' in this.#into)) {
      const at = values.sizeBytes
      await fill(tensor, values, copy, columns)
      return { ...rows, values: { file: values.ref, at } }
    }
    const files = { values, starts: this.#file('starts'), columns: this.#file('columns') }
    this.#entries = await fillSparse(tensor as Dataset['features'], files, this.#entries, copy)
    const sparse = { starts: { file: files.starts.ref, at: 8 * copy.place }, columns: { file: files.columns.ref, at: 0 }, isLong: true }
    return { ...rows, values: { file: values.ref, at: 0 }, sparse }
  }

  #file(name: keyof SparseRows): ScratchFile {
    if (!this.#files.has(name)) {
      const file = ScratchFile.create()
      this.#process.closed.addEventListener('abort', () => file.close())
      this.#files.set(name, file)
    }
    return this.#files.get(name)!
  }
}

/** A range of the plan's rows that is copied from a tensor. */
interface Copy {
  readonly plan: RowPlan
  readonly range: RowRange
  /** Number of the tensor's first row. */
  readonly first: number
  /** The position of the first row in the destination. */
  readonly place: number
  readonly pause: () => Promise<void>
}

/** The maximum time between two checks for signals and messages, in ms. */
const busyMs = 50

function pauses({ closed }: ProcessInfo): Copy['pause'] {
  let last = performance.now()
  return async () => {
    if (performance.now() - last > busyMs) {
      await setImmediate()
      last = performance.now()
    }
    throwIfAborted(closed, 'data: loading the rows')
  }
}

async function fill(
  tensor: Tensor,
  into: NumericArray | ScratchFile,
  { plan, range, first, place, pause }: Copy,
  columns?: RowRange,
): Promise<void> {
  const [width, blockRows] = [rowLength(tensor), 4 * blockRowsOf(tensor)]
  const array = into instanceof ScratchFile || columns ? emptyArray(tensor.dtype, blockRows * width) : into
  for (const some of cutRange(range, blockRows)) {
    await pause()
    const at = (place + some.start - range.start) * (columns ? countOf(columns) : width)
    const block = array.subarray(array === into ? at : 0).subarray(0, countOf(some) * width)
    copyTensor(tensor, numbersIn(plan, some), block, first)
    if (array !== into) put(into, columns ? keepColumns(block, width, columns) : block, at)
  }
}

/** Moves the given columns of all rows to the front of the block, and returns that part. */
function keepColumns(block: NumericArray, width: number, { start, end }: RowRange): NumericArray {
  let kept = 0
  for (let at = 0; at < block.length; at += width, kept += end - start) block.copyWithin(kept, at + start, at + end)
  return block.subarray(0, kept)
}

/** Appends the entries of a range after the `before` earlier ones, and returns the new total. */
async function fillSparse(
  features: Dataset['features'],
  into: SparseRows | Readonly<Record<keyof SparseRows, ScratchFile>>,
  before: number,
  { plan, range, first, place, pause }: Copy,
): Promise<number> {
  let [row, filled] = [place, before]
  for (const { starts, columns, values } of sparseBlocks(features, numbersIn(plan, range), first)) {
    // A file may have more entries than an int32 can count.
    put(
      into.starts,
      new Float64Array(starts).map((at) => filled + at),
      row,
    )
    put(into.columns, columns, filled)
    put(into.values, values, filled)
    row += starts.length - 1
    filled += columns.length
    await pause()
  }
  return filled
}

export type Values = SparseRows[keyof SparseRows] | NumericArray

function put(into: Values | ScratchFile, values: Values, place: number): void {
  if (into instanceof ScratchFile) into.write(values, place * values.BYTES_PER_ELEMENT)
  else into.set(values, place)
}
