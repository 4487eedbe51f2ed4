/** Forecasts the time of the work after a search from the times of its trials. On a large table, this work can take most of the limit. */
import { mean } from '../../base/statistics.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { formatSeconds } from '../../base/text/format.ts'
import type { Entry } from './fold-scores.ts'
import type { SearchSetup } from './search-setup.ts'
import { sumOf } from '../../base/sums.ts'

/** The work around a search on a large table. The time limit includes it. */
export interface LargeJob {
  /** The time before the search, such as for reading. */
  readonly spentSeconds: number
  /** The rows of each final fit, and the workers that share it. */
  readonly refitRows: readonly number[]
  readonly refitWorkers: number
  readonly scoredRows: number
  /** The time that the workers of each final fit need to start (default: 0). */
  readonly startSeconds?: number
}

export type Timed = Pick<Entry, 'results' | 'rows' | 'growth' | 'input' | 'kind' | 'shortens'>

/** The expected time of all final fits of an entry, on one worker. */
export function refitSeconds({ results, rows, growth }: Timed, { refitRows }: Pick<LargeJob, 'refitRows'>): number {
  const seconds = mean(results.map(({ fitSeconds }) => fitSeconds))
  return refitRows.reduce((sum, all) => sum + seconds * (all / rows) ** growth, 0)
}

/** The expected time of the preprocessing for all final fits of some entries. Entries with the same input share it. */
export function prepareSeconds(entries: readonly Timed[], { refitRows }: Pick<LargeJob, 'refitRows'>): number {
  // The first folds of a worker are slower, because its code is not compiled yet.
  const perRow = new Map(entries.map(({ input, results, rows }) => [input, (results.at(-1)!.prepareSeconds ?? 0) / rows]))
  return [...perRow.values()].reduce((a, b) => a + b, 0) * refitRows.reduce((a, b) => a + b, 0)
}

/** How many times as fast as a trial a final fit handles a row. Its fixed costs matter less, but only a part of it runs in parallel. */
const speedOf = ({ refitWorkers }: LargeJob): number => 1.25 * refitWorkers ** 0.8
/** The importances predict about this many rows. */
const shuffledRows = 100_000
/** The time to draw the sample, start the workers, choose the ensemble and write the report. */
const fixedSeconds = 5
/** A job keeps its limit if it takes at most this many times as long. */
const tolerance = 1.1

/** The time that one member adds to the final fits and the scores. */
export function finalSeconds(entry: Timed, job: LargeJob): number {
  const predicting = ((entry.results[0].predictSeconds ?? 0) * (job.scoredRows + shuffledRows)) / 1000
  // The first trials of a worker also load and compile code. Those of a shorter version are never the first.
  const fastest = entry.results.reduce((a, b) => (b.fitSeconds < a.fitSeconds ? b : a))
  const results = entry.shortens ? entry.results.filter(Boolean) : [fastest]
  const starting = (job.startSeconds ?? 0) * job.refitRows.length
  return starting + (refitSeconds({ ...entry, results }, job) + prepareSeconds([entry], job) + predicting) / speedOf(job)
}

/** A trial on `rows` that takes longer than this shows that its final fits would need far more than `seconds`. */
export const usefulSeconds = (rows: number, job: LargeJob, seconds: number): number =>
  1 + (1.5 * seconds * speedOf(job) * rows) / sumOf(job.refitRows)

/** The time that is left for trials and final fits. @param seconds - The time of the search so far */
export const secondsToSpend = (job: LargeJob, limit: number, seconds: number): number => limit - job.spentSeconds - fixedSeconds - seconds

/**
 * The entries whose final fits take at most `seconds`. The first one always stays, so a tight limit never gives a much worse model.
 * @param entries - In the order in which they were tried
 */
export function affordable<Each extends Timed>(entries: readonly Each[], job: LargeJob, seconds: number): Each[] {
  const first = entries.find(({ kind }) => kind !== 'baseline')
  const most = Math.max(seconds, first ? finalSeconds(first, job) : 0)
  return entries.filter((entry) => entry.kind === 'baseline' || finalSeconds(entry, job) <= most)
}

/** The fractions of its iterations that the first model may keep. */
const shorterShares = [0.7, 0.6, 0.5, 0.4, 0.3, 0.25]
/** The fraction of a fit that does not depend on the iterations, such as for binning. */
const fixedShare = 0.15
/** The first preprocessing of a worker takes about this many times as long as later ones. */
const coldFactor = 2

/**
 * The largest fraction of its iterations with which the first model ends its trials and final fits within `seconds`, or else the fastest.
 * A fraction below 1 needs all folds again.
 * @param entry - It has the result of at least one fold
 */
export function affordableShare(
  entry: Timed,
  { folds, workers }: Pick<SearchSetup, 'folds' | 'workers'>,
  job: LargeJob,
  seconds: number,
): number {
  const fold = entry.results.findIndex(Boolean)
  const result = entry.results[fold]
  const secondsWith = (share: number): number => {
    const fitSeconds = (fixedShare + (1 - fixedShare) * share) * result.fitSeconds
    const predictSeconds = (1000 * share * result.scoreSeconds) / folds[fold][1].length
    const expected = { ...result, fitSeconds, predictSeconds, prepareSeconds: (result.prepareSeconds ?? 0) / coldFactor }
    const rounds = Math.ceil(folds.length / workers) - (share === 1 ? 1 : 0)
    return rounds * (fitSeconds + expected.prepareSeconds) + finalSeconds({ ...entry, results: [expected] }, job)
  }
  const least = shorterShares.at(-1)!
  return [1, ...shorterShares].find((share) => secondsWith(share) <= seconds) ?? (secondsWith(least) < secondsWith(1) ? least : 1)
}

/** Whether a job that has taken `spent` seconds keeps its limit if it needs `more`. */
export const keepsLimit = (limit: number, spent: number, more: number): boolean => spent + more <= tolerance * limit

/** Says why a job will exceed its limit. */
export function overrunText({ spentSeconds, refitRows }: LargeJob, limit: number, spent: number, more: number): string {
  const [reading, search, fits] = [spentSeconds, Math.max(0, spent - spentSeconds), more].map((seconds) => formatSeconds(seconds))
  const got = `${reading} for reading, ${search} for the search, and a need of about ${fits} for the final fits`
  const fix = `raise --minutes to ${Math.ceil((1.5 * (spent + more)) / 60)}, or use ${refitRows.length > 1 ? '--no-refit, ' : ''}more workers or fewer rows`
  return faultText('minutes: the job continues, but will exceed its time limit', `at most ${formatSeconds(limit)}`, got, fix)
}
