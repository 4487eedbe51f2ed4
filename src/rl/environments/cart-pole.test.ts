import { describe, expect, it } from 'vitest'
import { rng } from '../../rng.ts'
import { cartPole, hasFallen, moveCart } from './cart-pole.ts'

function moved(start: readonly number[], actions: readonly number[]): Float64Array {
  const state = Float64Array.from(start)
  for (const action of actions) moveCart(state, action)
  return state
}

/** The number of steps from a fixed state until the pole falls. */
function stepsOf(policy: (step: number) => number): number {
  const state = Float64Array.of(0.01, -0.02, 0.03, 0.04)
  for (let step = 0; ; step++) {
    if (hasFallen(state)) return step
    moveCart(state, policy(step))
  }
}

describe('CartPole', () => {
  it.each([
    [[0.01, -0.02, 0.03, 0.04], 1, [0.0096, -0.215539017103, 0.0308, 0.341995223776]],
    [[0.01, -0.02, 0.03, 0.04], 2, [0.00528921965794, -0.0208684980147, 0.0376399044755, 0.0591817067564]],
    [[0.01, -0.02, 0.03, 0.04], 10, [-0.0140178186174, -0.0268407016001, 0.0784775845361, 0.191445587374]],
    [[1.2, -0.7, 0.15, 1.3], 1, [1.186, -0.8966732864342, 0.176, 1.6356320970904]],
  ])('follows the reference from %j for %i steps that alternate left and right', (start, steps, expected) => {
    const state = moved(
      start,
      Array.from({ length: steps }, (_, t) => t % 2),
    )
    for (const [i, value] of expected.entries()) expect(state[i]).toBeCloseTo(value, 9)
  })

  it('ends when the pole falls or the cart leaves its track', () => {
    expect(stepsOf((step) => step % 2)).toBe(23)
    expect(stepsOf(() => 1)).toBe(10)
    const gone = moved([-2.39, -1.5, -0.1, 0.4], [1])
    expect(gone[0]).toBeCloseTo(-2.42, 9)
    expect(hasFallen(gone)).toBe(true)
  })

  it('lasts 22 steps on average with random actions, and is truncated after 500', () => {
    const [random, state] = [rng(1), new Float32Array(4)]
    const environment = cartPole.make(random)
    let steps = 0
    for (let episode = 0; episode < 5000; episode++) {
      environment.reset(state)
      do steps += environment.step(random.integer(2), state)
      while (!environment.terminated && !environment.truncated)
    }
    // The reference gives 22.14 ± 0.17, and this sample has the same uncertainty.
    expect(Math.abs(steps / 5000 - 22.14)).toBeLessThan(0.7)

    environment.reset(state)
    const upright = (): number => (state[2] + 0.3 * state[3] + 0.03 * state[0] + 0.1 * state[1] > 0 ? 1 : 0)
    let length = 0
    do length += environment.step(upright(), state)
    while (!environment.terminated && !environment.truncated)
    expect([length, environment.terminated, environment.truncated]).toEqual([500, false, true])
  })
})
