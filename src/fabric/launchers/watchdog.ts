/**
 * Finds the cause of a timeout by comparing the status of all ranks. It blames the ranks that do not wait, or else those that have
 * started fewer operations.
 *
 *   rank   state     operations   waiting
 *   0      waiting   512          61 s      allReduce #512        ┐ timeout: blame 2, which computes (or hangs)
 *   1      waiting   512          61 s      allReduce #512        │
 *   2      running   511           0        "forward step 511"    ┘
 */
import type { ErrorJSON } from '../../base/errors.ts'
import { ranksText } from '../core/progress.ts'
import type { Stall } from '../launch.ts'
import type { RankStatus } from './messages.ts'
import { upTo } from '../../base/up-to.ts'

/** A rank whose process has not reported for this long is blamed first, in ms. Processes report every 200 ms. */
const silentMs = 2500
/** How often a stall is reported again, in ms of waiting. */
const repeatMs = 5000
/** A transfer counts as running for this long after each chunk, in ms. */
const transferGapMs = 1000

/** Extra time for a call of an environment, so that a worker that can be replaced is replaced first, in ms. */
const replacingMs = 1500
/** A run that is asked to stop waits this long for one call of an environment, in ms. */
const stoppingMs = 4000

/** Keeps the last status of every rank thread. */
export class Watchdog {
  readonly #worldSize: number
  readonly #onStall: ((stall: Stall) => void) | undefined
  readonly #last = new Map<number, RankStatus>()
  /** The time of each rank's last report, in ms. */
  readonly #heard = new Map<number, number>()
  readonly #told = new Map<number, number>()
  readonly #pausedMs = new Map<number, number>()
  #transferAt = -Infinity

  constructor(worldSize: number, onStall: ((stall: Stall) => void) | undefined) {
    this.#worldSize = worldSize
    this.#onStall = onStall
  }

  /** Notes that a process is saving or loading through the driver. The timeouts of the waiting ranks pause meanwhile. */
  noteTransfer(now = performance.now()): void {
    this.#transferAt = now
  }

  #withoutTransfers(status: RankStatus, now: number): RankStatus {
    if (status.service) return status
    const { rank, waits, waitingMs } = status
    const last = this.#last.get(rank)
    const before = last?.waits === waits ? (this.#pausedMs.get(rank) ?? 0) : 0
    const counted = last?.waits === waits ? last.waitingMs : 0
    const pausedMs = now - this.#transferAt < transferGapMs ? waitingMs - counted : before
    this.#pausedMs.set(rank, pausedMs)
    return { ...status, waitingMs: waitingMs - pausedMs }
  }

  /** Records new statuses. Returns the error of the run if a rank has waited too long. */
  look(reported: readonly RankStatus[], now = performance.now()): ErrorJSON | undefined {
    const statuses = reported.map((status) => this.#withoutTransfers(status, now))
    for (const status of statuses) {
      if (status.service) continue
      this.#last.set(status.rank, status)
      this.#heard.set(status.rank, now)
    }
    for (const status of statuses) {
      if (status.state !== 'waiting' || status.service) continue
      if (status.patient === 'work') {
        const verdict = tooLong(status) ? this.#hopeless(status) : undefined
        if (verdict !== undefined) return verdict
        continue
      }
      if (status.patient === 'steps' && this.#anyGetsOn(status)) continue
      this.#tell(status)
      // A rank that can see the missing ranks reports its own timeout. This check is for ranks that are blocked in a native call.
      if (tooLong(status)) return this.#verdict(status, now)
    }
    return undefined
  }

  /**
   * Returns the error of the run if it cannot continue because an environment hangs. No other worker may be there to notice this.
   * @param isStopping - The user has asked the run to stop
   */
  hungCall(timeoutMs: number, isStopping: boolean): ErrorJSON | undefined {
    const limitMs = isStopping ? stoppingMs : timeoutMs + replacingMs
    const ranks = [...this.#last.values()].flatMap(({ rank, state, userCallMs = 0 }) =>
      state !== 'ended' && userCallMs > limitMs ? [rank] : [],
    )
    // Rank 0 may be able to continue without some of the others.
    if (ranks.length === 0 || (!ranks.includes(0) && !isStopping && ranks.length < this.#worldSize - 1)) return undefined
    if (isStopping) return { code: 'ABORT', message: 'interrupted without a new checkpoint, because the environment hangs', details: {} }
    const message = `environment: timed out — expected each call to return within ${timeoutMs} ms, got no result (look for an endless loop with tutti environment check, or raise timeoutMs)`
    return { code: 'COLLECTIVE_TIMEOUT', message, details: { ranks, timeoutMs } }
  }

  #tell(status: RankStatus): void {
    const told = this.#told.get(status.rank) ?? 0
    if (status.waitingMs < told) this.#told.set(status.rank, 0)
    if (status.waitingMs < Math.max(status.timeoutMs / 2, (this.#told.get(status.rank) ?? 0) + repeatMs)) return
    this.#told.set(status.rank, status.waitingMs)
    this.#onStall?.({
      rank: status.rank,
      waitingFor: status.label,
      waitingMs: status.waitingMs,
      missing: status.missing,
      busy: [...this.#last.values()].filter((each) => each.state !== 'waiting').map(({ rank, text, step }) => ({ rank, text, step })),
    })
  }

  /** Whether another rank has made progress within the timeout. */
  #anyGetsOn({ rank, timeoutMs }: RankStatus): boolean {
    const isStill = ({ state, waitingMs, quietMs }: RankStatus) => state === 'ended' || Math.max(waitingMs, quietMs) > timeoutMs
    return [...this.#last.values()].some((other) => other.rank !== rank && !isStill(other))
  }

  /** A rank may wait for work while any other rank is busy. Returns an error if all ranks wait, or if one hangs. */
  #hopeless(status: RankStatus): ErrorJSON | undefined {
    const all = Array.from({ length: this.#worldSize }, (_, rank) => this.#last.get(rank))
    const hanging = all.flatMap((each) => (each?.state === 'hanging' && each.quietMs > each.timeoutMs + graceMs ? [each.rank] : []))
    if (hanging.length > 0) {
      const message = `${status.label}: timed out — expected a response within ${status.timeoutMs} ms, got none because rank ${hanging.join(', ')} hangs`
      return { code: 'COLLECTIVE_TIMEOUT', message, details: { ranks: hanging, timeoutMs: status.timeoutMs, waitingFor: status.label } }
    }
    const waiting = all.filter((each) => each?.state === 'waiting') as RankStatus[]
    const ended = all.filter((each) => each?.state === 'ended')
    if (waiting.length + ended.length < this.#worldSize || !waiting.every(tooLong)) return undefined
    const told = waiting.slice(0, mostTold).map(({ rank, label }) => `rank ${rank} waits for ${label}`)
    if (waiting.length > mostTold) told.push(`${waiting.length - mostTold} more wait`)
    return {
      code: 'PROTOCOL',
      message: `deadlock: all workers are waiting — expected a worker to send, got: ${told.join(', ')}`,
      details: { ranks: waiting.map(({ rank }) => rank), timeoutMs: status.timeoutMs },
    }
  }

  #verdict(status: RankStatus, now: number): ErrorJSON {
    const ranks = this.#culprits(status, now)
    const ended = ranks.length > 0 && ranks.every((rank) => this.#last.get(rank)?.state === 'ended')
    const who = ranks.length === 0 ? 'all ranks wait for each other' : `${ranksText(ranks)} ${ended ? 'ended too early' : 'did not arrive'}`
    const doing = ranks.flatMap((rank) => {
      const text = this.#last.get(rank)?.text
      return text === undefined || text === '' ? [] : [`rank ${rank}: ${text}`]
    })
    const last = doing.length === 0 ? '' : `; last status of ${doing.join(', ')}`
    return {
      code: ended ? 'PEER_LOST' : 'COLLECTIVE_TIMEOUT',
      message: `${status.label}: timed out — expected all workers within ${status.timeoutMs} ms, got no response on rank ${status.rank}: ${who}${last} (check whether a worker hangs, or raise timeoutMs)`,
      details: { ranks, timeoutMs: status.timeoutMs, waitingFor: status.label },
    }
  }

  #culprits(status: RankStatus, now: number): number[] {
    const others = upTo(this.#worldSize).filter((rank) => rank !== status.rank)
    const silent = others.filter((rank) => now - (this.#heard.get(rank) ?? now) > silentMs)
    if (silent.length > 0) return silent
    const named = status.missing.length > 0 ? others.filter((rank) => status.missing.includes(rank)) : others
    const waits = (rank: number) => this.#last.get(rank)?.state === 'waiting'
    for (const candidates of [named, others]) {
      const busy = candidates.filter((rank) => !waits(rank))
      if (busy.length > 0) return busy
    }
    return others.filter((rank) => (this.#last.get(rank)?.operations ?? 0) < status.operations)
  }
}

/** Extra time after the timeout, so that a rank that can name the missing ranks reports first. */
const graceMs = 500
/** Maximum number of ranks that a deadlock error lists. */
const mostTold = 8

function tooLong({ waitingMs, timeoutMs }: RankStatus): boolean {
  return waitingMs > timeoutMs + graceMs
}
