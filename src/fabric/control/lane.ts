import { CollectiveTimeoutError, PeerLostError, type TuttiError } from '../../base/errors.ts'
import { exportsFor } from '../../base/kernels/load.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Workspace } from '../collectives/link.ts'
import { type Parker, Progress, ranksText, timeoutError, type WaitSubject } from '../core/progress.ts'
import type { ControlBlock } from './control-block.ts'
import { head, lane as word, laneState, numPieces, pieceBytes } from './control-layout.ts'
import { Polling, pollsPerOffer } from './polling.ts'
import { upTo } from '../../base/up-to.ts'

/** The kernel reads a counter about this often in the time of one poll in JavaScript. */
const readsPerPoll = 64
/** The sleeps of a brief wait, in ms. Together, they outlast most delays that the scheduler causes. */
const briefSleepsMs = [0.1, 0.4, 1.5, 6, 24]

/** Maps the lanes of a process to world ranks. */
export interface LanePlacement {
  /** The world rank of each lane. A rank thread and its service thread have the same rank. */
  readonly rankOf: readonly number[]
  /** Number of rank threads. Their lanes come first. */
  readonly localRanks: number
}

/** One thread's part of the control block: its waits, its status and its scratch memory. */
export class Lane implements Parker, Workspace {
  readonly index: number
  readonly control: ControlBlock
  readonly progress: Progress
  readonly pieceBytes = pieceBytes
  readonly #polling: Polling
  readonly #reads: number
  #pollCounters: ((...values: number[]) => number) | undefined
  readonly #placement: LanePlacement
  readonly #words: Int32Array<SharedArrayBuffer>
  readonly #at: number
  /** Whether this thread reports its own timeouts, because it can see the missing ranks. Otherwise the driver's watchdog does. */
  readonly #decides: boolean
  readonly #free: number[] = upTo(numPieces)
  readonly #taken = new Map<number, number>()

  constructor(
    control: ControlBlock,
    index: number,
    placement: LanePlacement,
    options: { timeoutMs: number; spins: number; decides: boolean; sharesCore?: boolean },
  ) {
    this.control = control
    this.index = index
    this.#placement = placement
    this.#words = control.words
    this.#at = control.layout.lane(index) / 4
    this.#decides = options.decides
    this.#polling = new Polling(options.spins)
    this.#reads = readsPerPoll * Math.min(options.spins, pollsPerOffer)
    this.progress = new Progress(this, options.timeoutMs, options.sharesCore)
  }

  /** World rank of a lane of this process. */
  worldRank(lane: number): number {
    return this.#placement.rankOf[lane] as number
  }

  /** Counts an operation. Throws the reason if the run was cancelled. */
  beginOperation(): void {
    const at = this.#at + word.operations
    const words = this.#words
    words[at] = (words[at] as number) + 1
    // `Atomics.load` is a call, which would be a noticeable part of a small collective. A wait checks again, so a late answer does no harm.
    if (words[head.cancel] !== 0 || words[head.lost] !== 0) this.check()
  }

  pollsAgain(polls: number): boolean {
    return this.#polling.goesOn(polls)
  }

  /**
   * Waits until `count` words of the control block, `stride` words apart, have reached `least`. Returns false if that takes long.
   * A kernel polls them, because V8 would compile a hot loop again and again, on a core that a rank needs.
   */
  waitBriefly(first: number, stride: number, count: number, least: number): boolean {
    if (this.#spin(first, stride, count, least)) return true
    // Only the wait of a task advances the background tasks.
    if (this.progress.stays) return false
    let isReached = false
    for (const ms of briefSleepsMs) {
      const ticket = this.ticket()
      isReached = this.#read(first, stride, count, least, 0)
      if (isReached) break
      this.sleep(ticket, ms)
    }
    this.end()
    return isReached
  }

  watch(ticket: number): boolean {
    return this.#spin(this.#at + word.doorbell, 1, 1, ticket + 1)
  }

  #spin(first: number, stride: number, count: number, least: number): boolean {
    for (let polls = pollsPerOffer - 1; !this.#read(first, stride, count, least, this.#reads); polls += pollsPerOffer)
      if (!this.#polling.goesOn(polls)) return false
    return true
  }

  #read(first: number, stride: number, count: number, least: number, reads: number): boolean {
    this.#pollCounters ??= exportsFor(this.control.segment)['pollCounters'] as (...values: number[]) => number
    return this.#pollCounters(this.#words.byteOffset + 4 * first, 4 * stride, count, least, reads) !== 0
  }

  /** Announces a sleep. Threads that change something after this ring the doorbell, and the next poll sees all earlier changes. */
  ticket(): number {
    Atomics.store(this.#words, this.#at + word.sleepy, 1)
    return Atomics.load(this.#words, this.#at + word.doorbell)
  }

  sleep(ticket: number, ms: number): void {
    const started = performance.now()
    Atomics.wait(this.#words, this.#at + word.doorbell, ticket, ms)
    this.#polling.noteDelay(performance.now() - started - ms)
  }

  check(): void {
    if (this.control.cancelled) throw this.control.reason
    if (this.control.isLost(this.index)) {
      const rank = this.worldRank(this.index)
      throw new PeerLostError(`rank ${rank} responded too late — expected a response within the timeout, got none (raise timeoutMs)`, {
        ranks: [rank],
      })
    }
  }

  /** Shows the watchdog that the rank's program makes progress. */
  turn(): void {
    const at = this.#at + word.turns
    this.#words[at] = ((this.#words[at] as number) + 1) | 0
  }

  begin(subject: WaitSubject, timeoutMs: number): void {
    this.control.showWait(this.index, subject, timeoutMs)
  }

  end(): void {
    // No thread waits for these words, so plain writes are enough.
    this.#words[this.#at + word.sleepy] = 0
    this.#words[this.#at + word.state] = laneState.running
  }

  timedOut(subject: WaitSubject, timeoutMs: number): TuttiError | undefined {
    const missing = subject.missing?.() ?? []
    // A wait on shared memory cannot name the missing ranks. The watchdog can, because it sees all ranks at once.
    if (!this.#decides || missing.length === 0) return undefined
    const error = timeoutError(subject, timeoutMs, this.#culprits(missing))
    return new CollectiveTimeoutError(error.message, { ...error.details, step: this.control.stepOf(this.index) })
  }

  /** Returns an error if an awaited rank has ended its program, because it will never arrive. */
  lost(subject: WaitSubject): TuttiError | undefined {
    const ranks = (subject.missing?.() ?? []).filter((rank) => {
      const lane = this.#placement.rankOf.indexOf(rank)
      if (lane < 0 || this.index >= this.#placement.localRanks) return false
      // A rank that waits for byte messages learns about lost ranks from a `lostTag` message instead.
      if (this.control.isLost(lane)) return subject.patient !== 'work'
      return this.control.stateOf(lane) === laneState.ended
    })
    if (ranks.length === 0) return undefined
    return new PeerLostError(
      `${subject.label}: ${ranksText(ranks)} ended too early — expected all workers to take part, got the end of their program`,
      { ranks, waitingFor: subject.label, step: this.control.stepOf(this.index) },
    )
  }

  /** Follows the chain of waits to its end, because a rank that waits for another is not the cause of the delay. */
  #culprits(missing: readonly number[]): readonly number[] {
    const seen = new Set<number>()
    let blamed = [...missing]
    for (;;) {
      const next = new Set<number>()
      for (const rank of blamed) {
        const lane = this.#placement.rankOf.indexOf(rank)
        const status = lane < 0 ? undefined : this.control.status(lane)
        if (status === undefined || status.state !== 'waiting' || status.missing.length === 0 || seen.has(rank)) next.add(rank)
        else for (const other of status.missing) next.add(other)
        seen.add(rank)
      }
      const own = this.worldRank(this.index)
      const followed = [...next].filter((rank) => rank !== own).sort((a, b) => a - b)
      if (followed.length === 0) return missing
      if (followed.length === blamed.length && followed.every((rank, index) => rank === blamed[index])) return followed
      blamed = followed
      if (seen.size > 4 * this.#placement.rankOf.length) return blamed
    }
  }

  take<A extends NumericArray>(like: A, length: number): A {
    const Constructor = like.constructor as new (buffer: ArrayBuffer | number, byteOffset?: number, length?: number) => A
    const piece = length * like.BYTES_PER_ELEMENT <= pieceBytes ? this.#free.pop() : undefined
    if (piece === undefined) return new Constructor(length)
    const { control } = this
    const byteOffset = control.byteOffset + control.layout.scratch(this.index) + piece * pieceBytes
    this.#taken.set(byteOffset, piece)
    return new Constructor(control.segment.buffer, byteOffset, length)
  }

  giveBack(array: NumericArray): void {
    const piece = array.buffer === this.control.segment.buffer ? this.#taken.get(array.byteOffset) : undefined
    if (piece === undefined) return
    this.#taken.delete(array.byteOffset)
    this.#free.push(piece)
  }
}
