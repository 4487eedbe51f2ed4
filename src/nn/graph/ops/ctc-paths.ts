/** Sums the paths of the CTC loss with loops, one row at a time. `ctc.ts` explains the states. */
import type { NumericArray } from '../../../base/memory/dtype.ts'

/** Stands for the logarithm of 0, because infinity would give NaN. */
export const never = -1e30

/** A smaller share does not change a sum in float32. */
const share = (logarithm: number): number => (logarithm < -20 ? 0 : Math.exp(logarithm))

function logSum(a: number, b: number): number {
  const other = share(-Math.abs(a - b))
  return Math.max(a, b) + (other === 0 ? 0 : Math.log(1 + other))
}

export class CtcPaths {
  readonly #scores: ArrayLike<number>
  readonly #letters: ArrayLike<number>
  readonly #rows: number
  readonly #steps: number
  readonly #classes: number
  readonly #labels: Int32Array
  /** For each step and state: the log-probability of the paths that lead there. */
  readonly #before: Float64Array
  /** For each state: the log-probability of the paths from the current step to the end. */
  readonly #after: Float64Array
  #states = 0

  /** @param shape - That of the scores */
  constructor(scores: ArrayLike<number>, letters: ArrayLike<number>, [rows, steps, classes]: readonly number[]) {
    this.#scores = scores
    this.#letters = letters
    this.#rows = rows
    this.#steps = steps
    this.#classes = classes
    this.#labels = new Int32Array((2 * letters.length) / rows + 1)
    this.#before = new Float64Array(steps * this.#labels.length)
    this.#after = new Float64Array(this.#labels.length)
  }

  losses<Into extends NumericArray>(into: Into): Into {
    for (let row = 0; row < this.#rows; row++) {
      const total = this.#forward(row)
      into[row] = total < never / 2 ? 0 : -total
    }
    return into
  }

  gradients<Into extends NumericArray>(into: Into): Into {
    into.fill(0)
    for (let row = 0; row < this.#rows; row++) {
      const total = this.#forward(row)
      if (total >= never / 2) this.#backward(row, total, into)
    }
    return into
  }

  #readLabels(row: number): void {
    const length = this.#labels.length >> 1
    this.#states = 1
    for (let at = row * length; at < (row + 1) * length && this.#letters[at] > 0; at++, this.#states += 2)
      this.#labels[this.#states] = this.#letters[at]
  }

  /** @returns the log-probability of the text */
  #forward(row: number): number {
    this.#readLabels(row)
    const labels = this.#labels
    const before = this.#before
    const states = this.#states
    let first = row * this.#steps * this.#classes
    for (let state = 0; state < states; state++) before[state] = state < 2 ? this.#scores[first + labels[state]] : never
    for (let step = 1, from = 0; step < this.#steps; step++) {
      first += this.#classes
      for (let state = 0; state < states; state++, from++) {
        let sum = state > 0 ? logSum(before[from], before[from - 1]) : before[from]
        if (state > 1 && labels[state] !== labels[state - 2]) sum = logSum(sum, before[from - 2])
        before[from + states] = sum + this.#scores[first + labels[state]]
      }
    }
    const last = this.#steps * states - 1
    return states > 1 ? logSum(before[last], before[last - 1]) : before[last]
  }

  #backward(row: number, total: number, into: NumericArray): void {
    const labels = this.#labels
    const states = this.#states
    const after = this.#after.fill(never).fill(0, Math.max(0, states - 2))
    for (let step = this.#steps - 1; step >= 0; step--) {
      const first = (row * this.#steps + step) * this.#classes
      for (let state = 0; state < states; state++) {
        into[first + labels[state]] -= share(this.#before[step * states + state] + after[state] - total)
        after[state] += this.#scores[first + labels[state]]
      }
      for (let state = 0; state < states - 1; state++) {
        after[state] = logSum(after[state], after[state + 1])
        if (state < states - 2 && labels[state] !== labels[state + 2]) after[state] = logSum(after[state], after[state + 2])
      }
    }
  }
}
