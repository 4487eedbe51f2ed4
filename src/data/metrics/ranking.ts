/**
 * Metrics for how well scores rank rows. Each threshold predicts the class for the rows with at least that score.
 *
 *     score            0.9  0.7  0.4  0.1
 *     truth             ×    ·    ×    ·
 *     hits              1    1    2    2
 *     falsePositives    0    1    1    2
 */
import { oneOf } from '../../base/option-checks.ts'
import { sumOf } from '../../base/sums.ts'
import { checkOptions, commonOptions } from './options.ts'
import { ConfigError } from '../../base/errors.ts'
import type { ClassOptions, Label, Truth } from './labels.ts'
import { positive } from './precision-recall.ts'
import { type Scored, type Scores, scoredRows } from './probabilities.ts'
import { sortByScore } from '../rows/order.ts'
import { warn, warningScope } from '../../base/warn.ts'
import { weightAt } from './weights.ts'

/** Options of {@link rocAucScore} and {@link averagePrecisionScore}. */
export interface RankingOptions extends ClassOptions {
  /** For more than two classes: `macro` is their mean, and `weighted` weights them by their rows (default: `macro`). */
  readonly average?: 'macro' | 'weighted'
  /** The only class to score. One score per row is then the score of this class (default: the second of two classes). */
  readonly posLabel?: Label
}

/** Options of {@link rocCurve} and {@link precisionRecallCurve}. */
export interface CurveOptions extends ClassOptions {
  /** The positive class (default: 1, or the second of two names). */
  readonly posLabel?: Label
}

const curveOptions = { ...commonOptions, posLabel: true } as const

/** The true positives (`hits`) and the false positives at each threshold. */
interface Cuts {
  readonly hits: number[]
  readonly falsePositives: number[]
  readonly thresholds: number[]
}

/**
 * The area under the ROC curve: the probability that a positive row has a higher score than a negative row. For more than two classes, it
 * is the mean of the one-vs-rest areas.
 * @param scores - The score of the second of two classes, or `[rows, classes]`
 */
export function rocAucScore(truth: Truth, scores: Scores, options: RankingOptions = {}): number {
  const scored = scoredRows('rocAucScore', truth, scores, options)
  const weights = weightsOfClasses(scored, options)
  const present = weights.filter((weight) => weight > 0).length
  if (present < 2 || present < weights.length)
    throw new ConfigError(
      `rocAucScore: ${present} of ${weights.length} classes have rows — expected rows of each, and at least two classes`,
    )
  return ofEachClass('rocAucScore', scored, options, ({ hits, falsePositives }) => {
    const area = hits.reduce(
      (sum, high, at) => sum + ((falsePositives[at] - (falsePositives[at - 1] ?? 0)) * (high + (hits[at - 1] ?? 0))) / 2,
      0,
    )
    return area / (hits.at(-1)! * falsePositives.at(-1)!)
  })
}

/**
 * The mean precision over all thresholds, weighted by the recall that each adds. Use it if the positive class is rare.
 * @param scores - As in {@link rocAucScore}
 */
export function averagePrecisionScore(truth: Truth, scores: Scores, options: RankingOptions = {}): number {
  using _warnings = warningScope()
  const who = 'averagePrecisionScore'
  return ofEachClass(who, scoredRows(who, truth, scores, options), options, ({ hits, falsePositives }) => {
    const all = hits.at(-1)!
    if (all === 0) warn(`${who}: a class has no rows, and scores 0 — expected rows of every class`)
    return all === 0
      ? 0
      : hits.reduce((sum, high, at) => sum + ((high - (hits[at - 1] ?? 0)) / all) * precisionOf(high, falsePositives[at]), 0)
  })
}

/**
 * The ROC curve: the false positive rate (`fpr`) and the true positive rate (`tpr`) at each threshold. Collinear points are left out. If
 * there are no negative or no positive rows, the rate is NaN, with a warning.
 */
export function rocCurve(
  truth: Truth,
  scores: Scores,
  options: CurveOptions = {},
): Readonly<Record<'fpr' | 'tpr' | 'thresholds', number[]>> {
  const { hits, falsePositives, thresholds } = cutsOfOne('rocCurve', truth, scores, options)
  for (const [name, of, which] of [
    ['fpr', falsePositives, 'other classes'],
    ['tpr', hits, 'the class'],
  ] as const)
    if (of.at(-1) === 0) warn(`rocCurve: ${name} is NaN, because there are no rows of ${which} — expected some`)
  const bends = (of: readonly number[], at: number): boolean => of[at + 1] - of[at] !== of[at] - of[at - 1]
  const kept = hits.flatMap((_, at) => (at === 0 || at === hits.length - 1 || bends(hits, at) || bends(falsePositives, at) ? [at] : []))
  const shares = (of: readonly number[]): number[] => [0, ...kept.map((at) => of[at])].map((count) => count / of.at(-1)!)
  return { fpr: shares(falsePositives), tpr: shares(hits), thresholds: [Number.POSITIVE_INFINITY, ...kept.map((at) => thresholds[at])] }
}

/** The precision and the recall at each threshold, in ascending order. The last point, precision 1 and recall 0, has no threshold. */
export function precisionRecallCurve(
  truth: Truth,
  scores: Scores,
  options: CurveOptions = {},
): Readonly<Record<'precision' | 'recall' | 'thresholds', number[]>> {
  const { hits, falsePositives, thresholds } = cutsOfOne('precisionRecallCurve', truth, scores, options)
  const all = hits.at(-1)!
  if (all === 0) warn('precisionRecallCurve: recall is 1 at all thresholds, because there are no rows of the class — expected some')
  const precision = hits.map((high, at) => precisionOf(high, falsePositives[at]))
  return {
    precision: [...precision.reverse(), 1],
    recall: [...hits.map((high) => (all === 0 ? 1 : high / all)).reverse(), 0],
    thresholds: thresholds.reverse(),
  }
}

const precisionOf = (hits: number, falsePositives: number): number => (hits === 0 ? 0 : hits / (hits + falsePositives))

function cutsOfOne(who: string, truth: Truth, scores: Scores, options: CurveOptions): Cuts {
  checkOptions(who, options, curveOptions)
  const scored = scoredRows(who, truth, scores, options)
  return cutsOf(scored, positiveNumber(who, scored, options), options)
}

function positiveNumber(who: string, scored: Scored, { posLabel }: CurveOptions): number {
  return scored.labels.map(String).indexOf(String(positive(who, scored, posLabel, 'posLabel')))
}

function weightsOfClasses({ labels, truth }: Scored, { sampleWeight }: ClassOptions): number[] {
  const weights = labels.map(() => 0)
  for (const [row, label] of truth.entries()) weights[label] += weightAt(sampleWeight, row)
  return weights
}

function ofEachClass(who: string, scored: Scored, options: RankingOptions, score: (cuts: Cuts) => number): number {
  const { labels } = scored
  // With two classes, all averages are equal.
  checkOptions(who, options, { ...curveOptions, average: labels.length <= 2 || oneOf('macro', 'weighted') })
  if (labels.length === 1 || options.posLabel !== undefined) return score(cutsOf(scored, positiveNumber(who, scored, options), options))
  if (labels.length === 2) return score(cutsOf(scored, 1, options))
  const factors = options.average === 'weighted' ? weightsOfClasses(scored, options) : labels.map(() => 1)
  return sumOf(labels.map((_, label) => factors[label] * score(cutsOf(scored, label, options)))) / sumOf(factors)
}

/** Counts the rows by descending score. Rows with equal scores share one threshold. */
function cutsOf({ truth, scores, width }: Scored, label: number, { sampleWeight }: ClassOptions): Cuts {
  const scoreOf = (row: number): number => scores[width === 1 ? row : row * width + label]
  const [falling, rows] = [new Float64Array(truth.length), new Int32Array(truth.length)]
  let count = 0
  for (let row = 0; row < truth.length; row++) {
    falling[row] = 0 - scoreOf(row)
    // Rows with weight 0 add no threshold.
    if (weightAt(sampleWeight, row) !== 0) rows[count++] = row
  }
  sortByScore(falling, rows.subarray(0, count))
  const cuts: Cuts = { hits: [], falsePositives: [], thresholds: [] }
  for (let at = 0, hits = 0, falsePositives = 0; at < count; at++) {
    const row = rows[at]
    if (truth[row] === label) hits += weightAt(sampleWeight, row)
    else falsePositives += weightAt(sampleWeight, row)
    if (at + 1 < count && falling[rows[at + 1]] === falling[row]) continue
    cuts.hits.push(hits)
    cuts.falsePositives.push(falsePositives)
    cuts.thresholds.push(Number(scoreOf(row)))
  }
  return cuts
}
