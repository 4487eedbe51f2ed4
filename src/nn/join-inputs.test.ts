import { expect, it } from 'vitest'
import { joinInputs } from './join-inputs.ts'
import { initialise } from './initialise.ts'
import * as nn from './index.ts'
import { parameterLength } from './parameter.ts'
import { Predictor } from './predictor.ts'

const wide = nn.model('wide', { numbers: [2], image: [1, 2, 2], words: [3] }, ({ numbers, image, words }) =>
  nn.dense(nn.concat([numbers, nn.flatten(nn.conv2d(image, 2, 2)), nn.dense(words, 2, { bias: false })], 1), 2),
)

it('the joined model gives the same outputs as the model with separate inputs', async () => {
  const values = Object.fromEntries(wide.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  initialise(wide.parameters, 3, values)
  const joined = joinInputs(wide)
  expect(joined.inputs).toEqual({ x: [9] })
  const row = (at: number): number[] => Array.from({ length: 9 }, (_, i) => Math.sin(i + 9 * at))
  const rows = [0, 1, 2].map(row)
  const part = (from: number, to: number): Float32Array => Float32Array.from(rows.flatMap((each) => each.slice(from, to)))
  await using apart = await Predictor.open(wide, values)
  await using whole = await Predictor.open(joined, values)
  const expected = await apart.predict({ numbers: part(0, 2), image: part(2, 6), words: part(6, 9) })
  expect(await whole.predict(Float32Array.from(rows.flat()))).toEqual(expected)
})

it('joins inputs with different dtypes to float32', () => {
  const mixed = nn.model('mixed', { x: [2], id: { shape: [1], dtype: 'int32' } }, ({ x, id }) =>
    nn.dense(nn.concat([x, nn.flatten(nn.embedding(id, 5, 2))], 1), 2),
  )
  expect(joinInputs(mixed).graph.inputs[0]).toMatchObject({ name: 'x', dtype: 'float32' })
})

it('accepts an input named x', () => {
  const named = nn.model('named', { x: [2], y: [1] }, ({ x, y }) => nn.dense(nn.concat([x, y], 1), 2))
  expect(Object.keys(joinInputs(named).inputs)).toEqual(['x'])
})
