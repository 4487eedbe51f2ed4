import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { u, z } from '../../../base/rng.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Dataset } from '../../dataset.ts'
import { lazyOf } from '../../disk/lazy-tensor.ts'
import { RowWriter } from '../../disk/row-writer.ts'
import { makeDataset } from '../../make-dataset.ts'
import { byGroups, type FoldPlan, foldsAt } from '../../rows/fold-plan.ts'
import { setFoldRule } from '../../rows/fold-rule.ts'
import { watchPasses } from '../../splits/progress.ts'
import { automaticPreparation } from '../automatic.ts'
import { ColumnTransformer, KBinsDiscretizer, OneHotEncoder, RobustScaler, SimpleImputer, StandardScaler, TargetEncoder } from '../index.ts'
import { tableOf } from '../table.ts'
import { withoutSplits } from './unsplit.ts'

beforeEach(() => void vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0'))
afterEach(() => vi.unstubAllEnvs())

const rows = 3000
const shopOf = (row: number): number => (row > 2990 ? 60 : row % 41 === 0 ? Number.NaN : Math.floor(60 * u(1, 0, row, 0)))
const salesOf = (row: number): number => 1e6 + (shopOf(row) % 7 || 0) + z(1, 1, row, 0)
const classOf = (row: number): number => (row > 2900 ? 3 : row % 50 === 0 ? -1 : Number(salesOf(row) > 1e6 + 3))

function tensorOf<D extends 'float32' | 'float64' | 'int32'>(dtype: D, values: number[], isLarge: boolean, shape: number[] = []) {
  const writer = new RowWriter(dtype)
  writer.append(values)
  const tensor = writer.finish(shape)
  return isLarge ? tensor : { ...tensor }
}

/** The first split has no price, and only the last one has the last shop and class. */
function shops(task: 'classes' | 'values', isLarge = true): Dataset {
  const cells = upTo(rows).flatMap((row) => [shopOf(row), row < 1100 ? Number.NaN : 1e5 + z(1, 2, row, 0), row / 3, row / 2, row % 90])
  return makeDataset({
    name: 'shops',
    features: tensorOf('float32', cells, isLarge, [5]),
    target:
      task === 'classes' ? tensorOf('int32', upTo(rows).map(classOf), isLarge) : tensorOf('float64', upTo(rows).map(salesOf), isLarge),
    classes: task === 'classes' ? ['low', 'high', 'absent', 'late'] : undefined,
    featureNames: ['shop', 'price', 'ordered', 'sent', 'note'],
    categories: [upTo(61).map((at) => `s${at}`), null, null, null, upTo(90).map((at) => `box b${at % 9} of lot l${at}`)],
    dates: [null, null, 'year', 'year', null],
    missingValues: 1,
  })
}

const near = (saved: object): unknown =>
  JSON.parse(JSON.stringify(saved), (_, each) => (typeof each === 'number' && !Number.isInteger(each) ? expect.closeTo(each, 6) : each))
const plain = (saved: object): unknown => JSON.parse(JSON.stringify(saved))
const firstColumn = (made: Dataset): number[] => [...tableOf(made).read(0, 0, made.rows)]

describe.each(['sparse', 'shares', 'codes and gaps'] as const)('the automatic preprocessing for %s', (takes) => {
  const prepare = (table: Dataset) => {
    const preparation = automaticPreparation(table, takes)
    return { made: preparation.fitTransform(table), saved: preparation.toJSON() }
  }

  it('learns the same from splits as in memory, if the folds are the same', () => {
    const [large, small] = [true, false].map((isLarge) => prepare(setFoldRule(shops('values', isLarge), 'time')))
    expect(plain(large.saved)).toEqual(near(small.saved))
    expect(lazyOf(large.made.features)?.recipe).toBeDefined()
    const expected = small.made.features.values
    expect(large.made.features.values.findIndex((value, at) => Math.abs(value - expected[at]) > 1e-5)).toBe(-1)
  })

  it('keeps every bit for a run of an older version', () => {
    const [large, small] = [withoutSplits(true, () => prepare(shops('classes'))), prepare(shops('classes', false))]
    expect([JSON.stringify(large.saved), large.made.hash]).toEqual([JSON.stringify(small.saved), small.made.hash])
  })
})

it('learns quantiles, modes and the means of classes from all splits', () => {
  const steps = new ColumnTransformer([
    ['means', new TargetEncoder(), ['shop']],
    ['modes', [new SimpleImputer({ strategy: 'most_frequent' }), new OneHotEncoder()], ['shop', 'price']],
    ['quantiles', [new RobustScaler(), new KBinsDiscretizer()], ['price', 'sent']],
  ])
  expect(plain(steps.fit(shops('classes')))).toEqual(near(steps.fit(shops('classes', false))))
})

it('samples the quantiles of a long, sorted column evenly', () => {
  const [median] = new RobustScaler().fit(makeDataset({ name: 'sorted', features: tensorOf('float32', upTo(300_000), true, [1]) })).center_
  expect(median / 300_000).toBeCloseTo(0.5, 2)
})

it.each([
  [59_000, true],
  [61_000, false],
])('trees get the spelling of 60 categories in %d rows: %s', (count, isSpelled) => {
  const codes = upTo(count).map((row) => row % 60)
  const table = makeDataset({ name: 'codes', features: tensorOf('float32', codes, true, [1]), categories: [upTo(60).map(String)] })
  expect(automaticPreparation(table, 'codes and gaps').transformers.some(([name]) => name === 'text 0')).toBe(isSpelled)
})

it('reads the rows once for all parts and steps', () => {
  let passes = 0
  using _ = watchPasses(({ task, done, total }) => (passes += Number(task === 'summariseColumns' && done === total)))
  automaticPreparation(shops('classes'), 'sparse').fit(shops('classes'))
  expect(passes).toBe(1)
})

it.each(['row', 'group'] as const)('encodes a row with the other folds by %s', (by) => {
  const groups = Float64Array.from(upTo(rows), (row) => row % 3)
  const rule = Object.assign(() => groups, { tensor: tensorOf('float32', [...groups], true) })
  const table = setFoldRule(shops('values'), by === 'group' ? rule : undefined)
  const plan: FoldPlan = { by, numFolds: 5, seed: 1, rows }
  const folds = foldsAt(by === 'group' ? byGroups(plan, groups) : plan, { first: 0, count: rows, groups })
  expect(new Set(folds).size).toBe(by === 'group' ? 3 : 5)
  const mean = (some: number[]): number => some.reduce((sum, row) => sum + salesOf(row) / some.length, 0)
  const steps = new ColumnTransformer([['means', [new TargetEncoder({ smooth: 0 }), new StandardScaler({ withStd: false })], ['shop']]])
  const got = firstColumn(steps.fitTransform(table))
  const expected = (row: number): number => {
    const others = upTo(rows).filter((other) => folds[other] !== folds[row])
    return mean(others.filter((other) => Object.is(shopOf(other), shopOf(row)))) - (by === 'group' ? mean(others) : 0)
  }
  for (const row of [1, 1024, 2999]) expect(got[row] - got[0]).toBeCloseTo(expected(row) - expected(0), 5)
  expect(got.reduce((sum, value) => sum + value) / rows).toBeCloseTo(0, 6)
})
