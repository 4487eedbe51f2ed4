import type { Rng } from '../../rng.ts'
import type { Environment, EnvironmentSpec } from '../environment.ts'

const [gravity, cartMass, poleMass, halfLength, force, seconds] = [9.8, 1, 0.1, 0.5, 10, 0.02] as const
const total = cartMass + poleMass
const limit = { position: 2.4, angle: (12 * 2 * Math.PI) / 360, steps: 500 }

/** Advances [x, ẋ, θ, θ̇] by 20 ms of a push to the left (0) or right (1), with an explicit Euler step. */
export function moveCart(state: Float64Array, action: number): void {
  const [x, v, angle, spin] = state as unknown as [number, number, number, number]
  const [sin, cos] = [Math.sin(angle), Math.cos(angle)]
  const push = ((action === 1 ? force : -force) + poleMass * halfLength * spin * spin * sin) / total
  const turn = (gravity * sin - cos * push) / (halfLength * (4 / 3 - (poleMass * cos * cos) / total))
  state[0] = x + seconds * v
  state[1] = v + seconds * (push - (poleMass * halfLength * turn * cos) / total)
  state[2] = angle + seconds * spin
  state[3] = spin + seconds * turn
}

/** Whether the cart has left its track, or the pole has fallen. */
export function hasFallen(state: Float64Array): boolean {
  return Math.abs(state[0]) > limit.position || Math.abs(state[2]) > limit.angle
}

class CartPole implements Environment {
  terminated = false
  truncated = false
  readonly #random: Rng
  readonly #state = new Float64Array(4)
  #steps = 0

  constructor(random: Rng) {
    this.#random = random
  }

  reset(into: Float32Array): void {
    for (let i = 0; i < 4; i++) this.#state[i] = 0.1 * this.#random.uniform() - 0.05
    into.set(this.#state)
    this.#steps = 0
    this.terminated = this.truncated = false
  }

  step(action: number, into: Float32Array): number {
    moveCart(this.#state, action)
    into.set(this.#state)
    this.terminated = hasFallen(this.#state)
    this.truncated = ++this.#steps >= limit.steps
    return 1
  }
}

/** A pole on a cart (Barto, Sutton, Anderson 1983), as in Gymnasium's CartPole-v1: reward 1 per step, for at most 500 steps. */
export const cartPole: EnvironmentSpec = {
  id: 'cart-pole',
  observation: [4],
  actions: 2,
  solvedAt: 475,
  make: (random) => new CartPole(random),
}
