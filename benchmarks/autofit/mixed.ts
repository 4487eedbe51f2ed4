/** Compares `autofit` with skrub and FLAML on tables with dates, text or many categories. Each side reads the file itself. */
import { autofit, type Dataset, data } from 'tutti'
import { type BenchContext, type BenchRow, mean, type PythonPeer, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { findData, type MixedTable, mixedTables } from './mixed-tables.ts'
import { cores, install, startPeers } from './peers.ts'

const peerNames = { skrub: 'skrub', flaml: 'FLAML' } as const

/** One run of one side. The score is the accuracy or R², and NaN if the fit failed. */
interface Measured {
  readonly seconds: number
  readonly score: number
}

export async function* compareOnMixed(context: BenchContext, ids: readonly string[], seeds: readonly number[]): AsyncGenerator<BenchRow> {
  const seconds = context.quick ? 2 : 30
  const peers = await startPeers(context, 'mixed.py', peerNames, [String(seconds), String(cores)])
  const rows: BenchRow[] = []
  try {
    for (const id of ids) {
      const kept = context.kept.filter((row) => row.case === id)
      const found = kept.length > 0 ? kept : await measure(id, { ...context, seconds, seeds, peers })
      rows.push(...found)
      yield* found
    }
    yield* summaryOf(rows)
  } finally {
    for (const peer of peers.values()) await peer.close()
  }
}

interface Setup extends BenchContext {
  readonly seconds: number
  readonly seeds: readonly number[]
  readonly peers: ReadonlyMap<string, PythonPeer>
}

async function measure(id: string, { seconds, seeds, peers, log }: Setup): Promise<BenchRow[]> {
  const table = mixedTables.get(id)!
  const { file, origin, target, task, ignore = [] } = table
  const path = findData(file)
  if (path === undefined) {
    log(`autofit: without ${id}, because no folder of TUTTI_DATA has ${file} (it is ${origin})`)
    return []
  }
  const reading = { target, ignore, unlabelled: 'drop', detect: 'full' } as const
  const all = await data.readFile(path, { ...reading, task: task === 'classes' ? 'classification' : 'regression' })
  const runs = new Map<string, Measured[]>(['ours', ...peers.keys()].map((name) => [name, []]))
  for (const seed of seeds) {
    log(`autofit: ${id}, seed ${seed}`)
    const { train, test } = splitOf(table, all.rows, seed)
    runs.get('ours')!.push(await ours({ ...data.take(all, train), test: data.take(all, test) }, table, seconds, seed))
    for (const [name, peer] of peers) {
      const { seconds_per_iteration: took, score } = await peer.round(1, { ...table, path, train, test, seed })
      runs.get(name)!.push({ seconds: took, score: (score as number | null) ?? Number.NaN })
    }
  }
  return rowsOf({ case: id, unit: task === 'classes' ? 'accuracy' : 'R²' }, runs)
}

function splitOf({ holdsOutLast }: MixedTable, numRows: number, seed: number): Record<'train' | 'test', number[]> {
  const rows = Array.from({ length: numRows }, (_, row) => row)
  const isTest = (row: number): boolean => (holdsOutLast ? row >= 0.8 * numRows : (row + seed) % 5 === 0)
  return { train: rows.filter((row) => !isTest(row)), test: rows.filter(isTest) }
}

async function ours(rows: Dataset, { task }: MixedTable, seconds: number, seed: number): Promise<Measured> {
  const started = performance.now()
  const { testScores } = await autofit(rows, { minutes: seconds / 60, workers: cores, seed })
  return { seconds: (performance.now() - started) / 1000, score: testScores![task === 'classes' ? 'accuracy' : 'r2']! }
}

function rowsOf(title: Pick<BenchRow, 'case' | 'unit'>, runs: ReadonlyMap<string, readonly Measured[]>): BenchRow[] {
  const scoresOf = (name: string): number[] => runs.get(name)!.map(({ score }) => score)
  const secondsOf = (name: string): string => `${mean(runs.get(name)!.map(({ seconds }) => seconds)).toFixed(0)} s`
  const row = { ...title, ours: mean(scoresOf('ours')), spread: relativeSpread(scoresOf('ours')) || 0 }
  return Object.values(peerNames).map((peerName): BenchRow => {
    if (!runs.has(peerName)) return { ...row, peer: null, peerName, ratio: null, note: install }
    const peer = mean(scoresOf(peerName))
    if (Number.isNaN(peer)) return { ...row, peer: null, peerName, ratio: null, note: 'it cannot fit this table' }
    return { ...row, peer, peerName, ratio: peer > 0 ? row.ours / peer : null, note: `${secondsOf('ours')} against ${secondsOf(peerName)}` }
  })
}

/** The mean over all tables, against the better peer of each table. */
function* summaryOf(rows: readonly BenchRow[]): Generator<BenchRow> {
  const worstFirst = rows.filter(({ peer }) => peer !== null).toSorted((a, b) => a.peer! - b.peer!)
  const bests = [...new Map(worstFirst.map((row) => [row.case, row])).values()]
  if (bests.length === 0) return
  const [ours, peer] = [mean(bests.map((row) => row.ours)), mean(bests.map((row) => row.peer!))]
  const leads = bests.map((row) => row.ours - row.peer!)
  const note = `ahead on ${leads.filter((lead) => lead > 0).length} of ${bests.length} tables, smallest lead ${Math.min(...leads).toFixed(3)}`
  yield {
    case: 'all mixed tables',
    unit: 'mean accuracy or R²',
    ours,
    peer,
    peerName: 'the better peer',
    ratio: ours / peer,
    spread: 0,
    note,
  }
}
