import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { drawNonEdges, filterPairs, Graph } from '../../data/graphs/graph.ts'
import { readEdges } from '../../data/graphs/read-edges.ts'
import { holdOutEdges, scoredPairs, trainingRows } from './link-rows.ts'
import { linksPlace } from '../../workflows/links/links-place.ts'
import { nearbyNodes } from './nearby-nodes.ts'
import { pairFeatures } from './pair-features.ts'
import { scoreLinks } from './score-links.ts'
import { usualRowRules } from '../../data/row-rules.ts'

it('the scores equal those of scikit-learn', () => {
  const { labels, scores, model } = JSON.parse(readFileSync('tests/golden/orders.json', 'utf8')).links
  const rows = { pairs: new Int32Array(2 * labels.length), labels: Int32Array.from(labels) }
  const { metrics } = scoreLinks(new Graph(1, new Int32Array()), ['a'], rows, Float64Array.from(scores))
  for (const { id, value } of metrics) expect(value).toBeCloseTo(model[id], 12)
})

it('describes a pair in the same way in both directions', () => {
  const graph = new Graph(5, Int32Array.of(0, 1, 1, 2, 1, 3, 3, 2))
  const known = [1, 1 / 2, 1 / 3, 1, 1 / Math.sqrt(6), 1, 2, 3, 2.5]
  const unknown = [0, 0, 0, 0, 0, 1, 1, 2, 3]
  expect(pairFeatures(graph, Int32Array.of(0, 2, 4, 0, 2, 0))).toEqual(Float32Array.from([...known, ...unknown, ...known], Math.log1p))
})

it('describes a pair with a hub, whose neighbours it does not mark', () => {
  const graph = new Graph(5003, Int32Array.from([...upTo(5000).flatMap((leaf) => [0, 3 + leaf]), 1, 3, 1, 2, 2, 4, 2, 5]))
  const [common, , , paths] = pairFeatures(graph, Int32Array.of(0, 1))
  expect([common, paths]).toEqual([Math.fround(Math.log1p(1)), Math.fround(Math.log1p(2))])
})

it('held-out edges reach no features, even if the file lists both directions', async () => {
  const random = rng(1)
  const pairs = upTo(300).map(() => [random.integer(60), random.integer(60)])
  const table = await readEdges([...pairs, ...pairs.map((pair) => pair.toReversed())])
  const whole = new Graph(table.vocabulary!.length, table.features.values as Int32Array)
  const { rest, hidden } = holdOutEdges(whole, 0.2, 1)
  expect(filterPairs(hidden, (a, b) => rest.has(a, b) || rest.has(b, a))).toHaveLength(0)
  const scored = scoredPairs(whole, hidden, 1).pairs
  expect(filterPairs(scored, (a, b) => whole.has(a, b))).toEqual(hidden)
  const { train, test } = linksPlace(table, {}).divide(usualRowRules)
  expect(train.hash).toBe(trainingRows('edges', rest, 1).hash)
  expect(test!.features.values).toEqual(pairFeatures(rest, scored))
})

it('pairs only nodes of different sides, if the graph has two', () => {
  const graph = new Graph(4, Int32Array.of(0, 2, 1, 2, 1, 3))
  expect([...drawNonEdges(graph, 2, rng(1))]).toEqual([0, 3, 0, 3])
  expect(nearbyNodes(graph, 0, true)).toEqual([3])
})

it('refuses a complete graph', async () => {
  const table = await readEdges(upTo(100).map((at) => [at % 10, Math.floor(at / 10)]))
  expect(() => linksPlace(table, {})).toThrow('almost all nodes are linked')
})
