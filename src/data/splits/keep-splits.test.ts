import { afterEach, expect, it, vi } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import { copiedRows } from '../disk/blocks.ts'
import { lazyOf, lazyTensor } from '../disk/lazy-tensor.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { makeDataset } from '../make-dataset.ts'
import { sparseFeatures, withoutZeros } from '../sparse.ts'
import { onlyKeep } from './attach-workers.ts'
import { freeSplits, keepSplits } from './keep-splits.ts'

afterEach(() => vi.unstubAllEnvs())

const values = upTo(9000).map((at) => (at % 7 < 4 ? 0 : at))

/** Three splits of rows that count how often they are computed. */
function computedRows(isSparse: boolean) {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
  const writer = new RowWriter('float32')
  writer.append(values)
  const stored = writer.finish([3])
  const [{ dtype, shape }, counts] = [stored, { rows: 0 }]
  const read = (start: number, end: number) => {
    counts.rows += end - start
    const dense = copiedRows(stored, { start, end })
    return isSparse ? sparseFeatures(withoutZeros(dense), 3, 'rows') : dense
  }
  const recipe = { kind: 'first', dtype, shape, of: lazyOf(stored)!.recipe! } as const
  const dataset = makeDataset({ name: 'rows', features: lazyTensor({ dtype, shape, blockRows: 300, isSparse, recipe, read }) })
  return { dataset, counts, readAll: () => [...copiedRows(dataset.features, { start: 1, end: 3000 }).values] }
}

it.each([false, true])('computes kept rows once, until they are freed (sparse: %s)', (isSparse) => {
  const { dataset, counts, readAll } = computedRows(isSparse)
  keepSplits(dataset, onlyKeep, undefined)
  expect([readAll(), counts.rows]).toEqual([values.slice(3), 3000])
  freeSplits(dataset)
  expect([readAll(), counts.rows]).toEqual([values.slice(3), 5999])
})

it('computes the rows again if they cannot be kept', () => {
  const { dataset, readAll } = computedRows(true)
  vi.stubEnv('TUTTI_SCRATCH', `${import.meta.dirname}/missing`)
  keepSplits(dataset, onlyKeep, undefined)
  expect(readAll()).toEqual(values.slice(3))
})
