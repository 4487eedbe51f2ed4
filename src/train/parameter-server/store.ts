/**
 * The declared store of a parameter server (Li et al., "Scaling Distributed Machine Learning with the Parameter Server", OSDI 2014): the flat
 * parameters in contiguous shards, the update rule at the store, and an admission rule that says when a pull is answered. Ranks that share memory
 * use it as passive memory: whoever pushes runs its lock and its kernel (`PassiveStore`). Ranks that do not are answered by a service thread
 * (train/parameter-server/served-store.ts); both keep the same state, `StoreShard`.
 * @packageDocumentation
 */
import { blockRange } from '../../fabric/communicator.ts'
import type { RankEnvironment, RankTask, Transfer } from '../../fabric/launch.ts'
import type { Kernels } from '../../kernels/kernels.ts'
import type { F32, I32 } from '../../memory/dtype.ts'
import { exchangedPart, type ParameterLayout, tail, tailLength } from '../parameters/layout.ts'
import type { TrainJob } from '../job/job.ts'
import { isAsynchronous, type StoreRule, type StoreSpec } from '../program/program.ts'
import { messageBytes, ownerCount, pushesAsk, wordLength } from './store-messages.ts'
import { applyStoreRule, makeStoreSlots, storeRule } from './store-rule.ts'
import { pushesPerStep, sumPushes } from './summed-pushes.ts'

/** What a rank does with a store. `clock` counts the pushes of a rank, from 1. */
export interface StoreClient {
  /** Hands an array over, which a spring changes. Where pushes are summed it must rest until the next pull of this rank has completed. */
  push(pushed: F32, clock: number): RankTask
  /**
   * Fills `into` when the admission rule lets a rank at `clock` go on; `lead` then says how far it is ahead of the slowest.
   * @returns the clock that it goes on from: a later one where others have made steps without it
   */
  pull(into: F32, clock: number): RankTask<number>
  /** This rank pushes no more. */
  retire(): RankTask
  /** Sets the store to a start: initial parameters at step 0, or what a checkpoint held. Every rank calls it before a barrier. */
  adopt(state: StoreState): void
  /** How far this rank was ahead of the slowest at its last pull. */
  readonly lead: number
  /** Reads parameters, slots and clocks for a checkpoint. */
  snapshot(into: StoreState): RankTask
  /** Lets whoever serves the store end. */
  close(): RankTask
}

/** The whole state of a store. */
export interface StoreState {
  readonly parameters: F32
  readonly slots: readonly F32[]
  readonly clocks: I32
}

/** Learning rate for the n-th update of the store. */
export type RateAt = (update: number) => number

/** Words of the store's control block, before the clocks: how many clocks have been applied; then one lock a shard. */
const appliedWord = 0
const firstLock = 1
/** States of a lock. Whoever lets go of a contended one rings. */
const free = 0
const held = 1
const contended = 2
/** A clock that holds nobody back. */
export const retired = 0x7fffffff

/** Memory of a passive store, laid out alike by every rank of the process. */
export interface PassiveStoreMemory {
  readonly state: StoreState
  /** One gradient buffer a rank: pushes hand over what lies there. */
  readonly gradients: readonly F32[]
  readonly sum: F32
  /** `[applied, lock of shard 0, …]` */
  readonly control: I32
}

/** The same memory for every rank: `allocate` is the shared region, or a counter that only adds up. */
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
    control: allocate('int32', firstLock + (program.store as StoreSpec).shards, 'store control'),
  }
}

/**
 * A store as memory that every rank of the process sees. Nothing is sent; what ranks with shards of their own would have sent is counted, and takes
 * its time where links have one: a push has arrived before it is applied, a pull is read before it sets out.
 */
export class PassiveStore implements StoreClient {
  readonly #rank: RankEnvironment
  readonly #memory: PassiveStoreMemory
  readonly #spec: StoreSpec
  readonly #layout: ParameterLayout
  readonly #kernels: Kernels
  readonly #rule: StoreRule
  readonly #rateAt: RateAt
  /** Atomics work on the shared buffer, not on its alias. */
  readonly #control: Int32Array<SharedArrayBuffer>
  readonly #clocks: Int32Array<SharedArrayBuffer>
  readonly #pushes: readonly Transfer[]
  readonly #words: readonly Transfer[]
  readonly #replies: readonly Transfer[]
  readonly #pushesAsk: boolean
  /** Whether what ranks push is summed, and how many of them make a step. */
  readonly #isSum: boolean
  readonly #needed: number
  /** Whether the last push has asked for what the next pull reads. */
  #asked = false
  lead = 0

  constructor(rank: RankEnvironment, memory: PassiveStoreMemory, job: TrainJob, kernels: Kernels, rateAt: RateAt) {
    this.#rank = rank
    this.#memory = memory
    this.#spec = job.program.store as StoreSpec
    this.#layout = job.layout
    this.#kernels = kernels
    this.#rule = storeRule(job)
    this.#rateAt = rateAt
    this.#control = rank.segment.shared(rank.segment.handleOf(memory.control))
    this.#clocks = rank.segment.shared(rank.segment.handleOf(memory.state.clocks))
    const own = rank.rank
    const bytes = messageBytes(job.layout.length, ownerCount(this.#spec.shards, rank.worldSize))
    this.#pushes = bytes.map((size, owner) => ({ from: own, to: owner, bytes: size }))
    this.#words = bytes.map((_, owner) => ({ from: own, to: owner, bytes: Float32Array.BYTES_PER_ELEMENT * wordLength }))
    this.#replies = bytes.map((size, owner) => ({ from: owner, to: own, bytes: size }))
    this.#pushesAsk = pushesAsk(job.program)
    this.#isSum = !isAsynchronous(job.program)
    this.#needed = pushesPerStep(this.#spec, rank.worldSize)
  }

  *push(pushed: F32, clock: number): RankTask {
    const { rank } = this.#rank
    yield this.#rank.transfer(this.#pushes, 'push')
    this.#asked = this.#pushesAsk
    if (this.#isSum) {
      const own = this.#memory.gradients[rank] as F32
      if (pushed !== own) this.#kernels.copy(pushed.subarray(0, own.length), own)
      yield* this.#locked(0, () => this.#take(clock))
    } else {
      const update = Atomics.add(this.#control, appliedWord, 1) + 1
      for (let shard = 0; shard < this.#spec.shards; shard++) {
        // Starting at the own shard spreads ranks that push together.
        const turn = (shard + rank) % this.#spec.shards
        const { start, end } = blockRange(this.#layout.length, this.#spec.shards, turn)
        yield* this.#locked(turn, () => this.#update(pushed, start, end, update))
      }
      Atomics.store(this.#clocks, rank, clock)
    }
    this.#rank.ring()
    if (this.#rule.kind !== 'elastic') return
    // What a spring leaves of the pushed array is its answer.
    this.lead = Math.max(0, clock - this.#slowest())
    yield this.#rank.transfer(this.#replies, 'pull')
  }

  *pull(into: F32, clock: number): RankTask<number> {
    const { admission } = this.#spec
    if (!this.#asked) yield this.#rank.transfer(this.#words, 'ask')
    this.#asked = false
    yield this.#rank.until(`pull at clock ${clock}`, () => {
      if (this.#isSum) return Atomics.load(this.#control, appliedWord) >= clock
      // A stop must not leave a rank behind that waits for clocks which will not come.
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
      // Where a step needs all ranks, nobody writes before all have read.
      if (this.#needed === this.#rank.worldSize) read()
      else yield* this.#locked(0, read)
    } else {
      for (let shard = 0; shard < this.#spec.shards; shard++) {
        const { start, end } = blockRange(this.#layout.length, this.#spec.shards, shard)
        yield* this.#locked(shard, () => this.#kernels.copy(parameters.subarray(start, end), into.subarray(start, end)))
      }
    }
    yield this.#rank.transfer(this.#replies, 'pull')
    return reached
  }

  *retire(): RankTask {
    Atomics.store(this.#clocks, this.#rank.rank, retired)
    this.#rank.ring()
  }

  adopt({ parameters, slots, clocks }: StoreState): void {
    const { state } = this.#memory
    if (this.#rank.rank !== 0) return
    for (const [each, clock] of clocks.entries()) Atomics.store(this.#clocks, each, clock)
    state.parameters.set(parameters.subarray(0, state.parameters.length))
    for (const [index, slot] of slots.entries()) state.slots[index]?.set(slot)
    Atomics.store(this.#control, appliedWord, this.#isSum ? (clocks[0] as number) : clocks.reduce((sum, clock) => sum + clock, 0))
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

  #slowest(): number {
    let slowest = retired
    for (let rank = 0; rank < this.#clocks.length; rank++) slowest = Math.min(slowest, Atomics.load(this.#clocks, rank))
    return slowest
  }

  /** Takes what this rank pushed, unless the step of that clock has been made; whoever completes a step makes it, in rank order. */
  #take(clock: number): void {
    const { gradients, sum, state } = this.#memory
    const { length } = this.#layout
    if (clock <= Atomics.load(this.#control, appliedWord)) return
    Atomics.store(this.#clocks, this.#rank.rank, clock)
    const taken = gradients.filter((_, rank) => Atomics.load(this.#clocks, rank) === clock)
    if (taken.length < this.#needed) return
    sumPushes(this.#kernels, sum, taken, length + tail.share, gradients.length)
    // The tail (loss, stop, save) travels back with the parameters.
    this.#kernels.copy(sum.subarray(length), state.parameters.subarray(length))
    this.#update(sum, 0, length, clock)
    // Who is late has this step behind it as well.
    this.#clocks.fill(clock)
    Atomics.store(this.#control, appliedWord, clock)
  }

  #update(pushed: F32, start: number, end: number, update: number): void {
    applyStoreRule(this.#kernels, this.#rule, this.#layout, this.#memory.state, pushed, this.#rateAt(update), update, start, end)
  }

  /** Waits for the lock of a shard as for anything else: a rank that is gone inside it ends the wait of the others. */
  *#locked(shard: number, critical: () => void): RankTask {
    const word = firstLock + shard
    if (Atomics.compareExchange(this.#control, word, free, held) !== free)
      yield this.#rank.until(`shard ${shard} of the store`, () => Atomics.exchange(this.#control, word, contended) === free)
    try {
      critical()
    } finally {
      if (Atomics.exchange(this.#control, word, free) === contended) this.#rank.ring()
    }
  }
}
