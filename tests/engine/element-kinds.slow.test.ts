/** The element type of rows, targets and validation rows does not change what is learned. */
import { describe, expect, it } from 'vitest'
import { data, fit as learn, KMeans, LinearRegression, nn, optim, train } from '../../dist/index.js'
import { AdaBoostClassifier, GradientBoostingClassifier } from '../../dist/estimators/index.js'

type Rows = ReturnType<typeof data.fromArrays>
type Task = 'classification' | 'regression'

const rows = 40
const stored = Array.from({ length: 2 * rows }, (_, i) => ((i * 31) ^ (i >> 2)) % 13)
/** A stored element x represents x/2 + 3. */
const normalize = { scale: 0.5, shift: 3 }
const meant = Float32Array.from(stored, (x) => x / 2 + 3)
const targets = {
  classification: Array.from({ length: rows }, (_, row) => (stored[2 * row]! > 6 ? 1 : 0)),
  regression: Array.from({ length: rows }, (_, row) => 30 + stored[2 * row]! - 2 * stored[2 * row + 1]! + (row % 3)),
}
const kinds = {
  Float64Array: (from: readonly number[]) => Float64Array.from(from),
  Int32Array: (from: readonly number[]) => Int32Array.from(from),
  Uint8Array: (from: readonly number[]) => Uint8Array.from(from),
}
const shape = [rows, 2]
const plain = (task: Task): Rows => data.fromArrays({ features: meant, shape, target: Float32Array.from(targets[task]), task })
const others = (task: Task): [string, Rows][] =>
  Object.entries(kinds).map(([kind, of]) => [
    kind,
    data.fromArrays({ features: of(stored), shape, target: of(targets[task]), task, normalize }),
  ])

function expectClose(got: ArrayLike<number>, expected: ArrayLike<number>, what: string): void {
  expect(got.length, what).toBe(expected.length)
  const distances = Array.from(got, (value, i) => Math.abs(value - expected[i]!) / (1 + Math.abs(expected[i]!)))
  expect(Math.max(...distances), what).toBeLessThan(1e-5)
}

async function expectAlike(task: Task, answers: (of: Rows) => Promise<ArrayLike<number>>): Promise<void> {
  const expected = await answers(plain(task))
  await Promise.all(others(task).map(async ([kind, of]) => expectClose(await answers(of), expected, kind)))
}

it.each([
  ['km-lloyd', 'classification', { k: 3 }],
  ['km-lsp2p', 'classification', { k: 3 }],
  ['km-wsn-consensus', 'classification', { k: 3 }],
  ['lin-ols', 'regression', {}],
  ['svm-dpsvm', 'classification', {}],
  ['boost-lo-dist', 'classification', {}],
  ['gbt-hist', 'regression', {}],
] as const)('%s learns the same from rows and targets of every type', async (system, task, systemOptions) => {
  await expectAlike(task, async (of) => {
    const { state, summary } = await learn({ system, data: of, systemOptions, fabric: 'virtual', workers: 2, maxSteps: 3 })
    // `exactCenters` repeats the centres without rounding to float32.
    const learned = Object.entries(state).filter(([name]) => name !== 'exactCenters')
    return [...learned.flatMap(([, tensor]) => Array.from(tensor.values)), summary.finalMetric!]
  })
})

it.each(['bsp', 'fl-fedavg'])('%s learns the same from rows, targets and validation rows of every type', async (system) => {
  await expectAlike('regression', async (of) => {
    const { model, final } = await train({
      ...{ model: nn.mlp([2, 3, 1]), data: of, validation: of, optimizer: optim.sgd({ learningRate: 0.001 }), until: { epochs: 1 } },
      ...{ system, fabric: 'virtual', workers: 2, globalBatchSize: 20 },
    })
    const answers = await model.predict(of)
    return [...Object.values(model.values).flatMap((parameters) => [...parameters]), ...answers.values, final.loss!]
  })
})

it('a regression loss treats classes as values', async () => {
  const learned = async (of: Rows): Promise<number[]> => {
    const spec = { model: nn.mlp([2, 1]), loss: 'mean-squared-error', optimizer: optim.sgd({ learningRate: 0.01 }) } as const
    const { model } = await train({ ...spec, data: of, fabric: 'virtual', until: { epochs: 1 } })
    return Object.values(model.values).flatMap((parameters) => [...parameters])
  }
  const classes = data.fromArrays({ features: meant, shape, target: Int32Array.from(targets.classification) })
  const values = data.fromArrays({ features: meant, shape, target: Float32Array.from(targets.classification) })
  expectClose(await learned(classes), await learned(values), 'classes')
})

describe('estimators', () => {
  it.each([
    ['KMeans', () => new KMeans({ k: 3, init: [[3, 3], [9, 3], [6, 9]] }), undefined], // biome-ignore format: a matrix
    ['LinearRegression', () => new LinearRegression(), targets.regression],
    ['GradientBoostingClassifier', () => new GradientBoostingClassifier({ nEstimators: 3 }), targets.classification],
    ['AdaBoostClassifier', () => new AdaBoostClassifier({ nEstimators: 3 }), targets.classification],
  ] as const)('%s predicts the same for rows of every type', async (_, make, y) => {
    const model = await make().fit({ values: meant, rows }, y, { fabric: 'virtual' })
    const expected = model.predict({ values: meant, rows })
    for (const [kind, of] of others('regression')) expectClose(model.predict(of), expected, kind)
  })
})

it('embeddings look up ids of every type', async () => {
  const words = nn.model('words', { ids: { shape: [2], dtype: 'int32' } }, ({ ids }) => nn.dense(nn.flatten(nn.embedding(ids, 13, 2)), 1))
  const answers = async (of: Rows): Promise<Float32Array> => {
    const { model } = await train({
      model: words,
      data: of,
      optimizer: optim.sgd({ learningRate: 0.01 }),
      fabric: 'virtual',
      until: { epochs: 1 },
    })
    return (await model.predict(of)).values
  }
  const target = targets.regression
  const expected = await answers(data.fromArrays({ features: Int32Array.from(stored), shape, target }))
  expectClose(await answers(data.fromArrays({ features: stored, shape, target })), expected, 'plain numbers')
  const half = data.fromArrays({ features: [0.5, ...stored.slice(1)], shape, target })
  await expect(answers(half)).rejects.toThrow(/expected integers from 0 to 12 .*, got 0.5 in row 0, column 0/)
})

it('LinearRegression finds the slope of timestamps', async () => {
  const start = Date.UTC(2026, 0) / 1000
  const seconds = Array.from({ length: 1000 }, (_, row) => [start + 60 * row])
  const values = seconds.map(([at], row) => 5 + 0.25 * (at! - start) + (row % 2 === 0 ? 1 : -1))
  for (const workers of [1, 3]) {
    const model = await new LinearRegression().fit(seconds, values, { workers, fabric: 'virtual' })
    // Σ(x − x̄)(y − ȳ) / Σ(x − x̄)²
    expect(model.coef_[0]).toBeCloseTo(0.2499999, 7)
    expect(model.predict([[start]])[0]).toBeCloseTo(5.00299, 3)
  }
})
