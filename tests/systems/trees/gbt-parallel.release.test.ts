/** Gradient boosting with columns on different workers, and with voting. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { data, type Dataset, fit as fitted, type FitRun, type FitSpec } from '../../../dist/index.js'
import { GradientBoostingRegressor, HistGradientBoostingClassifier } from '../../../dist/index.js'
import { boostedTreesFrom } from '../../../dist/systems/trees/parts/boosted-trees.js'
import { u } from '../../../dist/base/rng.js'
import { bytesExcept } from '../traffic.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-gbt-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const learn = (rows: Dataset, systemOptions: object, spec: Partial<FitSpec> = {}): Promise<FitRun> =>
  fitted({ system: 'gbt-hist', data: rows, fabric: 'virtual', workers: 3, maxSteps: 3, systemOptions: { ...systemOptions }, ...spec })

/** The bytes of all workers in the second round, without those that agree on stopping. */
async function bytesOfRound(rows: Dataset, systemOptions: object): Promise<number> {
  const bytesUpTo = async (maxSteps: number) => bytesExcept(await learn(rows, systemOptions, { maxSteps }), 'agree')
  return (await bytesUpTo(2)) - (await bytesUpTo(1))
}

/**
 * A table whose splits often have equal gains. Columns 0, 1, 6 and 11 are one-hot, 3 has categories, 4 has missing values, 8 repeats 2, and
 * 9 is 1 only in rows 1 and 5000. `isTimed` adds a column that needs float64.
 */
function mixed(
  rows: number,
  isTimed = false,
): { readonly features: Float64Array; readonly shape: number[]; readonly values: Float64Array } {
  const all = Array.from({ length: rows }, (_, row) => {
    const [a, b, c, hot, kind] = [0, 1, 2, 3, 4].map((j) => u(1, 1, row, j)) as [number, number, number, number, number]
    const is = (which: number): number => Number(Math.floor(4 * hot) === which)
    const last = isTimed ? 1e12 + row : c
    return [
      is(0),
      is(1),
      a,
      Math.floor(6 * kind),
      b < 0.2 ? Number.NaN : b,
      is(2) * 2 + is(0) * 0.5,
      is(2),
      c,
      a,
      Number(row % 5000 === 1),
      last,
      is(3),
    ]
  })
  const values = Float64Array.from(
    all,
    (x) => x[0]! + 2 * x[6]! - x[11]! + x[2]! * x[7]! + (x[3]! % 2) + (Number.isNaN(x[4]) ? 1 : 0) + 9 * x[9]!,
  )
  return { features: Float64Array.from(all.flat()), shape: [rows, 12], values }
}
const tableOf = ({ values, ...table }: ReturnType<typeof mixed>, isClasses = false): Dataset =>
  data.fromArrays({ ...table, target: isClasses ? Int32Array.from(values, (value) => Math.floor(value + 1) % 3) : values })

const amounts = tableOf(mixed(200))
const kinds = tableOf(mixed(200), true)
const monotonic = Array.from({ length: 12 }, (_, f) => Number(f === 7))
const wide = await data.load('twonorm', { rows: 1200, testRows: 0, dims: 24 })

const cases: [string, () => Dataset, object, Partial<FitSpec>?][] = [
  ['equal gains', () => amounts, { minRows: 1 }],
  ['classes and categories', () => kinds, { minRows: 5 }, { input: { categorical: [3] } }],
  ['sampled and held-out rows', () => amounts, { drawn: 0.6, heldOut: 0.2, splits: 'rows', minRows: 2, loss: 'huber' }],
  [
    'weights and constraints',
    () => amounts,
    { minRows: 8 },
    { input: { monotonic }, sampleWeight: Array.from({ length: 200 }, (_, row) => row % 3) },
  ],
  ['sampled features', () => kinds, { minRows: 5, features: 0.4 }, { input: { categorical: [3] } }],
  ['a column that needs float64', () => tableOf(mixed(200, true)), { minRows: 1 }],
  ['features that seem exclusive in the sample', () => tableOf(mixed(45_000)), { minRows: 1, leaves: 60 }, { maxSteps: 2 }],
]

it('splits by weak features too if each split may use only one', async () => {
  const used = async (features: number): Promise<number> => {
    const { state } = await learn(amounts, { leaves: 2, minRows: 1, learningRate: 1e-6, features }, { workers: 1, maxSteps: 80 })
    return [...state['gains']!.values].filter((gain) => gain > 0).length
  }
  expect([await used(1), await used(0.01)]).toEqual([1, 12])
})

describe.each(cases)('%s', (_, rowsOf, options, spec = {}) => {
  it('give the trees of one worker by rows, by columns, and if all features are elected', async () => {
    const rows = rowsOf()
    const { state } = await learn(rows, options, { ...spec, workers: 1 })
    for (const [workers, copies] of [
      [2, true],
      [3, true],
      [3, false],
    ] as const)
      expect((await learn(rows, { ...options, copies }, { ...spec, workers })).state).toEqual(state)
    for (const workers of [2, 5])
      expect((await learn(rows, { ...options, parallel: 'columns' }, { ...spec, workers })).state).toEqual(state)
    expect((await learn(rows, { ...options, parallel: 'voting' }, spec)).state).toEqual(state)
  })
})

describe('by columns', () => {
  it('sends one bit for each row of a split node, and no histogram', async () => {
    // The two levels of the tree split all rows twice, and search three nodes.
    const [r, p, splits] = [2 * 1200, 3, 3]
    const bits = (await bytesOfRound(wide, { parallel: 'columns', depth: 2 })) - splits * 40 * p * (p - 1)
    expect(bits).toBeGreaterThanOrEqual((r / 8) * (p - 1))
    expect(bits).toBeLessThanOrEqual((r / 8 + 1) * (p - 1))
  })

  it('needs a column for each worker', async () => {
    await expect(learn(amounts, { parallel: 'columns' }, { workers: 13 })).rejects.toThrow('too few columns for 13 workers')
  })
})

describe('voting', () => {
  it('elects the features that split the rows of the workers best', async () => {
    const target = Int32Array.from({ length: 1200 }, (_, row) => Number(wide.features.values[24 * row + 17]! > 0))
    const rows = data.fromArrays({ features: wide.features.values as Float32Array, shape: [1200, 24], target })
    const { trees } = boostedTreesFrom((await learn(rows, { parallel: 'voting', votes: 1, leaves: 2 })).state)
    expect(trees.map(({ feature }) => (feature[0]! < 0 ? ~feature[0]! : feature[0]))).toEqual([17, 17, 17])
  })

  it('finds the feature that matters, even if the rows are sorted by class', async () => {
    const target = Int32Array.from({ length: 1200 }, (_, row) => Number(row >= 600))
    const features = Float32Array.from(wide.features.values, (value, at) => (at % 24 === 17 ? target[(at - 17) / 24]! : value))
    const rows = data.fromArrays({ features, shape: [1200, 24], target })
    const how = { workers: 2, fabric: 'virtual', systemOptions: { parallel: 'voting', votes: 1 } } as const
    expect((await new HistGradientBoostingClassifier({ maxIter: 1 }).fit(rows, how)).score(rows)).toBe(1)
  })

  it('sends only the histograms of the 2k elected features', async () => {
    const [leaves, k, p] = [4, 2, 3]
    const formula = (2 * leaves - 3) * (256 * 8 * 2 * k + 4 * k * p) * (p - 1)
    const bestSplits = (2 * leaves - 3) * 40 * p * (p - 1)
    // The sums of the root, the rows of each left child, and the loss with the two flags of a step.
    const sums = 2 * (3 * 4 + 8 * (leaves - 1) + 24) * (p - 1)
    expect(await bytesOfRound(wide, { parallel: 'voting', votes: k, leaves, minRows: 1 })).toBe(formula + bestSplits + sums)
  })
})

describe.each(['columns', 'voting'])('%s', (parallel) => {
  it('resumes with the same bits', async () => {
    const [out, options] = [join(folder, parallel), { parallel, votes: 2, minRows: 3 }]
    await learn(kinds, options, { out, maxSteps: 2 })
    expect((await learn(kinds, options, { out, resume: out, maxSteps: 5 })).state).toEqual(
      (await learn(kinds, options, { maxSteps: 5 })).state,
    )
  })

  it('ends with an error if a worker is lost', async () => {
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 40 }] as const
    await expect(learn(kinds, { parallel }, { faults })).rejects.toMatchObject({ code: 'PEER_LOST' })
  })

  it('fits the estimators with all workers, however few rows there are', async () => {
    const how = { workers: 2, systemOptions: { parallel } }
    for (const [estimator, rows] of [
      [new HistGradientBoostingClassifier({ maxIter: 4 }), kinds],
      [new GradientBoostingRegressor({ nEstimators: 4 }), amounts],
    ] as const) {
      const [alone, spread] = [await estimator.clone().fit(rows), await estimator.fit(rows, how)]
      expect(spread.run_.config.workers).toBe(2)
      expect(spread.predict(rows)).toEqual(alone.predict(rows))
    }
  })
})
