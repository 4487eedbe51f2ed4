/** A fit reaches its optimum, or warns. */
import { expect, it } from 'vitest'
import { data, LabelPropagation, LabelSpreading, LinearSVC, LogisticRegression } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { hasData } from '../has-data.ts'
import { withWarnings } from './with-warnings.ts'

const random = rng(3)
const y = Array.from({ length: 30 }, (_, row) => row % 2)
/** The first column is so wide that it dominates the first gradient. */
const x = y.map((label) => [1e5 * (label + random.normal()), 3 * label + random.normal(), random.normal()])
const near = (values: Float64Array) => Array.from(values, (value) => expect.closeTo(value, 2))

it('finds the elastic net of two rows', async () => {
  const { coef_ } = await new LogisticRegression({ l1Ratio: 0.3 }).fit([[1], [-1]], [1, 0])
  // The root of 2 / (1 + exp(w)) = 0.3 + 0.7·w.
  expect(coef_[0]).toBeCloseTo(0.59023, 4)
})

it.each([
  ['elastic net', (tol: number) => new LogisticRegression({ l1Ratio: 0.3, tol })],
  ['hinge', (tol: number) => new LinearSVC({ loss: 'hinge', tol })],
  ['sparse SVM', (tol: number) => new LinearSVC({ penalty: 'l1', tol })],
])('does not stop early beside a wide column: %s', async (_, modelWith) => {
  expect([...(await modelWith(1e-4).fit(x, y)).coef_]).toEqual(near((await modelWith(0).fit(x, y)).coef_))
})

it('does not take the small gradient of a narrow column for the optimum', async () => {
  const rows = [0, 0, 0, 1e-6, 1e-6, 1e-6].map((value) => [value])
  const { coef_ } = await new LogisticRegression({ penalty: 'none' }).fit(rows, [0, 0, 1, 0, 1, 1])
  expect(coef_[0] / 1e6).toBeCloseTo(Math.log(4), 1)
})

it('reaches the optimum of separable classes under a weak penalty', async () => {
  const draws = rng(1)
  const labels = [0, 1, 2, 3, 0, 1]
  const rows = labels.map(() => Array.from({ length: 12 }, () => 5 * draws.normal()))
  const { run_ } = await new LogisticRegression({ C: 100 }).fit(rows, labels)
  // The optimum comes from scikit-learn, with tol 1e-11.
  expect(run_!.summary.finalMetric! / 0.00202763).toBeCloseTo(1, 3)
})

it('shortens a first step that is far too long', async () => {
  const { coef_ } = await new LinearSVC({ loss: 'hinge', fitIntercept: false }).fit([[-1e6], [-1e6], [1e6], [1e6]], [0, 0, 1, 0])
  expect(coef_[0] * 1e6).toBeCloseTo(1, 2)
})

it.runIf(await hasData('a9a'))('reaches the optimum of an L1 penalty on dependent one-hot columns', async () => {
  const { run_ } = await new LogisticRegression({ penalty: 'l1' }).fit(await data.load('a9a'))
  expect(run_!.summary.finalMetric).toBeCloseTo(0.32425, 4)
})

it('does not take the slow progress of four classes for the optimum', async () => {
  const rows = [
    [7580.0, -0.633, -8.02, -91.9],
    [-3280.0, 0.273, -1.38, -230.0],
    [-2280.0, 0.126, 21.3, 35.4],
    [-457.0, 0.202, 36.0, -216.0],
    [7390.0, -0.575, -32.7, -97.5],
    [-4350.0, 0.151, -7.62, -279.0],
    [-710.0, 0.115, 19.1, 16.4],
    [-1360.0, 0.0475, 27.3, -247.0],
    [6460.0, -0.625, -29.8, -320.0],
    [-1050.0, 0.198, 3.65, -303.0],
  ]
  const labels = rows.map((_, row) => row % 4)
  const { warnings } = await withWarnings(() => new LogisticRegression({ l1Ratio: 0.3, fitIntercept: false }).fit(rows, labels))
  expect(warnings).toEqual([expect.stringContaining('stopped at maxIter 100')])
})

it('gives the middle of three classes the weight 0 under an L1 penalty', async () => {
  const labels = y.map((_, row) => row % 3)
  const rows = labels.map((label, row) => [label ** 2 + 3 * Math.sin(row)])
  expect((await new LogisticRegression({ penalty: 'l1', C: 100 }).fit(rows, labels)).coef_[1]).toBe(0)
})

it.each([LogisticRegression, LinearSVC])('warns at maxIter, unless tol is 0: %#', async (Model) => {
  const warningsOf = async (options: object) => (await withWarnings(() => new Model(options).fit(x, y))).warnings
  expect(await warningsOf({ maxIter: 1 })).toEqual([expect.stringContaining('stopped at maxIter 1')])
  expect(await warningsOf({ maxIter: 1, tol: 0 })).toEqual([])
  expect(await warningsOf({})).toEqual([])
})

it.each([LabelSpreading, LabelPropagation])('warns of rows that no label reaches: %#', async (Model) => {
  const fitted = (gamma: number) => withWarnings(() => new Model({ gamma }).fit([[0], [100], [900], [1000]], [0, -1, -1, 1]))
  expect((await fitted(20)).warnings).toEqual([expect.stringContaining('no label reached 2 of the 2 unlabelled rows')])
  const { result, warnings } = await fitted(1e-4)
  expect([[...result.transduction_], warnings]).toEqual([[0, 0, 1, 1], []])
})
