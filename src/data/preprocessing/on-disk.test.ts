import { afterEach, expect, it, vi } from 'vitest'
import type { Dataset } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { fromArrays } from '../convert/from-arrays.ts'
import { changeDataset } from '../make-dataset.ts'
import { isSparse } from '../sparse.ts'
import { split } from '../rows/split.ts'
import { withoutSplits } from './passes/unsplit.ts'
import { z } from '../../base/rng.ts'
import { ColumnTransformer, KBinsDiscretizer, MinMaxScaler, OneHotEncoder, SimpleImputer, StandardScaler } from './index.ts'

afterEach(() => vi.unstubAllEnvs())

/** The columns are: far from 0, with missing values, ten categories, and empty. */
function tables(change = (_: Float32Array): unknown => undefined): readonly [inMemory: Dataset, onDisk: Dataset] {
  const rows = 40_000
  const features = new Float32Array(4 * rows)
  for (let row = 0; row < rows; row++)
    features.set([1e4 + z(1, 1, row, 0), row % 7 ? z(1, 1, row, 1) : Number.NaN, row % 10, Number.NaN], 4 * row)
  const inMemory = fromArrays({ features, shape: [rows, 4] })
  change(features)
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
  const writer = new RowWriter('float32')
  writer.append(features)
  return [inMemory, changeDataset(inMemory, { features: writer.finish([4]) })]
}

const [imputer, scaler] = [new SimpleImputer(), new StandardScaler()]

it.each([
  [
    'filled and scaled',
    new ColumnTransformer([
      ['a', new OneHotEncoder(), [2]],
      ['b', [imputer, scaler], [1, 0]],
      ['c', 'passthrough', [0]],
    ]),
  ],
  ['scaled twice, then filled', new ColumnTransformer([['a', [scaler, scaler, imputer], [0, 1]]])],
  ['without its empty column', new ColumnTransformer([['a', [imputer, scaler], [3, 0, 1]]])],
  ['by medians and ranges', new ColumnTransformer([['a', [new SimpleImputer({ strategy: 'median' }), new MinMaxScaler()], [0, 1]]])],
  [
    'in sparse rows of all kinds',
    new ColumnTransformer(
      [
        ['a', 'passthrough', [2, 0]],
        ['b', new OneHotEncoder({ categories: [[1, 2]] }), [2]],
        ['c', scaler, [0]],
      ],
      { sparseThreshold: 1 },
    ),
  ],
  ['in sparse bins', new ColumnTransformer([['a', new KBinsDiscretizer(), [0]]])],
])('a table on the disk is preprocessed as in memory: %s', (_, transformer) => {
  const [inMemory, onDisk] = tables()
  const [expected, got] = [inMemory, onDisk].map((rows) => {
    const made = withoutSplits(true, () => transformer.fitTransform(rows))
    return [transformer.toJSON(), made.hash, split(made)[1].hash, isSparse(made.features)]
  })
  expect(got).toEqual(expected)
  // The sums of splits differ in their last digits.
  const [exact, merged] = [inMemory, onDisk].map((rows) => transformer.fitTransform(rows).features.values)
  expect(merged.findIndex((value, at) => !(Math.abs(value - exact[at]) < 1e-6))).toBe(-1)
  expect(lazyOf(onDisk.features)).toBeDefined()
})

it('the error for an infinite value on the disk names its row', () => {
  const [, wrong] = tables((features) => features.set([Infinity], 4 * 33_333))
  const transformer = new ColumnTransformer([['a', scaler, [0, 1]]])
  expect(() => transformer.fit(wrong)).toThrow('Infinity in row 33333')
  expect(() => transformer.fit(tables()[0]).transform(wrong).hash).toThrow('Infinity in row 33333')
})
