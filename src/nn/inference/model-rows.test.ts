import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as ort from 'onnxruntime-node'
import { describe, expect, test } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { tutti } from '../../../tests/cli/run-command.ts'
import * as data from '../../data/index.ts'
import * as nn from '../index.ts'
import { ColumnTransformer, OneHotEncoder, SimpleImputer, StandardScaler } from '../../data/preprocessing/index.ts'
import { tableOfRows } from './model-rows.ts'
import { loadModel, TrainedModel } from './trained-model.ts'
import { parameterLength } from '../parameter.ts'

const folder = tempFolder('model-rows')

type Row = Readonly<Record<string, string | number | null>>

const jobs = ['cook', 'clerk', null, 'pilot', 'cook', 'smith']
const rows: readonly Row[] = Array.from({ length: 24 }, (_, i) => ({
  age: i % 5 === 0 ? null : 20 + ((i * 7) % 30),
  time: 1.7e9 + 1000 * i,
  empty: null,
  code: (i * 5) % 4,
  job: jobs[i % 6]!,
  class: i % 3 === 0 ? 'a' : 'b',
}))
const strange: readonly Row[] = [
  { age: null, time: 1.7e9, empty: null, code: 9, job: 'clown', class: 'c' },
  { age: 30, time: 1.7e9 + 5, empty: 4, code: 3, job: null, class: 'a' },
]
const preparation = new ColumnTransformer([
  ['numbers', [new SimpleImputer({ strategy: 'median' }), new StandardScaler()], ['time', 'empty', 'age']],
  ['codes', new OneHotEncoder(), ['code', 'class']],
  ['jobs', new OneHotEncoder({ maxCategories: 3, handleUnknown: 'infrequent_if_exist' }), ['job']],
  ['filled', [new SimpleImputer({ strategy: 'most_frequent' }), new OneHotEncoder()], ['job']],
]).fit(rows)

/** A small model with arbitrary weights. */
function modelOf(columns: number, outputs: number): readonly [nn.Model, Readonly<Record<string, Float32Array>>] {
  const model = nn.mlp([columns, 5, outputs], 'small')
  const values = model.parameters.map((spec) => {
    return [spec.name, Float32Array.from({ length: parameterLength(spec) }, (_, i) => Math.sin(3 * i + 1))] as const
  })
  return [model, Object.fromEntries(values)]
}

/** Runs the saved file on raw columns directly in ONNX Runtime. */
async function askFile(path: string, asked: readonly Row[]): Promise<ort.InferenceSession.OnnxValueMapType> {
  const session = await ort.InferenceSession.create(path)
  const feeds = session.inputMetadata.map((input) => {
    const column = asked.map((row) => row[input.name]!)
    const isText = input.isTensor && input.type === 'string'
    const tensor = isText
      ? new ort.Tensor('string', column.map((cell) => cell ?? '?').map(String), [asked.length, 1])
      : new ort.Tensor(
          'float64',
          Float64Array.from(column, (cell) => (cell === null ? Number.NaN : Number(cell))),
          [asked.length, 1],
        )
    return [input.name, tensor] as const
  })
  return await session.run(Object.fromEntries(feeds))
}

const width = preparation.getFeatureNamesOut().length

describe('a model with preprocessing', () => {
  test('predicts the same for raw rows as its file in ONNX Runtime and after loadModel', async () => {
    const classes = ['no', 'yes', '=1+1']
    const trained = new TrainedModel(...modelOf(width, 3), { preparation, classes })
    const path = join(folder, 'classifier.onnx')
    trained.save(path)
    for (const asked of [rows, strange]) {
      const { labels, probabilities } = await trained.predict(asked)
      const outputs = await askFile(path, asked)
      expect(Object.keys(outputs)).toEqual(['class_', 'probabilities'])
      expect(outputs['class_']!.data).toEqual(labels)
      const others = outputs['probabilities']!.data as Float32Array
      for (const [i, value] of probabilities!.entries()) expect(others[i]).toBeCloseTo(value, 5)
      expect(await loadModel(path).predict(asked)).toEqual(await trained.predict(asked))
    }
  })

  test('predicts values if it has no classes', async () => {
    const trained = new TrainedModel(...modelOf(width, 1), { preparation })
    trained.save(join(folder, 'values.onnx'))
    const { values, labels } = await trained.predict(rows)
    const { value } = await askFile(join(folder, 'values.onnx'), rows)
    expect(labels).toBeUndefined()
    for (const [i, each] of values.entries()) expect((value!.data as Float32Array)[i]).toBeCloseTo(each, 4)
  })

  test('matches its file if the means are far larger than the standard deviations', async () => {
    const places = Array.from({ length: 8 }, (_, i) => 16_000_001 + i)
    const scaler = new StandardScaler().fit(
      data.fromArrays({ features: Float32Array.from(places), shape: [8, 1], featureNames: ['place'] }),
    )
    const trained = new TrainedModel(...modelOf(1, 1), { preparation: scaler })
    trained.save(join(folder, 'far.onnx'))
    const session = await ort.InferenceSession.create(join(folder, 'far.onnx'))
    const { value } = await session.run({ place: new ort.Tensor('float32', Float32Array.from(places), [8, 1]) })
    const { values } = await trained.predict(places.map((place) => ({ place })))
    for (const [i, each] of values.entries()) expect((value!.data as Float32Array)[i]).toBeCloseTo(each, 4)
  })

  test('keeps the precision of large numbers in a flat list', async () => {
    const times = Array.from({ length: 8 }, (_, i) => 1_700_000_001 + i)
    const trained = new TrainedModel(...modelOf(1, 1), { preparation: new StandardScaler().fit(times.map((time) => [time])) })
    expect(await trained.predict(times)).toEqual(await trained.predict(times.map((time) => [time])))
  })

  test('rejects a flat list of numbers if a column contains text', async () => {
    const trained = new TrainedModel(...modelOf(width, 1), { preparation })
    await expect(trained.predict([1, 2, 3, 4, 5, 6])).rejects.toThrow(
      'predict: column job contains text — expected a dataset, or a list of rows',
    )
  })
})

describe('a model without preprocessing', () => {
  const table = data.fromArrays({
    features: [
      [1, 0],
      [2, 1],
    ],
    featureNames: ['size', 'kind'],
    target: ['x', 'y'],
  })
  const set = { ...table, categories: [null, ['new', 'old']] }
  const trained = new TrainedModel(...modelOf(2, 2), {
    columns: [{ name: 'size' }, { name: 'kind', words: ['new', 'old'] }],
    classes: ['x', 'y'],
  })

  test('matches columns by name and categories by text', async () => {
    const expected = await trained.predict(Float32Array.of(1, 0, 2, 1))
    expect(expected.labels).toHaveLength(2)
    expect(await trained.predict(set)).toEqual(expected)
    const turned = data.fromArrays({
      features: [
        [1, 8, 1],
        [0, 8, 2],
      ],
      featureNames: ['kind', 'id', 'size'],
    })
    expect(await trained.predict({ ...turned, categories: [['old', 'new'], null, null] })).toEqual(expected)
    expect(
      await trained.predict([
        { kind: 'new', size: 1 },
        { kind: 'old', size: 2 },
      ]),
    ).toEqual(expected)
    trained.save(join(folder, 'plain.onnx'))
    expect(await loadModel(join(folder, 'plain.onnx')).predict({ ...turned, categories: [['old', 'new'], null, null] })).toEqual(expected)
  })

  test('rejects an unknown category', async () => {
    await expect(trained.predict([{ kind: 'odd', size: 1 }])).rejects.toThrow(
      "data: column kind of the table has an unknown category — expected new, old, got 'odd' in row 0",
    )
  })
})

describe('a model that was trained on a file predicts the same for other formats and spellings', async () => {
  const learned = join(folder, 'learned.csv')
  const lines = Array.from(
    { length: 24 },
    (_, i) => `${1 + i}/3/2024,${['True', 'False'][i % 2]},${['a', 'NA', 'unknown'][i % 3]},${i % 5 === 0 ? -1 : i},0.5`,
  )
  writeFileSync(learned, `day,member,kind,age,y\n${lines.join('\n')}\n`)
  const rowsOf = (path: string, options: object = {}) => data.readFile(path, { target: 'none', ...options })
  const table = await data.readFile(learned, { missingValues: ['-1', 'unknown'] })
  const preparation = new ColumnTransformer([
    ['numbers', [new SimpleImputer(), new StandardScaler()], 'numbers'],
    ['words', new OneHotEncoder(), 'words'],
  ]).fit(table)
  const names = ['day', 'age', 'member_False', 'member_True', 'kind_NA', 'kind_a', 'kind_nan']
  const trained = new TrainedModel(...modelOf(names.length, 1), { preparation })
  const file = join(folder, 'of-file.onnx')
  trained.save(file)
  // No date in these files shows that the day comes first.
  const written = {
    'new.csv': 'age,kind,member,day\n-1,a,TRUE,2/3/2024\n7,NA,FALSE,4/3/2024\n',
    'new.jsonl': '{"age":-1,"kind":"a","member":true,"day":"2024-03-02"}\n{"age":7,"kind":"NA","member":false,"day":"2024-03-04T00:00Z"}',
  }
  const days = [19_784, 19_786]
  const expected = await trained.predict([
    { day: new Date('2024-03-02'), member: 'True', kind: 'a', age: null },
    { day: new Date('2024-03-04'), member: 'False', kind: 'NA', age: 7 },
  ])

  test('stores the format of dates and missing values', () => {
    expect(preparation.getFeatureNamesOut()).toEqual(names)
    const { columns } = loadModel(file).preparation!.fitted
    expect(columns[0]).toEqual({ name: 'day', date: 'day', missing: ['-1', 'unknown'] })
  })

  test.each(Object.entries(written))('%s', async (name, text) => {
    const path = join(folder, name)
    writeFileSync(path, text)
    expect(await loadModel(file).predict(await rowsOf(path, { missingValues: [''] }))).toEqual(expected)
    const { stdout, stderr } = await tutti('predict', file, path)
    expect(stderr).toBe('')
    for (const [i, value] of stdout.trim().split('\n').entries()) expect(Number(value)).toBeCloseTo(expected.values[i]!, 4)
  })

  test('its file in ONNX Runtime', async () => {
    const session = await ort.InferenceSession.create(file)
    const { value } = await session.run({
      day: new ort.Tensor('float32', Float32Array.from(days), [2, 1]),
      age: new ort.Tensor('float32', Float32Array.of(-1, 7), [2, 1]),
      member: new ort.Tensor('string', ['true', 'FALSE'], [2, 1]),
      kind: new ort.Tensor('string', ['a', 'NA'], [2, 1]),
    })
    for (const [i, each] of expected.values.entries()) expect((value!.data as Float32Array)[i]).toBeCloseTo(each, 4)
  })

  test('without preprocessing', async () => {
    const columns = tableOfRows(await data.readFile(learned, { missingValues: ['-1', 'unknown'], ignore: ['kind', 'age'] })).columns!
    const plain = new TrainedModel(...modelOf(2, 1), { columns })
    plain.save(join(folder, 'plain-file.onnx'))
    const path = join(folder, 'new.csv')
    writeFileSync(path, written['new.csv'])
    const { values } = await plain.predict(Float32Array.of(days[0]!, 1, days[1]!, 0))
    expect((await plain.predict(await rowsOf(path))).values).toEqual(values)
    const { stdout } = await tutti('predict', join(folder, 'plain-file.onnx'), path)
    for (const [i, value] of stdout.trim().split('\n').entries()) expect(Number(value) / values[i]!).toBeCloseTo(1, 4)
  })

  test('rejects an invalid date and names it', async () => {
    const row = { day: 'soon', member: true, kind: 'a', age: 3 }
    await expect(trained.predict([row])).rejects.toThrow(
      "data: column day of the table contains a text that cannot be read — expected a date such as 31/12/2024 or 2024-12-31, as in training, got 'soon' in row 0",
    )
    await expect(trained.predict([{ ...row, day: new Date('soon') }])).rejects.toThrow(
      'table: column day contains an invalid Date — expected a valid one, got Invalid Date in row 0 (use null for a missing value)',
    )
  })

  test('asks for a list if it gets a single row', async () => {
    const row = { day: '2024-03-02', member: true, kind: 'a', age: 3 }
    await expect(trained.predict(row as never)).rejects.toThrow(
      'predict: the rows cannot be read — expected a list of rows, got one row with day, member, kind, age (write [{ … }])',
    )
  })
})

describe('dates and times in a different format than in training', () => {
  const put = (name: string, text: string): string => {
    const path = join(folder, name)
    writeFileSync(path, text)
    return path
  }
  const modelOn = async (name: string, text: string, known: 'columns' | 'preparation'): Promise<TrainedModel> => {
    const rows = await data.readFile(put(name, text), { target: 'none', dtype: 'float64' })
    const own =
      known === 'columns' ? tableOfRows(rows) : { preparation: new ColumnTransformer([['all', new SimpleImputer(), [0]]]).fit(rows) }
    const same = nn.mlp([1, 1], 'same')
    const model = new TrainedModel(same, { 'd1.weight': Float32Array.of(1), 'd1.bias': Float32Array.of(0) }, own)
    model.save(join(folder, `${name}.onnx`))
    return model
  }

  test.each(['columns', 'preparation'] as const)('dates are accepted if only one order is possible: %s', async (known) => {
    const model = await modelOn(`dates-${known}.csv`, 'at\n2009-05-15\n2009-06-01\n', known)
    // 2009-05-15 is day 14379 since 1970-01-01.
    const file = join(folder, `dates-${known}.csv.onnx`)
    expect((await tutti('predict', file, put('sure.csv', 'at\n15.05.2009\n05/16/2009\n'))).stdout).toBe('14379\n14380\n')
    expect([...(await model.predict([{ at: '15.05.2009' }])).values]).toEqual([14_379])
    expect((await tutti('predict', file, put('told.csv', 'at\n15.05.2009\n03.04.2009\n'))).stdout).toBe('14379\n14337\n')
    expect((await tutti('predict', file, put('unsure.csv', 'at\n2009-05-15\n03.04.2009\n'))).stderr).toMatch(
      /line 3: column 0 \(at\) cannot be read — expected a date such as 2024-12-31, got '03\.04\.2009' \(.*--dates.*\)\n$/,
    )
  })

  test.each(['columns', 'preparation'] as const)('a date is rejected in a column of times: %s', async (known) => {
    const model = await modelOn(`times-${known}.csv`, 'at\n06:00\n12:00\n', known)
    expect([...(await model.predict([{ at: '18:00' }])).values]).toEqual([0.75])
    await expect(model.predict([{ at: new Date('2009-05-15') }])).rejects.toThrow(
      'data: column at of the table has the wrong type — expected a time such as 08:15, as in training, got a date such as 2024-12-31 in row 0 (use the same type as in training)',
    )
    const dates = put('dates.csv', 'at\n2009-05-15\n')
    await expect(model.predict(await data.readFile(dates, { target: 'none' }))).rejects.toThrow('expected a time such as 08:15')
    expect((await tutti('predict', join(folder, `times-${known}.csv.onnx`), dates)).stderr).toMatch(
      /column 0 \(at\) cannot be read — expected a time such as 08:15, got '2009-05-15'/,
    )
  })
})
