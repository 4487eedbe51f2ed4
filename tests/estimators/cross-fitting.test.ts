import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ColumnTransformer, crossValScore, data, Pipeline, Ridge, StandardScaler, StringEncoder, TargetEncoder } from '../../dist/index.js'
import {
  autofit,
  crossValidate,
  GridSearchCV,
  GroupKFold,
  holdOut,
  MinMaxScaler,
  SimpleImputer,
  TimeSeriesSplit,
} from '../../dist/index.js'
import { u } from '../../src/base/rng.ts'
import { release, releaseExcept, slow } from '../slow.ts'

/** The shop decides the sales. Each guest has one row, so an encoding that leaks would copy the target. */
const rows = Array.from({ length: 3000 }, (_, row) => ({ shop: `shop ${row % 30}`, guest: `guest ${Math.floor(1e9 * u(1, 1, row, 0))}` }))
const sales = rows.map((_, row) => (row % 30) + Math.floor(5 * u(1, 2, row, 0)))
const columns = new ColumnTransformer([
  ['means', [new TargetEncoder(), new StandardScaler()], 'words'],
  ['parts', [new StringEncoder({ nComponents: 1 }), new StandardScaler()], ['guest']],
])
const pipeline = new Pipeline([columns, new Ridge()])

it('a pipeline cross-fits, and its regressor makes integers continuous', async () => {
  const model = await pipeline.clone().fit(rows.slice(0, 300), sales.slice(0, 300))
  expect(model.transform(rows.slice(0, 1)).featureNames).toEqual(['shop', 'guest', 'guest_score', 'guest_svd0'])
  expect(model.score(rows.slice(300, 400), sales.slice(300, 400))).toBeGreaterThan(0.95)
})

it('automatic preprocessing gives a category with one row the same mean in training and in predictions', async () => {
  const customers = Array.from({ length: 200 }, (_, row) => ({ buyer: row < 140 ? `guest${row}` : `firm${row % 20}` }))
  const spent = customers.map((_, row) => (row < 140 ? 20 : 500))
  const model = await new Pipeline(['auto', new Ridge()]).fit(customers, spent)
  // The scores of known texts are a little stronger than in training, so the tolerance is 3 % of the range.
  for (const value of model.predict([...customers.slice(0, 140), { buyer: 'guest999' }])) expect(Math.abs(value - 20)).toBeLessThan(15)
})

it('workers get cross-fitted rows from the disk, and cross-fit in their folds', release, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-cross-fitting-'))
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  const path = join(folder, 'sales.csv')
  writeFileSync(path, ['shop,guest,sales', ...rows.map(({ shop, guest }, row) => `${shop},${guest},${sales[row]}.5`)].join('\n'))
  const read = () => data.readCsv(path, { target: 'sales', categorical: ['shop', 'guest'] })
  const how = { workers: 2, fabric: 'threads' } as const
  // Only consecutive folds are the same in memory and on the disk.
  const inOrder = async () => holdOut(await read(), { split: 'last' }).train
  const expected = await pipeline.clone().fit(await inOrder())
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
  const model = await pipeline.clone().fit(await inOrder(), how)
  expect([...model.estimator_.coef_]).toEqual([...expected.estimator_.coef_].map((value) => expect.closeTo(value, 3)))
  expect(Math.min(...(await crossValScore(pipeline, await read(), { cv: 2, ...how })))).toBeGreaterThan(0.95)
})

it.for([
  { fabric: 'threads', split: 'by:region' },
  { fabric: 'mpi', split: 'random' },
] as const)('the preprocessing of a large table does not depend on its workers: %j', releaseExcept(0), async ({ fabric, split }) => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-cross-fitting-'))
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
  const path = join(folder, 'sales.csv')
  const lines = rows.map((_, row) => `${row % 23},shop${row % 60},${row % 9 ? u(1, 6, row, 0) : ''},${sales[row]}.5`)
  writeFileSync(path, ['region,shop,price,sales', ...lines].join('\n'))
  // The range of the encoded column takes a second pass, in which the workers apply the folds.
  const steps = new ColumnTransformer([
    ['means', [new TargetEncoder(), new MinMaxScaler()], ['shop']],
    ['parts', new StringEncoder({ nComponents: 1 }), ['shop']],
    ['numbers', [new SimpleImputer({ strategy: 'median' }), new StandardScaler()], ['price']],
  ])
  const fitOn = async (how: { workers: number; fabric?: typeof fabric }) => {
    const { train } = holdOut(await data.readFile(path, { target: 'sales', ...how }), { split })
    return new Pipeline([steps, new Ridge()]).fit(train, how)
  }
  const [one, two] = [await fitOn({ workers: 1 }), await fitOn({ workers: 2, fabric })]
  expect(JSON.stringify(two.steps_[0])).toBe(JSON.stringify(one.steps_[0]))
  expect([...two.estimator_.coef_]).toEqual([...one.estimator_.coef_].map((value) => expect.closeTo(value, 3)))
})

it.for([
  { split: 'by:patient', estimator: 'ridge' },
  { split: 'last:20%', estimator: 'random-forest' },
  { split: 'by:patient', estimators: ['ridge'], trials: 1 },
  { split: 'by:patient', estimator: 'random-forest', test: 0 },
])('a model does not rely on names that are new in the held-out rows: %j', slow, async (options) => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-cross-fitting-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const lines = Array.from({ length: 960 }, (_, row) => {
    const patient = Math.floor(row / 8)
    const dose = 10 * u(1, 3, patient, 0) + 0.1 * u(1, 4, row, 0)
    return `${patient},${rows[patient].guest},${dose},${dose + 3 * u(1, 5, patient, 0)}`
  })
  const path = join(folder, 'visits.csv')
  writeFileSync(path, ['patient,name,dose,effect', ...lines].join('\n'))
  const best = await autofit(await data.readCsv(path, { target: 'effect' }), { ...options, workers: 1 })
  if (options.test !== 0) expect(best.testScores).toMatchObject({ r2: expect.toSatisfy((r2: number) => r2 > 0.8) })
  expect(best.warnings.filter(({ code }) => (code === 'groups' && options.test !== 0) || code === 'score-gap')).toEqual([])
  // The refitted model follows the dose too.
  expect((await best.model.predict([{ patient: 120, name: 'guest 1', dose: 9 }]))[0]).toBeGreaterThan(9.5)
})

it.for(['groups', 'time'])('the folds of an encoder follow the %s of a splitter, also on workers', slow, async (kind) => {
  const groups = Array.from({ length: 600 }, (_, row) => Math.floor(row / 4))
  const visits = groups.map((patient) => ({ name: rows[patient].guest, dose: 10 * u(1, 3, patient, 0) }))
  const effects = visits.map(({ dose }, row) => dose + 3 * u(1, 5, groups[row], 0))
  const means = new ColumnTransformer([['means', new TargetEncoder(), ['name']]], { remainder: 'passthrough' })
  const estimator = new Pipeline([means, new Ridge()])
  const [cv, how] = kind === 'time' ? [new TimeSeriesSplit({ nSplits: 2 }), {}] : [new GroupKFold({ nSplits: 2 }), { groups }]
  const { testScore } = await crossValidate(estimator, visits, effects, { cv, ...how })
  expect(Math.min(...testScore)).toBeGreaterThan(0.85)
  const search = await new GridSearchCV({ estimator, paramGrid: { alpha: [1] }, cv }).fit(visits, effects, how)
  expect(search.bestScore_).toBeCloseTo((testScore[0] + testScore[1]) / 2, 4)
  expect(search.bestEstimator_.estimator_.coef_[0]).toBeCloseTo(0, 3)
  // Without the splitter, the same rows get shuffled folds again.
  expect((await estimator.fit(visits, effects)).estimator_.coef_[0]).toBeGreaterThan(0.5)
})

it.for([{ monotonicCst: [1, 0] }, { categoricalFeatures: [0] }])(
  'a search with %j learns codes and words in its folds',
  slow,
  async (set) => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-cross-fitting-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    // Only the alphabetical order of the names tells the target, and a new name has no place in it.
    const lines = rows.slice(0, 900).map(({ guest }, row) => {
      const patient = Math.floor(row / 3)
      return `${patient},${row % 3},n${1000 + patient},a call from ${guest},${patient}.5`
    })
    const path = join(folder, 'visits.csv')
    writeFileSync(path, ['patient,visit,name,note,effect', ...lines].join('\n'))
    const table = await data.readCsv(path, { target: 'effect', ignore: set.monotonicCst ? ['note'] : [] })
    const estimators = ['hist-gradient-boosting', 'ridge']
    const best = await autofit(table, { split: 'by:patient', set: { ...set, maxIter: 20 }, estimators, trials: 2, workers: 1 })
    expect(best.skipped).toEqual([])
    expect(Math.min(...best.leaderboard.map(({ score }) => score))).toBeGreaterThan(75)
  },
)
