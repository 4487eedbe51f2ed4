/** Compares `autofit` with FLAML and the defaults of scikit-learn on tables of numbers and few categories. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { autofit, type Dataset, data } from 'tutti'
import { type BenchContext, type BenchRow, mean, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { cores, install, startPeers } from './peers.ts'
import { loadTable } from './plain-tables.ts'
import { widthOf } from '../../src/data/sparse.ts'

/** The scores of one model on the held-out rows, by unit. Lower is better. */
type Scores = Readonly<Record<string, number>>

/** One run of one side: the scores of each of its models. */
interface Measured {
  readonly seconds: number
  readonly scores: Readonly<Record<string, Scores>>
}

const peerNames = { flaml: 'FLAML', 'scikit-learn': 'best default of scikit-learn' } as const

export async function* compareOnPlain(context: BenchContext, ids: readonly string[], seeds: readonly number[]): AsyncGenerator<BenchRow> {
  const seconds = context.quick ? 2 : 15
  const folder = mkdtempSync(join(tmpdir(), 'tutti-autofit-'))
  const peers = await startPeers(context, 'automl.py', peerNames, [folder, String(seconds), String(cores)])
  const rows: BenchRow[] = []
  try {
    for (const id of ids) {
      const kept = context.kept.filter((row) => row.case === id)
      const table = kept.length > 0 ? undefined : await loadTable(id)
      const runs = new Map<string, Measured[]>(['ours', ...peers.keys()].map((name) => [name, []]))
      for (const seed of table ? seeds : []) {
        context.log(`autofit: ${id}, seed ${seed}`)
        const [train, test] = table!.test ? [table!, table!.test] : data.split(table!, { stratify: table!.classes !== undefined, seed })
        writeRows(folder, train, test, seed)
        runs.get('ours')!.push(await ours({ ...train, test }, seconds, seed))
        for (const [name, peer] of peers) {
          const { seconds_per_iteration: took, scores } = await peer.round(1)
          runs.get(name)!.push({ seconds: took, scores: scores as Measured['scores'] })
        }
      }
      const found = table ? rowsOf(id, runs) : kept
      rows.push(...found)
      yield* found
    }
    yield* summaryOf(rows)
  } finally {
    for (const peer of peers.values()) await peer.close()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function ours(table: Dataset, seconds: number, seed: number): Promise<Measured> {
  const started = performance.now()
  const { testScores = {} } = await autofit(table, { minutes: seconds / 60, workers: cores, seed })
  const { logLoss = Number.NaN, accuracy = Number.NaN, rmse = Number.NaN } = testScores
  const scores = table.classes ? { 'log loss': logLoss, 'errors in %': 100 * (1 - accuracy) } : { RMSE: rmse }
  return { seconds: (performance.now() - started) / 1000, scores: { autofit: scores } }
}

/** Writes the rows as float64 arrays. The test rows of the registry have the same category codes as their training rows. */
function writeRows(folder: string, train: Dataset, test: Dataset, seed: number): void {
  for (const [part, { features, target }] of Object.entries({ train, test })) {
    writeFileSync(join(folder, `${part}-x`), Float64Array.from(features.values))
    writeFileSync(join(folder, `${part}-y`), Float64Array.from(target!.values))
  }
  const categories = Array.from({ length: widthOf(train) }, (_, at) => test.categories?.[at]?.length ?? 0)
  writeFileSync(join(folder, 'rows.json'), JSON.stringify({ categories, classes: train.classes?.length ?? 0, seed }))
}

/** One row for each unit and peer. Of several models of a peer, it takes the one with the best mean on the held-out rows. */
function rowsOf(id: string, runs: ReadonlyMap<string, readonly Measured[]>): BenchRow[] {
  const own = runs.get('ours')!
  const secondsOf = (some: readonly Measured[]): string => `${mean(some.map(({ seconds }) => seconds)).toFixed(0)} s`
  return Object.keys(own[0]!.scores['autofit']!).flatMap((unit) => {
    const valuesOf = (some: readonly Measured[], model: string): number[] => some.map(({ scores }) => scores[model]![unit]!)
    const values = valuesOf(own, 'autofit')
    const row = { case: id, unit, ours: mean(values), spread: relativeSpread(values) || 0 }
    return Object.values(peerNames).map((peerName): BenchRow => {
      const theirs = runs.get(peerName)
      if (!theirs) return { ...row, peer: null, peerName, ratio: null, note: install }
      const models = Object.keys(theirs[0]!.scores).map((model) => ({ model, peer: mean(valuesOf(theirs, model)) }))
      const { model, peer } = models.reduce((best, other) => (other.peer < best.peer ? other : best))
      const note = `${models.length > 1 ? `${model}; ` : ''}${secondsOf(own)} against ${secondsOf(theirs)}`
      return { ...row, peer, peerName, ratio: row.ours > 0 ? peer / row.ours : null, note }
    })
  })
}

/** The wins against each peer, and the mean rank among all three sides. Values are always scored by the RMSE. */
function* summaryOf(rows: readonly BenchRow[]): Generator<BenchRow> {
  for (const unit of ['log loss', 'errors in %']) {
    const counted = rows.filter((row) => [unit, 'RMSE'].includes(row.unit) && row.peer !== null)
    for (const peerName of new Set(counted.map((row) => row.peerName))) {
      const own = counted.filter((row) => row.peerName === peerName)
      const rankOf = (row: BenchRow, value: number): number => {
        const all = [row.ours, ...counted.filter((other) => other.case === row.case).map(({ peer }) => peer!)]
        return 0.5 + all.reduce((sum, other) => sum + (isTie(other, value) ? 0.5 : Number(other < value)), 0)
      }
      const [ours, peer] = [mean(own.map((row) => rankOf(row, row.ours))), mean(own.map((row) => rankOf(row, row.peer!)))]
      const ties = own.filter((row) => isTie(row.ours, row.peer!)).length
      const wins = own.filter((row) => !isTie(row.ours, row.peer!) && row.ours < row.peer!).length
      const note = `better on ${wins} of ${own.length} tables, equal on ${ties}`
      yield { case: `all, by ${unit} or RMSE`, unit: 'mean rank', ours, peer, peerName, ratio: peer / ours, spread: 0, note }
    }
  }
}

const isTie = (a: number, b: number): boolean => Math.abs(a - b) < 1e-9
