import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import * as data from '../../data/index.ts'
import * as nn from '../index.ts'
import { ColumnTransformer, SimpleImputer } from '../../data/preprocessing/index.ts'
import { loadModel, TrainedModel } from './trained-model.ts'

const folder = tempFolder('model')

const model = nn.model('sum', { x: [2] }, ({ x }) => nn.dense(x, 1, { name: 'd' }))
const trained = new TrainedModel(model, { 'd.weight': Float32Array.of(1, 10), 'd.bias': Float32Array.of(0.5) })
const count = 500
const features = Float32Array.from({ length: 2 * count }, (_, i) => i % 7)
const sums = Array.from({ length: count }, (_, row) => ((2 * row) % 7) + 10 * ((2 * row + 1) % 7) + 0.5)

describe('TrainedModel', () => {
  test('predicts more rows than fit into one batch', async () => {
    const { shape, values } = await trained.predict(features)
    expect(shape).toEqual([count, 1])
    expect([...values]).toEqual(sums)
  })

  test('normalises the rows of a dataset', async () => {
    const halves = features.map((value) => value / 2)
    const set = data.fromArrays({ features: halves, shape: [count, 2], normalize: { scale: 2, shift: 0 } })
    expect([...(await trained.predict(set)).values]).toEqual(sums)
  })

  test.each([undefined, 'x.csv'])('rejects %j as rows', async (rows) => {
    await expect(trained.predict(rows as never)).rejects.toThrow(
      /^predict: the rows cannot be read — expected a dataset, a flat array of numbers/,
    )
  })

  test.each([Number.NaN, null, undefined])('rejects %j as an element of a row', async (missing) => {
    const error = 'predict: x cannot be used — expected finite numbers, got NaN in row 1, column 0'
    for (const rows of [
      [
        [1, 2],
        [missing, 3],
      ],
      [1, 2, missing, 3],
      { x: [1, 2, missing, 3] },
      {
        x: [
          [1, 2],
          [missing, 3],
        ],
      },
    ])
      await expect(trained.predict(rows as never)).rejects.toThrow(error)
    const table = new TrainedModel(model, trained.values, { columns: [{ name: 'a' }, { name: 'b' }] })
    await expect(
      table.predict([
        { a: 1, b: 2 },
        { a: missing as null, b: 3 },
      ]),
    ).rejects.toThrow(error)
  })

  test('predicts rows whose missing values its preprocessing fills', async () => {
    const preparation = new ColumnTransformer([['all', new SimpleImputer(), ['a', 'b']]]).fit([
      { a: 1, b: 2 },
      { a: 3, b: 4 },
    ])
    const filled = new TrainedModel(model, trained.values, { preparation })
    expect([...(await filled.predict([{ a: null, b: 1 }])).values]).toEqual([12.5])
  })

  test('describes its model', () => {
    expect(trained.summary()).toBe(model.summary())
    expect(trained.picture()).toBe(model.picture())
  })
})

describe('save and loadModel', () => {
  test('loadModel reads model.onnx from a folder', () => {
    trained.save(join(folder, 'model.onnx'))
    expect(loadModel(folder).values).toEqual(trained.values)
    expect(loadModel(join(folder, 'model.onnx')).model.toJSON()).toEqual(model.toJSON())
  })

  test.each([
    ['x.safetensors', /save: .*expected a path that ends in \.onnx, got .*\(tutti export writes safetensors\)/],
    ['x.pt', /save: .*expected a path that ends in \.onnx/],
    ['x', /expected a path that ends in \.onnx/],
  ])('save rejects the path %s', (name, message) => {
    expect(() => trained.save(join(folder, name))).toThrow(message)
  })

  test('loadModel rejects unknown options and missing files', () => {
    expect(() => loadModel(folder, { dim: {} } as object)).toThrow(
      /loadModel: no option dim — expected name, dims, output \(did you mean dims\?\)/,
    )
    expect(() => loadModel(join(folder, 'none.onnx'))).toThrow(/cannot read .*none\.onnx — expected an ONNX file, or the folder/)
  })
})
