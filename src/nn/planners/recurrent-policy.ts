import type { Rng } from '../../base/rng.ts'
import { dot } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import { probabilitiesOf } from '../scores.ts'

/** A sequence of choices sampled from the policy, with the intermediate values that learning needs. */
export interface Draw {
  readonly choices: readonly number[]
  /** The hidden state after each position, and the probabilities of the choices there. */
  readonly states: readonly Float64Array[]
  readonly chances: readonly Float64Array[]
}

/** The size of the hidden state. */
const size = 8

/** Has one row per unit, position or choice. */
type Matrix = readonly Float64Array[]

/**
 * A recurrent network that makes a sequence of choices, given the position and its previous choice:
 *
 *   h_l = tanh(P_l + C_a(l−1) + W h_(l−1))     P(a_l) = softmax(V h_l)
 */
export class RecurrentPolicy {
  readonly #places: Matrix
  readonly #choices: Matrix
  readonly #recurrent: Matrix
  readonly #out: Matrix

  constructor(places: number, choices: number, rng: Rng) {
    const matrix = (rows: number): Matrix => upTo(rows).map(() => zeros().map(() => 0.1 * rng.normal()))
    this.#places = matrix(places)
    this.#choices = matrix(choices)
    this.#recurrent = matrix(size)
    this.#out = matrix(choices)
  }

  draw(rng: Rng): Draw {
    const [choices, states, chances]: [number[], Float64Array[], Float64Array[]] = [[], [], []]
    for (const place of this.#places) {
      const state = place.slice()
      const before = states.at(-1)
      if (before) {
        add(state, 1, this.#choices[choices.at(-1) as number])
        for (let i = 0; i < size; i++) state[i] += dot(this.#recurrent[i], before)
      }
      for (let i = 0; i < size; i++) state[i] = Math.tanh(state[i])
      const scores = this.#out.map((row) => dot(row, state))
      const all = Float64Array.from(probabilitiesOf(scores, 'scores'))
      states.push(state)
      chances.push(all)
      choices.push(drawn(all, rng))
    }
    return { choices, states, chances }
  }

  /** REINFORCE: takes a step along the mean of Σ ∇ log P(a) · advantage, with backpropagation through time. */
  learn(draws: readonly Draw[], advantages: readonly number[], rate: number): void {
    const like = (matrix: Matrix): Matrix => matrix.map(zeros)
    const [places, choices, recurrent, out] = [like(this.#places), like(this.#choices), like(this.#recurrent), like(this.#out)]
    for (const [n, { choices: made, states, chances }] of draws.entries()) {
      const advantage = advantages[n]
      /** The gradient of the hidden state after position l. */
      let gradient = zeros()
      for (let l = made.length - 1; l >= 0; l--) {
        const state = states[l]
        for (const [a, row] of this.#out.entries()) {
          const wanted = advantage * ((made[l] === a ? 1 : 0) - chances[l]?.[a])
          add(gradient, wanted, row)
          add(out[a], wanted, state)
        }
        for (let i = 0; i < size; i++) gradient[i] *= 1 - state[i] ** 2
        add(places[l], 1, gradient)
        if (l === 0) break
        add(choices[made[l - 1]], 1, gradient)
        const earlier = zeros()
        for (let i = 0; i < size; i++) {
          add(recurrent[i], gradient[i], states[l - 1])
          add(earlier, gradient[i], this.#recurrent[i])
        }
        gradient = earlier
      }
    }
    const ascend = (matrix: Matrix, gradients: Matrix): void => {
      for (const [i, row] of matrix.entries()) add(row, rate / draws.length, gradients[i])
    }
    ascend(this.#places, places)
    ascend(this.#choices, choices)
    ascend(this.#recurrent, recurrent)
    ascend(this.#out, out)
  }
}

/** The probabilities may sum to slightly less than 1, so the last choice gets the remainder. */
function drawn(chances: Float64Array, rng: Rng): number {
  let left = rng.uniform()
  let choice = 0
  while (choice < chances.length - 1 && left >= chances[choice]) left -= chances[choice++]
  return choice
}

const zeros = (): Float64Array => new Float64Array(size)

/** into ← into + scale · from */
function add(into: Float64Array, scale: number, from: Float64Array): void {
  for (let i = 0; i < size; i++) into[i] += scale * from[i]
}
