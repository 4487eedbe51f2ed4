/**
 * Embedding tables that are sharded by rows. Each rank asks the owners for the distinct rows of its batch, and sends back the summed
 * gradient of each. Owners add these in rank order. Rank r owns the r-th block of rows, so sorting by row also sorts by owner:
 *
 *   uses     7 2 9 2        the rows that a batch reads
 *   wanted   2 | 7 9        the distinct rows, split by owner
 *   place    1 0 2 0        the index of each use in `wanted`
 */
import type { Group } from './exchanges.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import type { DiskTable } from '../disk/disk-table.ts'
import type { ParameterRange } from '../parameters/layout.ts'
import { distinct, firstNotBelow, roomFor } from '../disk/sorted-numbers.ts'

/** One rank's shard of a table. */
export class TableRows {
  readonly #comm: Group
  readonly #range: ParameterRange
  readonly #width: number
  readonly #disk: DiskTable | undefined
  /** The rows per shard. The last shard may have fewer. */
  #rowsEach = 0
  #wanted: I32 = new Int32Array(0)
  #place: I32 = new Int32Array(0)
  /** The rows that ranks asked this one for, in rank order. */
  #given: I32 = new Int32Array(0)
  /** The values of the wanted rows and of the given rows. */
  #own: F32 = new Float32Array(0)
  #others: F32 = new Float32Array(0)
  /** The start of each rank's part in `#wanted` and in `#given`, followed by the end. */
  readonly #wantedAt: I32
  readonly #givenAt: I32

  /**
   * @param range - The position of this rank's rows in its flat arrays
   * @param disk - The table on disk, if the flat arrays hold only the rows of one step
   */
  constructor(comm: Group, range: ParameterRange, disk?: DiskTable) {
    this.#comm = comm
    this.#range = range
    this.#disk = disk
    this.#width = range.shape[1] as number
    this.#wantedAt = new Int32Array(comm.size + 1)
    this.#givenAt = new Int32Array(comm.size + 1)
  }

  /** into[i, :] ← row rows[i] of the whole table. */
  *fetch(rows: Int32Array, parameters: F32, into: F32): RankTask {
    const width = this.#width
    yield* this.#ask(rows)
    this.#disk?.bring(this.#askedRows)
    copyRows(parameters.subarray(this.#range.offset), this.#given, this.#givenAt.at(-1) as number, width, this.#others)
    yield* this.#swap(this.#others, this.#givenAt, this.#own, this.#wantedAt, width)
    copyRows(this.#own, this.#place, rows.length, width, into)
  }

  /** Adds errors[i, :] to the gradient of the row of use i, at its owner. */
  *giveBack(errors: F32, gradients: F32): RankTask {
    const width = this.#width
    this.#own.fill(0)
    addRows(errors, this.#place, errors.length / width, width, this.#own)
    yield* this.#swap(this.#own, this.#wantedAt, this.#others, this.#givenAt, width)
    const { offset, length } = this.#range
    const own = gradients.subarray(offset, offset + length).fill(0)
    addRows(this.#others, this.#given, this.#givenAt.at(-1) as number, width, own)
  }

  /** Tells the owners which rows a batch reads, so that they can arrange their files. */
  *note(rows: Int32Array): RankTask {
    yield* this.#ask(rows)
    this.#disk?.note(this.#askedRows)
  }

  /** The rows of this shard that ranks asked for. */
  get #askedRows(): I32 {
    return this.#given.subarray(0, this.#givenAt.at(-1))
  }

  /** Finds the distinct rows, sends them to their owners, and receives the requests of the other ranks. */
  *#ask(rows: Int32Array): RankTask {
    const { size, rank } = this.#comm
    if (this.#rowsEach === 0) {
      const most = Int32Array.of(this.#disk?.rows ?? (this.#range.shape[0] as number))
      yield this.#comm.start({ kind: 'allReduce', data: most, op: 'max' }, { waitsAtOnce: true, phase: 'rows' })
      this.#rowsEach = most[0] as number
    }
    this.#wanted = roomFor(this.#wanted, rows.length)
    this.#place = roomFor(this.#place, rows.length)
    const count = distinct(rows, this.#wanted)
    const wanted = this.#wanted.subarray(0, count)
    for (const [i, row] of rows.entries()) this.#place[i] = firstNotBelow(wanted, row)
    for (let owner = 0; owner <= size; owner++) this.#wantedAt[owner] = firstNotBelow(wanted, owner * this.#rowsEach)

    const [asks, asked] = [new Int32Array(size), new Int32Array(size)]
    for (let owner = 0; owner < size; owner++) asks[owner] = partOf(this.#wantedAt, owner)
    yield this.#comm.start({ kind: 'allToAll', data: asks, into: asked }, { waitsAtOnce: true, phase: 'rows' })
    for (let other = 0; other < size; other++) this.#givenAt[other + 1] = (this.#givenAt[other] as number) + (asked[other] as number)

    this.#given = roomFor(this.#given, this.#givenAt[size] as number)
    if (this.#own.length < count * this.#width) this.#own = new Float32Array(this.#wanted.length * this.#width)
    if (this.#others.length < this.#given.length * this.#width) this.#others = new Float32Array(this.#given.length * this.#width)
    yield* this.#swap(this.#wanted, this.#wantedAt, this.#given, this.#givenAt, 1)
    const first = rank * this.#rowsEach
    for (let n = 0; n < (this.#givenAt[size] as number); n++) this.#given[n] = (this.#given[n] as number) - first
  }

  /** An all-to-all: sends part r of `out` to rank r, and receives part r of `into` from it. Offsets count rows of `width` elements. */
  *#swap<T extends F32 | I32>(out: T, outAt: I32, into: T, intoAt: I32, width: number): RankTask {
    const part = (array: T, at: I32, r: number) => array.subarray(width * (at[r] as number), width * (at[r + 1] as number)) as T
    const { rank, size } = this.#comm
    part(into, intoAt, rank).set(part(out, outAt, rank))
    const requests = []
    for (let other = 0; other < size; other++) {
      if (other === rank) continue
      const [data, room] = [part(out, outAt, other), part(into, intoAt, other)]
      if (data.length > 0) requests.push(this.#comm.start({ kind: 'send', data, to: other, tag: 0 }, { phase: 'rows' }))
      if (room.length > 0) requests.push(this.#comm.start({ kind: 'recv', into: room, from: other, tag: 0 }, { phase: 'rows' }))
    }
    for (const request of requests) yield request
  }
}

function partOf(at: I32, r: number): number {
  return (at[r + 1] as number) - (at[r] as number)
}

/** into[n, :] ← table[rows[n], :] */
function copyRows(table: F32, rows: I32, count: number, width: number, into: F32): void {
  for (let n = 0; n < count; n++) {
    const from = (rows[n] as number) * width
    for (let j = 0; j < width; j++) into[n * width + j] = table[from + j] as number
  }
}

/** table[rows[n], :] += values[n, :] */
function addRows(values: F32, rows: I32, count: number, width: number, table: F32): void {
  for (let n = 0; n < count; n++) {
    const to = (rows[n] as number) * width
    for (let j = 0; j < width; j++) table[to + j] = (table[to + j] as number) + (values[n * width + j] as number)
  }
}
