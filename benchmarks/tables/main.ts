import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { data, type Dataset, holdOut } from 'tutti'
import { type BenchContext, type BenchRow, mean, PythonPeer, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { translation } from './translation.ts'
import { widthOf } from '../../src/data/sparse.ts'

/** A file. `values` is the column of a regression target that is not the last column. */
interface Table {
  readonly file: string
  readonly values?: number
}

const small = ['iris', 'wine', 'sonar', 'ionosphere', 'banknote_authentication', 'winequality-red', 'winequality-white', 'abalone']
const tables: readonly Table[] = [
  ...small.map((name) => ({ file: `uci-small/${name}.csv` })),
  { file: 'uci-small/breast-cancer-wisconsin.data' },
  { file: 'uci-small/housing.data' },
  { file: 'yearpredictionmsd-subset/millionsong.txt.gz', values: 0 },
  { file: 'pendigits/pendigits.tra.gz' },
  { file: 'covtype-15120/covtype-15120.data.gz' },
  { file: 'a9a/a9a.gz' },
  { file: 'adult/adult-train.csv.gz' },
  { file: 'bank-marketing/bank-full.csv.gz' },
]

/** Files to measure instead of `tables`. */
const others = process.env['TUTTI_BENCH_TABLES']?.split(delimiter).map((file): Table => ({ file }))
const roots = ['.', ...(process.env['TUTTI_DATA']?.split(delimiter) ?? []), 'data', '../shared/data']
/** Tables up to this size get three seeds, because their few test rows give noisy scores. */
const fewRows = 2000
const peerName = 'HistGradientBoosting'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = '1 each'

/** The test score of `tutti run --data` without options, next to gradient boosting on the same rows. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  if (process.env['TUTTI_BENCH_CASES'] === 'translation') return yield await translation(context)
  const rows: BenchRow[] = []
  for (const table of others ?? tables) {
    const row = context.kept.find((kept) => kept.case === basename(table.file)) ?? (await measure(context, table))
    rows.push(row)
    yield row
  }
  const [ours, peer] = [mean(rows.map((row) => row.ours)), mean(rows.map((row) => row.peer ?? Number.NaN))]
  const note = `${(100 * (ours - peer)).toFixed(2)} points`
  yield { case: `mean of ${rows.length} tables`, unit: 'score', ours, peer, peerName, ratio: ours / peer, spread: 0, note }
}

async function measure(context: BenchContext, { file, values }: Table): Promise<BenchRow> {
  context.log(`tables: ${file}`)
  const path = roots.map((root) => join(root, file)).find((each) => existsSync(each)) ?? file
  const all = await data.readFile(path, values === undefined ? {} : { target: values, task: 'regression' })
  const flags = values === undefined ? [] : ['--target', String(values), '--task', 'values']
  const folder = mkdtempSync(join(tmpdir(), 'tutti-tables-'))
  const results: { readonly ours: number; readonly peer: number; readonly seconds: number }[] = []
  try {
    for (const seed of context.quick || all.rows > fewRows ? [1] : [1, 2, 3]) {
      // `tutti run` holds out the same rows.
      const { train: fit, test = fit } = holdOut(all, { seed })
      const peer = await boosting(context, fit, test, seed, join(folder, 'rows.json'))
      const command = ['run', '--data', path, ...flags, '--seed', String(seed), '--out', join(folder, `run-${seed}`), '--json']
      const main = join(context.dir, '../../dist/cli/main.js')
      const { stdout } = await promisify(execFile)(process.execPath, [main, ...command], { signal: context.signal })
      const { finalMetric, cpuSeconds, rows } = JSON.parse(stdout) as { finalMetric: number; cpuSeconds: number; rows: number }
      if (rows !== fit.rows) throw new Error(`tables: ${file} was split differently — expected ${fit.rows} training rows, got ${rows}`)
      results.push({ ours: all.classes ? finalMetric : 1 - finalMetric ** 2 / varianceOf(test), peer, seconds: cpuSeconds })
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  const [ours, peer, seconds] = (['ours', 'peer', 'seconds'] as const).map((name) => mean(results.map((result) => result[name])))
  return {
    case: basename(file),
    unit: all.classes ? 'accuracy' : 'R²',
    ours: ours!,
    peer: peer!,
    peerName,
    ratio: ours! / peer!,
    spread: relativeSpread(results.map((result) => result.ours / result.peer)),
    note: `${all.rows} rows, ${seconds!.toFixed(1)} s of processor time`,
  }
}

/** The test score of scikit-learn, which gets categories as such, and missing values unfilled. */
async function boosting({ dir, signal }: BenchContext, fit: Dataset, test: Dataset, seed: number, path: string): Promise<number> {
  const categories = (fit.categories ?? []).flatMap((texts, column) => (texts ? [column] : []))
  writeFileSync(path, JSON.stringify({ fit: plain(fit), test: plain(test), categories, seed, hasClasses: fit.classes !== undefined }))
  const install = 'pip install scikit-learn==1.9.1'
  const started = await PythonPeer.start({ script: join(dir, 'peers/boosting.py'), args: [path], install, signal })
  if ('missing' in started) throw new Error(`tables: ${started.missing}`)
  await using peer = started
  seen = peer.versions
  return Number((await peer.round(1))['score'])
}

function plain(rows: Dataset): { readonly x: number[]; readonly y: number[] } {
  const y = Array.from(rows.target!.values)
  const sparse = data.sparseOf(rows.features)
  if (!sparse) return { x: Array.from(rows.features.values), y }
  const width = widthOf(rows)
  const x = new Array<number>(rows.rows * width).fill(0)
  for (let row = 0; row < rows.rows; row++)
    for (let at = sparse.starts[row]!; at < sparse.starts[row + 1]!; at++) x[row * width + sparse.columns[at]!] = sparse.values[at]!
  return { x, y }
}

function varianceOf({ target }: Dataset): number {
  const values = Array.from(target!.values)
  const centre = mean(values)
  return mean(values.map((value) => (value - centre) ** 2))
}
