/** Times the commands of several sides in fresh processes. They take turns, and no round is spent on warming up. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'

export interface Score {
  readonly name: string
  readonly value: number
}

export interface TimedSide<Job> {
  readonly name: string
  /** Says what to install, if the side cannot run. */
  missing(): string | undefined
  /** If it prints JSON, that may have a `score`, an `accuracy`, an `r2` or a `rocAuc`. */
  command(job: Job): readonly string[]
  /** Scores the files that the command has written. */
  scoreOf?(job: Job): Score | undefined
  /** A command that runs at the same time. */
  beside?(job: Job): readonly string[]
}

interface Outcome {
  readonly seconds: number
  readonly score?: Score | undefined
}

const roundsOf = ({ rounds, quick }: BenchContext): number => rounds ?? (quick ? 1 : 3)

/** One row for each baseline. @param all - tutti, and then the baselines */
export async function measure<Job>(title: string, job: Job, all: readonly TimedSide<Job>[], context: BenchContext): Promise<BenchRow[]> {
  const sides = all.filter((side) => side.missing() === undefined)
  const outcomes = new Map(sides.map((side): [TimedSide<Job>, Outcome[]] => [side, []]))
  for (let round = 0; round < roundsOf(context); round++)
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      const outcome = await runJob(side, job, context.signal)
      context.log(`${title}, ${side.name}: ${outcome.seconds.toFixed(1)} s`)
      outcomes.get(side)!.push(outcome)
    }
  return all.slice(1).map((peer) => rowOf(title, peer, outcomes.get(all[0]!)!, outcomes.get(peer)))
}

function rowOf(title: string, peer: TimedSide<never>, ours: readonly Outcome[], theirs: readonly Outcome[] | undefined): BenchRow {
  const times = ours.map(({ seconds }) => seconds)
  const row = { case: title, unit: 's', ours: median(times), peerName: peer.name }
  if (!theirs) return { ...row, peer: null, ratio: null, spread: relativeSpread(times), note: peer.missing()! }
  const ratios = theirs.map(({ seconds }, round) => seconds / times[round]!)
  const scores = [ours, theirs].flatMap(([first]) => first?.score?.value.toFixed(4) ?? [])
  const note = scores.length > 0 && { note: `${ours[0]!.score!.name} ${scores.join(' / ')}` }
  return { ...row, peer: median(theirs.map(({ seconds }) => seconds)), ratio: median(ratios), spread: relativeSpread(ratios), ...note }
}

/** @param watch - Is called ten times a second with the id of the process */
export async function runJob<Job>(side: TimedSide<Job>, job: Job, signal: AbortSignal, watch?: (pid: number) => void): Promise<Outcome> {
  const start = ([program, ...args]: readonly string[]) => promisify(execFile)(program!, args, { signal, maxBuffer: 2 ** 26 })
  const started = performance.now()
  const running = start(side.command(job))
  const timer = watch && setInterval(() => watch(running.child.pid!), 100)
  const [{ stdout }] = await Promise.all([running, side.beside && start(side.beside(job))]).finally(() => clearInterval(timer))
  const seconds = (performance.now() - started) / 1000
  return { seconds, score: side.scoreOf?.(job) ?? (stdout.startsWith('{') ? scoreIn(JSON.parse(stdout)) : undefined) }
}

function scoreIn({
  accuracy,
  r2,
  rocAuc,
  score,
}: Partial<Record<'accuracy' | 'r2' | 'rocAuc', number>> & { readonly score?: Score }): Score | undefined {
  if (accuracy !== undefined) return { name: 'accuracy', value: accuracy }
  if (rocAuc !== undefined) return { name: 'ROC AUC', value: rocAuc }
  return r2 === undefined ? score : { name: 'R²', value: r2 }
}
