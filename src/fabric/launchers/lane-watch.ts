import type { ControlBlock } from '../control/control-block.ts'
import { lane as laneWords } from '../control/control-layout.ts'
import type { RankStatus } from './messages.ts'

/** A longer gap between two calls of `look` means that the process was suspended (Ctrl-Z). Such time is not counted. */
const longestPauseMs = 2000

/** A call of the user's code that has lasted this long is not expected to return soon, in ms. */
const stuckMs = 500

/** A value, and the time since which it has not changed. */
interface Unchanged {
  value: number
  since: number
}

/** Measures for each thread of a process how long its current wait has lasted, and how long it has made no progress. */
export class LaneWatch {
  readonly #control: ControlBlock
  readonly #ranks: readonly number[]
  readonly #waits = new Map<number, Unchanged>()
  readonly #turns = new Map<number, Unchanged>()
  readonly #userCalls = new Map<number, Unchanged>()
  #lookedAt: number

  constructor(control: ControlBlock, ranks: readonly number[], now = performance.now()) {
    this.#control = control
    this.#ranks = ranks
    this.#lookedAt = now
  }

  /** Returns the status of all threads. Call it every few hundred milliseconds. */
  look(now = performance.now()): RankStatus[] {
    const paused = now - this.#lookedAt > longestPauseMs ? now - this.#lookedAt : 0
    this.#lookedAt = now
    const ranks = this.#ranks
    return Array.from({ length: this.#control.numLanes }, (_, lane): RankStatus => {
      const status = this.#control.status(lane)
      const waits = sinceWhen(this.#waits, lane, status.waits, now, paused)
      // `quietMs` starts at the end of the last wait.
      const quiet = status.state === 'running' || status.state === 'hanging'
      const turns = sinceWhen(this.#turns, lane, quiet ? status.turns + status.operations + status.step : Number.NaN, now, paused)
      const calls = this.#control.words[this.#control.laneWord(lane, laneWords.userCalls)] as number
      const called = sinceWhen(this.#userCalls, lane, calls, now, paused)
      return {
        ...status,
        // A lost rank counts as ended, whatever its thread still does.
        state: this.#control.isLost(lane) ? 'ended' : status.state,
        rank: ranks[lane % ranks.length] as number,
        service: lane >= ranks.length,
        waitingMs: status.state === 'waiting' ? now - waits : 0,
        quietMs: quiet ? now - turns : 0,
        ...(calls % 2 !== 0 && quiet && { userCallMs: now - called }),
      }
    })
  }

  /** After a failure, marks the threads that are stuck in the user's code, so that they are terminated. */
  markHanging(): void {
    for (const { lane, userCallMs = 0 } of this.look()) if (userCallMs > stuckMs) this.#control.setState(lane, 'hanging')
  }
}

function sinceWhen(known: Map<number, Unchanged>, lane: number, value: number, now: number, paused: number): number {
  const last = known.get(lane)
  const since = last !== undefined && last.value === value ? last.since + paused : now
  known.set(lane, { value, since })
  return since
}
