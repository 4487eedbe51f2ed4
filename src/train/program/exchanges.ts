/**
 * What ranks need to talk: groups, tags, and what is still under way. They know arrays by name only, so the same instructions
 * (train/program/instructions/exchanges.ts) run for networks and classical learners, and before the start for ranks whose arrays are empty.
 * @packageDocumentation
 */
import { ProtocolError } from '../../errors.ts'
import type { Communicator, Post, Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import { edgePrefix } from '../../graph/graph.ts'
import type { I32 } from '../../memory/dtype.ts'
import { frameCount } from './frames.ts'
import type { AnyRank } from './instructions/rule.ts'
import type { ParameterRange } from '../parameters/layout.ts'
import { isAsynchronous, type Program } from './program.ts'
import type { LetterMemory, ReplayBuffer } from './replay-buffer.ts'
import { TableRows } from './table-rows.ts'

/** Exchange of one bucket by the thread beside the rank, where the fabric has one. */
export interface OverlapChannel {
  /** Hands the bucket over; the service thread starts at once. */
  post(bucket: number): void
  /** Completes when everything that was posted has been exchanged. */
  join(): Request
}

/** A post, and room for the entries that another rank writes. */
export interface Letters extends Pick<LetterMemory, 'room'> {
  readonly post: Post
}

export class Exchanges {
  readonly comm: Communicator
  /** The one that carries the tail. */
  readonly lastBucket: number
  /** Overlapped sums, and messages from flat arrays: until `join`. */
  readonly pending: Request[] = []
  /** Where ranks write to each other, and what this one has of another: see `instructions/replays.ts`. */
  letters?: Letters
  replays?: ReplayBuffer
  /** Where a message of one word arrives. */
  readonly word = new Int32Array(1)
  readonly #program: Program
  readonly #rank: number
  readonly #groups = new Map<string, Communicator>()
  /** Messages under way, by the frame that they read. */
  readonly #sent: Request[][]
  readonly #tags: readonly string[]
  readonly #tables = new Map<string, TableRows>()
  #frame = 0

  constructor(program: Program, { rank, comm }: Pick<RankEnvironment, 'rank' | 'comm'>) {
    this.#program = program
    this.#rank = rank
    this.comm = comm
    this.lastBucket = (program.buckets?.length ?? 1) - 1
    this.#sent = Array.from({ length: frameCount(program, rank) }, () => [])
    const names = Object.values(program.pieces ?? {}).flatMap(({ outputs }) => outputs.map(({ name }) => name))
    this.#tags = names.filter((name) => name.startsWith(edgePrefix))
  }

  /** Makes the groups that the Program declares; every rank takes part in every grouping. @param memory - Where ranks write letters */
  *open(memory?: LetterMemory): RankTask {
    if (memory) this.letters = { post: this.comm.openPost(memory.outbox), room: memory.room }
    for (const [name, parts] of Object.entries(this.#program.groups ?? {})) {
      const part = parts.findIndex((ranks) => ranks.includes(this.#rank))
      const request = this.comm.startSplit(part < 0 ? parts.length : part, this.#rank)
      yield request
      this.#groups.set(name, request.communicator)
    }
  }

  /** All ranks, or those of this rank's part of a grouping. */
  among(grouping: string | undefined): Communicator {
    return grouping === undefined ? this.comm : (this.#groups.get(grouping) as Communicator)
  }

  /** Waits until nothing is under way that reads what the next `batch` will overwrite. */
  *beginFrame(): RankTask {
    this.#frame = (this.#frame + 1) % this.#sent.length
    yield* all(this.#sent[this.#frame] as Request[])
  }

  /**
   * Where a message from an array is kept until it has gone. What flat arrays hold may change at any time, so they must be joined; values
   * of a frame stay until it is begun again.
   */
  underWay(name: string, ago: number): Request[] {
    const { length } = this.#sent
    return isFlat(name) ? this.pending : (this.#sent[(this.#frame + length - ago) % length] as Request[])
  }

  /** Of messages from an array: those from flat ones share a tag, for they go in order. */
  tagOf(name: string): number {
    return isFlat(name) ? this.#tags.length : this.#tags.indexOf(name)
  }

  /** Of messages that only say whether another follows. */
  get newsTag(): number {
    return this.#tags.length + 1
  }

  /** This rank's part of a table that is dealt out. */
  tableOf(name: string, rank: AnyRank): TableRows {
    const owners = this.among(this.#program.splits?.[name]?.over)
    const table = this.#tables.get(name) ?? new TableRows(owners, rank.rangeOf?.(name) as ParameterRange, rank.diskOf?.(name))
    this.#tables.set(name, table)
    return table
  }

  /** The largest of the wishes of all ranks, in place. */
  agreeOn(wishes: I32): Request {
    return this.comm.start(
      { kind: 'allReduce', data: wishes, op: 'max' },
      { waitsAtOnce: true, phase: 'agree', patient: isAsynchronous(this.#program) },
    )
  }

  /** Tells all ranks a number. @returns those of all, by rank */
  *tell(own: number): RankTask<number[]> {
    const all = new Float64Array(this.comm.size)
    all[this.#rank] = own
    yield this.comm.start({ kind: 'allReduce', data: all, op: 'sum' }, { waitsAtOnce: true, phase: 'deal' })
    return [...all]
  }

  /** Waits for everything that was not waited for. */
  joined(): RankTask {
    return all(this.pending)
  }

  /** @throws {ProtocolError} when an overlapped sum has not been joined. */
  requireJoined(instruction: string): void {
    if (this.pending.length > 0)
      throw new ProtocolError(`${instruction} — got an overlapped all-reduce that was not joined (put join before ${instruction})`)
  }
}

/** Waits for requests, oldest first, and forgets them. */
function* all(requests: Request[]): RankTask {
  while (requests.length > 0) yield requests.shift() as Request
}

function isFlat(name: string): boolean {
  return !name.startsWith(edgePrefix)
}
