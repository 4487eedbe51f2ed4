import { describe, expect, it } from 'vitest'
import { rng } from '../../../../base/rng.ts'
import { nStepReturns, type Targets, vTrace } from './returns.ts'
import { Unrolls } from '../replay/unrolls.ts'

/** The steps of one environment. Steps in `terminal` end the task, and steps in `cut` only truncate the episode. */
function unrollOf(rewards: readonly number[], { terminal = [] as number[], cut = [] as number[] } = {}): Unrolls {
  const unrolls = new Unrolls({ steps: rewards.length, environments: 1, width: 1 })
  for (const [t, reward] of rewards.entries()) {
    unrolls.reward[t] = reward
    unrolls.valid[t] = 1
    unrolls.bootstrap[t] = terminal.includes(t) ? 0 : 1
    unrolls.trace[t] = terminal.includes(t) || cut.includes(t) ? 0 : 1
  }
  return unrolls
}

const targets = (rows: number): Targets => ({ value: new Float32Array(rows), advantage: new Float32Array(rows) })

function expectClose(got: Float32Array, expected: readonly number[]): void {
  for (const [i, value] of expected.entries()) expect(got[i]).toBeCloseTo(value, 5)
}

describe('vTrace', () => {
  const unrolls = unrollOf([1, 0, -1, 2], { terminal: [2] })
  const [values, ratios] = [Float32Array.of(0.5, 0.4, 0.3, 0.2, 0.1), Float32Array.of(2, 0.5, 1.2, 0.8, 1)]

  it.each([
    [1, [0.775, -0.25, -1, 1.712], [0.275, -0.65, -1.3, 1.512]],
    [0.9, [0.880885, -0.1915, -1, 1.712], [0.32765, -0.65, -1.3, 1.512]],
  ])('has the values of the reference for λ = %f', (lambda, value, advantage) => {
    const into = targets(5)
    vTrace(unrolls, values, ratios, 0.9, into, lambda)
    expectClose(into.value, value)
    expectClose(into.advantage, advantage)
  })

  it('learns nothing from actions that the policy would never take', () => {
    const into = targets(5)
    vTrace(unrolls, values, new Float32Array(5), 0.9, into)
    expectClose(into.value, [...values.subarray(0, 4)])
    expectClose(into.advantage, [0, 0, 0, 0])
  })

  it('equals the n-step returns on-policy, including terminated and truncated episodes', () => {
    const random = rng(3)
    const unrolls = unrollOf(
      Array.from({ length: 30 }, () => random.normal()),
      { terminal: [4, 17], cut: [9, 25] },
    )
    const values = Float32Array.from({ length: 31 }, () => random.normal())
    const [corrected, plain] = [targets(31), targets(31)]
    vTrace(unrolls, values, new Float32Array(31).fill(1), 0.97, corrected)
    nStepReturns(unrolls, values, 0.97, plain)
    expectClose(corrected.value, [...plain.value.subarray(0, 30)])
    expectClose(corrected.advantage, [...plain.advantage.subarray(0, 30)])
  })
})

it('nStepReturns bootstraps after a truncation, but not after a termination', () => {
  const into = targets(4)
  nStepReturns(unrollOf([1, 2, 3], { cut: [0], terminal: [1] }), Float32Array.of(0, 10, 20, 30), 0.5, into)
  expectClose(into.value, [1 + 0.5 * 10, 2, 3 + 0.5 * 30])
  expectClose(into.advantage, [6, 2 - 10, 18 - 20])
})
