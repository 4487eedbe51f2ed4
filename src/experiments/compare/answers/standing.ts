/** The time of a configuration until the target of its case, or for its whole budget if there is none. */
import { compareRatio, type Estimate, median, medianAndRange, type RatioTest, robustMean, type Sample } from '../../../base/statistics.ts'
import { formatBytes, formatFactor, formatMetric, formatSeconds } from '../../../base/text/format.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { type Basis, clockOf, type ColumnOf, entry, type Entry } from '../../publish/section.ts'
import { type Case, type Cell, isOfAgents, losesOnPurpose, scoreCurve, timeToScore } from '../verdict/case.ts'
import { isNoisy, shortSeconds } from '../verdict/warnings.ts'

export type Clock = 'train' | 'total'

/** A configuration within its case. */
export interface Standing {
  readonly of: Case
  readonly cell: Cell
  /** Replaces the time of a finished run by a part of it, such as the time of one epoch. */
  readonly measure?: (run: RunRow) => number
}

/** Compares whole runs, although their case has a target. */
export function wholeRuns({ of: { target: _, ...of }, cell }: Standing): Standing {
  return { of, cell }
}

export const standingsOf = (of: Case): Standing[] =>
  of.cells.filter((cell) => !cell.runs.every(losesOnPurpose)).map((cell) => ({ of, cell }))

/** The time of a run until the target. It is infinite if the run failed or missed the target. */
export function secondsOf(run: RunRow, of: Case, clock: Clock = 'train'): number {
  if (run.status !== 'done') return Number.POSITIVE_INFINITY
  const seconds = of.target === undefined ? run.trainSeconds : (timeToScore(run, of.target) ?? Number.POSITIVE_INFINITY)
  if (!Number.isFinite(seconds)) return seconds
  const share = run.trainSeconds > 0 ? seconds / run.trainSeconds : 1
  // Systems with roles evaluate on their train clock.
  if (clock === 'train') return seconds - share * (run.evaluationSeconds ?? 0)
  // The total clock leaves out only the steps and evaluations after the target.
  return run.totalSeconds - (1 - share) * (run.trainSeconds + (run.otherSeconds ?? 0))
}

function timeOfRun(run: RunRow, { of, measure }: Standing, clock: Clock): number {
  return measure && run.status === 'done' ? measure(run) : secondsOf(run, of, clock)
}

/** The bytes that all workers sent until the target. */
function bytesOf(run: RunRow, { target, better }: Case): number {
  const hasReached = (score: number): boolean => (better === 'higher' ? score >= target! : score <= target!)
  const steps = target === undefined ? run.steps : scoreCurve(run).find(({ metric }) => hasReached(metric))?.step
  return run.status === 'done' && steps !== undefined ? steps * run.bytesPerStep : Number.POSITIVE_INFINITY
}

/** The median and the range over the seeds. The seeds of agents vary widely, so they get the interquartile mean and its interval. */
export function timeOf(standing: Standing, clock: Clock = 'train'): Estimate {
  const times = standing.cell.runs.map((run) => timeOfRun(run, standing, clock))
  return isOfAgents(standing.of) ? robustMean(times) : medianAndRange(times)
}

export const bytesUntilTarget = ({ of, cell }: Standing): number => median(cell.runs.map((run) => bytesOf(run, of)))

/** The fraction of the runs that reached the target, or finished if there is none. */
export const successOf = ({ of, cell }: Standing): number =>
  cell.runs.filter((run) => Number.isFinite(secondsOf(run, of))).length / cell.runs.length

/** Sorts by success, and then by time. */
export function bySpeed(a: Standing, b: Standing, clock: Clock = 'train'): number {
  return successOf(b) - successOf(a) || timeOf(a, clock).value - timeOf(b, clock).value || 0
}

/** The result of {@link race}. */
export interface Race {
  /**
   * How many times as fast the first is: the geometric mean over the seeds in which both reached the target, or NaN if there are none.
   * Noisy runs count only if fewer than two seeds have none.
   */
  readonly speedup: number
  readonly outcome: 'faster' | 'slower' | 'tie' | 'unclear'
  /** The time of the second ÷ that of the first, with its interval. */
  readonly test: RatioTest
  /** Why the outcome is unclear whatever the test says, as a clause. */
  readonly doubt?: string
}

/**
 * Compares two configurations. Every verdict on a time comes from here. More successful runs beat a shorter time.
 * Noisy, crowded and very short runs decide nothing, and a simulated time is never divided by a measured one.
 * @param error - The relative error of simulated times. A smaller difference is unclear
 */
export function race(a: Standing, b: Standing, { clock = 'train', error = 0 }: { clock?: Clock; error?: number } = {}): Race {
  if (clockOf(a.cell) !== clockOf(b.cell))
    return { speedup: Number.NaN, outcome: 'unclear', test: compareRatio([], []), doubt: 'only one time is simulated' }
  const all = ratioOf(a, b, clock, () => true)
  const quiet = runsOf([a, b]).some(isNoisy) ? ratioOf(a, b, clock, (run) => !isNoisy(run)) : all
  const isQuiet = quiet.runs >= Math.min(2, all.runs)
  const test = isQuiet ? quiet : all
  const { outcome, ratio: speedup } = test
  const unclear = (doubt: string): Race => ({ speedup, outcome: 'unclear', test, doubt })

  const [ofA, ofB] = [successOf(a), successOf(b)]
  if (Math.max(ofA, ofB) <= 0.5) return unclear('too few runs succeeded')
  // Among ten seeds of an agent, a single miss is chance.
  if (Math.abs(ofA - ofB) > 0.25) return { speedup, outcome: ofA > ofB ? 'faster' : 'slower', test }
  const isSimulated = clockOf(a.cell) === 'simulated'
  const isShort = [a, b].every(({ of, cell }) => timeOf({ of, cell }, clock).value < shortSeconds)
  if (isShort && !isSimulated) return unclear('the runs are too short')
  if (a.cell.oversubscribed || b.cell.oversubscribed) return unclear('workers shared cores')
  if (all.runs === 0) return unclear('no seed has a time for both')
  if (!isQuiet) return unclear('the machine was busy')
  if (outcome === 'larger' ? ofA < ofB : outcome === 'smaller' && ofB < ofA) return unclear('the faster one succeeded less often')
  if (isSimulated && outcome !== 'tie' && Math.abs(Math.log(speedup)) < Math.log1p(error)) return unclear('the simulator is not that exact')
  return { speedup, outcome: outcome === 'larger' ? 'faster' : outcome === 'smaller' ? 'slower' : outcome, test }
}

/** The time of `b` ÷ that of `a`, over the seeds in which both have a time that counts. */
function ratioOf(a: Standing, b: Standing, clock: Clock, counts: (run: RunRow) => boolean): RatioTest {
  const timesOf = (each: Standing): Sample[] =>
    each.cell.runs
      .filter(counts)
      .map((run) => ({ seed: run.seed, value: timeOfRun(run, each, clock) }))
      .filter(({ value }) => Number.isFinite(value) && value > 0)
  const shared = (samples: Sample[], others: Sample[]) => samples.filter(({ seed }) => others.some((other) => other.seed === seed))
  const [first, second] = [timesOf(a), timesOf(b)]
  return compareRatio(shared(second, first), shared(first, second))
}

/** `1.84 ×`, with a question mark if the runs do not show a difference or a tie. */
export function raceEntry({ speedup, outcome }: Race): Entry | undefined {
  // A configuration can win by reaching the target more often, although it is slower.
  const isShown = outcome === 'tie' || outcome === (speedup > 1 ? 'faster' : 'slower')
  return entry(speedup, () => `${formatFactor(speedup)}${isShown ? '' : ' ?'}`)
}

export const timeText = (seconds: number): string => (Number.isFinite(seconds) ? formatSeconds(seconds) : 'never')

/**
 * The columns that many tables share.
 * @param basis - That of all times, if they have one
 * @param extent - Where the times end, if they are not those of whole runs
 */
export function standingColumns(basis: Basis | undefined, extent?: string) {
  const time = (title: string, pick: (standing: Standing) => number | undefined): ColumnOf<Standing> => ({
    ...{ title, unit: 's', basis },
    read: (standing) => entry(pick(standing), timeText),
  })
  const counted = { basis: 'counted' } as const
  return {
    label: { title: 'Configuration', read: ({ cell }) => cell.label },
    basis: { title: 'Times', read: ({ cell }) => (basis ? undefined : clockOf(cell)) },
    reached: {
      ...{ title: 'Reached', unit: 'fraction', ...counted },
      read: (each) =>
        each.of.target === undefined && successOf(each) === 1
          ? undefined
          : entry(successOf(each), (share) => `${Math.round(share * each.cell.runs.length)} of ${each.cell.runs.length}`),
    },
    time: { ...time('Train time', (each) => timeOf(each).value), extent },
    low: time('From', (each) => (each.cell.runs.length > 1 && successOf(each) > 0 ? timeOf(each).low : undefined)),
    high: time('To', (each) => (each.cell.runs.length > 1 && successOf(each) > 0 ? timeOf(each).high : undefined)),
    total: { ...time('Total time', (each) => (clockOf(each.cell) === 'measured' ? timeOf(each, 'total').value : undefined)), extent },
    score: {
      ...{ title: 'Final score', unit: '', ...counted },
      read: ({ of, cell }) => entry(cell.score?.median, (value) => formatMetric(of.metricName, value)),
    },
    bytes: {
      ...{ title: 'Sent', unit: 'bytes', ...counted },
      read: (each) =>
        entry(each.cell.workers > 1 && Number.isFinite(bytesUntilTarget(each)) ? bytesUntilTarget(each) : undefined, formatBytes),
    },
  } satisfies Record<string, ColumnOf<Standing>>
}

/** The basis of the times of all standings, if they share one. */
export function commonBasis(standings: readonly Standing[]): Basis | undefined {
  const bases = new Set(standings.map(({ cell }) => clockOf(cell)))
  return bases.size === 1 ? [...bases][0] : undefined
}

export const runsOf = (standings: readonly Standing[]): RunRow[] => standings.flatMap(({ cell }) => cell.runs)
