/** Preprocessing belongs to the model: it is fitted on the training rows, applied to all others, and saved with the model. */
import { describe, expect, it } from 'vitest'
import { ColumnTransformer, data, nn, OneHotEncoder, optim, StandardScaler, train, type TrainSpec } from '../../dist/index.js'

/** Rents by the size of a flat, its town and its balcony. The balcony is unknown for every third flat. */
const towns = ['Bonn', 'Köln', 'Ulm']
const flats = Array.from({ length: 240 }, (_, i) => ({
  id: 1000 + i,
  size: 30 + ((i * 37) % 90),
  town: i % 3,
  balcony: i % 7 === 0 ? Number.NaN : i % 2,
}))
const rent = ({ size, town }: (typeof flats)[number]): number => 200_000 + 3000 * size + 50_000 * town
const features = flats.map(({ id, size, town, balcony }) => [id, size, town, balcony])
const named = { featureNames: ['id', 'size', 'town', 'balcony'], name: 'flats' }
const withTowns = (set: TrainSpec['data']): TrainSpec['data'] => ({ ...set, hash: set.hash, categories: [null, null, towns, null] })
const isDear = flats.map((flat) => (rent(flat) > 430_000 ? 'dear' : 'cheap'))
const table = withTowns(data.fromArrays({ features, target: isDear, ...named }))
const prices = withTowns(data.fromArrays({ features, target: Float32Array.from(flats, rent), ...named }))

const spec = {
  prepare: 'auto',
  model: (columns, outputs) => nn.mlp([columns, 16, outputs]),
  optimizer: optim.adam({ learningRate: 0.02 }),
  globalBatchSize: 24,
  until: { epochs: 12 },
  driver: 'onnxruntime',
} satisfies Partial<TrainSpec>

describe('train({ prepare })', () => {
  it('auto: trains on a raw table without its ids, and predicts raw rows', async () => {
    const { model, final } = await train({ ...spec, data: table, validation: 0.25 })
    expect(model.preparation?.getFeatureNamesOut()).toEqual(['size', 'balcony', 'town_Bonn', 'town_Köln', 'town_Ulm'])
    expect(final.validationAccuracy).toBeGreaterThan(0.9)
    const { labels } = await model.predict([
      { size: 100, town: 'Ulm', balcony: 1 },
      { town: 'Paris', size: 31, balcony: null },
    ])
    expect(labels).toEqual(['dear', 'cheap'])
  })

  it('auto: values are learned in their own units', async () => {
    const { model, final } = await train({ ...spec, data: prices, validation: 0.25, until: { epochs: 40 } })
    expect(final.validationRmse).toBeLessThan(15_000)
    expect((await model.predict(prices)).values[0]).toBeCloseTo(290_000, -4.8)
  })

  it('fits only on the training rows, and does not change the given transformer', async () => {
    const prepare = new ColumnTransformer([
      ['size', new StandardScaler(), ['size']],
      ['town', new OneHotEncoder(), ['town']],
    ])
    const [rows, others] = data.split(table, { test: 0.25, stratify: true, seed: 1 })
    const { model } = await train({ ...spec, prepare, data: table, validation: 0.25, until: { steps: 2 } })
    expect(prepare.isFitted).toBe(false)
    expect(model.preparation?.toJSON()).toEqual(prepare.clone().fit(rows).toJSON())
    const { prepare: _, ...rest } = spec
    const further = await train({ ...rest, model, data: rows, validation: others, until: { steps: 2 } })
    expect(further.model.preparation).toBe(model.preparation)
  })

  it('scores validation rows whose columns and categories are in another order', async () => {
    const full = flats.map(({ id, size, town, balcony }) => [2 - town, balcony, size, id])
    const turned = data.fromArrays({ features: full, target: isDear, featureNames: ['town', 'balcony', 'size', 'id'] })
    const others = { ...turned, hash: turned.hash, categories: [[...towns].reverse(), null, null, null] }
    const { final } = await train({ ...spec, data: table, validation: others, until: { epochs: 4 } })
    const same = await train({ ...spec, data: table, validation: table, until: { epochs: 4 } })
    expect(final.validationAccuracy).toBe(same.final.validationAccuracy)
  })

  it('continues training on rows whose classes and columns are numbered differently', async () => {
    const plain = { optimizer: optim.sgd({ learningRate: 0 }), until: { steps: 1 }, globalBatchSize: 24 }
    const flat = data.fromArrays({
      features: flats.map(({ size, town }) => [size / 100, town]),
      target: isDear,
      featureNames: ['size', 'town'],
    })
    const { model } = await train({ ...spec, prepare: new StandardScaler(), data: flat, until: { epochs: 3 } })
    const { prepare: _, ...rest } = spec
    const first = await train({ ...rest, data: flat, until: { epochs: 3 } })
    const dear = flats.map(({ size, town }) => [town, size / 100])
    const classes = ['dear', 'cheap']
    const turned = data.fromArrays({ features: dear, target: isDear, classes, featureNames: ['town', 'size'] })
    for (const started of [model, first.model]) {
      const [one, other] = [flat, turned].map((rows) => train({ ...plain, model: started, data: rows, validation: rows }))
      expect((await other!).final.validationAccuracy).toBe((await one!).final.validationAccuracy)
      expect((await other!).model.classes).toEqual(['cheap', 'dear'])
    }
  })

  it('partitions rows by a column of the raw table', async () => {
    const by = (column: string | number, more = {}) =>
      train({ ...spec, data: table, workers: 2, partition: { kind: 'byGroup', column, ...more }, until: { steps: 3 }, reproducible: true })
    expect((await by(1)).model.values).toEqual((await by('size')).model.values)
    const groups = Float64Array.from({ length: table.rows }, (_, row) => table.features.values[row * table.features.shape[1]! + 2]!)
    const { values } = (await by('size', { groups })).model
    for (const column of [2, 'town']) expect((await by(column)).model.values).toEqual(values)
    await expect(by('city')).rejects.toThrow(/has no column city — expected one of .*size, town/)
  })

  it('rejects invalid options', async () => {
    await expect(train({ ...spec, data: table, prepare: 'all' as 'auto' })).rejects.toThrow(
      "train: prepare cannot be used — expected 'auto', or an estimator",
    )
    await expect(train({ ...spec, data: table, model: (() => 3) as never })).rejects.toThrow(
      'train: the model function returned something else',
    )
  })
})
