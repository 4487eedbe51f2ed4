import { expect, it } from 'vitest'
import { plainTreeKernels } from '../../../base/kernels/plain-trees.ts'
import { numBins } from '../../../base/kernels/trees.ts'
import { findSplit, unbounded } from './find-split.ts'

// One worker searches with the kernel where several search with counts, and they must grow the same tree.
it('finds the same split with and without counts if the hessian of a bin is rounded to 0', () => {
  const [histogram, counts] = [new Int32Array(2 * numBins), new Int32Array(2 * numBins)]
  histogram.set([0, 7, 10, 30, 10, -20])
  counts.set([5, 0, 5, 0, 5, 0])
  const columns = { used: Int32Array.of(3), alone: 1, owners: new Int32Array(numBins) }
  const leaf = { hessian: 20, gradient: 17, count: 15, slot: 0, bounds: unbounded }
  const limits = { l2: 0, leastHessian: 1, minRows: 2, stepUnit: 1, hessianUnit: 1, step: () => 0 }
  const find = (rows?: Int32Array) => findSplit(plainTreeKernels, histogram, columns, leaf, limits, { categories: new Map() }, rows)
  expect(find()).toMatchObject({ bin: 1, hessian: 10, gradient: 37 })
  expect(find(counts)).toEqual(find())
})
