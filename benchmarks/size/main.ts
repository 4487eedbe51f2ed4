import { appendFileSync, copyFileSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { freemem, tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { data, readRun } from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { fabricRequirements } from '../../dist/fabric/index.js'
import { measure, type Usage } from './measure.ts'
import * as splitModel from './split-model.ts'

const columns = 20
const tinyRows = 1000
const MiB = 2 ** 20
const python = process.env['TUTTI_PYTHON'] ?? 'python3'
const install = 'pip install scikit-learn lightgbm pandas pyarrow'

/** Commands, and the libraries that they are compared with. */
const fit = (estimator: string, ...set: string[]) => [
  'fit',
  '--no-refit',
  '--estimator',
  estimator,
  ...set.flatMap((each) => ['--set', each]),
]
const models = {
  'logistic-regression': { args: fit('logistic-regression'), library: 'scikit-learn' },
  'hist-gradient-boosting': { args: fit('hist-gradient-boosting', 'max-iter=20', 'early-stopping=false'), library: 'LightGBM' },
} as const
const network = ['run', '--epochs', '1', '--global-batch-size', '1024', '--evaluate-every', '1000000']

const spreads = {
  'default workers': [],
  '2 threads': ['--workers', '2'],
  '2 processes': ['--workers', '2', '--fabric', 'mpi'],
} as const

interface Result extends Usage {
  readonly accuracy: number
  readonly trainSeconds?: number
  readonly announcedMiB?: number
}

interface Case {
  readonly title: string
  readonly peerName: string
  readonly units: readonly (keyof typeof units)[]
  readonly ours: () => Promise<Result>
  /** The baseline, or the reason why it cannot run. */
  readonly peer: (() => Promise<Result>) | string
  /** The same command on a tiny file, and the size of the real rows. */
  readonly idle?: { readonly run: () => Promise<Result>; readonly rowMiB: number }
}

const units = { cpuSeconds: 'CPU s', peakMiB: 'MiB', wallSeconds: 's in all', trainSeconds: 's of training' } as const

let peerVersions: Readonly<Record<string, string>> = {}
export const versions = () => peerVersions

/** Processor time and peak memory of whole commands on large files. `TUTTI_BENCH_CASES` is a pattern that selects cases. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  if (process.platform !== 'linux') throw new Error('size: needs Linux, because it reads the memory of processes from /proc')
  const folder = mkdtempSync(join(tmpdir(), 'tutti-size-'))
  const wanted = new RegExp(process.env['TUTTI_BENCH_CASES'] ?? '')
  try {
    for await (const each of cases(context, folder)) {
      const kept = context.kept.filter((row) => row.case === each.title)
      if (kept.length > 0) yield* kept
      else if (wanted.test(each.title)) yield* await compare(each, context)
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  if (wanted.test('split transformer')) yield* splitModel.run(context)
}

async function* cases(context: BenchContext, folder: string): AsyncGenerator<Case> {
  const rows = context.quick ? 250_000 : 5_000_000
  const [csv, tiny, parquet, out] = [join(folder, 'all.csv'), join(folder, 'tiny.csv'), join(folder, 'all.parquet'), join(folder, 'run')]
  context.log(`size: writing ${rows.toLocaleString('en')} rows to ${folder}`)
  await writeCsv(csv, rows)
  await writeCsv(tiny, tinyRows)
  const script = join(context.dir, 'peers', 'fit.py')
  const converted = await measure(python, [script, 'parquet', csv, parquet]).catch(() =>
    context.log(`size: for Parquet and the comparisons, ${install}`),
  )
  if (converted) peerVersions = JSON.parse(converted.stdout)
  const { mpiProblem } = await fabricRequirements()
  if (mpiProblem !== undefined) context.log(`size: cases with processes are left out: ${mpiProblem}`)

  const tutti = (path: string, count: number, args: readonly string[]) => async (): Promise<Result> => {
    const main = join(context.dir, '..', '..', 'dist', 'cli', 'main.js')
    const usage = await measure(process.execPath, [main, ...args, '--data', path, '--target', 'y', '--out', out, '--force', '--json'])
    const { config, summary } = readRun(out)
    if (config.rows < 0.79 * count) throw new Error(`size: rows of ${path} are missing — expected 80 % of ${count}, got ${config.rows}`)
    const { accuracy = summary.finalMetric } = JSON.parse(usage.stdout)
    return { ...usage, accuracy, trainSeconds: summary.trainSeconds, announcedMiB: config.preflight.memoryBytes / MiB }
  }
  const besideLibrary = (model: keyof typeof models, name: string, path: string, count: number, spread: keyof typeof spreads): Case[] => {
    const args = [...models[model].args, ...spreads[spread]]
    const rowMiB = (count * columns * 4) / MiB
    const library = async (): Promise<Result> => {
      const usage = await measure(python, [script, model, path, spread === 'default workers' ? '1' : '2'])
      return { ...usage, ...JSON.parse(usage.stdout) }
    }
    const peer = !converted ? install : 6 * rowMiB * MiB > freemem() ? 'the other library would not fit into memory' : library
    const title = `${model}, ${count / 1e6}M rows, ${name}, ${spread}`
    const made: Case = {
      title,
      peerName: models[model].library,
      units: ['cpuSeconds', 'peakMiB'],
      ours: tutti(path, count, args),
      peer,
      idle: { run: tutti(tiny, tinyRows, args), rowMiB },
    }
    return spread === '2 processes' && mpiProblem !== undefined ? [] : [made]
  }

  for (const model of Object.keys(models) as (keyof typeof models)[])
    for (const [name, path] of Object.entries({ CSV: csv, ...(converted && { Parquet: parquet }) }))
      for (const spread of Object.keys(spreads) as (keyof typeof spreads)[]) yield* besideLibrary(model, name, path, rows, spread)
  const fifth = join(folder, 'fifth.csv')
  await writeCsv(fifth, rows / 5)
  yield* besideLibrary('logistic-regression', 'CSV', fifth, rows / 5, '2 processes')
  yield* besideLibrary('logistic-regression', '12 parts', repeated(converted ? parquet : csv, 12), 12 * rows, '2 processes')

  const copies = context.quick ? 12 : 2
  const large = repeated(csv, copies)
  // Node itself needs most of this, so the limit cannot shrink with the file.
  const limitMB = 350
  const sizeMB = Math.round((copies * statSync(csv).size) / 1e6)
  for (const [name, args] of Object.entries({ 'logistic-regression': models['logistic-regression'].args, network }))
    yield {
      title: `${name}, ${sizeMB} MB of CSV, --memory ${limitMB}MB`,
      peerName: 'tutti in memory',
      units: ['trainSeconds', 'wallSeconds', 'peakMiB'],
      ours: tutti(large, copies * rows, [...args, '--memory', `${limitMB}MB`]),
      peer: tutti(large, copies * rows, args),
    }
}

/** Runs both sides in turn. No round is discarded, because every round starts new processes. */
async function compare({ title, peerName, ours, peer, idle, units: shown }: Case, context: BenchContext): Promise<BenchRow[]> {
  context.log(`size: ${title}`)
  const own: Result[] = []
  const other: Result[] = []
  for (let round = 0; round < (context.rounds ?? 1); round++) {
    own.push(await ours())
    if (typeof peer !== 'string') other.push(await peer())
  }
  const of = (results: readonly Result[], key: Exclude<keyof Result, 'stdout'>): number => median(results.map((result) => result[key]!))
  const idleMiB = (await idle?.run())?.peakMiB ?? 0
  const copies = idle ? `${idleMiB.toFixed(0)} idle + ${((of(own, 'peakMiB') - idleMiB) / idle.rowMiB).toFixed(2)} × rows; ` : ''
  const ofMemory = `${copies}${of(own, 'announcedMiB').toFixed(0)} announced`
  const ofTime = `accuracy ${of(own, 'accuracy').toFixed(4)}${typeof peer === 'string' ? `; ${peer}` : ` and ${of(other, 'accuracy').toFixed(4)}`}`
  return shown.map((key) => {
    const ratios = other.map((result, round) => result[key]! / own[round]![key]!)
    const compared =
      other.length > 0
        ? { peer: of(other, key), ratio: median(ratios), spread: relativeSpread(ratios) }
        : { peer: null, ratio: null, spread: 0 }
    return { case: title, unit: units[key], ours: of(own, key), peerName, ...compared, note: key === 'peakMiB' ? ofMemory : ofTime }
  })
}

/** Writes Breiman's twonorm problem with four decimals. */
async function writeCsv(path: string, rows: number): Promise<void> {
  writeFileSync(path, `${Array.from({ length: columns }, (_, at) => `x${at}`).join(',')},y\n`)
  for (const { features, target, rows: count } of data.blocks(await data.load('twonorm', { rows, testRows: 0 }), { rows: 10_000 })) {
    const text = Buffer.alloc(count * (8 * columns + 2))
    let length = 0
    for (let at = 0; at < count * columns; at++) {
      length = writeNumber(features.values[at]!, text, length)
      if ((at + 1) % columns === 0) length += text.write(`${target!.values[Math.floor(at / columns)]}\n`, length)
    }
    appendFileSync(path, text.subarray(0, length))
  }
}

const [minus, point, comma, zero] = Buffer.from('-.,0')

/** Writes a number between −10 and 10, and a comma. Returns the position after them. `toFixed` would take longer than the benchmark. */
function writeNumber(value: number, text: Buffer, start: number): number {
  let at = start
  if (value < 0) text[at++] = minus!
  const digits = Math.round(Math.abs(value) * 10_000)
  for (let unit = 10_000; unit >= 1; unit /= 10) {
    text[at++] = zero! + (((digits / unit) | 0) % 10)
    if (unit === 10_000) text[at++] = point!
  }
  text[at++] = comma!
  return at
}

/** A folder whose parts are all copies of one file. Links would count as one part. */
function repeated(path: string, count: number): string {
  const folder = mkdtempSync(`${path}-parts-`)
  for (let part = 0; part < count; part++) copyFileSync(path, join(folder, `part-${part}${extname(path)}`))
  return folder
}
