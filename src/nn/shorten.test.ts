import { describe, expect, it } from 'vitest'
import { roundedLength } from '../data/text-length.ts'
import { initialise } from './initialise.ts'
import * as nn from './layers/index.ts'
import { type Model, model } from './model.ts'
import { parameterLength } from './parameter.ts'
import { meanOfTokens } from './pool-tokens.ts'
import { Predictor } from './predictor.ts'
import { canShorten, shorten } from './shorten.ts'
import type { Tensor } from './trace.ts'

// The width, the number of tokens and the width of a head are the same or divide each other, so shapes alone do not tell them apart.
const textModel = (steps: number, end: (x: Tensor, padding: Tensor) => Tensor): Model =>
  model('texts', { tokens: { shape: [steps], dtype: 'int32' } }, ({ tokens }) => {
    const keyMask = nn.isPadding(tokens)
    const x = nn.positions(nn.embedding(tokens, 9, 8))
    return end(nn.transformerBlock(nn.transformerBlock(x, { heads: 2, keyMask }), { heads: 8, causal: true }), keyMask)
  })

describe('shorten', () => {
  it.each([4, 8, 16])('computes the same as the model for %i tokens', async (steps) => {
    const whole = textModel(steps, (x, padding) => meanOfTokens(x, padding, 'mean'))
    const values = Object.fromEntries(whole.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
    initialise(whole.parameters, 1, values)
    const predicted = async (each: Model, length: number) => {
      await using predictor = await Predictor.open(each, values)
      const rows = [[3, 8, 1], [5]].map((row) => Array.from({ length }, (_, at) => row[at] ?? 0))
      return [...(await predictor.predict(rows)).values]
    }
    expect(await predicted(shorten(whole, 3), 3)).toEqual((await predicted(whole, steps)).map((value) => expect.closeTo(value, 3)))
  })

  it.each<[string, (x: Tensor) => Tensor]>([
    ['a dense layer on all tokens', (x) => nn.dense(nn.flatten(x), 2)],
    ['a mean that counts the padding', (x) => nn.mean(x, [1])],
    ['the last position', (x) => nn.flatten(nn.slice(x, 1, 7, 8))],
    ['pairs of tokens', (x) => nn.mean(nn.reshape(x, [4, 16]), [2])],
  ])('refuses %s', (_, end) => {
    expect(canShorten(textModel(8, end))).toBe(false)
  })
})

it('rounds lengths up to few values', () => {
  expect([0, 1, 8, 9, 64, 65, 128, 129, 500].map(roundedLength)).toEqual([8, 8, 8, 16, 64, 80, 128, 160, 512])
})
