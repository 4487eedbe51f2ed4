import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data, type Dataset } from 'tutti'
import { type BenchContext, type BenchRow, interleave, PythonPeer } from '../../dist/experiments/bench/bench.js'
import { HistGradientBoostingClassifier, HistGradientBoostingRegressor } from 'tutti'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = '1 or 2 each'

interface Case {
  readonly rows: number
  /** 0 for a regression. */
  readonly classes: number
  readonly maxIter: number
  readonly workers: number
}

/** Large cases have fewer boosting rounds, so that the benchmark takes about four minutes. */
const cases: readonly Case[] = [
  { rows: 15_000, classes: 2, maxIter: 100, workers: 2 },
  { rows: 15_000, classes: 7, maxIter: 50, workers: 2 },
  { rows: 15_000, classes: 26, maxIter: 20, workers: 2 },
  { rows: 200_000, classes: 2, maxIter: 50, workers: 2 },
  { rows: 200_000, classes: 0, maxIter: 50, workers: 2 },
  { rows: 200_000, classes: 26, maxIter: 4, workers: 2 },
  { rows: 1_000_000, classes: 2, maxIter: 20, workers: 2 },
  { rows: 1_000_000, classes: 7, maxIter: 3, workers: 2 },
  { rows: 200_000, classes: 2, maxIter: 30, workers: 1 },
]

const width = 20
const only = process.env['TUTTI_BENCH_CASES']?.split(';')

const titleOf = ({ rows, classes, workers }: Case): string =>
  `${rows.toLocaleString('en')} rows, ${classes > 0 ? `${classes} classes` : 'values'}, ${workers === 1 ? '1 thread' : `${workers} threads`}`

/** Two classes are those of `ringnorm`. More classes are equally frequent ranges of the target of `friedman`. */
async function tableOf({ rows, classes }: Case): Promise<Dataset> {
  const table = await data.load(classes === 2 ? 'ringnorm' : 'friedman', { rows, testRows: 0, dims: width })
  const values = Float32Array.from(table.target?.values ?? [])
  const sorted = values.toSorted()
  const limits = Array.from({ length: classes }, (_, k) => sorted[Math.floor((k * rows) / classes)] as number)
  const classOf = (value: number): number => (classes === 2 ? value : limits.findLastIndex((limit) => limit <= value))
  const target = classes > 0 ? Int32Array.from(values, classOf) : values
  return data.fromArrays({ features: new Float32Array(table.features.values), shape: [rows, width], target })
}

/** Measures whole fits, with the binning and the start of the threads. */
async function* measure(context: BenchContext, each: Case, folder: string): AsyncGenerator<BenchRow> {
  const { rows, classes, maxIter, workers } = each
  const table = await tableOf(each)
  const files = [table.features.values, table.target?.values ?? []].map((values, at) => {
    const file = join(folder, String(at))
    writeFileSync(file, new Float32Array(values))
    return file
  })
  const model = new (classes > 0 ? HistGradientBoostingClassifier : HistGradientBoostingRegressor)({ maxIter, earlyStopping: false })
  async function ours(): Promise<number> {
    const start = performance.now()
    await model.fit(table, { workers })
    return performance.now() - start
  }
  for (const peerName of ['LightGBM', workers === 1 ? 'scikit-learn' : 'XGBoost']) {
    context.log(`boosting: ${titleOf(each)} beside ${peerName}`)
    const peer = await PythonPeer.start({
      script: join(context.dir, 'peers/boosting.py'),
      args: [peerName, ...[classes, rows, workers].map(String), ...files],
      install: 'pip install scikit-learn==1.9.1 lightgbm==4.7.0 xgboost',
      threads: workers,
      signal: context.signal,
    })
    const other = 'missing' in peer ? undefined : peer
    try {
      let theirLoss = Number.NaN
      const theirs = async (of: PythonPeer): Promise<number> => {
        const answer = await of.round(maxIter)
        theirLoss = Number(answer['loss'])
        return 1000 * maxIter * answer.seconds_per_iteration
      }
      const measured = await interleave(ours, other && (() => theirs(other)), context.rounds ?? 3)
      const messages = model.run_.traffic.links.reduce((sum, link) => sum + link.messages, 0)
      const perTree = messages / workers / maxIter / (classes > 2 ? classes : 1)
      const losses = `loss after ${maxIter} rounds ${model.trainScore_.at(-1)?.toFixed(3)}, theirs ${theirLoss.toFixed(3)}`
      const note = `${perTree.toFixed(1)} messages per tree; ${'missing' in peer ? peer.missing : losses}`
      seen = { ...seen, ...other?.versions }
      yield { case: titleOf(each), unit: 'ms', ...measured, peerName, note }
    } finally {
      await other?.close()
    }
  }
}

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const chosen = cases.filter((each) => only?.some((part) => titleOf(each).includes(part)) ?? true)
  if (chosen.length === 0) throw new Error(`TUTTI_BENCH_CASES: no case matches — expected a part of ${cases.map(titleOf).join('; ')}`)
  const folder = mkdtempSync(join(tmpdir(), 'tutti-boosting-'))
  try {
    for (const each of context.quick ? chosen.slice(0, 2) : chosen)
      yield* measure(context, context.quick ? { ...each, maxIter: 3 } : each, folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
