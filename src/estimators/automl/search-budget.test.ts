import { expect, it } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { type BudgetRequest, budgetOf, largeModelNote } from './search-budget.ts'

function budget([rows, width, classes]: readonly [number, number, number], limits: Partial<BudgetRequest>) {
  const target = Array.from({ length: rows }, (_, row) => `c${row % classes}`)
  const train = fromArrays({ features: new Float32Array(rows * width), shape: [rows, width], target })
  const estimators = ['hist-gradient-boosting', 'logistic-regression', 'random-forest']
  const request = { train, refitRows: [rows], estimators, areNamed: false, workers: 2, seconds: 60, memoryBytes: 8e9, ...limits }
  const notes: string[] = []
  return { ...budgetOf({ hasOwnLimit: true, ...request }, (text) => notes.push(text)), notes }
}

it('does not restrict an ordinary table', () => {
  expect(budget([1000, 10, 3], { seconds: 0.01, memoryBytes: undefined })).toEqual({ notes: [] })
})

it('leaves out boosting with few classes only if it clearly exceeds a limit of the user', () => {
  const of = (limits: Partial<BudgetRequest>) =>
    budget([3000, 2, 30], { refitRows: [24_000, 30_000], workers: 1, memoryBytes: undefined, ...limits })
  expect(of({ seconds: 3 })).toMatchObject({ estimators: ['logistic-regression'], maxFolds: 3, notes: [] })
  expect(of({ seconds: 8 })).toEqual({ notes: [] })
  expect(of({ refitRows: [1e7], hasOwnLimit: false })).toEqual({ notes: [] })
  expect(of({ refitRows: [1e7], seconds: 3 })).toMatchObject({
    estimators: ['logistic-regression'],
    notes: [expect.stringContaining('cannot keep')],
  })
})

it('tries cheap estimators first, and leaves out slow ones', () => {
  const { estimators, skipped, maxFolds, maxTestRows } = budget([3000, 5, 300], { seconds: 6 })
  expect([estimators, maxFolds, maxTestRows]).toEqual([['gaussian-nb', 'logistic-regression'], 3, 1000])
  expect(skipped?.map(({ name }) => name)).toEqual(['hist-gradient-boosting', 'random-forest'])
})

it('leaves out a forest that exceeds the memory, also with few classes', () => {
  const { skipped } = budget([100, 5, 20], { refitRows: [300_000], memoryBytes: 1e9 })
  expect(skipped).toEqual([{ name: 'random-forest', reason: expect.stringContaining('too large for the memory') }])
})

it('refuses limits that no estimator can keep', () => {
  expect(() => budget([10, 100_000, 2], { seconds: 6 })).toThrow('100,000 columns and 2 classes cannot keep the time limit')
  expect(() => budget([10, 100_000, 2], { memoryBytes: 3e8 })).toThrow('does not fit')
})

it('warns if the model of one estimator may exceed the memory', () => {
  const target = Array.from({ length: 4000 }, (_, row) => `c${row % 2000}`)
  const train = fromArrays({ features: new Float32Array(4000), shape: [4000, 1], target })
  expect(largeModelNote('random-forest', train, 1e9)).toContain('may exceed the limit')
  expect(largeModelNote('logistic-regression', train, 1e9)).toBeUndefined()
})

it('only warns about the time of a named estimator', () => {
  const { estimators, notes } = budget([3000, 5, 300], { seconds: 1, estimators: ['svm'], areNamed: true })
  expect([estimators, notes]).toEqual([['svm'], [expect.stringContaining('cannot keep the time limit')]])
})
