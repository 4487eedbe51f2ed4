import { expect, test } from 'vitest'
import { fc } from '../../../../tests/property.ts'
import { lookupTree } from '../resilient.ts'
import { SortedColumns, treeOfStump } from './stumps.ts'
import { leafOf } from './tree.ts'

const d = 3
const point = fc.array(fc.constantFrom(0, 0, -2, -0.1, 0.1, 1, 1 + 2 ** -23, Number.NaN), { minLength: d, maxLength: d })

test('the best stump has the least error of all thresholds, with zeros, negative and missing values', async () => {
  const row = fc.record({ values: point, label: fc.nat(1), weight: fc.integer({ min: 1, max: 9 }) })
  await fc.assert(
    fc.property(fc.array(row, { minLength: 1, maxLength: 12 }), (rows) => {
      const features = Float32Array.from(rows.flatMap(({ values }) => values))
      const [targets, weights] = [Int32Array.from(rows, ({ label }) => label), Float64Array.from(rows, ({ weight }) => weight)]
      const weightOf = (isCounted: (row: number) => boolean): number => weights.reduce((sum, w, at) => sum + (isCounted(at) ? w : 0), 0)
      let least = Math.min(...[0, 1].map((label) => weightOf((at) => targets[at] !== label)))
      for (const [cell, threshold] of features.entries())
        for (const left of [0, 1])
          least = Math.min(
            least,
            weightOf((at) => (features[at * d + (cell % d)] <= threshold ? left : 1 - left) !== targets[at]),
          )

      const index = new SortedColumns({ rows: rows.length, width: d, features, scale: 1, shift: 0 }, Float32Array)
      const stump = index.bestStump(weights, targets)
      const part = (start: number, end: number) => ({
        rows: end - start,
        width: d,
        features: features.subarray(start * d),
        scale: 1,
        shift: 0,
      })
      const inBlocks = { rows: rows.length, width: d, blocks: () => [part(0, rows.length)], row: (at: number) => part(at, at + 1) }
      expect(new SortedColumns(inBlocks, Float32Array).bestStump(weights, targets)).toEqual(stump)
      const predicted = index.classesOf(stump, new Int32Array(rows.length))
      const tree = treeOfStump(stump, [[0], [1]], Float32Array)
      expect(predicted).toEqual(targets.map((_, at) => tree.leaves[leafOf(tree, features, at * d)]))
      expect(weightOf((at) => predicted[at] !== targets[at])).toBe(least)
      expect(stump.error).toBeCloseTo(least / weightOf(() => true), 12)
    }),
    { seed: 1, numRuns: 400 },
  )
})

test.each([Float32Array, Float64Array])('only equal rows reach the leaf of a point in a lookup tree: %o', async (Kind) => {
  await fc.assert(
    fc.property(fc.array(point, { minLength: 1, maxLength: 8 }), fc.array(point, { maxLength: 30 }), (points, others) => {
      const tree = lookupTree(new Kind(points.flat()), d, [0])
      for (const own of points)
        for (const other of [...points, ...others, own.with(0, 1), own.with(d - 1, 1 + 2 ** -23)])
          expect(leafOf(tree, own, 0) === leafOf(tree, other, 0)).toBe(String(own) === String(other))
    }),
    { seed: 1, numRuns: 50 },
  )
})
