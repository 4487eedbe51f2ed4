import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import { copiedRows } from '../../data/disk/blocks.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { RowWriter } from '../../data/disk/row-writer.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { unseenClasses, unseenInViews } from './fold-classes.ts'
import { foldViews } from './fold-views.ts'
import { KFold, StratifiedKFold } from './folds.ts'

beforeEach(() => void vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0'))
afterEach(() => vi.unstubAllEnvs())

/** The classes do not appear in their order. One has a single row, one is only in the last split, and one has no row. */
const labels = upTo(4001).map((row) => (row === 1024 ? 0 : row > 3996 ? 1 : row % 3 === 0 ? 4 : 2))

function largeTable() {
  const [features, target] = [new RowWriter('float32'), new RowWriter('int32')]
  features.append(upTo(labels.length))
  target.append(labels)
  return makeDataset({ name: 'rows', features: features.finish([1]), target: target.finish([]), classes: [...'abcde'] })
}

it.each([2, 3, 7])('gives the rows and the warning of the splitter for %i folds', (nSplits) => {
  const table = largeTable()
  for (const splitter of [new KFold({ nSplits }), new StratifiedKFold({ nSplits })]) {
    const [views, folds] = [foldViews(table, splitter)!, splitter.split(table)]
    const parts = views.flatMap(({ train, test }) => [train, test])
    const numbers = parts.map(({ features, rows }) => copiedRows(features, { start: 0, end: rows }).values.join())
    expect(numbers).toEqual(folds.flat().map((rows) => rows.join()))
    for (const { features } of parts) expect(lazyOf(features)?.recipe?.kind).toBe('view')
    expect(unseenInViews('cv', table, views)).toEqual(unseenClasses('cv', { labels, names: table.classes }, folds))
  }
})

it('leaves shuffles, subclasses and errors to the splitter', () => {
  class Own extends KFold {}
  for (const splitter of [new KFold({ shuffle: true }), new Own(), new StratifiedKFold({ nSplits: 3000 })])
    expect(foldViews(largeTable(), splitter)).toBeUndefined()
})
