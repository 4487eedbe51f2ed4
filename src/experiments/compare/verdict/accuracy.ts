/**
 * The verdict on the final score. It is a tie within half a percentage point (for metrics that are fractions), within 1 % (for others), or
 * within the range of the repeats. Relative errors below 1e-5 all count as exact, because float32 cannot resolve them.
 */
import { type Case, isOfAgents } from './case.ts'
import type { Chosen, Contest } from './contest.ts'
import { capital, formatMetric, formatShort, isShareMetric, joinWords } from '../../../base/text/format.ts'
import { type Contender, type Verdict, contendersOf, noContest, notMeasured, range, rankByDifference, valuesOf } from './verdict.ts'

/** Relative errors below this are exact in float32 (target of the least-squares workload). */
const exactError = 1e-5

/** The largest difference that is still a tie, in units of the metric. */
export function accuracyBand(metricName: string, values: readonly number[]): number {
  if (isShareMetric(metricName)) return 0.005
  const onePercent = 0.01 * Math.max(0, ...values.map(Math.abs))
  return metricName === 'relativeError' ? Math.max(onePercent, exactError) : onePercent
}

/** The verdict on the scores. The figures that classical systems report themselves are never ranked. */
export function accuracyVerdict(of: Case, { chosen }: Contest): Verdict {
  const contenders = contendersOf(chosen, (run) => run.score?.value)
  const values = valuesOf('metric', contenders)
  const only = contenders[0]
  const unscored = Object.entries(chosen).flatMap(([name, { done }]) => {
    const reason = done.find((run) => run.whyUnscored)?.whyUnscored
    return reason === undefined ? [] : [{ name, reason }]
  })
  if (!only) return notMeasured('accuracy', unscored[0]?.reason ?? `no finished run has a final ${of.metricTitle}`)
  if (contenders.length < 2) {
    return noContest('accuracy', only.name, `its ${of.metricTitle} is ${formatMetric(of.metricName, only.value)}`, values)
  }
  const kinds = [...new Set(Object.values(chosen).flatMap(({ done }) => done.flatMap(({ score }) => score?.name ?? [])))]
  if (kinds.length > 1) return notMeasured('accuracy', `the systems report different metrics: ${joinWords(kinds)}`, values)
  const solved = isOfAgents(of) ? solvedSentences(of, chosen) : undefined
  if (solved) return { dimension: 'accuracy', outcome: 'tie', leaders: contenders.map(({ name }) => name), sentences: solved, values }
  const scores = contenders.map((entry) => entry.value)
  const band = accuracyBand(of.metricName, scores)
  const ranking = rankByDifference(contenders, of.better, band)
  const name = (entry: Contender) => `${entry.name} ${formatMetric(of.metricName, entry.value)}`
  const behind = ranking.order.filter((entry) => !ranking.leaders.includes(entry.name))
  const level = ranking.order.filter((entry) => ranking.leaders.includes(entry.name))
  const tolerance = bandWords(of, contenders, band)
  const worse = `${joinWords(behind.map(name))} ${behind.length === 1 ? 'is' : 'are'} worse by more than ${tolerance}`
  const sentences: string[] = []
  if (behind.length === 0) {
    sentences.push(`All end with the same ${of.metricTitle} within ${tolerance}: ${joinWords(level.map(name))}.`)
  } else {
    const best = level.length === 1 ? 'has the best' : 'have the best'
    sentences.push(`${capital(joinWords(level.map(name)))} ${best} ${of.metricTitle}; ${worse}.`)
  }
  for (const { name, reason } of unscored) sentences.push(`${capital(name)} has runs without a score, because ${reason}.`)
  if (contenders.some((entry) => entry.samples.length === 1))
    sentences.push('Some configurations ran only once, so their variation across seeds is unknown.')
  if (level.every(({ samples, cell }) => samples.length <= cell.runs.length / 2)) {
    const doubt = 'The best is unclear, because the best score comes from at most half of the runs of its configuration.'
    const leaders = ranking.order.map((entry) => entry.name)
    return { dimension: 'accuracy', outcome: 'unclear', leaders, sentences: [doubt, ...sentences], values }
  }
  return { dimension: 'accuracy', outcome: ranking.outcome, leaders: ranking.leaders, sentences, values }
}

/** An agent stops at its target, so what it scores above that is chance. Undefined unless every run has reached its target. */
function solvedSentences(of: Case, chosen: Chosen): string[] | undefined {
  const runs = Object.values(chosen).flatMap(({ done }) => done)
  if (!runs.every(({ target, finalMetric = Number.NaN }) => target !== undefined && finalMetric >= target)) return undefined
  const steps = contendersOf(chosen, (run) => run.steps).sort((a, b) => a.value - b.value)
  return [
    `All runs reached the ${of.metricTitle} ${formatMetric(of.metricName, runs[0]?.target)}, and stopped there.`,
    `Environment steps until then: ${joinWords(steps.map(({ name, value }) => `${name} ${formatShort(value)}`))}.`,
  ]
}

function bandWords(of: Case, contenders: readonly Contender[], band: number): string {
  const widest = Math.max(...contenders.map(range))
  if (widest > band) return `the range of the repeats (${difference(of, widest)})`
  if (isShareMetric(of.metricName)) return 'half a percentage point'
  return of.metricName === 'relativeError' && band === exactError ? 'the precision of float32' : '1 %'
}

function difference(of: Case, value: number): string {
  return isShareMetric(of.metricName) ? `${(value * 100).toFixed(2)} points` : formatMetric(of.metricName, value)
}
