import { expect, test } from 'vitest'
import { fc } from '../../../../tests/property.ts'
import { numBins } from '../../../base/kernels/trees.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { cutFeature, layOutCutting, mostBins } from './bins.ts'
import { decodeTrees, encodeTree, leafOf, type Tree, TreeBuilder } from './tree.ts'

/** Random trees of any shape, in which each split replaces a leaf. */
const trees = fc
  .record({
    outputs: fc.integer({ min: 1, max: 4 }),
    splits: fc.array(fc.tuple(fc.nat(9), fc.boolean(), fc.integer({ min: -5, max: 5 }), fc.nat()), { maxLength: 12 }),
  })
  .map(({ outputs, splits }): Tree => {
    const nodes = new TreeBuilder(outputs)
    const open = [-1]
    for (const [feature, missingLeft, threshold, which] of splits) {
      const [slot] = open.splice(which % open.length, 1)
      const children = nodes.split(feature, missingLeft, threshold)
      nodes.join(slot, children / 2)
      open.push(children, children + 1)
    }
    for (const [leaf, slot] of open.entries()) nodes.join(slot, nodes.leaf(...Array.from({ length: outputs }, (_, k) => leaf + k / 8)))
    return nodes.tree()
  })

test('decodeTrees restores consecutive encoded trees', async () => {
  await fc.assert(
    fc.property(fc.array(trees, { maxLength: 4 }), (some) => {
      const bytes = some.map(encodeTree)
      for (const [i, { length }] of bytes.entries()) expect(length).toBe(12 + 16 * some[i].feature.length + 4 * some[i].leaves.length)
      expect(decodeTrees(Buffer.concat(bytes))).toEqual(some)
    }),
    { seed: 1 },
  )
})

test('a row goes left up to the threshold, and a missing value goes to the side that the node stores', () => {
  const nodes = new TreeBuilder(1)
  const first = nodes.split(1, true, 0.5)
  const second = nodes.split(0, false, 3)
  nodes.join(first, nodes.leaf(10))
  nodes.join(first + 1, second / 2)
  nodes.join(second, nodes.leaf(20))
  nodes.join(second + 1, nodes.leaf(30))
  const tree = nodes.tree()
  const answer = (...x: readonly number[]) => tree.leaves[leafOf(tree, x, 0)]
  expect([answer(9, 0.5), answer(9, Number.NaN), answer(3, 1), answer(4, 1), answer(Number.NaN, 1)]).toEqual([10, 10, 20, 30, 30])
})

test.each([Float32Array, Float64Array])('cuts separate few values, and make equal bins of many (%#)', async (Kind) => {
  const segment = Segment.create(2 ** 20, 'cuts')
  const memory = layOutCutting(10_000, (...of) => segment.allocate(...of))
  const value = fc.oneof(fc.integer({ min: -9, max: 9 }), fc.constant(Number.NaN), fc.float({ noNaN: true, noDefaultInfinity: true }))
  await fc.assert(
    fc.property(fc.array(value, { maxLength: 200 }), fc.integer({ min: 2, max: mostBins }), (values, maxBins) => {
      const table = new Kind(numBins)
      cutFeature(new Kind(values), 0, maxBins, { cuts: table }, memory)
      const cuts = table.filter((cut) => cut < Number.POSITIVE_INFINITY)
      const different = new Set(
        Float32Array.from(values)
          .filter((each) => !Number.isNaN(each))
          .map((each) => each + 0),
      )
      const bins = new Set([...different].map((each) => cuts.filter((cut) => cut < each).length))
      expect([...cuts]).toEqual([...new Set(cuts)].sort((a, b) => a - b))
      // No bin is empty, and there are as many bins as allowed.
      expect(bins.size).toBe(different.size === 0 ? 0 : cuts.length + 1)
      expect(bins.size).toBeLessThanOrEqual(maxBins)
      if (different.size <= maxBins) expect(bins.size).toBe(different.size)
    }),
    { seed: 2, numRuns: 300 },
  )
  const many = new Kind(numBins)
  const half = new Kind(10_000).map((_, i) => (i < 5000 ? 0 : i))
  cutFeature(half, 0, 101, { cuts: many }, memory)
  // Half of the rows share a value; the other hundred bins share the other half.
  expect(many.filter((cut) => cut < Number.POSITIVE_INFINITY)).toHaveLength(100)
})
