/** `HoeffdingTreeClassifier` and `HalfSpaceTrees`. The expected values come from river, through tests/golden/tree_streams.py. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { afterAll, describe, expect, it } from 'vitest'
import { HalfSpaceTrees, HoeffdingTreeClassifier, loadEstimator } from '../../dist/estimators/index.js'
import { data, metrics } from '../../dist/index.js'
import { fixedPoint, HalfSpaceForest } from '../../src/systems/streams/parts/half-space-forest.ts'
import { awkwardTable, streamTable } from './stream-tables.ts'
import { withWarnings } from './with-warnings.ts'

interface Grown {
  readonly kind: string
  readonly rows: number
  readonly options: object
  readonly accuracy: number
  readonly leaves: number
  readonly probabilities: readonly number[]
}
const golden = JSON.parse(readFileSync(new URL('../golden/tree-streams.json', import.meta.url), 'utf8')) as {
  readonly equal: readonly Grown[]
  readonly close: readonly Grown[]
  readonly halfSpace: { readonly trees: readonly (readonly [number, number])[][]; readonly scores: readonly number[] }
}

const folder = mkdtempSync(join(tmpdir(), 'tutti-hoeffding-'))
afterAll(() => rmSync(folder, { recursive: true }))
const virtual = { fabric: 'virtual' } as const
const named = (cases: readonly Grown[]) => cases.map((each) => [`${each.kind} ${each.rows} ${JSON.stringify(each.options)}`, each] as const)
const apart = (a: ArrayLike<number>, b: ArrayLike<number>): number =>
  a.length === b.length ? Array.from(a).reduce((most, value, at) => Math.max(most, Math.abs(value - b[at]!)), 0) : Number.NaN
const learned = (options: object, { x, y }: ReturnType<typeof streamTable>) =>
  new HoeffdingTreeClassifier(options).partialFit(x, y, { classes: [...new Set(y)] })

describe('HoeffdingTreeClassifier', () => {
  it('warns once of extreme values, also in blocks of one row', async () => {
    const y = Array.from({ length: 60 }, (_, row) => row % 2)
    const x = y.map((label, row) => [label, row === 40 || row === 50 ? 1e6 : Math.sin(row)])
    const expected = [expect.stringContaining('column 1 has the extreme value 1000000 in row 41')]
    const tree = new HoeffdingTreeClassifier()
    const { warnings } = await withWarnings(async () => {
      for (const [row, values] of x.entries()) await tree.partialFit([values], [row % 2], { classes: [0, 1] })
    })
    expect(warnings).toEqual(expected)
    expect((await withWarnings(() => tree.fit(x, y, virtual))).warnings).toEqual(expected)
    expect((await withWarnings(() => tree.fit(x.slice(0, 40), y.slice(0, 40), virtual))).warnings).toEqual([])
  })

  const eager = { nominalAttributes: [3, 4], tau: 0.3, gracePeriod: 50 }
  const awkward = awkwardTable(4000)

  it.each(named(golden.equal))('grows the tree of river: %s', async (_, { kind, rows, options, leaves, probabilities }) => {
    const model = await learned(options, streamTable(kind, rows))
    expect(model.summary_.leaves).toBe(leaves)
    expect(apart(model.predictProba(streamTable(kind, 12).x), probabilities)).toBeLessThan(1e-9)
  })

  it.each(named(golden.close))('is as accurate as river: %s', async (_, { kind, rows, options, leaves, accuracy }) => {
    const { x, y } = streamTable(kind, rows)
    const model = await new HoeffdingTreeClassifier(options).fit(x, y, virtual)
    expect(model.run_.summary.finalMetric).toBeGreaterThan(accuracy - 0.005)
    expect(Math.abs(model.summary_.leaves / leaves - 1)).toBeLessThanOrEqual(0.2)
  })

  it('learns the same in blocks, also after save and load, as in one fit', async () => {
    const { x, y } = awkward
    const whole = await new HoeffdingTreeClassifier(eager).fit(x, y, virtual)
    const first = await new HoeffdingTreeClassifier(eager).partialFit(x.slice(0, 1), y.slice(0, 1), { classes: [0, 1, 2] })
    await first.partialFit(x.slice(1, 1777), y.slice(1, 1777))
    first.save(join(folder, 'tree.safetensors'))
    const loaded = loadEstimator(join(folder, 'tree.safetensors')) as HoeffdingTreeClassifier
    await loaded.partialFit(x.slice(1777), y.slice(1777))
    expect(whole.summary_.leaves).toBeGreaterThan(10)
    expect(loaded.toBytes()).toEqual(whole.toBytes())
  })

  it('sends missing values to the branch that they belong to', async () => {
    const { x } = streamTable('sea', 1000)
    const y = x.map(([a = 0]) => Number(a > 8))
    const rows = x.map(([a = 0, b = 0], row) => [y[row] === 1 && row % 2 === 0 ? Number.NaN : a, b])
    const model = await learned({ leafPrediction: 'mc' }, { x: rows, y })
    expect([...model.predict({ values: [Number.NaN, 5, 1, 5], rows: 2 })]).toEqual([1, 0])
  })

  it('stays within maxSize, and keeps the most promising leaves collecting', async () => {
    const table = streamTable('mixed', 20_000)
    const free = await learned(eager, table)
    const small = await learned({ ...eager, maxSize: 1 / 64 }, table)
    expect(free.summary_.bytes).toBeGreaterThan(2 ** 16)
    expect(small.summary_.bytes).toBeLessThanOrEqual(2 ** 14)
    expect(small.toBytes().length).toBeLessThan(2 ** 14 + 2000)
    expect(small.summary_.collectingLeaves).toBeLessThan(small.summary_.leaves / 2)
    expect(small.score(table.x, table.y)).toBeGreaterThan(0.82)
  })

  it.each([{}, { leafPrediction: 'mc' }, { leafPrediction: 'nb', binarySplit: true }])('predicts the same as ONNX: %j', async (options) => {
    const model = await learned({ ...eager, ...options }, awkward)
    const x = [...awkward.x.slice(1800, 2400), [1, 2, 3, 200, 7], [1, 2, 3, 999, -1]]
    const session = await InferenceSession.create(model.toOnnx())
    const found = await session.run({ x: new Tensor('float32', Float32Array.from(x.flat()), [x.length, 5]) })
    expect(apart(found['probabilities']!.data as Float32Array, model.predictProba(x))).toBeLessThan(1e-4)
  })

  it('treats text columns as categories', async () => {
    const colours = ['red', 'green', 'blue', 'grey']
    const rows = Array.from({ length: 400 }, (_, row) => ({ colour: colours[row % 4]!, size: row % 7, sold: row % 2 ? 'yes' : 'no' }))
    const table = data.fromRecords(rows, { target: 'sold' })
    const options = { leafPrediction: 'mc' } as const
    for (const model of [
      await new HoeffdingTreeClassifier(options).fit(table, virtual),
      await new HoeffdingTreeClassifier(options).partialFit(table),
    ]) {
      expect(model.summary_).toMatchObject({ leaves: 4, height: 2 })
      expect(model.score(table)).toBe(1)
    }
  })

  it('rejects invalid input with one line', async () => {
    const { x, y } = streamTable('sea', 20)
    const tree = (options = {}) => new HoeffdingTreeClassifier(options)
    expect(() => tree({ gracePeriod: 0 })).toThrow(/gracePeriod.*an integer of at least 1/)
    expect(() => tree({ splitCriterion: 'hellinger' })).toThrow(/info_gain, gini/)
    await expect(learned({ nominalAttributes: [0] }, { x, y })).rejects.toThrow('column 0 is not categorical')
    await expect(tree().partialFit(x, y, { classes: [0, 1], sampleWeight: y } as object)).rejects.toThrow('expected no sampleWeight')
    await expect(tree().fit(x, y, { ...virtual, sampleWeight: y })).rejects.toThrow('expected no sampleWeight')
    await expect(tree().fit(x, y, { system: 'ad-hst' })).rejects.toThrow('expected a system that learns hoeffding-tree')
    await expect(tree().fit(x, y, { ...virtual, system: 'st-vfdt', workers: 2 })).rejects.toThrow('too many workers — expected 1, got 2')
  })
})

describe('HalfSpaceTrees', () => {
  it('scores like river, if it has the same trees', () => {
    const forest = new HalfSpaceForest({ nTrees: 3, height: 4, windowSize: 50, variant: 'river', seed: 1, limits: [0, 16, 0, 16, 0, 16] })
    for (const [tree, nodes] of golden.halfSpace.trees.entries())
      for (const [at, [feature, threshold]] of nodes.entries()) {
        forest.nodes[4 * (32 * tree + at + 1)] = feature
        forest.nodes[4 * (32 * tree + at + 1) + 1] = fixedPoint(threshold)
      }
    const scores = new Float64Array(180)
    forest.walk(Float64Array.from(streamTable('sea', 180).x.flat()), 180, scores, true)
    forest.finishScores(scores, 180)
    expect(apart(scores.slice(50), golden.halfSpace.scores)).toBeLessThan(1e-9)
  })

  it('finds anomalies, and marks about the fraction `contamination`', async () => {
    const rows = await data.load('blobs-anomaly', { rows: 2000, testRows: 3000 })
    const { features, target, rows: count } = rows.test!
    const test = { values: features.values, rows: count }
    const model = await new HalfSpaceTrees({ contamination: 0.05 }).fit({ values: rows.features.values, rows: 2000 }, virtual)
    expect(metrics.rocAucScore(target!.values, model.anomalyScores(test))).toBeGreaterThan(0.97)
    expect(Math.abs(model.predict(test).filter((label) => label === -1).length / count - 0.05)).toBeLessThan(0.025)
  })

  it.each([{}, { variant: 'paper', limits: { 0: [0, 10], 1: [0, 10], 2: [0, 10] } }] as const)(
    'learns the same in blocks, also after save and load, as three workers in one fit: %j',
    async (options) => {
      const { x } = 'limits' in options ? streamTable('sea', 1100) : awkwardTable(1100)
      const whole = await new HalfSpaceTrees(options).fit(x, { ...virtual, workers: 3 })
      const first = await new HalfSpaceTrees(options).partialFit(x.slice(0, 100))
      expect(new Set(first.anomalyScores(x)).size).toBeGreaterThan(20)
      expect(new Set(first.predict(x))).toEqual(new Set([1]))
      await first.partialFit(x.slice(100, 611))
      first.save(join(folder, 'forest.safetensors'))
      const loaded = await (loadEstimator(join(folder, 'forest.safetensors')) as HalfSpaceTrees).partialFit(x.slice(611))
      expect(new Set(whole.anomalyScores(x)).size).toBeGreaterThan(100)
      expect(loaded.decisionFunction(x)).toEqual(whole.decisionFunction(x))
    },
  )

  it('rejects invalid input with one line', async () => {
    const { x } = streamTable('sea', 300)
    expect(() => new HalfSpaceTrees({ height: 21 })).toThrow(/height.*from 1 to 20/)
    expect(() => new HalfSpaceTrees({ limits: { 0: [1, 1] } })).toThrow(/limits.*\[lowest, highest\]/)
    await expect(new HalfSpaceTrees({ limits: { age: [0, 1] } }).fit(x)).rejects.toThrow('unknown column')
    const model = await new HalfSpaceTrees().partialFit(x)
    expect(() => model.toOnnx()).toThrow('cannot be written as ONNX')
  })
})
