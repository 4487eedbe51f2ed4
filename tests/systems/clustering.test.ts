/** K-means: central, and peer to peer, with who talks to whom. */
import { describe, expect, it } from 'vitest'
import { KMeans } from '../../dist/index.js'
import { runWhole, type WholeRun } from '../../dist/workloads/run.js'
import { overlay } from '../../dist/train/program/overlay.js'

const [peers, seed] = [12, 5]
const central = { system: 'km-lloyd', workers: 1, rows: 3000, seed } as const
const start = await runWhole('kmeans/blobs-small', { ...central, until: { steps: 1 }, systemOptions: { untilMaxSteps: true } })
const given = { extra: { initialCenters: Array.from(start.learned['centers']!.values) } }
const whole = await runWhole('kmeans/blobs-small', { ...central, ...given, systemOptions: { init: 'given' } })

function run(system: string, options = {}): Promise<WholeRun> {
  return runWhole('kmeans/blobs-small', { system, fabric: 'virtual', workers: peers, rows: 3000, seed, ...given, ...options })
}

/** Share of the rows that another run labels otherwise. */
function off({ ofRows }: WholeRun): number {
  const labels = whole.ofRows['labels']!
  return labels.filter((label, row) => label !== ofRows['labels']![row]).length / labels.length
}

/** Pairs of peers between which statistics went. */
function talked({ traffic }: WholeRun, least: number): Set<string> {
  return new Set(traffic.links.filter(({ bytes }) => bytes > least).map(({ from, to }) => `${Math.min(from, to)}-${Math.max(from, to)}`))
}
const links = new Set(
  overlay('scale-free', peers, seed).flatMap((each, peer) => each.map((to) => `${Math.min(peer, to)}-${Math.max(peer, to)}`)),
)

describe('km-lloyd', () => {
  it.each([1, 3])('ends with more clusters than different rows, on %i', async (workers) => {
    // Six rows of which five are different, and centres that leave one cluster empty again and again.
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

  it('is the central algorithm where everybody is a neighbour', async () => {
    expect(off(await run('km-lsp2p', { systemOptions: { links: 'full' } }))).toBe(0)
  })
})

describe('km-usp2p', () => {
  it('asks only peers that were drawn', async () => {
    const few = await run('km-usp2p', { systemOptions: { sample: 2 }, until: { steps: 2 } })
    const asked = few.traffic.links.filter(({ from, to, bytes }) => to === 0 && from !== 0 && bytes > 300)
    expect(asked.length).toBeGreaterThan(0)
    expect(asked.length).toBeLessThanOrEqual(4)
    expect(off(await run('km-usp2p'))).toBeLessThan(0.04)
  })
})

describe('km-wsn-consensus', () => {
  it('agrees on the centres of the central algorithm over links alone', async () => {
    const result = await run('km-wsn-consensus')
    expect(off(result)).toBeLessThan(0.002)
    expect([...talked(result, 1000)].filter((pair) => !links.has(pair))).toEqual([])
  })

  it('ends with more clusters than rows: every row is a centre', async () => {
    const result = await run('km-wsn-consensus', { extra: undefined, workers: 3, rows: 20, systemOptions: { k: 25 }, until: { steps: 3 } })
    expect(result.summary.finalMetric).toBeCloseTo(0, 6)
  })

  it('seeds itself, where nobody gives it centres', async () => {
    const result = await run('km-wsn-consensus', { extra: undefined, until: { steps: 30 } })
    expect(result.summary.finalMetric).toBeLessThan(1.6 * (whole.summary.finalMetric as number))
  })
})
