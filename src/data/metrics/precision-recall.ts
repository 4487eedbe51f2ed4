import { kinds, oneOf } from '../../base/option-checks.ts'
import { sumOf } from '../../base/sums.ts'
import { checkOptions, commonOptions } from './options.ts'
import { ConfigError } from '../../base/errors.ts'
import { countClasses, placesOf } from './classification.ts'
import { type ClassOptions, classesOf, type Label, type Pairs, pairsOf, type Truth } from './labels.ts'
import { warn, warnOnce } from '../../base/warn.ts'

/** The classes to score, and the result of a division by zero. */
interface ScoredClasses extends ClassOptions {
  /** The classes to include, in order (default: all). */
  readonly labels?: readonly Label[]
  /** Score of a class that was never predicted, or that no row has (default: 0, with a warning). */
  readonly zeroDivision?: number
}

/** Options of {@link precisionScore}, {@link recallScore} and {@link f1Score}. */
export interface AverageOptions extends ScoredClasses {
  /**
   * How to combine the classes. `binary` scores one of two classes, `macro` is the mean of all classes, `weighted` weights them by their
   * rows, and `micro` counts all rows together (default: `binary`).
   */
  readonly average?: 'binary' | 'macro' | 'weighted' | 'micro'
  /** The positive class for `binary` (default: 1, or the second of two names). */
  readonly posLabel?: Label
}

/** For one class: the numbers of correct predictions, of all predictions, and of true rows. */
interface Counts {
  readonly hits: number
  readonly predicted: number
  readonly support: number
}

/** The scores of each class, in the order of `labels`. */
export interface ClassScores {
  readonly labels: readonly Label[]
  readonly precision: readonly number[]
  readonly recall: readonly number[]
  readonly f1: readonly number[]
  /** Number of rows of each class. */
  readonly support: readonly number[]
}

/** The checks of the options that choose and score classes. */
export const classOptions = { ...commonOptions, labels: kinds.array, zeroDivision: true } as const
const averageOptions = { ...classOptions, average: oneOf('binary', 'macro', 'weighted', 'micro'), posLabel: true } as const

type Score = (counts: Counts) => readonly [part: number, whole: number]

const precision: Score = ({ hits, predicted }) => [hits, predicted]
const recall: Score = ({ hits, support }) => [hits, support]
const f1: Score = ({ hits, predicted, support }) => [2 * hits, predicted + support]

/** Precision: the fraction of the rows predicted as a class that truly have it. */
export function precisionScore(truth: Truth, predictions: ArrayLike<Label>, options: AverageOptions = {}): number {
  return averaged('precisionScore', precision, truth, predictions, options)
}

/** Recall: the fraction of the rows of a class that are predicted as it. */
export function recallScore(truth: Truth, predictions: ArrayLike<Label>, options: AverageOptions = {}): number {
  return averaged('recallScore', recall, truth, predictions, options)
}

/** Harmonic mean of precision and recall. */
export function f1Score(truth: Truth, predictions: ArrayLike<Label>, options: AverageOptions = {}): number {
  return averaged('f1Score', f1, truth, predictions, options)
}

/** The precision, recall, F1 score and number of rows of every class. */
export function precisionRecallFscoreSupport(truth: Truth, predictions: ArrayLike<Label>, options: ScoredClasses = {}): ClassScores {
  checkOptions('precisionRecallFscoreSupport', options, classOptions)
  const pairs = pairsOf('precisionRecallFscoreSupport', truth, predictions, options)
  const counts = countsOf(pairs, options.labels)
  const ratio = ratioOf('precisionRecallFscoreSupport', options.zeroDivision)
  const each = (score: Score): number[] => counts.map((own) => ratio(score(own)))
  return {
    labels: options.labels ?? pairs.labels,
    precision: each(precision),
    recall: each(recall),
    f1: each(f1),
    support: counts.map(({ support }) => support),
  }
}

function averaged(who: string, score: Score, truth: Truth, predictions: ArrayLike<Label>, options: AverageOptions): number {
  checkOptions(who, options, averageOptions)
  const { average = 'binary', classes = classesOf(truth) } = options
  const unused = average === 'binary' ? 'labels' : 'posLabel'
  if (options[unused] !== undefined) warn(`${who}: ${unused} has no effect with average '${average}' (leave it out, or change average)`)
  const ratio = ratioOf(who, options.zeroDivision)
  const pairs = pairsOf(who, truth, predictions, options)
  if (average === 'binary') {
    // The positive class must not depend on which of the two classes these rows happen to have.
    const both = pairs.labels.length === 1 && classes?.length === 2 ? { labels: classes } : pairs
    return ratio(score(countsOf(pairs, [positive(who, both, options.posLabel, "average: 'macro', 'weighted' or 'micro'")])[0]))
  }
  const counts = countsOf(pairs, options.labels)
  if (average === 'micro') {
    const total = (of: keyof Counts): number => sumOf(counts.map((own) => own[of]))
    return ratio(score({ hits: total('hits'), predicted: total('predicted'), support: total('support') }))
  }
  // With `zeroDivision: NaN`, the mean leaves out the classes without a score, as in scikit-learn.
  const scored = counts.filter((own) => !Number.isNaN(ratio(score(own))))
  const weights = scored.map(({ support }) => (average === 'weighted' ? support : 1))
  return ratio([sumOf(scored.map((own, at) => weights[at] * ratio(score(own)))), sumOf(weights)])
}

function countsOf(pairs: Pairs, labels: readonly Label[] | undefined): Counts[] {
  const { hits, predicted, support } = countClasses(pairs)
  return placesOf(pairs, labels).map((place) => ({
    hits: hits[place] ?? 0,
    predicted: predicted[place] ?? 0,
    support: support[place] ?? 0,
  }))
}

/**
 * The positive class of a binary metric.
 * @param otherwise - Advice for the error if there are more than two classes
 * @throws {ConfigError} if there are more than two classes and no `posLabel`, or if `posLabel` is unknown
 */
export function positive(who: string, { labels }: Pick<Pairs, 'labels'>, posLabel: Label | undefined, otherwise: string): Label {
  if (posLabel === undefined && labels.length > 2)
    throw new ConfigError(`${who}: there are ${labels.length} classes — expected two, or ${otherwise}`)
  const found = posLabel ?? (labels.includes(1) || (typeof labels[0] === 'number' && labels.length < 2) ? 1 : labels.at(-1)!)
  if (posLabel === undefined || labels.length < 2 || labels.map(String).includes(String(found))) return found
  throw new ConfigError(`${who}: posLabel is not a class — expected one of ${labels.join(', ')}, got ${posLabel}`)
}

/** Returns a division function. A division by zero gives `zeroDivision`, or 0 with a warning if that is not set. */
function ratioOf(who: string, zeroDivision: number | undefined): (parts: readonly [part: number, whole: number]) => number {
  return function ratio([part, whole]) {
    if (whole !== 0) return part / whole
    if (typeof zeroDivision === 'number') return zeroDivision
    warnOnce(ratio, `${who}: a class was never predicted, or has no rows, and scores 0 — expected both (zeroDivision sets another score)`)
    return 0
  }
}
