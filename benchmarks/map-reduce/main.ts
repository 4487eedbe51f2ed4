import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data, type Dataset, fit } from 'tutti'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'

export const threads = 'two mpi processes'

/** The rows of the run that measures the memory of the processes themselves. */
const fewRows = 200

async function mnist(rows: number): Promise<Dataset> {
  const { features, target } = await data.load('mnist', { rows })
  return data.fromArrays({
    features: new Float32Array(features.values).map((value) => value / 255),
    shape: [rows, 784],
    target: target!.values,
  })
}

async function text(rows: number): Promise<Dataset> {
  const { features } = await data.load('shakespeare-text')
  return data.fromArrays({ features: new Uint8Array(Buffer.alloc(64 * rows, features.values as Uint8Array)), shape: [rows, 64] })
}

const blobs = (rows: number) => data.load('blobs', { rows, testRows: 0, dims: 500, classes: 2 })
const baskets = (rows: number) => data.load('quest', { rows, testRows: 0 })

const cases = [
  { system: 'rec-cosine-mr', title: 'MNIST', load: mnist, rows: 60_000, systemOptions: { jobs: 10 } },
  { system: 'boost-mr-grid', title: 'dense blobs', load: blobs, rows: 60_000, systemOptions: { rounds: 3 } },
  { system: 'svm-mrsmo', title: 'MNIST', load: mnist, rows: 60_000, systemOptions: { gamma: 0.02 } },
  { system: 'fab-mapreduce', title: 'Shakespeare', load: text, rows: 2_000_000, systemOptions: {} },
  { system: 'ar-pfp', title: 'MNIST', load: mnist, rows: 60_000, systemOptions: { minSupport: 0.7 } },
  { system: 'ar-pfp', title: 'sparse baskets', load: baskets, rows: 1_000_000, systemOptions: { minSupport: 0.01 } },
]

/** The size of the features, and the sum of the peak memory of both processes, in MB. */
async function measure({ system, load, systemOptions }: (typeof cases)[number], rows: number, { dir, signal }: BenchContext) {
  const dataset = await load(rows)
  const sparse = data.sparseOf(dataset.features)
  const arrays = sparse ? [sparse.starts, sparse.columns, sparse.values] : [dataset.features.values]
  const folder = mkdtempSync(join(tmpdir(), 'tutti-peaks-'))
  const { NODE_OPTIONS: flags = '' } = process.env
  Object.assign(process.env, { PEAKS_FOLDER: folder, NODE_OPTIONS: `${flags} --require "${join(dir, 'peak-at-exit.cjs')}"` })
  try {
    const { ranks } = await fit({ system, systemOptions, data: dataset, fabric: 'mpi', workers: 2 }, { signal })
    signal.throwIfAborted()
    const peakOf = (pid: number): number => 1024 * Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(join(folder, `${pid}`), 'utf8'))![1])
    return { size: megabytes(arrays.map(({ byteLength }) => byteLength)), peak: megabytes(ranks.map(({ pid }) => peakOf(pid))) }
  } finally {
    process.env['NODE_OPTIONS'] = flags
    rmSync(folder, { recursive: true, force: true })
  }
}

const megabytes = (bytes: readonly number[]): number => bytes.reduce((a, b) => a + b) / 1e6

/** Measures each case at three sizes, which separates its fixed memory from the memory per row. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  for (const each of cases) {
    const name = `${each.system}, ${each.title}`
    const kept = context.kept.filter((row) => row.case.startsWith(`${name}:`))
    if (kept.at(-1)?.case.endsWith('each further row')) {
      yield* kept
      continue
    }
    context.log(`map-reduce: ${name}`)
    const rows = context.quick ? each.rows / 20 : each.rows
    const few = await measure(each, fewRows, context)
    const [small, large] = [await measure(each, rows / 4, context), await measure(each, rows, context)]
    const perRow = (large.peak - small.peak) / (large.size - small.size)
    const row = (what: string, ours: number, unit: string): BenchRow => ({ case: `${name}: ${what}`, unit, ours, ...noBaseline })
    yield row('start', few.peak, 'MB')
    for (const { size, peak } of [small, large]) yield row(`${size.toFixed(0)} MB of rows`, (peak - few.peak) / size, 'copies')
    yield row('fixed', small.peak - few.peak - perRow * small.size, 'MB')
    yield row('each further row', perRow, 'copies')
  }
}

const noBaseline = { peer: null, peerName: '', ratio: null, spread: 0 }
