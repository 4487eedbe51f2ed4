import { expect, it } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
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
