import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { saveBackground } from '../../dist/estimators/explain/background.js'
import {
  AdaBoostClassifier,
  AdaBoostRegressor,
  data,
  DecisionTreeRegressor,
  type Explainable,
  type Explanation,
  ExtraTreesClassifier,
  explain,
  GaussianNB,
  GradientBoostingRegressor,
  HistGradientBoostingClassifier,
  IsolationForest,
  KMeans,
  LinearRegression,
  LinearSVC,
  LogisticRegression,
  loadEstimator,
  MLPClassifier,
  MLPRegressor,
  nn,
  OnnxModel,
  optim,
  PCA,
  Pipeline,
  partialDependence,
  permutationImportance,
  RandomForestClassifier,
  readBackground,
  SVC,
  train,
  VotingClassifier,
  VotingRegressor,
} from '../../dist/index.js'
import { rng } from '../../dist/base/rng.js'
import { hasMpi } from '../contracts/built.ts'
import { slow } from '../slow.ts'

type Row = Record<string, number | string | null | Date>

const random = rng(5)
const plans = ['basic', 'gold', 'silver', 'trial']
const people = Array.from({ length: 240 }, (_, i) => ({
  age: i % 11 === 0 ? null : 20 + random.integer(50),
  plan: plans[random.integer(4)]!,
  calls: random.integer(6),
  joined: new Date(Date.UTC(2020, 0, 1 + random.integer(900))),
  noise: random.uniform(),
}))
const spent = people.map(({ age, plan, calls }) => (age ?? 70) / 10 + (plan === 'gold' ? 2 * calls : calls / 2))
const left = spent.map((value) => (value > 6.5 ? 'yes' : 'no'))
const level = spent.map((value) => (value > 8 ? 'high' : value > 5 ? 'middle' : 'low'))
const [rows, background] = [people.slice(0, 4), people.slice(100, 110)]
const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-explain-'))

const fitted = (last: object, y: readonly string[] | readonly number[] | undefined): Promise<Pipeline> =>
  new Pipeline(['auto', last as RandomForestClassifier]).fit(people, y)
const partsOf = ({ rows: explained }: Explanation, row = 0): number[] =>
  explained[row]!.contributions.map(({ contribution }) => contribution)

function expectToAddUp({ rows: explained }: Explanation, digits = 9): void {
  for (const { base, prediction, contributions } of explained) {
    expect(contributions.reduce((sum, { contribution }) => sum + contribution, base)).toBeCloseTo(prediction, digits)
    expect(contributions.some(({ contribution }) => contribution !== 0)).toBe(true)
  }
}

/** Shapley values by their definition, from all subsets of the columns. */
function bruteForce(predict: (rows: Row[]) => number[], row: Row, others: readonly Row[]): number[] {
  const names = Object.keys(row)
  const factorial = (n: number): number => (n < 2 ? 1 : n * factorial(n - 1))
  const worth = Array.from({ length: 2 ** names.length }, (_, set) => {
    const mixed = others.map((other) => Object.fromEntries(names.map((name, j) => [name, ((set >> j) & 1 ? row : other)[name]!])))
    return predict(mixed).reduce((a, b) => a + b) / others.length
  })
  return names.map((_, j) =>
    worth.reduce((sum, without, set) => {
      const size = set.toString(2).replaceAll('0', '').length
      if ((set >> j) & 1) return sum
      return sum + ((worth[set | (1 << j)]! - without) * factorial(size) * factorial(names.length - size - 1)) / factorial(names.length)
    }, 0),
  )
}

const columnOf = (values: ArrayLike<number>, width: number, at: number): number[] => Array.from(values).filter((_, i) => i % width === at)
const scores = (model: Pipeline, x: Row[]): Float64Array => (model.estimator_ as LogisticRegression).decisionFunction(model.transform(x))
const closeTo = (values: readonly number[], digits: number): unknown[] => values.map((value): unknown => expect.closeTo(value, digits))

const forest = fitted(new RandomForestClassifier({ nEstimators: 5 }), level)
const network = fitted(new MLPClassifier({ maxIter: 20, hiddenLayerSizes: 16, learningRateInit: 0.02, numericBins: 4 }), left)

describe('exact methods equal the definition of Shapley values', () => {
  it('for a forest with missing values, and with more than 128 background rows', async () => {
    const model = await forest
    const many = people.slice(100)
    const found = await explain(model, rows, { background: many, maxBackground: 140, class: 'low' })
    expect(found).toMatchObject({ method: 'treeshap', unit: 'probability' })
    expect(partsOf(found)).toEqual(
      closeTo(
        bruteForce((x) => columnOf(model.predictProba(x), 3, 1), rows[0]!, many),
        10,
      ),
    )
    expectToAddUp(found)
  })

  it.each([
    ['no', left, 'log-odds', (model: Pipeline, x: Row[]) => Array.from(scores(model, x), (score) => -score)],
    ['middle', level, 'score', (model: Pipeline, x: Row[]) => columnOf(scores(model, x), 3, 2)],
  ] as const)('for the class %s of boosting with categorical splits, and of a linear model', async (name, y, unit, predict) => {
    const boosting = new HistGradientBoostingClassifier({ maxIter: 8, minSamplesLeaf: 5, categoricalFeatures: [4] })
    for (const last of [boosting, new LogisticRegression()]) {
      const model = await fitted(last, y)
      const found = await explain(model, rows, { background, class: name })
      expect(found).toMatchObject({ method: last === boosting ? 'treeshap' : 'linear', unit })
      expect(partsOf(found, 1)).toEqual(
        closeTo(
          bruteForce((x) => predict(model, x), rows[1]!, background),
          9,
        ),
      )
      expectToAddUp(found)
    }
  })
})

it('equals the shap package, and the partial dependence of scikit-learn', async () => {
  const text = readFileSync(new URL('../golden/estimators/explain.json', import.meta.url), 'utf8')
  const golden = JSON.parse(text) as Record<'x' | 'contributions', number[][]> & Record<'y' | 'dependence', number[]> & { base: number }
  const { x, y } = golden
  const model = await new GradientBoostingRegressor({ nEstimators: 10, maxDepth: 3 }).fit(x, y)
  const found = await explain(model, x.slice(50, 60), { background: x.slice(0, 50) })
  expect(found.rows.map((_, row) => partsOf(found, row))).toEqual(golden.contributions.map((parts) => closeTo(parts, 5)))
  expect(found.rows[0]!.base).toBeCloseTo(golden.base, 5)
  expect((await partialDependence(model, x, { columns: [1] }))[0]!.average).toEqual(closeTo(golden.dependence, 5))
})

describe('approximate methods', () => {
  it('sampling comes close to TreeSHAP, and closer with more evaluations', async () => {
    const model = await forest
    const exact = partsOf(await explain(model, rows, { background }))
    const errors = []
    for (const maxEvaluations of [100, 20_000]) {
      const found = await explain(model, rows, { background, method: 'shapley', maxEvaluations })
      expectToAddUp(found)
      errors.push(Math.hypot(...partsOf(found).map((part, j) => part - exact[j]!)) / Math.hypot(...exact))
    }
    expect(errors[1]).toBeLessThan(Math.min(0.03, errors[0]!))
  })

  it.each(['yes', 'no'])('integrated gradients of a perceptron need only a small correction, for the class %s', async (name) => {
    const found = await explain(await network, rows, { background, class: name })
    expect(found).toMatchObject({ method: 'ig', unit: 'log-odds' })
    expectToAddUp(found)
    for (const { gap } of found.rows) expect(Math.abs(gap!)).toBeLessThan(0.01)
  })

  it('integrated gradients of images are 0 for pixels that equal the background', async () => {
    const pixels = Uint8Array.from({ length: 32 * 36 }, (_, at) => (at % 36 < 6 ? 0 : random.integer(256)))
    const images = data.fromArrays({
      features: pixels,
      shape: [32, 1, 6, 6],
      target: left.slice(0, 32),
      normalize: { scale: 1 / 255, shift: 0 },
    })
    const model = nn.model('tiny', { image: [1, 6, 6] }, ({ image }) => nn.dense(nn.flatten(nn.relu(nn.conv2d(image, 2, 3))), 2))
    const run = await train({ model, data: images, optimizer: optim.adam(), until: { steps: 5 }, globalBatchSize: 8 })
    const found = await explain(run.model, data.take(images, 2), { background: images, maxEvaluations: 1024 })
    expect(found).toMatchObject({ method: 'ig', unit: 'probability' })
    expect(found.rows[0]!.prediction).toBeCloseTo((await run.model.predict(data.take(images, 1))).probabilities![1]!, 6)
    expect(Math.abs(found.rows[0]!.gap!)).toBeLessThan(1e-3)
    expect(
      partsOf(found)
        .map((part) => part === 0)
        .lastIndexOf(true),
    ).toBe(5)
    expectToAddUp(found)
    expect(
      await explain(run.model, data.take(images, 2), { background: images, maxEvaluations: 1024, fabric: 'virtual', workers: 2 }),
    ).toEqual(found)
    await run.model.close()
  })
})

it.each([
  ['treeshap', 'target', new DecisionTreeRegressor(), spent],
  ['treeshap', 'target', new GradientBoostingRegressor({ nEstimators: 5 }), spent],
  ['treeshap', 'probability', new ExtraTreesClassifier({ nEstimators: 3 }), left],
  ['treeshap', 'vote', new AdaBoostClassifier({ nEstimators: 5 }), level],
  ['linear', 'target', new LinearRegression(), spent],
  ['linear', 'score', new LinearSVC(), left],
  ['ig', 'target', new MLPRegressor({ maxIter: 5 }), spent],
  ['ig', 'score', new MLPClassifier({ maxIter: 5 }), level],
  ['shapley', 'target', new AdaBoostRegressor({ nEstimators: 3 }), spent],
  ['shapley', 'probability', new GaussianNB(), level],
  ['shapley', 'score', new SVC(), left],
  ['shapley', 'score', new IsolationForest({ nEstimators: 5 }), undefined],
  ['shapley', 'vote', new KMeans({ k: 3 }), undefined],
] as const)('chooses %s in the unit %s, and adds up (%#)', async (method, unit, last, y) => {
  const model = await fitted(last, y)
  const found = await explain(model, rows, { background, maxEvaluations: 400 })
  expect(found).toMatchObject({ method, unit })
  expectToAddUp(found)
  if (unit === 'target')
    expect(found.rows.map(({ prediction }) => prediction)).toEqual(closeTo(Array.from(model.predict(rows) as Float64Array), 5))
})

it('explains an ensemble of pipelines on the raw columns', async () => {
  const estimators = [new GaussianNB(), new ExtraTreesClassifier({ nEstimators: 3 })].map(
    (last, at) => [`m${at}`, new Pipeline(['auto', last])] as const,
  )
  const table = data.fromRecords(
    people.map((row, i) => ({ ...row, left: left[i] })),
    { target: 'left' },
  )
  const model = await new VotingClassifier({ estimators, voting: 'soft' }).fit(table)
  const found = await explain(model, rows, { background: table, maxEvaluations: 200 })
  expect(found).toMatchObject({ method: 'shapley', unit: 'probability', backgroundRows: 20 })
  expect(found.importances).toHaveLength(5)
  expect(found.rows[0]!.prediction).toBeCloseTo(model.predictProba(data.take(table, 1))[1]!, 6)
  expectToAddUp(found)
})

it('explains an ensemble of regressors in the unit of the target, and measures its importances on workers', async () => {
  const table = data.fromRecords(
    people.map((row, i) => ({ ...row, spent: spent[i] })),
    { target: 'spent' },
  )
  const model = await new VotingRegressor({ estimators: [['line', new Pipeline(['auto', new LinearRegression()])]] }).fit(table)
  const found = await explain(model, rows, { background, maxEvaluations: 100 })
  expect(found.unit).toBe('target')
  expect(partsOf(found)).toEqual(closeTo(partsOf(await explain(await fitted(new LinearRegression(), spent), rows, { background })), 4))
  const [alone] = await permutationImportance(model, table)
  expect((await permutationImportance(model, table, { fabric: 'virtual', workers: 2 }))[0]!.importance).toBeCloseTo(alone!.importance, 10)
})

it('samples if a step mixes the columns, and for an ONNX file', async () => {
  const mixed = await new Pipeline(['auto', new PCA({ nComponents: 3 }), new LinearRegression()]).fit(people, spent)
  expect((await explain(mixed, rows, { background })).method).toBe('shapley')
  await expect(explain(mixed, rows, { background, method: 'linear' })).rejects.toThrow('does not suit this model — expected shapley')
  const path = join(folder(), 'forest.onnx')
  ;(await forest).save(path)
  const own = await explain(await forest, rows, { background, method: 'shapley' })
  const converted = await explain(OnnxModel.read(path), rows, { background, fabric: 'virtual' })
  expect(partsOf(converted)).toEqual(closeTo(partsOf(own), 5))
})

it.each(['RandomForestClassifier-two', 'HistGradientBoostingRegressor-values-counts', 'AdaBoostClassifier-classes'])(
  'explains the file %s of a release',
  async (name) => {
    const model = loadEstimator(fileURLToPath(new URL(`../released/estimators/${name}.safetensors`, import.meta.url)))
    const x = Array.from({ length: 20 }, () => Array.from({ length: (model as GaussianNB).nFeaturesIn_ }, () => 3 * random.normal()))
    const found = await explain(model, x.slice(0, 2), { background: x })
    expect(found.method).toBe('treeshap')
    expectToAddUp(found)
  },
)

it('shows the values as the user wrote them, and ranks the columns', async () => {
  const row = { id: 7, noise: 0.5, age: null, plan: 'new', calls: 5, joined: new Date('2021-03-04') }
  const [{ contributions, ...first }] = (await explain(await forest, [row], { background })).rows as [Explanation['rows'][0]]
  expect(contributions.map(({ value }) => value)).toEqual([null, 'new', 5, '2021-03-04', 0.5])
  expect(first).toMatchObject({ class: first.predictedClass, probability: first.prediction })
  const { importances, ...all } = await explain(await forest, [...people, ...people], { background: people })
  // The second half is in another step.
  expect(all.rows.slice(240)).toEqual(all.rows.slice(0, 240))
  expect(
    importances
      .slice(0, 3)
      .map(({ column }) => column)
      .sort(),
  ).toEqual(['age', 'calls', 'plan'])
})

it('rejects bad input in one line', async () => {
  const model = await forest
  await expect(explain(model, rows, {} as never)).rejects.toThrow('explain: background is missing')
  await expect(explain(model, [], { background })).rejects.toThrow('rows cannot be read')
  await expect(explain({} as Explainable, rows, { background })).rejects.toThrow('the model cannot be used')
  await expect(explain(new GaussianNB(), rows, { background })).rejects.toThrow('not fitted')
  await expect(explain(model, rows, { background, class: 'hihg' })).rejects.toThrow('did you mean high?')
  await expect(explain(model, [{ other: 3 }], { background })).rejects.toThrow('has no known column')
  await expect(explain(model, rows, { background: [{ age: 3 }] })).rejects.toThrow('lacks columns')
  await expect(partialDependence(model, rows, { columns: ['agee'] })).rejects.toThrow('did you mean age?')
  await expect(explain(model, rows, { background, signal: AbortSignal.abort(new Error('enough')) })).rejects.toThrow('enough')
})

it('partial dependence is the mean prediction with one column replaced', async () => {
  const model = await forest
  const curves = await partialDependence(model, people, { columns: ['calls', 'plan'], class: 'high' })
  expect(curves.map(({ values }) => values.length)).toEqual([6, 4])
  for (const { column, values, average } of curves) {
    const means = values.map((value) => columnOf(model.predictProba(people.map((row) => ({ ...row, [column]: value }))), 3, 0))
    expect(average).toEqual(
      closeTo(
        means.map((all) => all.reduce((a, b) => a + b) / people.length),
        12,
      ),
    )
  }
  expect((await partialDependence(model, people, { columns: [0] })).map((curve) => curve.class)).toEqual(['high', 'low', 'middle'])
})

it('the saved background has 100 rows, and no text of a single row', () => {
  const dir = folder()
  expect(readBackground(dir)).toBeUndefined()
  saveBackground(
    dir,
    data.fromRecords(
      people.map((row, i) => ({ ...row, name: `person ${i}`, left: left[i] })),
      { target: 'left' },
    ),
  )
  expect(readFileSync(join(dir, 'background.json'), 'utf8')).not.toMatch(/person \d+/)
  expect(readBackground(dir)).toMatchObject({ rows: 100, featureNames: ['age', 'plan', 'calls', 'joined', 'noise', 'name'] })
  writeFileSync(join(dir, 'background.json'), '{"rows":')
  expect(() => readBackground(dir)).toThrow('cannot read')
})

describe.each(['virtual', 'threads', ...(hasMpi() ? ['mpi'] : [])] as const)('workers on %s', (name) => {
  const spread = { fabric: name as 'virtual', workers: name === 'virtual' ? 3 : 2 }
  const speed = name === 'virtual' ? {} : slow

  it('compute the same contributions as one worker', speed, async () => {
    for (const [model, method] of [
      [forest, 'treeshap'],
      [forest, 'shapley'],
      [network, 'ig'],
    ] as const) {
      const options = { background, method, maxEvaluations: 400 }
      expect(await explain(await model, rows, { ...options, ...spread })).toEqual(await explain(await model, rows, options))
    }
  })

  it('compute the same partial dependence and importances as one worker', speed, async () => {
    const curves = await partialDependence(await forest, people)
    expect(await partialDependence(await forest, people, spread)).toEqual(
      curves.map((curve) => ({ ...curve, average: closeTo(curve.average, 12) })),
    )
    for (const [model, y] of [
      [forest, level],
      [fitted(new LinearRegression(), spent), spent],
    ] as const) {
      const table = data.fromRecords(
        people.map((row, i) => ({ ...row, y: y[i] })),
        { target: 'y' },
      )
      const alone = await permutationImportance(await model, table)
      expect(alone[0]!.importance).toBeGreaterThan(0.1)
      const close = alone.map(({ column, importance }) => ({ column, importance: expect.closeTo(importance, 10) as number }))
      expect(await permutationImportance(await model, table, spread)).toEqual(close)
    }
  })
})
