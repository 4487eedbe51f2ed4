import { expect, it } from 'vitest'
import { changeDataset } from '../../src/data/make-dataset.ts'
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  HistGradientBoostingClassifier,
  HistGradientBoostingRegressor,
  IsolationForest,
  DecisionTreeRegressor,
  DecisionTreeClassifier,
} from '../../dist/estimators/index.js'
import { layOutPairs } from '../../src/systems/trees/parts/pair-site.ts'
import { countBytes } from '../../src/base/memory/allocate.ts'
import { hasMpi } from '../contracts/built.ts'
import { asLazy, groupedRows, isLazy, resumed } from './grouped-rows.ts'

// Each of two workers has several windows. Column 0 holds categories, and some rows are held out.
const classes = groupedRows(12_003, 18, (value, at) => (at % 31 === 0 ? Number.NaN : at % 18 === 0 ? Math.floor(8 * value) : value))
const amounts = Float64Array.from(classes.target!.values, (label, row) => label + (row % 11) / 7)
const values = changeDataset(classes, { classes: undefined, target: { dtype: 'float64', shape: [classes.rows], values: amounts } })
const weighted = { sampleWeight: amounts.map((_, row) => (row % 7) / 3) }
const alone = { fabric: 'virtual', workers: 1 } as const
const mpi = hasMpi() ? 'mpi' : 'threads'

it.each([
  ['categories', mpi, new HistGradientBoostingClassifier({ maxIter: 3, categoricalFeatures: [0] }), classes, weighted],
  ['squared error', 'threads', new HistGradientBoostingRegressor({ maxIter: 3 }), values, {}],
  ['poisson', 'virtual', new HistGradientBoostingRegressor({ maxIter: 3, loss: 'poisson' }), values, weighted],
  ['subsample', mpi, new GradientBoostingClassifier({ nEstimators: 3, subsample: 0.5 }), classes, {}],
  [
    'columns',
    mpi,
    new HistGradientBoostingClassifier({ maxIter: 3, categoricalFeatures: [0] }),
    classes,
    { systemOptions: { parallel: 'columns' } },
  ],
  ['huber', 'virtual', new GradientBoostingRegressor({ nEstimators: 3, loss: 'huber' }), values, weighted],
] as const)('%s on %s: a lazy dataset stays lazy, and gives the same trees', async (_, fabric, estimator, data, how) => {
  const lazy = await asLazy(data)
  const expected = await estimator.clone().fit(data, { ...how, ...alone })
  await estimator.fit(lazy, { ...how, fabric, workers: 2 })
  expect(estimator.toBytes()).toEqual(expected.toBytes())
  expect(estimator.predict(lazy)).toEqual(expected.predict(data))
  expect([isLazy(lazy), isLazy(data)]).toEqual([true, false])
})

it('an isolation forest finds the same threshold for a lazy dataset', async () => {
  const forest = new IsolationForest({ nEstimators: 5, contamination: 0.013 })
  const { offset_ } = await forest.clone().fit(classes, alone)
  expect((await forest.fit(await asLazy(classes), alone)).offset_).toBe(offset_)
})

// A tree that grows best first never copies its nodes.
it.each([
  [DecisionTreeClassifier, classes],
  [DecisionTreeRegressor, values],
] as const)('copies of deep nodes do not change a tree (%#)', async (Tree, data) => {
  const lazy = await asLazy(data)
  const expected = await new Tree({ maxDepth: 9, maxLeafNodes: 512 }).fit(data, alone)
  expect((await new Tree({ maxDepth: 9 }).fit(lazy, alone)).predict(data)).toEqual(expected.predict(data))
  expect(isLazy(lazy)).toBe(true)
})

it('an interrupted run in passes resumes', async () => {
  const create = () => new HistGradientBoostingRegressor({ maxIter: 30, earlyStopping: false })
  const model = await resumed((how) => create().fit(values, how))
  expect(model.toBytes()).toEqual((await create().fit(values, alone)).toBytes())
})

it('a row of 20 columns takes 48 bytes, or 80 if memory is left', () => {
  const options = {
    leaves: 31,
    depth: 64,
    learningRate: 0.1,
    l2: 0,
    minRows: 20,
    bins: 255,
    drawn: 1,
    features: 1,
    loss: 'auto',
    quantile: 0.5,
    heldOut: 0.1,
    splits: 'hessian',
    parallel: 'rows',
    copies: true,
    votes: 20,
  } as const
  const shape = {
    rows: 1e7,
    ownRows: 1e7,
    width: 20,
    classes: 2,
    worldSize: 1,
    maxSteps: 1,
    windowRows: 512,
    isSparse: false,
    input: {},
    options,
  }
  expect(countBytes((allocate) => layOutPairs(shape, allocate)) / 1e7).toBeCloseTo(48, 0)
  expect(countBytes((allocate) => layOutPairs({ ...shape, hasSpareMemory: true }, allocate)) / 1e7).toBeCloseTo(80, 0)
})
