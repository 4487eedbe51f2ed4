import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { hasMpi } from '../contracts/built.ts'
import { type Dataset, fromArrays, readCsv, readLibsvm, take } from '../../dist/data/index.js'
import { changeDataset } from '../../src/data/make-dataset.ts'
import {
  ElasticNet,
  type FitOptions,
  GaussianNB,
  IncrementalPCA,
  Lasso,
  LinearRegression,
  LinearSVC,
  LinearSVR,
  LogisticRegression,
  MultinomialNB,
  PCA,
  Ridge,
  SGDClassifier,
  SGDRegressor,
  TruncatedSVD,
} from '../../dist/estimators/index.js'
import { widthOf } from '../../src/data/sparse.ts'

process.env['TUTTI_SCRATCH_ABOVE'] = '0'
const folder = mkdtempSync(join(tmpdir(), 'tutti-passes-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Rows in memory, sorted by three classes that overlap. */
function sortedRows(rows: number, width: number, filled = 1): Dataset {
  let state = 1
  const uniform = (): number => {
    state = (state * 48271) % 2147483647
    return state / 2147483647
  }
  const target = new Int32Array(rows).map((_, row) => (3 * row) / rows)
  const features = new Float32Array(rows * width).map((_, at) =>
    uniform() < filled ? Math.floor(16 * uniform()) / 16 + ((at % width) % 3 === target[Math.floor(at / width)] ? 0.25 : 0) : 0,
  )
  return fromArrays({ features, shape: [rows, width], target, classes: ['0', '1', '2'] })
}

const files = new Map<Dataset, string>()

/** Writes the file of a dataset once. */
function fileOf(data: Dataset, header: string, lineOf: (row: number[], target: number) => string): string {
  if (!files.has(data)) {
    const [path, d] = [join(folder, `rows-${files.size}`), widthOf(data)]
    const lines = Array.from(data.target!.values, (y, row) => lineOf([...data.features.values.subarray(row * d, (row + 1) * d)], y))
    writeFileSync(path, `${header}${lines.join('\n')}\n`)
    files.set(data, path)
  }
  return files.get(data)!
}

const featureNames = 'abcdefghijklmnop'.split('')

function onDisk(data: Dataset): Promise<Dataset> {
  const path = fileOf(data, `${featureNames.join()},y\n`, (row, y) => `${row.join()},${y}`)
  return readCsv(path, { target: 'y' })
}

function sparseOnDisk(data: Dataset): Promise<Dataset> {
  return readLibsvm(fileOf(data, '', (row, y) => `${y}${row.map((value, j) => (value ? ` ${j + 1}:${value}` : '')).join('')}`))
}

/** `take` copies rows that have been loaded, and leaves others behind a getter. */
function isLazy(data: Dataset): boolean {
  const { features, target } = take(data, 1)
  return [features, target].every((tensor) => 'get' in (Object.getOwnPropertyDescriptor(tensor, 'values') ?? {}))
}

function withValues(data: Dataset): Dataset {
  const values = Float32Array.from(data.target!.values, (label, row) => label + (row % 64) / 64)
  return changeDataset(data, { classes: undefined, target: { dtype: 'float32', shape: [data.rows], values } })
}

function distance(a: ArrayLike<number>, b: ArrayLike<number>): number {
  expect(a.length).toBe(b.length)
  return Float64Array.from(a).reduce((most, value, at) => Math.max(most, Math.abs(value - b[at]!)), 0)
}

// Each of two workers has more than one ordered window of these rows.
const classes = sortedRows(10_001, 16)
const values = withValues(classes)
const thinClasses = sortedRows(2500, 16, 0.2)
const thinValues = withValues(thinClasses)
const sampleWeight = new Float64Array(classes.rows).map((_, row) => (row % 7) / 3)
const here = { fabric: 'virtual' } as const

const cases = [
  ['LinearRegression', () => new LinearRegression(), values, 'mpi'],
  ['Ridge', () => new Ridge(), values, 'virtual'],
  ['Lasso', () => new Lasso({ alpha: 0.01 }), values, 'mpi'],
  ['ElasticNet', () => new ElasticNet({ alpha: 0.01 }), values, 'virtual'],
  ['LinearSVR', () => new LinearSVR({ loss: 'squaredEpsilonInsensitive' }), values, 'threads'],
  ['SGDRegressor', () => new SGDRegressor({ shuffle: false, maxIter: 3 }), values, 'threads'],
  ['LogisticRegression', () => new LogisticRegression({ classWeight: 'balanced' }), classes, 'mpi'],
  ['LinearSVC', () => new LinearSVC(), classes, 'virtual'],
  ['lin-newton-cg', () => new LinearSVC(), classes, 'mpi'],
  ['SGDClassifier', () => new SGDClassifier({ shuffle: false, maxIter: 3, classWeight: { 1: 2 } }), classes, 'mpi'],
  ['GaussianNB', () => new GaussianNB({ varSmoothing: 0.1 }), classes, 'mpi'],
  ['MultinomialNB', () => new MultinomialNB(), classes, 'threads'],
  ['PCA', () => new PCA({ nComponents: 2 }), classes, 'threads'],
  ['IncrementalPCA', () => new IncrementalPCA({ nComponents: 2, batchSize: 900 }), classes, 'mpi'],
  ['TruncatedSVD', () => new TruncatedSVD(), classes, 'mpi'],
] as const

type Model = ReturnType<(typeof cases)[number][1]>

function answers(model: Model, rows: Dataset): ArrayLike<number> {
  if ('transform' in model) return model.transform(rows).features.values
  const scores = 'decisionFunction' in model ? model.decisionFunction(rows) : 'predictProba' in model ? model.predictProba(rows) : []
  return [...scores, ...model.predict(rows), model.score(rows)]
}

describe.each(cases)('%s', (name, make, data, wanted) => {
  const fabric = wanted === 'mpi' && !hasMpi() ? 'threads' : wanted
  const how = { workers: 2, sampleWeight, ...(name === 'lin-newton-cg' && { system: name }) }

  it(`learns in passes on ${fabric} what it learns in memory, and does not load the dataset`, async () => {
    const expected = answers(await make().fit(data, { ...how, ...here }), data)
    const lazy = await onDisk(data)
    const model = await make().fit(lazy, { ...how, fabric, passes: true })
    expect(model.run_.config.options).toMatchObject({ inPasses: true })
    expect(distance(answers(model, lazy), expected)).toBeLessThan(1e-6)
    expect(isLazy(lazy)).toBe(true)
  })

  it('learns from a sparse file without loading it', async () => {
    const thin = data.classes ? thinClasses : thinValues
    const sparse = await sparseOnDisk(thin)
    expect(distance(answers(await make().fit(sparse, here), sparse), answers(await make().fit(thin, here), thin))).toBeLessThan(1e-6)
    expect(isLazy(sparse)).toBe(true)
  })
})

it.each(cases.filter(([, make]) => 'partialFit' in make()))('%s takes lazy blocks in partialFit', async (_, make, data) => {
  const learn = async (rows: Dataset) =>
    answers(await (make() as GaussianNB).partialFit(rows, { sampleWeight: sampleWeight.subarray(0, rows.rows) }), data)
  const [lazy, thin] = [await onDisk(data), data.classes ? thinClasses : thinValues]
  expect(distance(await learn(lazy), await learn(data))).toBeLessThan(1e-6)
  expect(distance(await learn(await sparseOnDisk(thin)), await learn(thin))).toBeLessThan(1e-6)
  expect(isLazy(lazy)).toBe(true)
})

it('transforms lazy rows into lazy rows, and finds their columns by name', async () => {
  const model = await new PCA().fit(changeDataset(classes, { featureNames: featureNames.toReversed() }), here)
  const lazy = await onDisk(classes)
  const transformed = model.transform(lazy)
  expect([lazy, transformed, model.inverseTransform(transformed)].map(isLazy)).toEqual([true, true, true])
  expect(distance(transformed.features.values, model.transform(changeDataset(classes, { featureNames })).features.values)).toBe(0)
})

it('multiplies wide rows natively in passes, too', async () => {
  const wide = sortedRows(8300, 512)
  const variances = async (passes: boolean) => (await new PCA({ nComponents: 2 }).fit(wide, { ...here, passes })).explainedVariance_
  expect(await variances(true)).toEqual(await variances(false))
})

describe('SGD on rows that are sorted by class', () => {
  // Two shuffled windows, and a third one that is shorter than a block.
  const sorted = sortedRows(247_100, 16)
  const make = (shuffle = true) => new SGDClassifier({ maxIter: 2, alpha: 1e-3, shuffle })

  it('is as accurate in passes and in partialFit as in memory', async () => {
    const expected = (await make().fit(sorted, here)).score(classes)
    expect(expected).toBeGreaterThan(0.8)
    expect((await make().fit(await onDisk(sorted), { ...here, passes: true })).score(classes)).toBeGreaterThan(expected - 0.01)
    expect((await make().partialFit(await onDisk(sorted))).score(classes)).toBeGreaterThan(expected - 0.01)
  })

  it('takes the same steps in passes if it does not shuffle', async () => {
    expect((await make(false).fit(sorted, { ...here, passes: true })).coef_).toEqual((await make(false).fit(sorted, here)).coef_)
  })
})

it.each([
  ['SGDClassifier', () => new SGDClassifier({ maxIter: 80, tol: null })],
  ['IncrementalPCA', () => new IncrementalPCA({ nComponents: 2, batchSize: 40 })],
])('%s resumes an interrupted run in passes', async (name, make) => {
  const [data, out, stop] = [await onDisk(classes), join(folder, name), new AbortController()]
  const how = { ...here, workers: 2, passes: true }
  const onEvent: FitOptions['onEvent'] = ({ type }) => (type === 'step' ? stop.abort(new Error('interrupted')) : undefined)
  // The slow link keeps the run from ending before it sees the signal.
  const held = { ...how, fabric: 'threads', network: { latencyMs: 20 } } as const
  await expect(make().fit(data, { ...held, out, signal: stop.signal, onEvent })).rejects.toThrow('interrupted')
  const resumed = await make().fit(data, { ...how, resume: out })
  expect(resumed.toBytes()).toEqual((await make().fit(data, how)).toBytes())
})

describe.skipIf(!hasMpi())('no MPI process loads all rows of a large dataset', () => {
  const how = { fabric: 'mpi', workers: 2 } as const

  it('SGD trains in passes', async () => {
    expect((await new SGDClassifier({ maxIter: 1 }).fit(await onDisk(classes), how)).run_.config.options).toMatchObject({ inPasses: true })
  })

  it('LinearSVC chooses a system whose workers need only their own rows', async () => {
    const data = await sparseOnDisk(sortedRows(300, 1100, 0.02))
    const [alone, spread] = [await new LinearSVC().fit(data, here), await new LinearSVC().fit(data, how)]
    expect([alone.run_.config.system, spread.run_.config.system]).toEqual(['lin-dual', 'lin-newton-cg'])
    expect(distance(alone.coef_, spread.coef_)).toBeLessThan(0.01)
  })
})

it('requireRoom extrapolates from a sample, with the system that fit would choose', async () => {
  const model = new LinearSVC()
  await model.requireRoom(classes, 10, {})
  expect(model.isFitted).toBe(false)
  await expect(model.requireRoom(await sparseOnDisk(sortedRows(300, 1100, 0.005)), 1e6, {})).rejects.toThrow(/^memory: lin-.* does not fit/)
})
