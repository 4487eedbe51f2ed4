/**
 * The parameter server that a Program declares as `store` (Li et al., "Scaling Distributed Machine Learning with the Parameter Server",
 * OSDI 2014). It consists of the flat parameters in contiguous shards, an update rule, and an admission rule that decides when a pull may
 * complete. Ranks that share memory use `PassiveStore`, in which the pushing rank takes the lock and runs the update itself. Other ranks
 * talk to service threads (served-store.ts).
 */
import { blockRange } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask, Transfer } from '../../fabric/launch.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import type { Replica } from '../buffers/buffers.ts'
import { exchangedPart, type ParameterLayout, tail, tailLength } from '../parameters/layout.ts'
import type { TrainJob } from '../job/job.ts'
import { isAsynchronous, type StoreRule, type StoreSpec } from '../program/program.ts'
import { messageBytes, ownerCount, pushesAsk, tailAt, wordLength } from './store-messages.ts'
import { makeStoreSlots, pushesPerStep, type RateAt, storeRule, storeUpdate, sumPushes } from './store-rule.ts'
import { TurnBook, turnBookMemory } from './turn-book.ts'

/** A rank's interface to the parameter server. `clock` counts the pushes of the rank, from 1. */
export interface StoreClient {
  /**
   * Sends an array. The `elastic` rule changes it. If pushes are summed, it must stay unchanged until this rank's next pull has completed.
   */
  push(pushed: F32, clock: number): RankTask
  /**
   * Fills `into` as soon as the admission rule allows a rank at `clock` to continue, and updates `lead`.
   * @returns the rank's new clock, which is higher if the others took steps without it
   */
  pull(into: F32, clock: number): RankTask<number>
  /** Reads the turn that begins at `clock`. It needs no message of its own if the server has just replied. */
  nextTurn(into: Int32Array, clock: number): RankTask
  /** Declares that this rank will push no more. */
  retire(): RankTask
  /** Sets the initial state, from the initial parameters or from a checkpoint. Every rank calls it before a barrier. */
  adopt(state: StoreState): void
  /** The number of steps by which this rank was ahead of the slowest at its last pull. */
  readonly lead: number
  /** Reads parameters, slots and clocks for a checkpoint. */
  snapshot(into: StoreState): RankTask
  /** Tells the service threads to exit. */
  close(): RankTask
}

/** The whole state of a store. */
export interface StoreState extends Replica {
  readonly clocks: I32
}

/** Indices in the control block: the number of applied updates, one lock per shard, and the lock of the turns. */
const appliedWord = 0
const firstLock = 1
/** The states of a lock. A rank that releases a contended lock wakes the others. */
const free = 0
const held = 1
const contended = 2
/** The clock of a retired rank. It never blocks another rank. */
export const retired = 0x7fffffff

/** The memory of a {@link PassiveStore}. Every rank of the process lays it out in the same way. */
export interface PassiveStoreMemory {
  readonly state: StoreState
  /** One gradient buffer per rank. A push passes it on without a copy. */
  readonly gradients: readonly F32[]
  readonly sum: F32
  /** `[applied, lock of shard 0, …]` */
  readonly control: I32
  readonly turns: I32 | undefined
}

/** Allocates in the shared region, so every rank gets the same memory. */
export function passiveStoreMemory(allocate: RankEnvironment['shared'], job: TrainJob, worldSize: number): PassiveStoreMemory {
  const { layout, program } = job
  const length = layout.length + tailLength
  return {
    state: {
      parameters: allocate('float32', length, 'store parameters'),
      slots: makeStoreSlots(storeRule(job), (name) => allocate('float32', layout.length, `store ${name}`)),
      clocks: allocate('int32', worldSize, 'store clocks'),
    },
    gradients: Array.from({ length: worldSize }, (_, rank) => allocate('float32', length, `gradient of rank ${rank}`)),
    sum: allocate('float32', length, 'store sum'),
    control: allocate('int32', firstLock + (program.store as StoreSpec).shards + 1, 'store control'),
    turns: turnBookMemory(job, worldSize, allocate),
  }
}

/**
 * A parameter server in memory that all ranks of a process share. Nothing is sent, but the messages of a real server are counted and
 * delayed by a simulated network. A push is applied after its delay, and a pull is read before its delay.
 */
export class PassiveStore implements StoreClient {
  readonly #rank: RankEnvironment
  readonly #memory: PassiveStoreMemory
  readonly #spec: StoreSpec
  readonly #layout: ParameterLayout
  readonly #kernels: Kernels
  readonly #rule: StoreRule
  readonly #update: ReturnType<typeof storeUpdate>
  /** Atomics work on the shared buffer, not on its alias. */
  readonly #control: Int32Array<SharedArrayBuffer>
  readonly #clocks: Int32Array<SharedArrayBuffer>
  readonly #pushes: readonly Transfer[]
  readonly #words: readonly Transfer[]
  readonly #replies: readonly Transfer[]
  readonly #pushesAsk: boolean
  /** Whether pushes are summed, and how many of them make a step. */
  readonly #isSum: boolean
  readonly #needed: number
  /** Whether the last push already requested the parameters for the next pull. */
  #asked = false
  readonly #book: TurnBook | undefined
  /** The clock of the last reply. */
  #repliedAt = -1
  /** The number of the update that this rank's last push made. */
  #lastUpdate = 0
  lead = 0

  constructor(rank: RankEnvironment, memory: PassiveStoreMemory, job: TrainJob, kernels: Kernels, rateAt: RateAt) {
    this.#rank = rank
    this.#memory = memory
    this.#spec = job.program.store as StoreSpec
    this.#layout = job.layout
    this.#kernels = kernels
    this.#rule = storeRule(job)
    this.#update = storeUpdate(kernels, this.#rule, job.layout, memory.state, rateAt)
    this.#control = rank.segment.shared(rank.segment.handleOf(memory.control))
    this.#clocks = rank.segment.shared(rank.segment.handleOf(memory.state.clocks))
    const own = rank.rank
    const bytes = messageBytes(job.layout.length, ownerCount(this.#spec.shards, rank.worldSize))
    this.#pushes = bytes.map((size, owner) => ({ from: own, to: owner, bytes: size }))
    this.#words = bytes.map((_, owner) => ({ from: own, to: owner, bytes: Float32Array.BYTES_PER_ELEMENT * wordLength }))
    this.#replies = bytes.map((size, owner) => ({ from: owner, to: own, bytes: size }))
    this.#pushesAsk = pushesAsk(job.program)
    this.#book = memory.turns && new TurnBook(job, rank.worldSize, memory.turns)
    this.#isSum = !isAsynchronous(job.program)
    this.#needed = pushesPerStep(this.#spec, rank.worldSize)
  }

  *push(pushed: F32, clock: number): RankTask {
    const { rank } = this.#rank
    yield* this.#carry(this.#pushes, 'push')
    this.#asked = this.#pushesAsk
    if (this.#isSum) {
      const own = this.#memory.gradients[rank] as F32
      if (pushed !== own) this.#kernels.copy(pushed.subarray(0, own.length), own)
      yield* this.#locked(0, () => this.#take(clock))
    } else {
      const update = Atomics.add(this.#control, appliedWord, 1) + 1
      const missed = update - 1 - this.#lastUpdate
      this.#lastUpdate = update
      for (let shard = 0; shard < this.#spec.shards; shard++) {
        // Each rank starts at a different shard, to avoid contention.
        const turn = (shard + rank) % this.#spec.shards
        const { start, end } = blockRange(this.#layout.length, this.#spec.shards, turn)
        yield* this.#locked(turn, () => this.#update(pushed, start, end, update, missed))
      }
      Atomics.store(this.#clocks, rank, clock)
    }
    this.#rank.ring()
    if (this.#rule.kind !== 'elastic') return
    // With the `elastic` rule, the server replies with the updated array.
    this.lead = Math.max(0, clock - this.#slowest())
    this.#repliedAt = clock
    yield* this.#carry(this.#replies, 'pull')
  }

  *pull(into: F32, clock: number): RankTask<number> {
    const { admission } = this.#spec
    if (!this.#asked) yield* this.#carry(this.#words, 'ask')
    this.#asked = false
    yield this.#rank.until(`pull at clock ${clock}`, () => {
      if (this.#isSum) return Atomics.load(this.#control, appliedWord) >= clock
      // After a stop, a rank must not wait for pushes that never come.
      return admission.kind !== 'ssp' || clock - this.#slowest() <= admission.staleness || this.#rank.stopRequested()
    })
    this.lead = Math.max(0, clock - this.#slowest())
    const { parameters } = this.#memory.state
    let reached = clock
    if (this.#isSum) {
      const read = () => {
        this.#kernels.copy(parameters, exchangedPart(this.#layout, into))
        reached = Atomics.load(this.#control, appliedWord)
      }
      // If a step needs all ranks, no update can start before all have read, so no lock is needed.
      if (this.#needed === this.#rank.worldSize) read()
      else yield* this.#locked(0, read)
    } else {
      for (let shard = 0; shard < this.#spec.shards; shard++) {
        const { start, end } = blockRange(this.#layout.length, this.#spec.shards, shard)
        yield* this.#locked(shard, () => this.#kernels.copy(parameters.subarray(start, end), into.subarray(start, end)))
      }
    }
    yield* this.#carry(this.#replies, 'pull')
    this.#repliedAt = clock
    return reached
  }

  *nextTurn(into: Int32Array, clock: number): RankTask {
    const { rank } = this.#rank
    if (this.#repliedAt !== clock) {
      yield* this.#carry(this.#words.slice(0, 1), 'ask')
      yield* this.#carry([{ from: 0, to: rank, bytes: Int32Array.BYTES_PER_ELEMENT * tailAt }], 'ask')
    }
    yield* this.#locked(this.#spec.shards, () => into.set(this.#book!.turnAt(rank, clock)))
  }

  *retire(): RankTask {
    Atomics.store(this.#clocks, this.#rank.rank, retired)
    this.#rank.ring()
  }

  adopt({ parameters, slots, clocks }: StoreState): void {
    const { state } = this.#memory
    this.#lastUpdate = this.#isSum ? (clocks[0] as number) : clocks.reduce((sum, clock) => sum + clock, 0)
    if (this.#rank.rank !== 0) return
    this.#book?.open(clocks[0] as number)
    for (const [each, clock] of clocks.entries()) Atomics.store(this.#clocks, each, clock)
    state.parameters.set(parameters.subarray(0, state.parameters.length))
    for (const [index, slot] of slots.entries()) state.slots[index]?.set(slot)
    Atomics.store(this.#control, appliedWord, this.#lastUpdate)
  }

  *close(): RankTask {}

  *snapshot(into: StoreState): RankTask {
    const { parameters, slots, clocks } = this.#memory.state
    for (let shard = 0; shard < this.#spec.shards; shard++) {
      const { start, end } = blockRange(this.#layout.length, this.#spec.shards, shard)
      yield* this.#locked(shard, () => {
        into.parameters.set(parameters.subarray(start, end), start)
        for (const [index, slot] of slots.entries()) into.slots[index]?.set(slot.subarray(start, end), start)
        into.clocks.set(clocks)
      })
    }
  }

  *#carry(transfers: readonly Transfer[], phase: string): RankTask {
    // On `virtual`, ranks with earlier clocks must go first. Otherwise a slow rank would reserve the links before its message exists.
    if (this.#rank.isVirtual) yield this.#rank.transfer([], phase)
    yield this.#rank.transfer(transfers, phase)
  }

  #slowest(): number {
    let slowest = retired
    for (let rank = 0; rank < this.#clocks.length; rank++) slowest = Math.min(slowest, Atomics.load(this.#clocks, rank))
    return slowest
  }

  /**
   * Accepts this rank's push, unless its step is already complete. The rank whose push completes a step sums the pushes in rank order and
   * applies them.
   */
  #take(clock: number): void {
    const { gradients, sum, state } = this.#memory
    const { length } = this.#layout
    if (clock <= Atomics.load(this.#control, appliedWord)) return
    Atomics.store(this.#clocks, this.#rank.rank, clock)
    const taken = gradients.filter((_, rank) => Atomics.load(this.#clocks, rank) === clock)
    if (taken.length < this.#needed) return
    sumPushes(this.#kernels, sum, taken, length + tail.share, gradients.length)
    // The tail (loss, stop, save) is returned with the parameters.
    this.#kernels.copy(sum.subarray(length), state.parameters.subarray(length))
    this.#update(sum, 0, length, clock, 0)
    // The step counts as done for late ranks, too.
    this.#clocks.fill(clock)
    Atomics.store(this.#control, appliedWord, clock)
  }

  /** Runs `critical` under the lock of a shard. It waits through the fabric, so the wait ends if the rank that holds the lock is lost. */
  *#locked(shard: number, critical: () => void): RankTask {
    const word = firstLock + shard
    // The lock is taken after the wait, because a slow rank may notice late that its wait has ended.
    while (Atomics.compareExchange(this.#control, word, free, held) !== free)
      yield this.#rank.until(`shard ${shard} of the store`, () => Atomics.compareExchange(this.#control, word, held, contended) === free)
    try {
      critical()
    } finally {
      if (Atomics.exchange(this.#control, word, free) === contended) this.#rank.ring()
    }
  }
}
