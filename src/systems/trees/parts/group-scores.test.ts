import { expect, test } from 'vitest'
import { fc } from '../../../../tests/property.ts'
import { groupScores } from './group-scores.ts'
import { leafOf, type Tree, TreeBuilder } from './tree.ts'
import type { ValueKind } from './value-kind.ts'

const width = 3
const values = fc.constantFrom(-1, 0, 0.1, 1, 2, 7, 40, 127, 128, 254, 255, 1e300, Number.NEGATIVE_INFINITY, Number.NaN)
const categories = fc.option(fc.int32Array({ minLength: 8, maxLength: 8 }), { nil: undefined, freq: 2 })
const splits = fc.tuple(fc.nat(width - 1), fc.boolean(), values, categories, fc.nat())

function treeOf(
  some: readonly (readonly [number, boolean, number, Int32Array | undefined, number])[],
  outputs = 1,
  Kind: ValueKind = Float32Array,
): Tree {
  const nodes = new TreeBuilder(outputs, Kind)
  const open = [-1]
  for (const [feature, missingLeft, threshold, set, which] of some) {
    const children = nodes.split(feature, missingLeft, threshold, set)
    nodes.join(open.splice(which % open.length, 1, children, children + 1)[0], children / 2)
  }
  for (const [leaf, slot] of open.entries()) nodes.join(slot, nodes.leaf(...[1 / (leaf + 3), leaf].slice(0, outputs)))
  return nodes.tree()
}

function expectSameScores(trees: readonly Tree[], rows: readonly (readonly number[])[]): void {
  const prior = [0.3, -2]
  const { outputs } = trees[0]
  const scoreOf = (row: readonly number[], k: number): number =>
    trees
      .filter((_, t) => outputs === 2 || t % 2 === k)
      .reduce((sum, tree) => sum + tree.leaves[outputs * leafOf(tree, row, 0) + (k % outputs)], prior[k])
  const expected = rows.flatMap((row) => [scoreOf(row, 0), scoreOf(row, 1)])
  expect([...groupScores(trees, Float64Array.from(prior), rows.flat(), width)]).toEqual(expected)
}

test.each([
  [0, 1, Float32Array],
  [0, 2, Float64Array],
  [120, 2, Float32Array],
  [120, 1, Float64Array],
])('groups of rows get the scores of single rows, to the last bit (from %i splits, %i outputs)', async (minLength, outputs, Kind) => {
  const tree = fc.array(splits, { minLength, maxLength: minLength + 20, size: 'max' }).map((some) => treeOf(some, outputs, Kind))
  const trees = fc.array(tree, { minLength: 1, maxLength: 5 })
  const rows = fc.array(fc.tuple(values, values, values), { minLength: 1, maxLength: 150, size: 'max' })
  await fc.assert(fc.property(trees, rows, expectSameScores), { seed: 1, numRuns: 20 })
})

test('a chain of nodes can give each row of a group its own leaf', () => {
  const chain = treeOf(Array.from({ length: 300 }, (_, at) => [0, false, at, undefined, at]))
  expectSameScores(
    [chain],
    Array.from({ length: 128 }, (_, row) => [row, 0, 0]),
  )
})
