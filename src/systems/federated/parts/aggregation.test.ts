import { expect, it } from 'vitest'
import { OrderedTotal } from './aggregation.ts'

it('adds each update as soon as those of all earlier clients are added', () => {
  const updates = [1e30, 1, -1e30, 2].map((value) => ({ change: Float32Array.of(value), weight: 1, loss: 0 }))
  const total = new OrderedTotal(1)
  const added = [0, 2, 1, 3].map((number) => {
    total.add(number, updates[number])
    return total.numAdded
  })
  expect(added).toEqual([1, 1, 3, 4])
  // The order of arrival would give 3.
  expect([total.change[0], total.weight]).toEqual([2, 4])
})
