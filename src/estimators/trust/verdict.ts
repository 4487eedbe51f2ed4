import { counted, formatNumber, formatPercent, formatShare } from '../../base/text/format.ts'
import { rocAucScore } from '../../data/metrics/ranking.ts'
import { shortened } from '../../base/charts/svg.ts'
import { intervalText } from '../../engine/records/run-score.ts'
import { type ClassScores, independentRows, type Scores } from './held-out-scores.ts'
import type { PredictedSample } from './predicted-sample.ts'
import { rareClassText } from './positive-scores.ts'
import type { Warning } from './warning.ts'

const headlines = {
  better: 'The model is clearly better than the baseline.',
  'slightly-better': 'The model is only slightly better than the baseline.',
  'ranks-better': 'The model ranks the rows better than chance, but it is not clearly right more often than the baseline.',
  'no-better': 'The model is no better than the baseline, as far as these rows can show.',
  worse: 'The model is worse than the baseline.',
  untested: 'It is not known how good the model is.',
} as const

/** How good a model is, in plain words. */
export interface Verdict {
  readonly code: keyof typeof headlines
  readonly headline: string
  /** The numbers behind the headline. It may contain names from the data. */
  readonly text: string
}

/** A model is only slightly better if it removes less than this fraction of the errors, or of the squared errors, of the baseline. */
const slightGain = 0.1
const fewestRows = 5
/** With noise of a larger standard deviation, the interval of an accuracy is over 40 points wide. */
const mostNoise = 0.1
/** These warnings mean that new rows may get a worse score. */
const doubts: readonly Warning['code'][] = ['leak', 'groups', 'time-order', 'duplicates']

/** The verdict on a model that cannot be compared with the baseline. */
export const untested = (text: string): Verdict => ({ code: 'untested', headline: headlines.untested, text })

/** The number of independent observations behind a score: `205 rows` or `32 independent cases`. */
export function sizeText({ rows, persons, worth }: Scores): string {
  if (worth !== undefined) return `${counted(rows, 'related row')}, worth about ${counted(Math.round(worth), 'independent one')}`
  return persons === undefined ? counted(rows, 'row') : counted(persons, 'independent case')
}

const doubtText = (warnings: readonly Warning[]): string =>
  warnings.some(({ code }) => doubts.includes(code)) ? ' The score may be too good: see the warnings.' : ''

/** This is about the 97.5 % quantile of Student's distribution. */
const clearLead = (size: number): number => 1.96 + 3 / size

/** Noise below half the standard error of an accuracy hardly widens its interval, so a larger epsilon would not help. */
const slightNoise = (errorShare: number, size: number): number => Math.sqrt((errorShare * (1 - errorShare)) / size) / 2

/** Like {@link verdictOf}, for any score of `size` independent observations. */
export function verdictByLead(
  { text, own, baseline }: ReturnType<typeof comparison>,
  { lead, size, unit }: Readonly<{ lead: number; size: number; unit: string }>,
  warnings: readonly Warning[],
): Verdict {
  if (size < fewestRows) return untested(`${text} A score on fewer than ${fewestRows} ${unit} says little.`)
  const verdict = (code: Verdict['code'], more = ''): Verdict => ({ code, headline: headlines[code], text: text + more })
  if (lead > clearLead(size)) return verdict(own > (1 - slightGain) * baseline ? 'slightly-better' : 'better', doubtText(warnings))
  return verdict(lead < -clearLead(size) ? 'worse' : 'no-better')
}

/** Compares a model with the baseline, on rows that it has not seen. */
export function verdictOf(scores: Scores, sample: PredictedSample, warnings: readonly Warning[]): Verdict {
  const { lead, noise } = scores
  const size = independentRows(scores)
  const { text, own, baseline } = comparison(scores)
  if (size < fewestRows) return untested(`${text} A score on ${sizeText(scores)} says little.`)
  if (baseline === 0 && !noise) return untested(`${text} All scored rows have the same target.`)
  const doubt = doubtText(warnings)
  const verdict = (code: Verdict['code'], more: string): Verdict => ({ code, headline: headlines[code], text: text + more })
  const clear = clearLead(size)
  if (noise && ((Math.abs(lead) <= clear && noise.deviation > slightNoise(own, size)) || noise.deviation > mostNoise))
    return untested(`${text} They are too uncertain for a verdict. For a clearer score, raise epsilon, or hold out more rows.`)
  const isSlight = own > (1 - slightGain) * baseline
  // R² compares with the mean of the scored rows, so its interval can reach 0 although the lead is clear.
  if (lead > clear && !isSlight && scores.task === 'values' && scores.interval[0] <= 0)
    return { ...verdict('slightly-better', doubt), headline: 'The model is better than the baseline, but perhaps only slightly.' }
  if (lead > clear) return verdict(isSlight ? 'slightly-better' : 'better', doubt)
  // If one class is rare, even a useful model seldom beats the accuracy of the baseline.
  const ranking = scores.task === 'classes' ? rankingOf(scores, sample) : undefined
  if (ranking && ranking.lead > clear + 0.5)
    return verdict('ranks-better', ` Its ROC AUC is ${ranking.area.toFixed(2)}, and guessing gives 0.50, so use it to rank rows.${doubt}`)
  return lead < -clear ? verdict('worse', '') : verdict('no-better', ` On ${sizeText(scores)}, such a result can be chance.`)
}

/** The errors of the model and of the baseline, and the words for them. */
function comparison(scores: Scores): { text: string; own: number; baseline: number } {
  if (scores.task === 'classes') {
    const { accuracy, baseline, classes } = scores
    const always = `always predicting '${shortened(classes[baseline.usual])}' is right for`
    const text = scores.noise
      ? `It is probably right for ${intervalText(scores.interval)} of the rows; ${always} roughly ${formatPercent(baseline.accuracy, 0)}. Both figures have noise (epsilon ${scores.noise.epsilon}).`
      : `It is right for ${formatPercent(accuracy, 1)} of the rows; ${always} ${formatPercent(baseline.accuracy, 1)}.${rareClassText(scores)}`
    return { text, own: 1 - accuracy, baseline: 1 - baseline.accuracy }
  }
  const { r2, meanAbsoluteError, rootMeanSquaredError, baseline } = scores
  const text = `Its predictions are off by ${formatNumber(meanAbsoluteError)} on average; always predicting the mean is off by ${formatNumber(baseline.meanAbsoluteError)}. It explains ${r2 > 0 ? formatShare(r2) : 'none'} of the variance.`
  return { text, own: rootMeanSquaredError ** 2, baseline: baseline.rootMeanSquaredError ** 2 }
}

/** The ROC AUC of the most frequent class against the others, and by how many standard errors it is above 0.5. */
export function rankingOf(scores: ClassScores, sample: PredictedSample): { area: number; lead: number } {
  const { truth, values, classes, weights, areCounts } = sample
  const { usual } = scores.baseline
  const [width, at] = [values.length / truth.length, classes.indexOf(scores.classes[usual])]
  const isUsual = Int32Array.from(truth, (label) => Number(label === usual))
  const ranks = Float64Array.from(truth, (_, row) => (width === 1 ? (2 * at - 1) * values[row] : values[row * width + at]))
  let variance = 0
  for (const side of [0, 1]) {
    const own = Array.from(isUsual, (label, row) => (label === side ? (weights?.[row] ?? 1) : 0))
    variance += own.reduce((sum, weight) => sum + (areCounts ? weight : weight ** 2), 0) / own.reduce((a, b) => a + b, 0) ** 2 / 12
  }
  variance *= scores.rows / independentRows(scores)
  if (at < 0 || Number.isNaN(variance) || !ranks.every(Number.isFinite)) return { area: 0.5, lead: 0 }
  const area = rocAucScore(isUsual, ranks, { sampleWeight: weights })
  return { area, lead: (area - 0.5) / Math.sqrt(variance) }
}
