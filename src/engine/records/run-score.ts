/** Tells the score of a model from the objective that its system reports. */
import { formatMetric, metricTitle } from '../../base/text/format.ts'
import type { RunRecord, RunSummary, Score } from './record.ts'

/** The score that a workload has stored, or else the last evaluation on held-out rows. */
export function scoreOfRun({
  config,
  summary,
  metrics,
}: Pick<RunRecord, 'config' | 'metrics'> & { readonly summary: Partial<RunSummary> }): Pick<RunSummary, 'score' | 'whyUnscored'> {
  if (summary.score) return { score: summary.score }
  if (summary.whyUnscored !== undefined) return { whyUnscored: summary.whyUnscored }
  const scores = metrics.flatMap((row) =>
    row.kind === 'evaluation' && row.split !== 'train' ? [{ on: row.split, value: row.metric }] : [],
  )
  const last = scores.at(-1)
  if (last) return finiteScore({ ...config.metric, ...last })
  return summary.status === 'done' ? { whyUnscored: 'the record has only the figure that the system reported' } : {}
}

/** NaN cannot be ranked, and JSON cannot store it. So a model that diverged has no score. */
export function finiteScore(score: Score): Pick<RunSummary, 'score' | 'whyUnscored'> {
  return Number.isFinite(score.value) ? { score } : { whyUnscored: `the score of its model is ${score.value ?? Number.NaN}` }
}

/** `test accuracy`, `training inertia per row`. */
export function scoreTitle({ on, name }: Pick<Score, 'on' | 'name'>): string {
  return `${on} ${metricTitle(name)}`
}

/** `61 % to 88 %`. It is rounded outwards, so that the two ends never meet. */
export function intervalText([low, high]: readonly [number, number]): string {
  return `${Math.floor(100 * low)} % to ${Math.ceil(100 * high)} %`
}

/** `test accuracy 81.00 %`. */
export function scoreText(score: Score): string {
  const value = score.noise && score.interval ? `${intervalText(score.interval)} (with noise)` : formatMetric(score.name, score.value)
  return `${scoreTitle(score)} ${value}`
}

/** The figure of a system, such as its training objective: `self-reported error 0.4740`. */
export function reportedText(name: string, value: number): string {
  return `self-reported ${name} ${formatMetric(name, value)}`
}
