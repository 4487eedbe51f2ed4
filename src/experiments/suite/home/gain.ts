/** The rules that decide whether a system gains on its home ground. */
import { compareRatio, type RatioTest } from '../../../base/statistics.ts'
import { formatBytes, formatFactor, formatMetric, formatShare, isShareMetric } from '../../../base/text/format.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { race, type Standing, successOf } from '../../compare/answers/standing.ts'
import { middle, samples } from '../../compare/verdict/case.ts'
import { type Basis, clockOf } from '../../publish/section.ts'
import type { Measure } from './ground.ts'

export const leastGain: Readonly<Record<Basis, number>> = { measured: 1.1, counted: 1.1, simulated: 1.2 }

/** A shorter run gains nothing if its score is worse by more than this fraction. */
export const scoreTolerance = 0.02

export interface Gain {
  /** The figure of the baseline ÷ that of the system. It is NaN if they cannot be compared. */
  readonly factor: number
  readonly basis: Basis
  readonly isDecided: boolean
  /** Why the system does not gain. Undefined if it does. */
  readonly cause: string | undefined
}

const errorOf = ({ score }: RunRow): number | undefined => score && (isShareMetric(score.name) ? 1 - score.value : score.value)
const memoryOf = (run: RunRow): number => run.peakBytesPerProcess
const stepOf = (run: RunRow): number => run.trainSeconds / run.steps

export function gainOf(measure: Measure, own: Standing, baseline: Standing): Gain {
  const basis = measure === 'error' ? 'counted' : clockOf(own.cell)
  const flaw = flawOf(own, 'It') ?? flawOf(baseline, 'The baseline') ?? (measure === 'time' ? lostScore(own, baseline) : undefined)
  if (flaw !== undefined) return { factor: Number.NaN, basis, isDecided: true, cause: flaw }

  const { test, doubt } = compared(measure, own, baseline)
  const found = { factor: test.ratio, basis, isDecided: doubt === undefined && test.outcome !== 'unclear' } as const
  if (!(test.ratio >= leastGain[basis])) return { ...found, cause: causeOf(measure, own, baseline) }
  return { ...found, cause: found.isDecided ? undefined : `It is undecided, because ${doubt ?? 'the seeds disagree'}.` }
}

function compared(measure: Measure, own: Standing, baseline: Standing): { readonly test: RatioTest; readonly doubt?: string } {
  if (measure === 'time of a step') return race({ ...own, measure: stepOf }, { ...baseline, measure: stepOf })
  if (measure !== 'error' && measure !== 'memory') return race(own, baseline)
  const pick = measure === 'error' ? errorOf : memoryOf
  return { test: compareRatio(samples(baseline.cell, pick), samples(own.cell, pick)) }
}

const scoreText = ({ of, cell }: Standing): string => formatMetric(of.metricName, cell.score?.median ?? Number.NaN)

/** No run may fail, and three quarters must reach the target. */
function flawOf(standing: Standing, subject: string): string | undefined {
  const { runs } = standing.cell
  const failed = runs.find(({ status }) => status !== 'done')
  if (failed) return `${subject} failed with ${failed.error?.code ?? failed.status}.`
  if (successOf(standing) >= 0.75) return undefined
  const reached = Math.round(successOf(standing) * runs.length)
  return `${subject} reached the target in ${reached} of ${runs.length} runs, and ended at ${scoreText(standing)}.`
}

const bothScores = (own: Standing, baseline: Standing): string => `It scores ${scoreText(own)}, and the baseline ${scoreText(baseline)}.`

function lostScore(own: Standing, baseline: Standing): string | undefined {
  const [score, other] = [own.cell.score?.median, baseline.cell.score?.median]
  if (other === undefined) return undefined
  if (score === undefined) return 'It has no score.'
  const loss = own.of.better === 'higher' ? other - score : score - other
  return loss > scoreTolerance * Math.abs(other) ? bothScores(own, baseline) : undefined
}

/** The measured figures behind a loss. */
function causeOf(measure: Measure, own: Standing, baseline: Standing): string {
  if (measure === 'error') return bothScores(own, baseline)
  const both = (pick: (run: RunRow) => number) => [middle(own.cell, pick), middle(baseline.cell, pick)] as const
  if (measure === 'memory') return `Its largest process has ${both(memoryOf).map(formatBytes).join(', and that of the baseline ')}.`
  const idleOf = (run: RunRow): number => run.communicateShare + run.waitShare
  const [work, otherWork] = both((run) => run.workers * run.trainSeconds * (1 - idleOf(run)))
  const [idle, otherIdle] = both(idleOf).map(formatShare)
  const computing = `Together, its workers compute ${formatFactor(work / otherWork)} as long as the baseline`
  return `${computing}. They communicate or wait for ${idle} of the run, against ${otherIdle}.`
}
