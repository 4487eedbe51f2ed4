/** K-means, central and peer to peer, and which peers communicate. */
import { describe, expect, it } from 'vitest'
import { data, fit as fitSystem, KMeans } from '../../../dist/index.js'
import { runWhole, type WholeRun } from '../../../dist/experiments/workloads/run.js'
import { overlay } from '../../../dist/engine/program/overlay.js'

const [peers, seed] = [12, 5]
const central = { system: 'km-lloyd', workers: 1, rows: 3000, seed } as const
const start = await runWhole('kmeans/blobs-small', { ...central, until: { steps: 1 }, systemOptions: { untilMaxSteps: true } })
const given = { input: { initialCenters: Array.from(start.learned['centers']!.values) } }
const whole = await runWhole('kmeans/blobs-small', { ...central, ...given, systemOptions: { init: 'given' } })

function run(system: string, options = {}): Promise<WholeRun> {
  return runWhole('kmeans/blobs-small', { system, fabric: 'virtual', workers: peers, rows: 3000, seed, ...given, ...options })
}

/** The fraction of rows whose label differs from that of the central run. */
function off({ ofRows }: WholeRun): number {
  const labels = whole.ofRows['labels']!
  return labels.filter((label, row) => label !== ofRows['labels']![row]).length / labels.length
}

/** The pairs of peers that exchanged more than `least` bytes. */
function talked({ traffic }: WholeRun, least: number): Set<string> {
  return new Set(traffic.links.filter(({ bytes }) => bytes > least).map(({ from, to }) => `${Math.min(from, to)}-${Math.max(from, to)}`))
}
const links = new Set(
  overlay('scale-free', peers, seed).flatMap((each, peer) => each.map((to) => `${Math.min(peer, to)}-${Math.max(peer, to)}`)),
)

describe('km-lloyd', () => {
  it.each([1, 3])('terminates with more clusters than distinct rows, on %i workers', async (workers) => {
    // Five of the six rows are distinct, and these centres repeatedly leave one cluster empty.
    const values = Float32Array.of(100, 100, 100, 102, 106, 100, 107, 101, 107, 101, 108, 100)
    const init = Float32Array.of(98, 104, 103, 100, 109, 102, 110, 100, 111, 100, 112, 100)
    const found = await new KMeans({ k: 6, init, maxIterations: 100 }).fit({ values, rows: 6 }, undefined, { fabric: 'virtual', workers })
    expect(found.inertia_).toBe(0)
    expect(found.nIter_).toBeLessThan(20)
    expect([...found.labels_]).toEqual([5, 0, 4, 2, 2, 3])
  })
})

describe('km-lsp2p', () => {
  it('labels nearly all rows as the central algorithm does, and sends statistics to neighbours only', async () => {
    const result = await run('km-lsp2p')
    expect(off(result)).toBeLessThan(0.06)
    expect([...talked(result, 1000)].filter((pair) => !links.has(pair))).toEqual([])
  })

  it('equals the central algorithm if all peers are neighbours', async () => {
    expect(off(await run('km-lsp2p', { systemOptions: { links: 'full' } }))).toBe(0)
  })
})

describe('km-usp2p', () => {
  it('queries only the sampled peers', async () => {
    const few = await run('km-usp2p', { systemOptions: { sample: 2 }, until: { steps: 2 } })
    const asked = few.traffic.links.filter(({ from, to, bytes }) => to === 0 && from !== 0 && bytes > 300)
    expect(asked.length).toBeGreaterThan(0)
    expect(asked.length).toBeLessThanOrEqual(4)
    expect(off(await run('km-usp2p'))).toBeLessThan(0.04)
  })
})

describe('km-wsn-consensus', () => {
  it('converges to the central centres, using only the links of the graph', async () => {
    const result = await run('km-wsn-consensus')
    expect(off(result)).toBeLessThan(0.002)
    expect([...talked(result, 1000)].filter((pair) => !links.has(pair))).toEqual([])
  })

  it('takes no further step after a loss in its last one', async () => {
    const small = { workers: 2, rows: 100, systemOptions: { tolerance: 1e9 }, restarts: 1, train: { checkpointEverySeconds: 1e-9 } }
    for (let afterOperations = 1, wasLost = true; wasLost; afterOperations++) {
      const { summary } = await run('km-wsn-consensus', { ...small, faults: [{ rank: 1, kind: 'crash', afterOperations }] })
      expect(summary.steps).toBe(1)
      wasLost = summary.restarts?.length === 1
    }
  })

  it('makes every row a centre if there are more clusters than rows', async () => {
    const result = await run('km-wsn-consensus', { input: undefined, workers: 3, rows: 20, systemOptions: { k: 25 }, until: { steps: 3 } })
    expect(result.summary.finalMetric).toBeCloseTo(0, 6)
  })

  it('chooses its own initial centres if none are given', async () => {
    const result = await run('km-wsn-consensus', { input: undefined, until: { steps: 3 } })
    expect(result.summary.finalMetric).toBeLessThan(1.6 * (whole.summary.finalMetric as number))
  })
})

it('km-minibatch gives each row of bytes its nearest centre', async () => {
  const [rows, width] = [203, 37]
  const features = Uint8Array.from({ length: rows * width }, (_, at) => (at * at) % 251)
  const spec = { system: 'km-minibatch', fabric: 'virtual', workers: 3, maxSteps: 4, systemOptions: { k: 3, batchRows: 30 } } as const
  const { state, ofRows } = await fitSystem({ ...spec, data: data.fromArrays({ features, shape: [rows, width] }) })
  const centres = state['centers']!.values
  const distances = Array.from({ length: rows }, (_, row) => {
    const values = features.subarray(row * width, (row + 1) * width)
    return [0, 1, 2].map((centre) => values.reduce((sum, value, j) => sum + (value - centres[centre * width + j]!) ** 2, 0))
  })
  expect([...ofRows['labels']!]).toEqual(distances.map((each) => each.indexOf(Math.min(...each))))
  expect(state['inertia']!.values[0]! / distances.reduce((sum, each) => sum + Math.min(...each), 0)).toBeCloseTo(1, 6)
})
