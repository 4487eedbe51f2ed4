/**
 * The parameters that each rank holds of a sharded model: those that its subgraphs read, whole or in part. Every rank has its own layout
 * for them. Evaluations and checkpoints need the whole model, so they assemble a few parameters at a time: every rank writes its parts into
 * a zeroed buffer, and an all-reduce sums it. The final model is assembled by the driver, or in its scratch file.
 */
import type { Communicator } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import { elementCount, maskPrefix, parameterPrefix } from '../../nn/graph/graph.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import type { DiskSpec, DiskTable } from '../disk/disk-table.ts'
import type { TrainJob } from '../job/job.ts'
import { layoutParameters, type ParameterLayout, type ParameterRange } from '../parameters/layout.ts'
import { instructionsOf, type Program } from '../program/program.ts'
import { distinctRanks } from '../program/representatives.ts'

/** The size of one sum during assembly: 4 MiB. */
const wordsAtOnce = 2 ** 20

/** One parameter, or a part of it, on one rank. */
interface Part {
  readonly name: string
  readonly dim: number
  readonly part: number
  readonly of: number
  /** The part of dimension 1, if `dim` is 0 and both are split. */
  readonly inner?: Pick<Part, 'part' | 'of'> | undefined
  /** The table is on disk, and the flat arrays hold only the rows of one step. */
  readonly disk?: DiskSpec | undefined
}

/** The parameters that the subgraphs of `rank` read (default: of all ranks). */
function readBy(program: Program, rank?: number): Set<string> {
  const names = new Set<string>()
  for (const instruction of instructionsOf(program, rank)) {
    if (instruction.do === 'fetchRows') names.add(instruction.table)
    if (instruction.do === 'allGather' && instruction.parameter !== undefined) names.add(instruction.parameter)
    if (instruction.do !== 'run') continue
    for (const { name } of program.pieces?.[instruction.piece]?.inputs ?? [])
      if (name.startsWith(parameterPrefix)) names.add(name.slice(parameterPrefix.length))
  }
  return names
}

/** Whether any parameter is split. Dropout masks do not count. */
export function splitsParameters({ splits = {} }: Pick<Program, 'splits'>): boolean {
  return Object.keys(splits).some((name) => !name.startsWith(maskPrefix))
}

/** Whether the model is sharded, because ranks read different parameters or parameters are split. */
export function isSpread(program: Program, worldSize: number): boolean {
  if (splitsParameters(program)) return true
  const all = readBy(program).size
  return distinctRanks(program, worldSize).some((rank) => readBy(program, rank).size < all)
}

/** A rank's part of a parameter or a mask, if it is split. */
export function partOf(
  { splits = {}, groups = {} }: Pick<Program, 'splits' | 'groups'>,
  name: string,
  rank: number,
): Omit<Part, 'name'> | undefined {
  const split = splits[name]
  const group = split && groups[split.over]?.find((ranks) => ranks.includes(rank))
  if (group === undefined) return undefined
  const { dim, disk, columns = 1 } = split!
  const inner = columns > 1 ? { part: group.indexOf(rank) % columns, of: columns } : undefined
  return { dim, part: Math.floor(group.indexOf(rank) / columns), of: group.length / columns, inner, disk }
}

/** The parts that a rank holds of a sharded model. @param unread - Parameters that no subgraph reads; every rank holds them */
function partsOfRank(program: Program, rank: number, unread: readonly string[]): readonly Part[] {
  return [...readBy(program, rank), ...unread].map((name) => ({ ...wholly(name), ...partOf(program, name, rank) }))
}

const isSamePart = (a: Part, b: Part): boolean => a.name === b.name && a.part === b.part && a.inner?.part === b.inner?.part
const wholly = (name: string): Part => ({ name, dim: 0, part: 0, of: 1 })

/** Assembles the whole model from the results of the ranks. @param parts - The flat parameters of each rank */
export function putTogether({ program, layout }: Pick<TrainJob, 'program' | 'layout'>, parts: readonly (F32 | undefined)[]): F32 {
  if (!isSpread(program, parts.length)) return parts[0] as F32
  const whole = new Float32Array(layout.wholeLength)
  for (const [rank, own] of parts.entries()) new ParameterShard(inMemory(program), layout, rank, parts.length).give(own as F32, whole)
  return whole
}

/** The same Program with all tables in memory. */
function inMemory(program: Program): Program {
  const splits = Object.entries(program.splits ?? {}).map(([name, { disk: _, ...split }]) => [name, split] as const)
  return { ...program, splits: Object.fromEntries(splits) }
}

/** The parameters that one rank holds. `isWhole` is true if the model is not sharded. */
export class ParameterShard {
  readonly whole: ParameterLayout
  /** The layout of this rank's flat arrays. */
  readonly layout: ParameterLayout
  readonly isWhole: boolean
  /** The open tables on disk, by name. */
  readonly tables = new Map<string, DiskTable>()
  readonly #ownParts: ReadonlyMap<string, Part & { readonly from: ParameterRange; readonly to: ParameterRange; readonly isFirst: boolean }>

  constructor(program: Program, whole: ParameterLayout, rank: number, worldSize: number) {
    this.whole = whole
    this.isWhole = !isSpread(program, worldSize)
    const read = readBy(program)
    const unread = whole.ranges.map(({ name }) => name).filter((name) => !read.has(name))
    const ownParts = this.isWhole ? whole.ranges.map(({ name }) => wholly(name)) : partsOfRank(program, rank, unread)
    this.layout = this.isWhole ? whole : layoutOf(ownParts, whole)
    const before = Array.from({ length: this.isWhole ? 0 : rank }, (_, other) => partsOfRank(program, other, unread))
    const [from, to] = [whole, this.layout].map(({ ranges }) => new Map(ranges.map((range) => [range.name, range])))
    this.#ownParts = new Map(
      ownParts.map((each) => [
        each.name,
        {
          ...each,
          from: from?.get(each.name) as ParameterRange,
          to: to?.get(each.name) as ParameterRange,
          // If several ranks hold the same part, only the first contributes it.
          isFirst: !before.some((others) => others.some((other) => isSamePart(other, each))),
        },
      ]),
    )
  }

  /** The ranges in this rank's flat arrays that it contributes to the whole model. */
  get ownRanges(): readonly ParameterRange[] {
    return [...this.#ownParts.values()].flatMap(({ to, isFirst }) => (isFirst ? [to] : []))
  }

  /** Rows of this rank's part of a table. */
  rowsOf(name: string): number {
    const { from, part, of } = this.#ownParts.get(name) as Part & { readonly from: ParameterRange }
    return extentOf(from.shape[0] as number, { part, of })
  }

  /** The full length of a parameter of which this rank holds a part. */
  wholeLengthOf(name: string): number {
    return this.#ownParts.get(name)?.from.length ?? 0
  }

  /** The shortest range of a whole parameter that contains this rank's part. It is empty if the rank has none. */
  spanOf(name: string): readonly [start: number, end: number] {
    let [start, end] = [0, 0]
    this.#eachBlockOf(name, (at, _, length) => {
      if (end === 0) start = at
      end = at + length
    })
    return [start, end]
  }

  #eachBlockOf(name: string, visit: Parameters<typeof eachBlock>[1]): void {
    const each = this.#ownParts.get(name)
    if (each) eachBlock({ ...each, from: { ...each.from, offset: 0 } }, visit)
  }

  /** Visits the blocks that this rank contributes to a parameter. @param room - Scratch that can hold any one parameter */
  eachOwnBlock(name: string, own: F32, room: F32, visit: (first: number, values: F32) => void): void {
    if (!this.#ownParts.get(name)?.isFirst) return
    const table = this.tables.get(name)
    this.#eachBlockOf(name, (at, mine, length) => {
      const values = table ? room.subarray(0, length) : own.subarray(mine, mine + length)
      table?.read(own, values)
      visit(at, values)
    })
  }

  /** Copies this rank's part of a whole parameter into `own`. */
  take(name: string, values: F32, own: F32): void {
    const table = this.tables.get(name)
    this.#eachBlockOf(name, (at, mine, length) => {
      const part = values.subarray(at, at + length)
      if (table) table.write(own, part)
      else own.set(part, mine)
    })
  }

  /** Copies the parts that this rank contributes into `whole`. @param places - The positions of the parameters in `whole` */
  give(own: F32, whole: F32, places: readonly ParameterRange[] = this.whole.ranges): void {
    for (const from of places) {
      const each = this.#ownParts.get(from.name)
      if (each?.isFirst)
        eachBlock({ ...each, from }, (at, mine, length) => this.#read(from.name, own, mine, whole.subarray(at, at + length)))
    }
  }

  /** Copies a block of one parameter, or its whole shard from disk, to `into`. */
  #read(name: string, own: F32, from: number, into: F32): void {
    const table = this.tables.get(name)
    if (table) table.read(own, into)
    else into.set(own.subarray(from, from + into.length))
  }

  /** Copies a flat array to another, including its tables on disk. @param room - Scratch that can hold any one parameter */
  copy(own: F32, into: F32, room: F32): void {
    into.set(own)
    for (const table of this.tables.values()) {
      table.read(own, room)
      table.write(into, room)
    }
  }

  /** This rank's parameters including its tables on disk, in the form that {@link putTogether} expects. */
  handOver(own: F32): F32 {
    if (this.tables.size === 0) return own
    const layout = layoutOf(
      [...this.#ownParts.values()].map((each) => ({ ...each, disk: undefined })),
      this.whole,
    )
    const flat = new Float32Array(layout.wholeLength)
    for (const [n, { name, offset, length }] of layout.ranges.entries())
      this.#read(name, own, (this.layout.ranges[n] as ParameterRange).offset, flat.subarray(offset, offset + length))
    return flat
  }

  /** Assembles some parameters in `whole` from the parts of all ranks. @param places - Their positions in `whole` */
  *assemble(places: readonly ParameterRange[], own: F32, whole: F32, comm: Communicator): RankTask {
    const end = Math.max(0, ...places.map(({ offset, length }) => offset + length))
    this.give(own, whole.fill(0, 0, end), places)
    yield* sumBits(whole.subarray(0, end), comm)
  }

  /** Assembles tensors on rank 0 without gaps, and visits `room` whenever it is full. @param room - Scratch for any one parameter */
  *assembleInTurn(
    tensors: readonly { readonly range: ParameterRange; readonly own: F32 }[],
    room: F32,
    comm: Communicator,
    visit: (values: F32) => void,
  ): RankTask {
    let end = 0
    for (const [index, { range, own }] of tensors.entries()) {
      this.give(own, room.fill(0, end, end + range.length), [{ ...range, offset: end }])
      end += range.length
      const next = tensors[index + 1]
      if (next && end + next.range.length <= room.length) continue
      yield* sumBits(room.subarray(0, end), comm, 0)
      visit(room.subarray(0, end))
      end = 0
    }
  }
}

/** Floating-point addition turns −0 into 0, so this sums the bit patterns as int32. @param root - The only rank that needs the sum */
function* sumBits({ buffer, byteOffset, length }: F32, comm: Communicator, root?: number): RankTask {
  const words = new Int32Array(buffer, byteOffset, length)
  const sum = root === undefined ? ({ kind: 'allReduce' } as const) : ({ kind: 'reduce', root } as const)
  // A sum may need scratch memory of the same size, so this sums in chunks.
  for (let at = 0; at < length; at += wordsAtOnce)
    yield comm.start({ ...sum, data: words.subarray(at, at + wordsAtOnce), op: 'sum' }, { waitsAtOnce: true, phase: 'assemble' })
}

function layoutOf(ownParts: readonly Part[], whole: ParameterLayout): ParameterLayout {
  const mine = whole.ranges.flatMap((range) => {
    const part = ownParts.find(({ name }) => name === range.name)
    if (part === undefined) return []
    const most = part.disk?.rowsAtOnce ?? Number.POSITIVE_INFINITY
    const shape = range.shape.map((extent, d) => (d === part.dim ? Math.min(most, extentOf(extent, part)) : extent))
    if (part.inner) shape[1] = extentOf(shape[1] as number, part.inner)
    return [{ ...range, shape }]
  })
  const buckets = whole.buckets.map(({ start, end }) => mine.flatMap(({ name, offset }) => (offset >= start && offset < end ? [name] : [])))
  return layoutParameters(mine, buckets)
}

/** The size of a part along the split dimension. All parts have the rounded-up size, except the last ones. */
export function extentOf(extent: number, { part, of }: Pick<Part, 'part' | 'of'>): number {
  const most = Math.ceil(extent / of)
  return Math.max(0, Math.min(most, extent - part * most))
}

/** Visits the blocks of a part that are contiguous in the whole parameter. */
function eachBlock(
  { from, to, dim, part, of, inner }: Omit<Part, 'name'> & { from: ParameterRange; to: ParameterRange },
  visit: (whole: number, own: number, length: number) => void,
): void {
  const extent = from.shape[dim] ?? 1
  const own = extentOf(extent, { part, of })
  // If the dimension does not divide evenly, the last parts may be empty.
  if (own === 0) return
  const outer = elementCount(from.shape.slice(0, dim))
  const stride = from.length / outer
  const first = part * Math.ceil(extent / of) * (stride / extent)
  const block = own * (stride / extent)
  if (inner) {
    const rows = { ...from, offset: from.offset + first, length: block, shape: from.shape.with(0, own) }
    eachBlock({ from: rows, to, dim: 1, ...inner }, visit)
  } else for (let n = 0; n < outer; n++) visit(from.offset + n * stride + first, to.offset + n * block, block)
}
