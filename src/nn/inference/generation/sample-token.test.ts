import { expect, it } from 'vitest'
import { greedy, sampleToken } from './sample-token.ts'

/** How often each token is drawn for 1000 evenly spaced random numbers. */
function counts(logits: Float32Array, temperature: number, topK: number, topP = 1): number[] {
  const found = Array.from(logits, () => 0)
  for (let i = 0; i < 1000; i++) found[sampleToken(logits, { temperature, topK, topP }, (i + 0.5) / 1000)]!++
  return found
}

const logits = Float32Array.from([1, 4, 2, 3], Math.log)

it('draws from the softmax of the scaled logits', () => {
  expect(counts(logits, 1, 40)).toEqual([100, 400, 200, 300])
  expect(counts(logits, 0.5, 4)).toEqual([33, 534, 133, 300])
  expect(counts(logits, 0, 40)).toEqual([0, 1000, 0, 0])
  expect(counts(logits, 1e-300, 40)).toEqual([0, 1000, 0, 0])
})

it.each([1, 2, 7, 49, 50, 99])('draws only the %i most likely tokens', (topK) => {
  for (const stride of [1, 37, 99]) {
    const mixed = Float32Array.from({ length: 100 }, (_, token) => (token * stride) % 100)
    expect(counts(mixed, 1e6, topK).map((count) => count > 0)).toEqual(Array.from(mixed, (logit) => logit >= 100 - topK))
  }
})

it('draws only the most likely tokens that reach topP, within topK', () => {
  expect(counts(logits, 1, 40, 0.6)).toEqual([0, 571, 0, 429])
  expect(counts(logits, 1, 40, 0.75)).toEqual([0, 444, 223, 333])
  expect(counts(logits, 1, 2, 0.55)).toEqual([0, 1000, 0, 0])
})

it('finds scores that are not finite', () => {
  for (const bad of [Number.NaN, Number.POSITIVE_INFINITY]) expect(sampleToken(Float32Array.of(1, bad), greedy, 0.5)).toBe(-1)
})
