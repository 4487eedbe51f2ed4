/** Ensembles of pipelines and of parts that are already fitted, on a table with categories and missing values. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import * as e from '../../dist/estimators/index.js'
import { data } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { runCommand } from '../cli/start-command.ts'

const how = { fabric: 'virtual' } as const
const folder = mkdtempSync(join(tmpdir(), 'tutti-ensemble-'))
const jobs = ['clerk', 'cook', 'pilot', null]
const records = Array.from({ length: 120 }, (_, i) => ({
  age: i % 11 === 0 ? null : 20 + ((i * 37) % 45),
  // Irregular values, because rounding decides between neighbours at equal distances.
  hours: 25 + Math.round(15 * 1024 * Math.sin(i * i)) / 1024,
  job: jobs[(i * 7) % 4] ?? null,
}))
const amounts = records.map(({ age, hours, job }, i) => (age ?? 40) + hours + (job === 'pilot' ? 20 : 0) + ((i * 29) % 13))
const tableOf = (label: (amount: number) => string | number, task?: 'regression') =>
  data.fromRecords(
    records.map((record, i) => ({ ...record, y: label(amounts[i]!) })),
    { target: 'y', ...(task && { task }) },
  )
const tables = {
  two: tableOf((amount) => (amount > 78 ? 'high' : 'low')),
  three: tableOf((amount) => (amount > 88 ? 'high' : amount > 68 ? 'middle' : 'low')),
  values: tableOf((amount) => amount, 'regression'),
}

const scaled = (last: e.AnyEstimator): e.Pipeline => {
  const columns = new e.ColumnTransformer([
    ['numbers', [new e.SimpleImputer(), new e.StandardScaler()], [0, 1]],
    ['codes', new e.OneHotEncoder(), [2]],
  ])
  return new e.Pipeline([columns, last])
}

const apart = (a: ArrayLike<number>, b: ArrayLike<number>): number => {
  expect(a.length).toBe(b.length)
  return Math.max(...Array.from(a, (value, i) => Math.abs(value - b[i]!)))
}

/** Checks that both saved files answer as the model does, and returns their paths. */
async function expectSaved(model: e.Pipeline | e.AnyEstimator, name: string, method: 'predict' | 'predictProba'): Promise<string[]> {
  const ask = (of: unknown) => (of as Record<typeof method, (x: object[]) => Promise<Float64Array>>)[method](records)
  const paths = [join(folder, `${name}.safetensors`), join(folder, `${name}.onnx`)]
  for (const path of paths) model.save(path)
  expect(await ask(e.loadEstimator(paths[0]!))).toEqual(await ask(model))
  expect(apart(await ask(e.OnnxModel.read(paths[1]!)), await ask(model))).toBeLessThan(1e-4)
  return paths
}

/** The automatic preprocessing for trees. */
async function codesOf(table: data.Dataset): Promise<e.Transformer> {
  const last = table.classes ? new e.DummyClassifier() : new e.DummyRegressor()
  return (await new e.Pipeline(['auto', last]).fit(table)).steps_[0] as e.Transformer
}

async function ofParts(table: data.Dataset, models: readonly (e.Pipeline | e.AnyEstimator)[]): Promise<e.Pipeline> {
  const first = await codesOf(table)
  const rows = first.transform(table)
  const members = []
  for (const model of models) {
    const fitted = await (model as e.Pipeline).fit(rows, how)
    members.push(table.classes ? e.CalibratedClassifierCV.ofFitted(fitted, 0.7) : fitted)
  }
  const weights = members.map((_, at) => at + 1)
  return e.Pipeline.ofFitted<e.AnyEstimator>([first, (table.classes ? e.VotingClassifier : e.VotingRegressor).ofFitted(members, weights)])
}

const classifiers = () => [
  scaled(new e.LogisticRegression()),
  scaled(new e.SVC()),
  scaled(new e.LinearSVC()),
  scaled(new e.MLPClassifier({ hiddenLayerSizes: [8], maxIter: 5 })),
  scaled(new e.GaussianNB({ varSmoothing: 0.01 })),
  scaled(new e.KNeighborsClassifier()),
  new e.RandomForestClassifier({ nEstimators: 5 }),
  new e.HistGradientBoostingClassifier({ maxIter: 5 }),
  new e.DummyClassifier(),
]

describe('a vote of fitted parts', () => {
  it.each(['two', 'three'] as const)('is saved and exported with %s classes', async (name) => {
    const model = await ofParts(tables[name], classifiers())
    await expect(model.score(tables[name])).resolves.toBeGreaterThan(0.85)
    await expectSaved(model, name, 'predictProba')
  })

  it('exports regressors whose input dtypes differ', async () => {
    const first = await codesOf(tables.values)
    const rows = first.transform(tables.values)
    const far = Float64Array.from(amounts, (amount) => 1e9 + amount)
    const members = [
      await scaled(new e.Ridge()).fit(rows, how),
      await new e.DecisionTreeRegressor({ maxDepth: 3 }).fit(rows, far, how),
    ] as const
    expect([members[0].estimator_.exportsAs, members[1].exportsAs]).toEqual(['float32', 'float64'])
    await expectSaved(e.Pipeline.ofFitted([first, e.VotingRegressor.ofFitted(members)]), 'values', 'predict')
  })

  it('is synchronous unless a member is not', async () => {
    expect((await ofParts(tables.values, [scaled(new e.Ridge())])).predict(records)).toBeInstanceOf(Float64Array)
    const later = (await ofParts(tables.values, [scaled(new e.KNeighborsRegressor())])).predict(records)
    expect(later).toBeInstanceOf(Promise)
    expect(await later).toHaveLength(120)
  })

  it('rejects members with different classes', async () => {
    const members = [await new e.DummyClassifier().fit(tables.two), await new e.DummyClassifier().fit(tables.three)]
    expect(() => e.VotingClassifier.ofFitted(members)).toThrow(/the members do not match/)
  })
})

const ofPipelines = () =>
  new e.VotingClassifier({
    voting: 'soft',
    estimators: [
      ['linear', new e.Pipeline(['auto', new e.SGDClassifier({ loss: 'logLoss' })])],
      ['forest', new e.Pipeline(['auto', new e.RandomForestClassifier({ nEstimators: 5 })])],
    ],
  })
const names = amounts.map((amount) => (amount > 88 ? 'high' : amount > 68 ? 'middle' : 'low'))

it('members with their own preprocessing accept plain rows, also as ONNX', async () => {
  const model = await ofPipelines().fit(records, names, how)
  expect(model.score(records, names)).toBeGreaterThan(0.8)
  await expectSaved(model, 'raw', 'predictProba')
})

it('a calibrated pipeline learns from texts', async () => {
  const texts = Array.from({ length: 20 }, (_, i) => `${i % 2 === 0 ? 'good fine' : 'bad poor'} film${i}`)
  const estimator = new e.Pipeline([new e.TfidfVectorizer(), new e.LinearSVC()])
  const y = texts.map((_, i) => i % 2)
  const model = await new e.CalibratedClassifierCV({ estimator, cv: 2 }).fit(texts, y, how)
  expect([...model.predict(['a good one', 'so poor'])]).toEqual([0, 1])
  expect(() => model.toOnnx()).toThrow(/vectorises text cannot be written as ONNX/)
})

it('tutti predict reads both files of an ensemble', async () => {
  const file = join(folder, 'rows.csv')
  writeFileSync(file, ['job,age,hours', ...records.map(({ age, hours, job }) => `${job ?? ''},${age ?? ''},${hours}`)].join('\n'))
  for (const model of [await ofParts(tables.three, classifiers()), await ofPipelines().fit(tables.three, how)]) {
    const expected = Array.from(await model.predict(records), (number) => model.classes_[number])
    for (const path of await expectSaved(model, 'command', 'predictProba')) {
      // Only a new process shows that the classes of the members are found without an import.
      const { stdout } = await (path.endsWith('.onnx') ? tutti('predict', path, file) : runCommand(['predict', path, file]))
      expect(stdout.match(/high|middle|low/g)).toEqual(expected)
    }
  }
})

it('an ensemble does not need a column that no member uses', async () => {
  const rows = records.map((row, i) => ({ id: `C${i}`, ...row, label: amounts[i]! > 70 ? 'high' : 'low' }))
  const members = { linear: new e.LogisticRegression(), tree: new e.DecisionTreeClassifier({ maxDepth: 2 }) }
  const estimators = Object.entries(members).map(([name, last]) => [name, new e.Pipeline(['auto', last])] as const)
  const model = await new e.VotingClassifier({ estimators, voting: 'soft' }).fit(data.fromRecords(rows, { target: 'label' }), how)
  const file = join(folder, 'without-id.csv')
  writeFileSync(file, ['job,age,hours', ...records.map(({ age, hours, job }) => `${job ?? ''},${age ?? ''},${hours}`)].join('\n'))
  for (const path of ['used.safetensors', 'used.onnx'].map((name) => join(folder, name))) {
    model.save(path)
    const { stdout } = await tutti('predict', path, file)
    expect(stdout.match(/high|low/g)).toEqual(model.predictNames(records))
  }
})
