/** The systems that grow trees on streams: what defines each of them, their bytes, and that workers and blocks do not change the result. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { data, type Dataset, fit as fitSystem, readRun } from '../../../dist/index.js'
import { awkwardTable, streamTable } from '../../estimators/stream-tables.ts'
import { bytesIn } from '../traffic.ts'

type Run = Awaited<ReturnType<typeof fitSystem>>

const folder = mkdtempSync(join(tmpdir(), 'tutti-tree-streams-'))
afterAll(() => rmSync(folder, { recursive: true }))

const datasetOf = ({ x, y }: ReturnType<typeof streamTable>): Dataset =>
  data.fromArrays({ features: x, target: y, classes: [...new Set(y)].map((_, number) => `class ${number}`) })
const awkward = datasetOf(awkwardTable(4000))
const sea = datasetOf(streamTable('sea', 1000))
const eager = { tau: 0.3, gracePeriod: 50 }

function run(system: string, workers: number, rows: Dataset, systemOptions = {}, more = {}): Promise<Run> {
  const input = rows === awkward ? { nominal: [3, 4] } : {}
  return fitSystem({ system, workers, data: rows, systemOptions, input, fabric: 'virtual', maxSteps: 8, ...more })
}

const nodesOf = ({ state }: Run): number => state['thresholds']!.values.length
const expectClose = (a: Run, b: Run): void => {
  for (const [name, { values }] of Object.entries(a.state)) {
    const other = b.state[name]!.values
    expect(values.length, name).toBe(other.length)
    const off = Array.from(values).reduce((most, value, at) => Math.max(most, Math.abs(value - other[at]!) / (1 + Math.abs(value))), 0)
    expect(off, name).toBeLessThan(1e-9)
  }
}

describe('st-vfdt', () => {
  it('splits at once if one column is clearly best, and between equal columns only when the bound is below tau', async () => {
    const { x } = streamTable('sea', 3400)
    const y = x.map(([a = 0]) => Number(a > 5))
    const nodesAfter = async (rows: number, columns: number[][]): Promise<number> =>
      nodesOf(await run('st-vfdt', 1, datasetOf({ x: columns.slice(0, rows), y: y.slice(0, rows) })))
    expect(await nodesAfter(200, x)).toBe(3)
    // ε < 0.05 from ln(10⁷) / (2·0.05²) = 3224 rows on, and the next attempt is at row 3400.
    const twins = x.map(([a = 0]) => [a, a])
    expect([await nodesAfter(3399, twins), await nodesAfter(3400, twins)]).toEqual([1, 3])
  })
})

describe('st-vht', () => {
  it.each([
    [3, eager],
    [7, { ...eager, leafPrediction: 'mc', blockRows: 333 }],
    [2, { ...eager, maxSize: 1 / 128 }],
  ])('learns the arrays of st-vfdt with %i workers: %j', async (workers, options) => {
    const one = await run('st-vfdt', 1, awkward, options)
    expect(nodesOf(one)).toBeGreaterThan(20)
    expect((await run('st-vht', workers, awkward, options)).state).toEqual(one.state)
  })

  it('sheds the rows that reach a leaf during its decision, wherever the blocks end', async () => {
    // The root never splits here. It learns from 200 rows and then sheds 100, so it learns 700 of 1000 rows.
    const { state } = await run('st-vht', 2, sea, { delay: 100, delta: 1e-300 })
    expect(state['tallies']!.values[1]).toBe(700)
    const options = { ...eager, delay: 30 }
    const cut = await run('st-vht', 3, awkward, { ...options, blockRows: 37 })
    expect(cut.state).toEqual((await run('st-vht', 1, awkward, options)).state)
  })

  it('learns from the buffered rows after the decision, and sheds those that do not fit', async () => {
    const never = { delta: 1e-300, leafPrediction: 'mc' }
    const rows = data.take(sea, 950)
    const { state } = await run('st-vht', 3, rows, { ...never, delay: 100, buffer: 100 })
    expect(state['statistics']).toEqual((await run('st-vfdt', 1, rows, never)).state['statistics'])
    // The attempts at the rows 200, 460 and 720 shed 60 rows each.
    expect((await run('st-vht', 2, rows, { ...never, delay: 100, buffer: 40 })).state['tallies']!.values[1]).toBe(950 - 3 * 60)
    await expect(run('st-vht', 2, rows, { buffer: 40 })).rejects.toThrow('buffer has no effect')
  })

  it('replays the buffer into the children of a split', async () => {
    const { x } = streamTable('sea', 350)
    const rows = datasetOf({ x, y: x.map(([a = 0]) => Number(a > 5)) })
    const buffered = await run('st-vht', 3, rows, { delay: 100, buffer: 100 })
    expect(nodesOf(buffered)).toBe(3)
    expect(buffered.state['statistics']).toEqual((await run('st-vfdt', 1, rows)).state['statistics'])
  })

  it.each([30, 170])('buffers the same with any workers and blocks, with a delay of %i', async (delay) => {
    const options = { ...eager, delay, buffer: 100 }
    const [cut, one] = [await run('st-vht', 7, awkward, { ...options, blockRows: 37 }), await run('st-vht', 1, awkward, options)]
    expect([cut.state, cut.summary.finalMetric]).toEqual([one.state, one.summary.finalMetric])
  })

  it('sends the bytes of its formula', async () => {
    const [p, K, rows, attempts] = [3, 2, 1000, 5]
    const record = await run('st-vht', p, sea, { delta: 1e-300 })
    const messages = record.traffic.links.reduce((sum, link) => sum + (link.phase === 'post' ? link.messages : 0), 0)
    // The shape is sent once. At the end, each worker sends the statistics of its one column.
    const once = 16 + (28 + 8 * K * 6)
    expect(bytesIn(record, 'post')).toBe((p - 1) * ((4 + 8 * K) * rows + (40 + 16 * K) * attempts + once) + 8 * messages)
    expect(bytesIn(record, 'sum')).toBe(0)
  })
})

describe('st-hht', () => {
  it('merges the statistics of all workers into those that one worker would have', async () => {
    const options = { delta: 1e-300, tau: 0, leafPrediction: 'mc' }
    const [many, one] = [await run('st-hht', 3, awkward, { ...options, exchangeRows: 300 }), await run('st-vfdt', 1, awkward, options)]
    expectClose({ ...many, state: { statistics: many.state['statistics']! } }, one)
  })

  it('grows the same tree with any workers and blocks', async () => {
    const options = { ...eager, exchangeRows: 110 }
    const one = await run('st-hht', 1, awkward, options)
    expect(nodesOf(one)).toBeGreaterThan(20)
    expectClose(await run('st-hht', 4, awkward, { ...options, blockRows: 77 }), one)
  })

  it('sends the bytes of its formula', async () => {
    const [p, d, pairs, exchanges] = [3, 3, 2, 4]
    const record = await run('st-hht', p, sea, { exchangeRows: 250, delta: 1e-300 })
    // The exchanges before the first row and for the result are empty.
    const changes = 2 * (p - 1) * (exchanges * (8 + 8 * (6 + 5 * d) * pairs) + 2 * 8)
    const predictions = 8 * Math.floor((sea.rows * (p - 1)) / p) + (sea.rows / 250) * (p - 1) * 8
    expect(bytesIn(record, 'post')).toBe(changes + predictions)
  })
})

describe('ad-hst', () => {
  const small = { nTrees: 7, height: 8, windowSize: 100 }

  it('compares each row with the last window, so a change of the normal rows does not mislead it', async () => {
    // The rows are near 0.2 and the anomalies near 0.8. Every 1000 rows, they change places.
    const { x } = streamTable('sea', 4000)
    const y = x.map((_, row) => Number(row % 50 === 49 && row % 1000 >= 200))
    const rows = x.map((values, row) => values.map((value) => value / 100 + ((y[row]! + Math.floor(row / 1000)) % 2 ? 0.8 : 0.2)))
    const { summary } = await run('ad-hst', 1, datasetOf({ x: rows, y }), { ...small, prepare: false })
    expect(summary.finalMetric).toBeGreaterThan(0.9)
  })

  it('learns the same with any workers and blocks, and sends the bytes of its formula', async () => {
    const many = await run('ad-hst', 3, sea, { ...small, blockRows: 77 })
    expect(many.state).toEqual((await run('ad-hst', 1, sea, small)).state)
    expect(bytesIn(many, 'sum')).toBe(8 * 2 * (3 - 1) * sea.rows)
    await expect(run('ad-hst', 8, sea, small)).rejects.toThrow('too many workers — expected at most one per tree, got 8')
  })
})

it.each([
  ['st-vht', { ...eager, delay: 400 }],
  ['st-vht', { ...eager, delay: 400, buffer: 300 }],
  ['st-hht', { ...eager, exchangeRows: 333 }],
  ['ad-hst', { height: 6, windowSize: 333 }],
])('%s resumes after a lost worker, with its unfinished work', async (system, options) => {
  const out = mkdtempSync(join(folder, system))
  const whole = await run(system, 2, awkward, options)
  const faults = [{ rank: 1, kind: 'crash', afterOperations: system === 'ad-hst' ? 14 : 40 }]
  await expect(run(system, 2, awkward, options, { out, faults, checkpointEverySeconds: 1e-9 })).rejects.toMatchObject({ code: 'PEER_LOST' })
  expect(readRun(out).summary.checkpoint).toBeDefined()
  expect((await run(system, 2, awkward, options, { out, resume: out })).state).toEqual(whole.state)
})
