/** The processes of a system on MapReduce load no rows in advance, and learn the same as one worker that has all rows. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { data, fit as runSystem } from '../../../dist/index.js'
import { rng } from '../../../src/base/rng.ts'
import { hasMpi } from '../../contracts/built.ts'
import { useOwnProcesses } from '../../own-processes.ts'

const size = { rows: 1200, testRows: 0 }
const [waves, profiles] = [await data.load('waveform-21', size), await data.load('profiles', size)]
// Timestamps need float64, and an origin that all splits share.
const features = Float64Array.from(waves.features.values, (value) => 1.7e9 + value)
const far = data.fromArrays({ features, shape: waves.features.shape, target: waves.target!.values })
const sampleWeight = Array.from({ length: size.rows }, (_, row) => row % 3)
const bytes = new TextEncoder().encode(`one two ${'long'.repeat(900)} two   `.repeat(3))
const text = data.fromArrays({ features: bytes, shape: [bytes.length / 15, 15] })

const specs = [
  { system: 'fab-mapreduce', data: text },
  { system: 'ar-pfp', data: await data.load('quest', size), systemOptions: { minSupport: 0.01 } },
  { system: 'rec-cosine-mr', data: profiles, systemOptions: { jobs: 100 } },
  { system: 'boost-mr-grid', data: far, sampleWeight, systemOptions: { rounds: 4 } },
  { system: 'svm-mrsmo', data: far, sampleWeight },
  { system: 'svm-mrsmo', data: countRows(300, 0.2) },
]
const alone = { fabric: 'virtual', workers: 1 } as const

it.runIf(hasMpi()).each(specs)('$system reads its splits on mpi', async (spec) => {
  const spread = { ...spec, fabric: 'mpi', workers: 2 } as const
  expect((await runSystem(spread)).state).toEqual((await runSystem({ ...spec, ...alone })).state)
})

it.each(specs)('$system learns the same with backups and a worker that hangs', async (spec) => {
  const faults = [{ rank: 1, kind: 'hang', afterOperations: 2 }] as const
  const run = await runSystem({
    ...spec,
    ...alone,
    workers: 3,
    faults,
    timeoutMs: 1e6,
    systemOptions: { ...spec.systemOptions, backups: true },
  })
  expect(run.state).toEqual((await runSystem({ ...spec, ...alone })).state)
  expect(run.summary.trainSeconds, 'simulated seconds').toBeLessThan(500)
  expect(run.summary.backupTasks).toBeGreaterThan(0)
})

it('counts a word that spans many rows and splits', async () => {
  expect((await runSystem({ ...specs[0]!, ...alone })).state['counts']!.values).toEqual(Float64Array.of(6, 3, 3))
})

it.each([waves, profiles])('boost-mr-grid learns the same if the workers divide the terms of $name, and one is lost', async (rows) => {
  const spec = { ...alone, system: 'boost-mr-grid', data: rows, maxSteps: 3 }
  // With one job for all categories, the worker would end before this fault.
  const faults = [{ rank: 2, kind: 'crash', afterOperations: 60 }] as const
  const run = await runSystem({ ...spec, workers: 4, faults, systemOptions: { rounds: 8, parallel: 'terms' } })
  expect(run.ranks[2]!.error).toBeDefined()
  expect(run.state).toEqual((await runSystem({ ...spec, systemOptions: { rounds: 8 } })).state)
})

it('svm-mrsmo draws other splits with sameSplits, which are as good', async () => {
  const learn = (sameSplits: boolean) => runSystem({ ...alone, system: 'svm-mrsmo', data: waves, systemOptions: { sameSplits } })
  const [same, own] = [await learn(true), await learn(false)]
  expect(same.state).not.toEqual(own.state)
  expect(same.summary.finalMetric! / own.summary.finalMetric!).toBeCloseTo(1, 1)
})

/** Rows of 1,000 counts, of which a `share` is not 0. The first counts depend on the class. */
function countRows(rows: number, share: number) {
  const random = rng(1, 0)
  const target = Int32Array.from({ length: rows }, (_, row) => row % 2)
  const counts = new Float32Array(rows * 1000)
  // The counts repeat, because drawing millions takes seconds. The period is a prime, so all rows differ.
  const period = Math.min(counts.length, 300_007)
  for (let at = 0; at < period; at++) counts[at] = Math.max(0, Math.ceil(8 * (1 - random.uniform() / share)))
  for (let at = period; at < counts.length; at += period) counts.copyWithin(at, 0, period)
  for (const [row, label] of target.entries()) counts.fill(20, 1000 * row + 4 * label, 1000 * row + 4 * label + 4)
  return data.fromArrays({ features: counts, shape: [rows, 1000], target })
}

/** Repeats a page of the manual. */
function textRows(rows: number) {
  const page = readFileSync(new URL('../../../docs/architecture.md', import.meta.url), 'utf8').replace(/[^ -~]/g, ' ')
  return data.fromArrays({ features: new Uint8Array(Buffer.alloc(4000 * rows, page)), shape: [rows, 4000] })
}

it.runIf(hasMpi()).each([
  { system: 'fab-mapreduce', rowsOf: textRows, share: 1, systemOptions: {} },
  { system: 'ar-pfp', rowsOf: countRows, share: 0.2, systemOptions: { minSupport: 0.3 } },
  { system: 'rec-cosine-mr', rowsOf: countRows, share: 0.2, systemOptions: { jobs: 10 } },
  // Both processes map. With these options, they together hold one index, or a quarter of the rows.
  { system: 'boost-mr-grid', rowsOf: countRows, share: 0.8, systemOptions: { rounds: 1, parallel: 'terms' } },
  { system: 'svm-mrsmo', rowsOf: countRows, share: 0.2, systemOptions: { kernel: 'linear', splits: 8 } },
])('two processes of $system hold less than 1.5 copies of the rows', async ({ rowsOf, share, ...spec }) => {
  using _ = useOwnProcesses()
  const bytesFor = async (rows: number) => {
    const { ranks } = await runSystem({ ...spec, data: rowsOf(rows, share), fabric: 'mpi', workers: 2 })
    return ranks[0]!.peakRssBytes + ranks[1]!.peakRssBytes
  }
  const copies = ((await bytesFor(15_100)) - (await bytesFor(100))) / (15_000 * 4000)
  expect(copies).toBeLessThan(1.5)
})
