/** Least time between the first two checkpoints, in seconds. */
const leastSeconds = 0.25

/**
 * Says when the next periodic checkpoint is due. A run whose state is lost with any worker has its first checkpoint after its first step, and the time between two of
 * them doubles until it is `everySeconds`. So a run loses at most about half of what it has learned, however short it is.
 */
export class CheckpointClock {
  readonly #everySeconds: number
  readonly #beganAt: number
  #savedAt: number | undefined

  /**
   * @param now - in seconds, as all times here
   * @param survivesLoss - After a lost worker, the state is saved from the memory of another one, so that early checkpoints are not needed
   */
  constructor(everySeconds: number, now: number, survivesLoss = false) {
    this.#everySeconds = everySeconds
    this.#beganAt = survivesLoss ? Number.NEGATIVE_INFINITY : now
    if (survivesLoss) this.#savedAt = now
  }

  isDue(now: number): boolean {
    if (this.#savedAt === undefined) return true
    return now - this.#savedAt >= Math.min(this.#everySeconds, Math.max(leastSeconds, this.#savedAt - this.#beganAt))
  }

  saved(now: number): void {
    this.#savedAt = now
  }
}
