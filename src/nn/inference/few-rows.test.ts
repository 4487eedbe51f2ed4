import { expect, test } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import * as nn from '../index.ts'
import { perceptron } from '../models/perceptron.ts'
import { smallBatchFor } from './few-rows.ts'
import { TrainedModel } from './trained-model.ts'
import { parameterLength } from '../parameter.ts'

const waves = (length: number, from: number): Float32Array => Float32Array.from({ length }, (_, at) => Math.sin(from + at * at) / 4)

test('the small batch takes up to four rows in any form', () => {
  const model = nn.mlp([3, 2])
  const forms = (rows: number): unknown[] => {
    const flat = waves(3 * rows, 0)
    const list = Array.from({ length: rows }, () => [1, 2, 3])
    return [flat, list, list.map(([a]) => ({ a })), { x: flat }, { x: list }, fromArrays({ features: list })]
  }
  expect(forms(4).map((rows) => smallBatchFor(rows, model, false) === 4)).toEqual(Array(6).fill(true))
  expect([...forms(5), null, 'rows.csv', {}].map((rows) => smallBatchFor(rows, model, false) === 4)).toEqual(Array(9).fill(false))
})

const normalised = nn.model('normalised', { x: [37] }, ({ x }) => {
  const hidden = nn.gelu(nn.layerNorm(nn.dense(x, 101)))
  return nn.softmax(nn.dense(nn.silu(nn.batchNorm(nn.dense(nn.tanh(hidden), 45))), 7))
})

test.each([
  { model: nn.mlp([256, 256, 33, 2]), width: 256 },
  { model: nn.mlp([5, 255, 1]), width: 5 },
  { model: perceptron({ features: 9, hidden: [100], outputs: 3, activation: 'tanh', bins: [[0, -1, 1]] }), width: 9 },
  { model: normalised, width: 37 },
  { model: nn.mlp([784, 128, 10]), width: 784 },
  { model: nn.mlp([300, 600, 1]), width: 300 },
  { model: nn.lenet5(), width: 784 },
])('$model.name predicts the same bits for a row alone and among others', async ({ model, width }) => {
  const values = Object.fromEntries(model.parameters.map((spec, at) => [spec.name, waves(parameterLength(spec), at)]))
  for (const [name, array] of Object.entries(values)) if (/var/i.test(name)) array.fill(1)
  await using trained = new TrainedModel(model, values)
  const rows = waves(10 * width, 1)
  const alone: number[] = []
  for (let row = 0; row < 10; row++) alone.push(...(await trained.predict(rows.subarray(row * width, (row + 1) * width))).values)
  expect(smallBatchFor(rows.subarray(0, width), model, false) === 4).toBe(true)
  expect(alone.every(Number.isFinite)).toBe(true)
  expect(alone).toEqual([...(await trained.predict(rows)).values])
})
