/** Times whole commands in fresh processes. All baselines of a job share the rounds of tutti, and no round is spent on warming up. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { type Job, type Side, tutti } from './sides.ts'
import type { Table } from './tables.ts'

interface Outcome {
  readonly seconds: number
  readonly score?: { readonly name: string; readonly value: number }
}

/** The baselines of each job, in the order of the jobs. */
type Baselines = Partial<Record<Job['kind'], readonly Side[]>>

export const threads = '2 cores, unless a row says otherwise'

const titles = {
  logistic: 'logistic regression',
  boosting: 'boosting',
  forest: 'forest',
  predict: 'predictions into Parquet',
  speech: 'transcripts',
  masks: 'masks',
  boxes: 'boxes',
}

const roundsOf = ({ rounds, quick }: BenchContext): number => rounds ?? (quick ? 1 : 3)

export async function* compare(context: BenchContext, table: Table | undefined, baselines: Baselines): AsyncGenerator<BenchRow> {
  if (!table) return
  const out = mkdtempSync(join(tmpdir(), 'tutti-jobs-'))
  const keptOf = (kind: Job['kind']): BenchRow[] =>
    context.kept.filter((row) => row.case === titleOf({ table, kind }) && baselines[kind]?.some(({ name }) => name === row.peerName))
  const isDone = (kind: Job['kind']): boolean => keptOf(kind).length === (baselines[kind]?.length ?? 0)
  try {
    for (const [kind, peers] of Object.entries(baselines) as [Job['kind'], Side[]][]) {
      // Predictions need the models, which an interrupted benchmark does not keep.
      const isKept = isDone(kind) && (kind !== 'boosting' || isDone('predict'))
      yield* isKept ? keptOf(kind) : await measure({ kind, table, dir: context.dir, out }, peers, context)
    }
  } finally {
    rmSync(out, { recursive: true, force: true })
  }
}

const titleOf = ({ table, kind }: Pick<Job, 'table' | 'kind'>): string => `${table.name}, ${titles[kind]}`

async function measure(job: Job, peers: readonly Side[], context: BenchContext): Promise<BenchRow[]> {
  const sides = [tutti, ...peers].filter((side) => side.missing() === undefined)
  const outcomes = new Map(sides.map((side): [Side, Outcome[]] => [side, []]))
  for (let round = 0; round < roundsOf(context); round++)
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      const outcome = await runJob(side, job, context.signal)
      context.log(`jobs: ${titleOf(job)}, ${side.name}: ${outcome.seconds.toFixed(1)} s`)
      outcomes.get(side)!.push(outcome)
    }
  return peers.map((peer) => rowOf(job, peer, outcomes.get(tutti)!, outcomes.get(peer)))
}

function rowOf(job: Job, peer: Side, ours: readonly Outcome[], theirs: readonly Outcome[] | undefined): BenchRow {
  const times = ours.map(({ seconds }) => seconds)
  const row = { case: titleOf(job), unit: 's', ours: median(times), peerName: peer.name }
  if (!theirs) return { ...row, peer: null, ratio: null, spread: relativeSpread(times), note: peer.missing()! }
  const ratios = theirs.map(({ seconds }, round) => seconds / times[round]!)
  const scores = [ours, theirs].flatMap(([first]) => first?.score?.value.toFixed(4) ?? [])
  const note = scores.length > 0 && { note: `${ours[0]!.score!.name} ${scores.join(' / ')}` }
  return { ...row, peer: median(theirs.map(({ seconds }) => seconds)), ratio: median(ratios), spread: relativeSpread(ratios), ...note }
}

/** @param watch - Is called ten times a second with the id of the process */
export async function runJob(side: Side, job: Job, signal: AbortSignal, watch?: (pid: number) => void): Promise<Outcome> {
  const start = ([program, ...args]: readonly string[]) => promisify(execFile)(program!, args, { signal, maxBuffer: 2 ** 26 })
  const started = performance.now()
  const running = start(side.command(job))
  const timer = watch && setInterval(() => watch(running.child.pid!), 100)
  const [{ stdout }] = await Promise.all([running, side.beside && start(side.beside(job))]).finally(() => clearInterval(timer))
  const seconds = (performance.now() - started) / 1000
  if (job.kind === 'predict') return { seconds }
  const { accuracy, score } = JSON.parse(stdout) as Required<Outcome> & { readonly accuracy?: number }
  return { seconds, score: accuracy === undefined ? score : { name: 'accuracy', value: accuracy } }
}
