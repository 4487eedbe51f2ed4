import { describe, expect, test } from 'vitest'
import { ConfigError, ShapeError } from '../base/errors.ts'
import * as nn from './index.ts'
import { Predictor } from './predictor.ts'

const model = nn.model('two', { x: [3] }, ({ x }) => nn.dense(nn.dropout(x, 0.5), 2, { name: 'd' }))
const values = { 'd.weight': Float32Array.of(1, 2, 3, -1, 0, 1), 'd.bias': Float32Array.of(0.5, -0.5) }
const rows = Float32Array.of(1, 0, 0, 0, 1, 0, 0, 0, 1, 1, 1, 1, 2, 2, 2)
const answers = [1.5, -1.5, 2.5, -0.5, 3.5, 0.5, 6.5, -0.5, 12.5, -0.5]

describe('Predictor', () => {
  test.each([1, 2, 5, 64])('gives the same predictions with batch size %i', async (batchSize) => {
    await using predictor = await Predictor.open(model, values, { batchSize })
    const { shape, values: got } = await predictor.predict(rows)
    expect([shape, predictor.shape]).toEqual([[5, 2], [2]])
    expect([...got]).toEqual(answers)
    expect([...(await predictor.predict({ x: rows.subarray(3, 6) })).values]).toEqual([2.5, -0.5])
    expect((await predictor.predict([])).values).toHaveLength(0)
  })

  test('serves concurrent calls, and close waits for them', async () => {
    const predictor = await Predictor.open(model, values, { batchSize: 2 })
    const asked = Array.from({ length: 5 }, (_, row) => predictor.predict(rows.subarray(3 * row, 3 * row + 3)))
    await Promise.all([predictor.close(), ...asked])
    const got = await Promise.all(asked)
    expect(got.flatMap((each) => [...each.values])).toEqual(answers)
  })

  test('shape includes the positions of a row', async () => {
    const positions = nn.model('positions', { x: [2, 3] }, ({ x }) =>
      nn.dense(x.builder.add('reshape', [x], { shape: ['batch*2', 3] }), 2, { name: 'd' }),
    )
    await using predictor = await Predictor.open(positions, values)
    const { shape, values: got } = await predictor.predict(rows.subarray(0, 6))
    expect([shape, predictor.shape]).toEqual([
      [1, 2, 2],
      [2, 2],
    ])
    expect([...got]).toEqual(answers.slice(0, 4))
  })

  test('names the parameter or input that does not fit', async () => {
    await expect(Predictor.open(model, { 'd.weight': values['d.weight'] })).rejects.toThrow(
      new ConfigError('predict: the values of d.bias do not fit — expected 2 elements, got none'),
    )
    await using predictor = await Predictor.open(model, values)
    await expect(predictor.predict([1, 2])).rejects.toThrow(ShapeError)
    await expect(predictor.predict([[1, 2, 3], [1]])).rejects.toThrow('row 1 of predict has the wrong length — expected 3, got 1')
    for (const value of [1e39, -Infinity])
      await expect(predictor.predict([...rows.subarray(0, 4), value, 0])).rejects.toThrow(
        `predict: x cannot be used — expected finite numbers${value > 0 ? ' up to 3.4e38 after any scaling' : ''}, got ${value} in row 1, column 1`,
      )
    for (const wrong of [undefined, 'x.csv', ['1', '2', '3'], Promise.resolve([])]) {
      await expect(predictor.predict(wrong as never)).rejects.toThrow(
        /^predict: the rows cannot be read — expected a dataset, a flat array of numbers .* got/,
      )
    }
    await expect(Predictor.open(model, values, { batchSzie: 2 } as object)).rejects.toThrow(
      'predictor: no option batchSzie — expected batchSize, intraOpThreads, device, precision (did you mean batchSize?)',
    )
    await expect(predictor.predict({ y: [1, 2, 3] })).rejects.toThrow('predict: the inputs do not fit — expected x, got y')
    await expect(predictor.predict(Uint8Array.of(1, 2, 3))).rejects.toThrow('predict: the bytes of x are not scaled as in training')
  })
})
