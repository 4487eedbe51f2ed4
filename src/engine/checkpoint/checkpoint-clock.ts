import type { CheckpointSpec } from '../job/job.ts'

/** Minimum time between the first two checkpoints, in seconds. */
const leastSeconds = 0.25
/** Minimum time between checkpoints for restarts, in seconds. A restart takes longer than repeating this much work. */
const restartSeconds = 1
/** The time between two saves, as a multiple of the last one's duration. Saving then takes less than 5 % or 0.5 % of a run. */
const pauses = { onlyCopy: 30, survivesLoss: 200 }
/** The assumed speed of the first save. */
const bytesPerSecond = 2e8

type Timing = Partial<CheckpointSpec>

/**
 * Decides when the next checkpoint is due. If a lost worker would lose the state, the first checkpoint in a run folder follows the first
 * step, and the interval doubles until it reaches `everySeconds`. A run that restarts saves such state as often as 5 % of its time allow.
 */
export class CheckpointClock {
  readonly #spec: Timing
  readonly #survivesLoss: boolean
  readonly #beganAt: number
  #savedAt: number | undefined
  #lastSeconds: number
  /** The duration of all saves so far. */
  savingSeconds = 0

  /**
   * @param now - In seconds, like all times here
   * @param survivesLoss - The state can be saved from another worker's memory after a loss, so early checkpoints are not needed
   * @param sizeBytes - The approximate size of a checkpoint
   */
  constructor(spec: Timing | undefined, now: number, survivesLoss = false, sizeBytes = 0) {
    this.#spec = spec ?? {}
    this.#survivesLoss = survivesLoss
    this.#lastSeconds = sizeBytes / bytesPerSecond
    const savesEarly = !survivesLoss && !this.#spec.isTemporary
    this.#beganAt = savesEarly ? now : Number.NEGATIVE_INFINITY
    if (!savesEarly) this.#savedAt = now
  }

  isDue(now: number): boolean {
    return this.#savedAt === undefined || now - this.#savedAt >= this.#intervalAfter(this.#savedAt)
  }

  #intervalAfter(savedAt: number): number {
    const { everySeconds = 0, survives, isTemporary, isDefaultInterval } = this.#spec
    const doubling = Math.min(everySeconds, Math.max(leastSeconds, savedAt - this.#beganAt))
    if (!survives || (this.#survivesLoss && !isTemporary)) return doubling
    const affordable = this.#survivesLoss
      ? Math.max(everySeconds, pauses.survivesLoss * this.#lastSeconds)
      : Math.max(Math.min(doubling, restartSeconds), pauses.onlyCopy * this.#lastSeconds)
    return isDefaultInterval ? affordable : Math.min(everySeconds, affordable)
  }

  /** Makes a checkpoint due now. */
  request(): void {
    this.#savedAt = undefined
  }

  /** Call it when a save begins. */
  saved(now: number): void {
    this.#savedAt = now
  }

  /** Call it when the save has ended. */
  finished(now: number): void {
    this.#lastSeconds = now - (this.#savedAt ?? now)
    this.savingSeconds += this.#lastSeconds
    if (this.#savedAt !== undefined) this.#savedAt = now
  }
}
