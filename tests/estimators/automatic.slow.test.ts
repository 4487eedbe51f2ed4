/** Automatic preprocessing finds what decides the target in dates, gaps, codes and text. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { describe, expect, it } from 'vitest'
import * as tutti from '../../dist/index.js'
import { asFirstRecord } from '../first-record.ts'

const { data, nn, optim, Pipeline } = tutti
const folder = mkdtempSync(join(tmpdir(), 'tutti-automatic-'))
const hour = 3_600_000
let state = 7
function below(limit: number): number {
  state = (state * 16_807) % 2_147_483_647
  return state % limit
}

/** Each of five causes adds 10 to the cost. */
const orders = Array.from({ length: 2000 }, (_, i) => {
  const placed = new Date(Date.UTC(2024, 0, 1) + 5 * i * hour)
  const [days, shop, isTicked, isBad] = [below(2), below(80), below(2), below(2)]
  const causes = days + (shop % 2) + isTicked + isBad + Number(placed.getUTCHours() >= 12)
  return {
    placed,
    sent: new Date(placed.getTime() + 24 * days * hour),
    shop_id: shop,
    ticked: isTicked ? 1 : null,
    size: 'SML'[below(3)]!,
    note: `parcel ${below(900)} arrived ${isBad ? '损坏' : '完好'} today`,
    cost: 10 * causes,
  }
})
const tableOf = (rows: readonly object[], dtype: 'float32' | 'float64' = 'float32') =>
  data.fromRecords(rows, { target: 'cost', task: 'regression', dtype })
const [earlier, later] = [orders.slice(0, 1600), orders.slice(1600)]
const namesOf = ({ steps_ }: tutti.Pipeline) => (steps_[0] as tutti.ColumnTransformer).getFeatureNamesOut()
const withGaps = [...later.slice(0, 50), { ...later[0]!, placed: null, shop_id: 999, size: 'XL', note: '' }]

async function expectSameInOnnx(
  model: { save(path: string): unknown } & Pick<tutti.Pipeline, 'predictRows'>,
  dtype: 'float32' | 'float64',
) {
  const path = join(folder, 'model.onnx')
  await model.save(path)
  const session = await InferenceSession.create(path)
  const feeds = session.inputNames.map((name) => {
    const cells = withGaps.map((row) => row[name as keyof typeof row])
    const numbers = cells.map((cell) => (cell instanceof Date ? cell.getTime() / (24 * hour) : Number(cell ?? Number.NaN)))
    const shape = [cells.length, 1]
    return [
      name,
      typeof cells[0] === 'string' ? new Tensor('string', cells as string[], shape) : new Tensor(dtype as 'float32', numbers, shape),
    ]
  })
  const [output] = Object.values(await session.run(Object.fromEntries(feeds)))
  for (const [row, { prediction }] of (await model.predictRows(withGaps)).entries())
    expect(output!.data[row]).toBeCloseTo(prediction as number, 2)
}

describe('a pipeline', () => {
  it.each([
    ['Ridge', 'float32', tutti.Ridge],
    ['Ridge', 'float64', tutti.Ridge],
    ['HistGradientBoostingRegressor', 'float32', tutti.HistGradientBoostingRegressor],
    ['LinearRegression', 'float64', tutti.LinearRegression],
  ] as const)('with %s predicts later %s rows, also after saving', async (_, dtype, Model) => {
    const model = await new Pipeline(['auto', new Model()]).fit(tableOf(earlier, dtype))
    expect(model.score(tableOf(later, dtype))).toBeGreaterThan(0.9)
    model.save(join(folder, 'model.safetensors'))
    expect(await tutti.loadEstimator(join(folder, 'model.safetensors')).predictRows(withGaps)).toEqual(await model.predictRows(withGaps))
    await expectSameInOnnx(model, dtype)
  })

  it('leaves out constant parts of dates, and cycles that the rows do not cover', async () => {
    const rows = orders.slice(0, 40).map(({ cost }, i) => ({ day: new Date(Date.UTC(2024, 0, i)), cost }))
    expect(namesOf(await new Pipeline(['auto', new tutti.DummyRegressor()]).fit(tableOf(rows)))).toEqual(['day', 'day_weekday'])
  })

  it('marks only the gaps that go with the target', async () => {
    const rows = orders.slice(0, 200).map((_, i) => ({ telling: i % 2 ? null : i % 9, random: i % 5 ? i % 9 : null, cost: i % 2 }))
    expect(namesOf(await new Pipeline(['auto', new tutti.Ridge()]).fit(tableOf(rows)))).toEqual(['telling', 'random', 'telling_missing'])
  })

  it('lets boosting split a set of categories at once', async () => {
    const rows = tableOf(orders.map(({ shop_id }, i) => ({ x: i % 7, town: `t${shop_id % 10}`, cost: shop_id % 2 })))
    const stump = new tutti.HistGradientBoostingRegressor({ maxIter: 1, maxDepth: 1, learningRate: 1 })
    expect((await new Pipeline(['auto', stump]).fit(rows)).score(rows)).toBeGreaterThan(0.99)
  })

  it('needs no target, and stays narrow with many classes', async () => {
    const rows = earlier.map(({ cost: _, ...row }) => row)
    const clusters = await new Pipeline(['auto', new tutti.KMeans({ k: 2 })]).fit(tableOf(earlier))
    expect(namesOf(clusters)).toEqual(namesOf(await clusters.clone().fit(rows)))
    const shops = rows.map(({ shop_id }) => `shop ${shop_id}`)
    expect(namesOf(await new Pipeline(['auto', new tutti.DummyClassifier()]).fit(rows, shops)).length).toBeLessThan(60)
  })

  it('keeps one column each for options that list the columns', async () => {
    const boosting = new tutti.HistGradientBoostingRegressor({ maxIter: 1, monotonicCst: [0, 0, 0, 0, 0, 0] })
    expect(namesOf(await new Pipeline(['auto', boosting]).fit(tableOf(earlier)))).toHaveLength(6)
  })
})

describe('a network', () => {
  const spec = { prepare: 'auto', optimizer: optim.adam({ learningRate: 0.01 }), globalBatchSize: 50, until: { steps: 2 } } as const
  const model = (columns: number) => nn.mlp([columns, 8, 1])
  const dated = tableOf(earlier.map(({ placed, size, cost }) => ({ placed, size, cost })))
  const legacyNames = ['placed', 'size_L', 'size_M', 'size_S']

  it('takes raw rows in ONNX', async () => {
    await using trained = (await tutti.train({ ...spec, model, data: tableOf(earlier) })).model
    expect(trained.preparation!.getFeatureNamesOut()).toEqual(expect.arrayContaining(['sent_since_placed', 'ticked_missing']))
    await expectSameInOnnx(trained, 'float32')
  })

  it.each([model(4), () => model(4)])('with a fixed number of inputs keeps the columns of 0.3.0', async (fixed) => {
    const run = await tutti.train({ ...spec, model: fixed, data: dated })
    expect(run.model.preparation!.getFeatureNamesOut()).toEqual(legacyNames)
  })

  it('resumes a run without a version of its preprocessing twice', async () => {
    const out = join(folder, 'run')
    await tutti.train({ ...spec, model: model(4), data: dated, out })
    asFirstRecord(out)
    for (const steps of [4, 6]) {
      const run = await tutti.train({ ...spec, model, data: dated, out, resume: out, until: { steps } })
      expect(run.model.preparation!.getFeatureNamesOut()).toEqual(legacyNames)
    }
  })
})

it('a stream learns from hours, durations, gaps and words, and so does its saved model', async () => {
  const rows = orders.map(({ shop_id, ...row }) => ({ ...row, cost: row.cost - 10 * (shop_id % 2) }))
  const { model } = await tutti.stream({ source: rows.slice(0, 1900), target: 'cost', task: 'values' })
  model.save(join(folder, 'stream.safetensors'))
  const predicted = tutti.StreamModel.load(join(folder, 'stream.safetensors')).predict(rows.slice(1900))
  // Without any one of the causes, the mean error is at least 5.
  expect(predicted.reduce((sum, { value }, i) => sum + Math.abs(value! - rows[1900 + i]!.cost), 0) / 100).toBeLessThan(3)
})
