/** The systems for linear models on very many rows. */
import { describe, expect, it } from 'vitest'
import { data, type Dataset, fit as learn, type FitRun, type FitSpec } from '../../../dist/index.js'
import { tempFolder } from '../../temp-folder.ts'
import { resumedFit } from '../resumed-fit.ts'
import { summedBytes } from '../traffic.ts'

const folder = tempFolder('large-linear')
const two = await data.load('twonorm', { rows: 600, testRows: 0 })
const three = await data.load('waveform-21', { rows: 300, testRows: 0 })

const on = (system: string, rows: Dataset, systemOptions = {}, maxSteps = 200, workers = 3): FitSpec => ({
  system,
  data: rows,
  systemOptions,
  workers,
  fabric: 'virtual',
  maxSteps,
})
const weightsOf = ({ state }: FitRun): number[] => [...state['coef']!.values, ...state['intercept']!.values]
const scoreOf = ({ summary }: FitRun): number => summary.finalMetric!

describe('lin-terascale', () => {
  /** Sparse rows of one value each. Only the first half has column 0, and only the second half has column 99,999. */
  const halves = data.fromSparse({
    starts: Int32Array.from({ length: 201 }, (_, row) => row),
    columns: Int32Array.from({ length: 200 }, (_, row) => (row < 100 ? 0 : 99_999)),
    values: new Float32Array(200).fill(1),
    width: 100_000,
    target: Int32Array.from({ length: 200 }, (_, row) => Number(row < 100)),
  })

  it('starts from an average in which a worker counts more for the columns that it has seen', async () => {
    const firstWeight = async (start: string, workers: number): Promise<number> =>
      weightsOf(await learn(on('lin-terascale', halves, { start, fitIntercept: false }, 1, workers)))[0]!
    const alone = await firstWeight('weighted', 1)
    expect(alone).toBeGreaterThan(2)
    expect(await firstWeight('uniform', 2)).toBeCloseTo(alone / 2, 12)
    expect(await firstWeight('weighted', 2)).toBeGreaterThan(0.65 * alone)
  })

  it('is near the optimum after the online pass, and then reaches it', async () => {
    const optimum = scoreOf(await learn(on('lin-lbfgs', two, { tol: 1e-8 })))
    expect(scoreOf(await learn(on('lin-terascale', two, {}, 2)))).toBeLessThan(2 * optimum)
    expect(scoreOf(await learn(on('lin-terascale', two, { tol: 1e-8 })))).toBeCloseTo(optimum, 10)
  })

  it('sends the bytes of its formula', async () => {
    const [d, m, steps] = [21, 22 * 4, 4]
    const numbers = 2 * d + (2 * m + 1) + (steps - 1) * (m + 1)
    expect(summedBytes(await learn(on('lin-terascale', three, {}, steps)))).toBe(8 * numbers * 2 * (3 - 1))
  })

  it.each([1, 4])('resumes after pass %i', async (steps) => {
    const spec = { ...on('lin-terascale', three), reproducible: true }
    expect((await resumedFit(spec, steps, folder)).state).toEqual((await learn(spec)).state)
  })

  it('learns the same from rows on the disk', async () => {
    const spec = on('lin-terascale', three, {}, 3)
    expect(weightsOf(await learn({ ...spec, passes: true }))).toEqual(weightsOf(await learn(spec)))
  })
})

describe('sgd-avg', () => {
  it('learns the mean of the models that SGD learns from the rows of each worker', async () => {
    const rowsFrom = (first: number) =>
      data.take(
        three,
        Array.from({ length: 150 }, (_, row) => first + row),
      )
    const alone = async (first: number) => weightsOf(await learn(on('lin-sgd', rowsFrom(first), { learningRate: 'constant' }, 2, 1)))
    const [a, b] = [await alone(0), await alone(150)]
    const averaged = await learn({ ...on('sgd-avg', three, {}, 2, 2), partition: { kind: 'contiguous' } })
    expect(weightsOf(averaged)).toEqual(a.map((weight, j) => (weight + b[j]!) / 2))
  })

  it('sends its weights only once', async () => {
    const [weights, epochs] = [22 * 3, 4]
    expect(summedBytes(await learn(on('sgd-avg', three, {}, epochs)))).toBe(8 * (2 * epochs + weights + 1) * 2 * (3 - 1))
  })

  it('resumes with the own model of each worker', async () => {
    const spec = { ...on('sgd-avg', three), reproducible: true }
    expect((await resumedFit(spec, 2, folder)).state).toEqual((await learn(spec)).state)
  })
})
