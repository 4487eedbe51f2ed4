/** The library treats bad rows as docs/predictions.md says. entrances.test.ts compares it with the commands. */
import { setImmediate } from 'node:timers/promises'
import { beforeAll, describe, expect, it } from 'vitest'
import {
  data,
  LogisticRegression,
  nn,
  OnnxModel,
  optim,
  Pipeline,
  type Prediction,
  RandomForestClassifier,
  StandardScaler,
  stream,
  train,
} from '../../dist/index.js'

const records = Array.from({ length: 40 }, (_, i) => ({ age: 20 + (i % 9), length: i % 7, stays: i % 9 > 4 ? 'yes' : 'no' }))
const table = data.fromRecords(records, { target: 'stays' })
const how = { fabric: 'virtual', workers: 1 } as const
const withGaps = data.fromRecords([...records, { age: null, length: null, stays: 'no' }], { target: 'stays' })
const pipeline = (rows = table) => new Pipeline(['auto', new LogisticRegression()]).fit(rows, how)
const network = async (more: { prepare?: 'auto' }) => {
  const learning = { optimizer: optim.sgd({ learningRate: 0.01 }), until: { steps: 2 }, globalBatchSize: 8 }
  return (await train({ data: table, model: (columns, outputs) => nn.mlp([columns, outputs]), ...learning, ...how, ...more })).model
}
const good = { age: 23, length: 2 }

interface Model {
  predict(rows: never): unknown
  predictRows(rows: never): Promise<Prediction[]>
  close(): Promise<void>
}

describe.each<[string, boolean, () => Promise<Model>]>([
  ['a linear model', false, () => new LogisticRegression().fit(table, how)],
  ['a forest', true, () => new RandomForestClassifier({ nEstimators: 3 }).fit(table, how)],
  ['a pipeline', true, pipeline],
  ['a pipeline as ONNX', true, async () => OnnxModel.fromBytes((await pipeline()).toOnnx(), 'stays.onnx')],
  ['the model of a stream', true, async () => (await stream({ source: records, ...how })).model],
  ['a network', false, () => network({})],
  ['a network with preprocessing', true, () => network({ prepare: 'auto' })],
])('%s', (name, takesMissing, make) => {
  const knowsGaps = name.startsWith('a pipeline') || name === 'a network with preprocessing'
  let model: Model
  const predict = (rows: unknown) => model.predictRows(rows as never)
  beforeAll(async () => {
    model = await make()
    return () => model.close()
  })

  it.each([
    [{ ...good, age: 1e300 }, /expected finite numbers.*, got .* in row \d/],
    [{ ...good, age: Infinity }, /^(?!.*train).*expected finite numbers, got Infinity in row \d/],
    [{ ...good, age: [1] }, /column age cannot be used — .*, got \[1\] in row \d/],
    [{ ...good, age: { years: 1 } }, /column age cannot be used/],
    [{ aeg: 23, length: 2 }, /row \d lacks column age .*rename aeg to age/],
    [{ other: 1 }, /row \d has no known column/],
    [{}, /row \d has no known column/],
  ])('rejects %o, alone and beside a good row', async (row, error) => {
    for (const rows of [row, [row], [good, row]]) await expect(predict(rows)).rejects.toThrow(error)
  })

  it.each([[[]], [[23]], [[23, 2, 1, 1]], [[1e300, 2]], [[[1], 2]]])('rejects the list %j', async (row) => {
    for (const rows of [[row], [[23, 2], row]])
      await expect(predict(rows)).rejects.toMatchObject({ code: expect.stringMatching(/^(DATA|SHAPE|DTYPE)$/) })
  })

  it('refuses an absent key or reads it as null, alone and beside a good row', async () => {
    const outcome = (rows: object[]) =>
      predict(rows).then(
        (all) => all.at(-1),
        (error: Error) => /got NaN in row \d, column 0 \(age\)/.test(error.message) || error,
      )
    const expected = await outcome([{ age: null, length: 2 }])
    expect(expected).toEqual(takesMissing ? expect.objectContaining({ prediction: expect.any(String) }) : true)
    const ofAbsent = knowsGaps ? expect.objectContaining({ message: expect.stringContaining('column age is absent') }) : expected
    expect([await outcome([{ length: 2 }]), await outcome([good, { length: 2 }])]).toEqual([ofAbsent, ofAbsent])
  })

  it('ignores other keys, and predicts nothing for no rows', async () => {
    expect(await predict({ ...good, tags: ['a'], big: Infinity })).toEqual(await predict([[23, 2]]))
    const none = (await model.predict([] as never)) as { values: unknown }
    expect(ArrayBuffer.isView(none) || Array.isArray(none) ? none : none.values).toHaveLength(0)
  })
})

async function warningsOf(model: Model, calls: readonly object[]): Promise<string[]> {
  const texts: string[] = []
  const listen = ({ message }: Error) => texts.push(message)
  await setImmediate()
  process.on('warning', listen)
  for (const rows of calls) await model.predictRows(rows as never)
  await setImmediate()
  process.off('warning', listen)
  return texts
}

it('each model warns once of an absent key, whatever the number of rows is', async () => {
  const calls = [
    [{ age: 23 }, good],
    [{ age: 23 }, good, good],
  ]
  for (const model of [await pipeline(withGaps), await pipeline(withGaps)])
    expect(await warningsOf(model, calls)).toEqual([expect.stringContaining('1 of 2 rows lacks length, which counts as a missing value')])
})

it('a model stops warning after 20 notes', async () => {
  const model = await new Pipeline(['auto', new LogisticRegression()]).fit(
    records,
    records.map(({ stays }) => stays),
    how,
  )
  const texts = await warningsOf(
    model,
    records.map((row, n) => ({ ...row, stays: `new${n}` })),
  )
  expect(texts).toHaveLength(21)
  expect(texts.at(-1)).toContain('pass onNote')
})

it("a pipeline calls the methods of a user's subclasses with the rows of the caller", async () => {
  class Clipping extends StandardScaler {
    override transform(rows: Parameters<StandardScaler['transform']>[0]) {
      return super.transform(Array.isArray(rows) ? rows.map((row) => ({ ...row, age: Math.min(row.age, 23) })) : rows)
    }
  }
  class Doubting extends LogisticRegression {
    override async predictRows() {
      return [{ prediction: 'perhaps' }]
    }
  }
  const clipped = await new Pipeline([new Clipping(), new LogisticRegression()]).fit(table, how)
  expect(await clipped.predictRows({ ...good, age: 99 })).toEqual(await clipped.predictRows(good))
  expect(await (await new Pipeline(['auto', new Doubting()]).fit(table, how)).predictRows(good)).toEqual([{ prediction: 'perhaps' }])
})

it('takes a key with another letter for another column', async () => {
  const model = await pipeline(withGaps)
  expect(await model.predictRows({ ago: 3, length: 2 })).toEqual(await model.predictRows({ age: null, length: 2 }))
})
