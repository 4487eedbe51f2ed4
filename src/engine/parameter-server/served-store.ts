/**
 * The worker's side of a parameter server between processes. Rank s holds shard s of the flat parameters, and its service thread replies
 * while the rank computes (store-server.ts). store-messages.ts describes the messages.
 */
import { blockRange, type Communicator, type Request } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import type { Replica } from '../buffers/buffers.ts'
import type { TrainJob } from '../job/job.ts'
import { tailLength } from '../parameters/layout.ts'
import type { StoreSpec } from '../program/program.ts'
import type { StoreClient, StoreState } from './store.ts'
import { type Message, message, messageHead as head, ownerCount, pushesAsk, tailAt, turnAt, wordLength } from './store-messages.ts'
import { makeStoreSlots, storeRule } from './store-rule.ts'
import { TurnBook, turnBookMemory, turnLength, turnWord } from './turn-book.ts'

/** Pushes and control messages (`word`) have separate tags. To keep their order, a control message states how many pushes preceded it. */
export const tags = { push: 1, reply: 2, snapshot: 3, word: 4, clocks: 5 } as const
/** The first integer of a push or a control message. */
export const kinds = { push: 1, pull: 2, retire: 3, snapshot: 4, close: 5, turn: 6 } as const

/** One rank's shard and its message buffers. */
export interface ShardMemory extends Replica {
  /** The clock of every worker, as the service thread knows it. The rank initialises them. */
  readonly clocks: I32
  /** The push of each worker. If gradients are summed in rank order, it stays here until it is applied. */
  readonly inbox: readonly Message[]
  readonly words: readonly Message[]
  readonly outbox: readonly Message[]
  /** The worker's side: messages to and from every server. */
  readonly toServer: readonly Message[]
  readonly word: Message
  readonly fromServer: readonly Message[]
  /** The parameters, followed by the optimiser state. */
  readonly snapshot: F32
  /** Only rank 0 has it. */
  readonly turns: I32 | undefined
}

/** The range of the flat parameters that a server holds. */
export function shardOf(job: TrainJob, server: number, worldSize: number): { start: number; end: number } {
  return blockRange(job.layout.length, serverCount(job, worldSize), server)
}

/** How many ranks hold a shard. */
export function serverCount({ program }: TrainJob, worldSize: number): number {
  return ownerCount((program.store as StoreSpec).shards, worldSize)
}

/** Allocates the memory of one rank, both as a server and as a client of all servers. */
export function shardMemory(job: TrainJob, rank: number, worldSize: number, allocate: Allocate): ShardMemory {
  const servers = serverCount(job, worldSize)
  const { start, end } = rank < servers ? shardOf(job, rank, worldSize) : { start: 0, end: 0 }
  const length = end - start
  const messages = (count: number, size: (n: number) => number, label: string) =>
    Array.from({ length: count }, (_, n) => message(allocate('float32', size(n), `${label} ${n}`)))
  const sizeOf = (server: number) => head + shardOf(job, server, worldSize).end - shardOf(job, server, worldSize).start
  const slots = makeStoreSlots(storeRule(job), (name) => allocate('float32', length, `shard ${name}`))
  return {
    parameters: allocate('float32', length, 'shard parameters'),
    slots,
    clocks: allocate('int32', worldSize, 'shard clocks'),
    inbox: messages(worldSize, () => head + length, 'push of worker'),
    words: messages(worldSize, () => wordLength, 'word of worker'),
    outbox: messages(worldSize, () => head + length, 'reply to worker'),
    toServer: messages(servers, sizeOf, 'push to server'),
    word: message(allocate('float32', wordLength, 'word to servers')),
    fromServer: messages(servers, sizeOf, 'reply of server'),
    snapshot: allocate('float32', length * (1 + slots.length), 'shard snapshot'),
    turns: rank === 0 ? turnBookMemory(job, worldSize, allocate) : undefined,
  }
}

/** The client of a parameter server between processes. */
export class ServedStore implements StoreClient {
  readonly #job: TrainJob
  readonly #rank: RankEnvironment
  readonly #memory: ShardMemory
  readonly #mailbox: Communicator
  readonly #servers: readonly number[]
  readonly #isElastic: boolean
  readonly #pushesAsk: boolean
  #pushes = 0
  #replies: Request[] = []
  lead = 0

  constructor(rank: RankEnvironment, job: TrainJob, memory: ShardMemory) {
    this.#job = job
    this.#rank = rank
    this.#memory = memory
    this.#mailbox = rank.mailbox as Communicator
    this.#servers = [...memory.toServer.keys()]
    this.#isElastic = storeRule(job).kind === 'elastic'
    this.#pushesAsk = pushesAsk(job.program)
  }

  adopt({ parameters, slots, clocks }: StoreState): void {
    const { start, end } = this.#shard(this.#rank.rank)
    const { length } = this.#memory.parameters
    this.#memory.parameters.set(parameters.subarray(start, end).subarray(0, length))
    for (const [index, slot] of slots.entries()) this.#memory.slots[index]?.set(slot.subarray(start, end).subarray(0, length))
    this.#memory.clocks.set(clocks)
    if (this.#memory.turns) new TurnBook(this.#job, this.#rank.worldSize, this.#memory.turns).open(clocks[0] as number)
  }

  *push(pushed: F32, clock: number): RankTask {
    if (this.#pushesAsk || this.#isElastic) this.#expectReplies()
    yield* this.#sendPush(kinds.push, clock, pushed)
    // With the `elastic` rule, the server replies with the updated array.
    if (this.#isElastic) yield* this.#readReplies(pushed)
  }

  *pull(into: F32, clock: number): RankTask<number> {
    if (this.#replies.length === 0) {
      this.#expectReplies()
      yield* this.#say(kinds.pull, clock, 'ask')
    }
    yield* this.#readReplies(into)
    const { values, head: words } = this.#memory.fromServer[0] as Message
    into.set(values.subarray(tailAt, tailAt + tailLength), this.#job.layout.length)
    return words[1] as number
  }

  *nextTurn(into: Int32Array, clock: number): RankTask {
    const { head: words } = this.#memory.fromServer[0] as Message
    if (words[turnAt + turnWord.start] !== clock) {
      const reply = this.#mailbox.start({ kind: 'recv', into: words, from: 0, tag: tags.reply }, { phase: 'ask' })
      yield* this.#say(kinds.turn, clock, 'ask', [0])
      yield reply
    }
    for (let i = 0; i < turnLength; i++) into[i] = words[turnAt + i] as number
  }

  *retire(): RankTask {
    yield* this.#say(kinds.retire, 0, 'store')
  }

  *close(): RankTask {
    // Closes both channels, so that no server keeps waiting for a message.
    yield* this.#sendPush(kinds.close, 0)
    yield* this.#say(kinds.close, 0, 'store')
  }

  *snapshot(into: StoreState): RankTask {
    const numSlots = this.#memory.slots.length
    const answers = this.#memory.toServer.map((_, server) => {
      const { start, end } = this.#shard(server)
      return { start, length: end - start, values: new Float32Array((end - start) * (1 + numSlots)) }
    })
    const receive = (data: F32 | I32, from: number, tag: number): Request =>
      this.#mailbox.start({ kind: 'recv', into: data, from, tag }, { phase: 'checkpoint' })
    const received = answers.map(({ values }, from) => receive(values, from, tags.snapshot))
    // All servers have the same clocks, so only server 0 sends them.
    received.push(receive(into.clocks, 0, tags.clocks))
    yield* this.#say(kinds.snapshot, 0, 'checkpoint')
    for (const request of received) yield request
    for (const { start, length, values } of answers) {
      for (const [index, flat] of [into.parameters, ...into.slots].entries())
        flat.set(values.subarray(index * length, (index + 1) * length), start)
    }
  }

  #shard(server: number): { start: number; end: number } {
    return shardOf(this.#job, server, this.#rank.worldSize)
  }

  #expectReplies(servers = this.#servers): void {
    this.#replies = servers.map((from) =>
      this.#mailbox.start({ kind: 'recv', into: this.#memory.fromServer[from]!.values, from, tag: tags.reply }, { phase: 'pull' }),
    )
  }

  *#readReplies(into: F32): RankTask {
    for (const reply of this.#replies.splice(0)) yield reply
    if (this.#servers.length > 1 && this.#job.program.store?.admission.kind === 'backup') yield* this.#alignShards()
    for (const [server, { values }] of this.#memory.fromServer.entries()) into.set(values.subarray(head), this.#shard(server).start)
    this.lead = this.#memory.fromServer[0]?.head[0] ?? 0
  }

  /** A late worker may find the shards at different steps. It reads the older ones again, because its gradient would otherwise be stale. */
  *#alignShards(): RankTask {
    const clockOf = (server: number): number => this.#memory.fromServer[server]!.head[1]!
    while (this.#servers.some((server) => clockOf(server) !== clockOf(0))) {
      const newest = Math.max(...this.#servers.map(clockOf))
      const older = this.#servers.filter((server) => clockOf(server) < newest)
      this.#expectReplies(older)
      yield* this.#say(kinds.pull, newest, 'ask', older)
      for (const reply of this.#replies.splice(0)) yield reply
    }
  }

  *#sendPush(kind: number, clock: number, pushed?: F32): RankTask {
    const { length } = this.#job.layout
    const sent = this.#memory.toServer.map((message, to) => {
      message.head[0] = kind
      message.head[1] = clock
      if (pushed) {
        const { start, end } = this.#shard(to)
        message.values.set(pushed.subarray(length, length + tailLength), tailAt)
        message.values.set(pushed.subarray(start, end), head)
      }
      return this.#mailbox.start({ kind: 'send', data: message.values, to, tag: tags.push }, { phase: pushed ? 'push' : 'store' })
    })
    for (const request of sent) yield request
    this.#pushes++
  }

  /** Sends a control message, by default to every server. */
  *#say(kind: number, clock: number, phase: string, servers = this.#servers): RankTask {
    const { word } = this.#memory
    word.head.set([kind, clock, this.#pushes])
    const sent = servers.map((to) => this.#mailbox.start({ kind: 'send', data: word.values, to, tag: tags.word }, { phase }))
    for (const request of sent) yield request
  }
}
