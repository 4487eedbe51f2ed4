/**
 * The communication state of one rank: its groups, its tags and its pending requests. Instructions refer to arrays only by name, so the
 * same code (instructions/exchanges.ts) runs in training and in dry runs.
 */
import { ProtocolError } from '../../base/errors.ts'
import type { Communicator, Post, Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import { edgePrefix } from '../../nn/graph/graph.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import { frameCount } from './frames.ts'
import type { AnyRank } from './instructions/rule.ts'
import type { ParameterRange } from '../parameters/layout.ts'
import { isAsynchronous, type Program } from './program.ts'
import type { LetterMemory, ReplayBuffer } from './replay-buffer.ts'
import { TableRows } from './table-rows.ts'

/** The channel for byte messages, and memory for the replay entries that another rank writes. */
export interface Letters extends Pick<LetterMemory, 'room'> {
  readonly post: Post
}

/** The part of a communicator that instructions use. */
export type Group = Pick<Communicator, 'rank' | 'size' | 'hostOf' | 'start'>

/** Groups that exchange the arrays of devices. */
interface DeviceGroups {
  readonly world: Group
  groupOf(comm: Communicator, members: readonly number[]): Group
}

export class Exchanges {
  readonly comm: Group
  /** The bucket that includes the tail. */
  readonly lastBucket: number
  /** Overlapped sums and messages from flat arrays. `join` waits for them. */
  readonly pending: Request[] = []
  /** The messages of `shift` that are under way. */
  readonly halos: Request[] = []
  /** The channel and the buffer for replayed batches; see `instructions/replays.ts`. */
  letters?: Letters
  replays?: ReplayBuffer
  /** The receive buffer for a flag. */
  readonly word = new Int32Array(1)
  readonly #program: Program
  readonly #rank: number
  readonly fabric: Communicator
  readonly #devices: DeviceGroups | undefined
  readonly #groups = new Map<string, Group>()
  /** The pending sends of each frame. */
  readonly #sent: Request[][]
  readonly #tags: readonly string[]
  readonly #tables = new Map<string, TableRows>()
  #frame = 0

  constructor(program: Program, { rank, comm }: Pick<RankEnvironment, 'rank' | 'comm'>, devices?: DeviceGroups) {
    this.#program = program
    this.#rank = rank
    this.fabric = comm
    this.#devices = devices
    this.comm = devices?.world ?? comm
    this.lastBucket = (program.buckets?.length ?? 1) - 1
    this.#sent = Array.from({ length: frameCount(program, rank) }, () => [])
    const names = Object.values(program.pieces ?? {}).flatMap(({ outputs }) => outputs.map(({ name }) => name))
    this.#tags = names.filter((name) => name.startsWith(edgePrefix))
  }

  /**
   * Creates the groups that the Program declares. Every rank takes part in every split. @param memory - Buffers for byte messages, if the
   * Program needs them
   */
  *open(memory?: LetterMemory): RankTask {
    if (memory) this.letters = { post: this.fabric.openPost(memory.outbox), room: memory.room }
    for (const [name, parts] of Object.entries(this.#program.groups ?? {})) {
      const part = parts.findIndex((ranks) => ranks.includes(this.#rank))
      const request = this.fabric.startSplit(part < 0 ? parts.length : part, this.#rank)
      yield request
      const members = parts[part]?.toSorted((a, b) => a - b) ?? []
      this.#groups.set(name, this.#devices?.groupOf(request.communicator, members) ?? request.communicator)
    }
  }

  /** The communicator of this rank's group in a grouping, or of all ranks. */
  among(grouping: string | undefined): Group {
    return grouping === undefined ? this.comm : (this.#groups.get(grouping) as Group)
  }

  /** Waits for the sends that still read the frame which the next `batch` overwrites. */
  *beginFrame(): RankTask {
    this.#frame = (this.#frame + 1) % this.#sent.length
    yield* all(this.#sent[this.#frame] as Request[])
  }

  /**
   * The list that holds a pending send from an array. A flat array may change at any time, so its sends must be joined. The values of a
   * frame stay valid until the frame is reused.
   */
  underWay(name: string, ago: number): Request[] {
    const { length } = this.#sent
    return isFlat(name) ? this.pending : (this.#sent[(this.#frame + length - ago) % length] as Request[])
  }

  /** The tag for messages from an array. Flat arrays share one tag, because their messages arrive in order. */
  tagOf(name: string): number {
    return isFlat(name) ? this.#tags.length : this.#tags.indexOf(name)
  }

  /** The tag of the flag that announces whether a changed array follows. */
  get newsTag(): number {
    return this.#tags.length + 1
  }

  /** This rank's shard of an embedding table. */
  tableOf(name: string, rank: AnyRank): TableRows {
    const owners = this.among(this.#program.splits?.[name]?.over)
    const table = this.#tables.get(name) ?? new TableRows(owners, rank.rangeOf?.(name) as ParameterRange, rank.diskOf?.(name))
    this.#tables.set(name, table)
    return table
  }

  /** Replaces the flags to stop and to save by their maximum over all ranks. */
  agreeOn(wishes: I32): Request {
    return this.comm.start(
      { kind: 'allReduce', data: wishes, op: 'max' },
      { waitsAtOnce: true, phase: 'agree', patient: isAsynchronous(this.#program) },
    )
  }

  /** All-gathers one number per rank. */
  *tell(own: number): RankTask<number[]> {
    const all = new Float64Array(this.comm.size)
    all[this.#rank] = own
    yield this.comm.start({ kind: 'allReduce', data: all, op: 'sum' }, { waitsAtOnce: true, phase: 'deal' })
    return [...all]
  }

  /** Waits for all pending requests. */
  joined(): RankTask {
    return all(this.pending)
  }

  /** @throws {ProtocolError} when an overlapped sum has not been joined. */
  requireJoined(instruction: string): void {
    if (this.pending.length > 0)
      throw new ProtocolError(`${instruction} — got an overlapped all-reduce that was not joined (put join before ${instruction})`)
  }
}

/** Waits for requests, oldest first, and removes them from the list. */
function* all(requests: Request[]): RankTask {
  while (requests.length > 0) yield requests.shift() as Request
}

function isFlat(name: string): boolean {
  return !name.startsWith(edgePrefix)
}
