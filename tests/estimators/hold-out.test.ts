import { describe, expect, it } from 'vitest'
import { type Dataset, data, holdOut, TimeSeriesSplit } from '../../dist/index.js'
import golden from '../golden/time-series-split.json' with { type: 'json' }

const records = Array.from({ length: 200 }, (_, row) => ({ row: row + 0.5, customer: `c${(row * row) % 41}`, y: row % 10 ? 'no' : 'yes' }))
const orders = data.fromRecords(records, { target: 'y' })
const rowsOf = ({ features, rows }: Dataset): number[] =>
  Array.from({ length: rows }, (_, row) => Math.floor(features.values[row * features.shape[1]!]!))
const customers = (rows: readonly number[]): Set<string> => new Set(rows.map((row) => records[row]!.customer))
const shared = (a: readonly number[], b: readonly number[]): string[] => [...customers(a)].filter((name) => customers(b).has(name))

it('TimeSeriesSplit has the folds of scikit-learn, and rejects what it rejects', () => {
  for (const { rows, options, folds } of golden) {
    const split = () => new TimeSeriesSplit(options as object).split(Array.from({ length: rows }, () => [0]))
    if (folds === null) expect(split).toThrow('rows are too few')
    else expect(split().map((fold) => fold.flatMap((part) => [part[0], part.length]))).toEqual(folds)
  }
})

describe('holdOut', () => {
  it('draws random rows as data.split does, with stratified folds', () => {
    const { train, test, folds } = holdOut(orders, { split: 'random', seed: 3 })
    expect(rowsOf(test!)).toEqual(rowsOf(data.split(orders, { test: 0.2, stratify: true, seed: 3 })[1]))
    const yes = orders.classes!.indexOf('yes')
    expect(folds(4).map(([, rows]) => rows.filter((row) => train.target!.values[row] === yes).length)).toEqual([4, 4, 4, 4])
  })

  it('takes the last rows, with folds that train only on earlier rows', () => {
    const { train, test, folds } = holdOut(orders, { split: 'last:10%' })
    expect([rowsOf(train).at(-1), rowsOf(test!)[0], test!.rows]).toEqual([179, 180, 20])
    expect(folds(2).map(([before, after]) => [before.at(-1), after[0]])).toEqual([
      [59, 60],
      [119, 120],
    ])
  })

  it('takes whole groups, also in the folds, and removes their column', () => {
    const { all, train, test, folds } = holdOut(orders, { split: 'by:customer:30%' })
    expect([all, train, test!].map(({ featureNames }) => featureNames)).toEqual([['row'], ['row'], ['row']])
    expect([all.rows, train.rows + test!.rows]).toEqual([200, 200])
    expect(Math.abs(test!.rows - 60)).toBeLessThanOrEqual(5)
    const rows = rowsOf(train)
    expect(shared(rows, rowsOf(test!))).toEqual([])
    for (const fold of folds())
      expect(shared(...(fold.map((part) => Array.from(part, (at) => rows[at]!)) as [number[], number[]]))).toEqual([])
    expect(folds(100)).toHaveLength(customers(rows).size)
    expect(rowsOf(holdOut(orders, { split: 'by:customer:30%', seed: 2 }).test!)).not.toEqual(rowsOf(test!))
  })

  it('leaves a group on each side, however large the groups are', () => {
    const two = data.fromRecords(records.map((record, row) => ({ ...record, customer: row < 90 ? 'a' : null })))
    for (const share of ['1%', '90%']) expect([90, 110]).toContain(holdOut(two, { split: `by:customer:${share}` }).test!.rows)
  })

  it.each([
    [{ split: 'first:20%' }, 'split: unknown notation'],
    [{ split: 'last:20' }, 'write the share with a percent sign'],
    [{ split: 'last:95%' }, 'expected 0% to 90%, got 95%'],
    [{ split: 'last:20%', test: 0.3 }, 'the shares contradict each other'],
    [{ split: 'by:custmer' }, 'did you mean customer?'],
    [{ split: 'by:y' }, 'y is the target'],
  ])('rejects %o', (options, message) => {
    expect(() => holdOut(orders, options)).toThrow(message)
  })
})
