/** Numbers of a transition: state, the state n steps later, the n-step return R, what the later state's value counts Γ, and the action. */
export function transitionWidth(width: number): number {
  return 2 * width + 3
}

/** Views on the numbers of a transition. */
export function readTransition(
  row: Float32Array,
  width: number,
): { state: Float32Array; next: Float32Array; reward: number; discount: number; action: number } {
  const [reward, discount, action] = [row[2 * width], row[2 * width + 1], row[2 * width + 2]] as [number, number, number]
  return { state: row.subarray(0, width), next: row.subarray(width, 2 * width), reward, discount, action }
}

/**
 * Turns the steps of one environment into transitions over n steps, or fewer at the end of an episode: every step begins exactly one.
 *
 *   R = Σ_{i<k} γ^i r_{t+i},   Γ = γ^k, or 0 where the task ended,   k ≤ n
 */
export class NStep {
  readonly #n: number
  readonly #gamma: number
  readonly #width: number
  readonly #states: Float32Array
  readonly #actions: Int32Array
  readonly #rewards: Float64Array
  readonly #worths: Float64Array
  #first = 0
  #length = 0

  constructor(n: number, gamma: number, width: number) {
    this.#n = n
    this.#gamma = gamma
    this.#width = width
    this.#states = new Float32Array(n * width)
    this.#actions = new Int32Array(n)
    this.#rewards = new Float64Array(n)
    this.#worths = new Float64Array(n)
  }

  /** A step from `state`, which is copied. @param worth - Q(x, a), as whoever acted saw it */
  add(state: Float32Array, action: number, reward: number, worth: number): void {
    const slot = (this.#first + this.#length++) % this.#n
    this.#states.set(state, slot * this.#width)
    this.#actions[slot] = action
    this.#rewards[slot] = reward
    this.#worths[slot] = worth
  }

  /** Whether n steps have been taken since the oldest. */
  get isFull(): boolean {
    return this.#length === this.#n
  }

  get isEmpty(): boolean {
    return this.#length === 0
  }

  /**
   * Writes the transition of the oldest step, to the state `next` that was reached by now, and forgets the step.
   * @param worth - max Q(next, ·)
   * @returns |δ| = |R + Γ·worth − Q(x, a)|, the first priority
   */
  take(next: Float32Array, terminated: boolean, worth: number, into: Float32Array): number {
    const [n, width] = [this.#n, this.#width]
    let reward = 0
    for (let i = this.#length - 1; i >= 0; i--) reward = this.#rewards[(this.#first + i) % n] + this.#gamma * reward
    into.set(this.#states.subarray(this.#first * width, (this.#first + 1) * width))
    into.set(next, width)
    into[2 * width] = reward
    const discount = terminated ? 0 : this.#gamma ** this.#length
    into[2 * width + 1] = discount
    into[2 * width + 2] = this.#actions[this.#first]
    const error = Math.abs(reward + discount * worth - this.#worths[this.#first])
    this.#first = (this.#first + 1) % n
    this.#length--
    return error
  }
}
