import { afterEach, expect, it, vi } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import { RowSet } from '../disk/row-set.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { makeDataset } from '../make-dataset.ts'
import { takeSet } from '../rows/take.ts'
import { overSplits, type SplitTask } from './over-splits.ts'

const listRows: SplitTask<undefined, object> = {
  module: import.meta.url,
  name: 'listRows',
  start: () => (split) => ({ ...split, rows: [...split.rows.features.values] }),
}

afterEach(() => vi.unstubAllEnvs())

it('gives a subset the splits of its whole, and skips the empty ones', () => {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
  const writer = new RowWriter('float32')
  writer.append(upTo(4000))
  const all = makeDataset({ name: 'numbers', features: writer.finish([1]) })
  const some = takeSet(all, RowSet.from([5, 1023, 1024, 3999], 4000)!)
  expect([...overSplits(some, listRows, undefined)]).toEqual([
    { index: 0, first: 0, rows: [5, 1023] },
    { index: 1, first: 2, rows: [1024] },
    { index: 3, first: 3, rows: [3999] },
  ])
})
