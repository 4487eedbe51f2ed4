import { expect, it } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { fromRecords } from '../../data/index.ts'
import { PreparedFolds } from './prepared-folds.ts'

it('prepares a fold once, and forgets the least recently used one if the memory is full', () => {
  const rows = fromArrays({ features: Float32Array.of(0.5, 2, 7), shape: [3, 1] })
  const folds = new PreparedFolds({ cacheBytes: 2 * 24 })
  let prepared = ''
  for (const name of 'abacab')
    folds.get(name, 'scaled', () => {
      prepared += name
      return { train: rows, test: rows }
    })
  expect(prepared).toBe('abcb')
})

it('gives lean trees one column for many categories, and none for unique texts', () => {
  const records = Array.from({ length: 240 }, (_, at) => ({ size: at % 7, shop: `shop ${at % 60}`, note: `this is note ${at}`, y: at / 9 }))
  const rows = fromRecords(records, { target: 'y' })
  const { train } = new PreparedFolds({ cacheBytes: 0 }).get('a', 'lean codes', () => ({ train: rows, test: rows }))
  expect(train.featureNames).toEqual(['size', 'shop'])
})

it.each([
  [1999, false],
  [2000, true],
])('gives a linear model of values the columns of words for %i rows: %s', (length, hasWords) => {
  const records = Array.from({ length }, (_, at) => ({ note: `note a${at >> 1} b${(at + 1) >> 1}`, y: at / 9 }))
  const rows = fromRecords(records, { target: 'y' })
  const { train } = new PreparedFolds({ cacheBytes: 0 }).get('a', 'sparse', () => ({ train: rows, test: rows }))
  expect(train.features.shape[1]! > 1000).toBe(hasWords)
})
