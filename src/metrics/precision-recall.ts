import { ConfigError } from '../errors.ts'
import { countClasses, placesOf, sumOf } from './classification.ts'
import { type ClassOptions, type Label, type Pairs, pairsOf, type Truth } from './labels.ts'
import { warn } from './warn.ts'

/** Which classes count, and what is said where there is nothing to divide by. */
interface ScoredClasses extends ClassOptions {
  /** Which classes, in which order (default: all). */
  readonly labels?: readonly Label[]
  /** Score of a class that was never predicted, or that no row has (default: 0, with a warning). */
  readonly zeroDivision?: number
}

/** Options of {@link precisionScore}, {@link recallScore} and {@link f1Score}. */
export interface AverageOptions extends ScoredClasses {
  /** One class of two (`binary`, the default), the mean of all classes, the same by their rows (`weighted`), or all rows at once (`micro`). */
  readonly average?: 'binary' | 'macro' | 'weighted' | 'micro'
  /** The class of `binary` (default: 1, or the second of two names). */
  readonly posLabel?: Label
}

/** How often a class was answered, how often rightly, and how many rows have it. */
interface Counts {
  readonly hits: number
  readonly answered: number
  readonly support: number
}

/** What each class has, in the order of `labels`. */
export interface ClassScores {
  readonly labels: readonly Label[]
  readonly precision: readonly number[]
  readonly recall: readonly number[]
  readonly f1: readonly number[]
  /** Rows. */
  readonly support: readonly number[]
}

type Score = (counts: Counts) => readonly [part: number, whole: number]

const precision: Score = ({ hits, answered }) => [hits, answered]
const recall: Score = ({ hits, support }) => [hits, support]
const f1: Score = ({ hits, answered, support }) => [2 * hits, answered + support]

/** Share of the rows answered with a class that have it. */
export function precisionScore(truth: Truth, answers: ArrayLike<Label>, options: AverageOptions = {}): number {
  return averaged('precisionScore', precision, truth, answers, options)
}

/** Share of the rows of a class that are answered with it. */
export function recallScore(truth: Truth, answers: ArrayLike<Label>, options: AverageOptions = {}): number {
  return averaged('recallScore', recall, truth, answers, options)
}

/** Harmonic mean of precision and recall. */
export function f1Score(truth: Truth, answers: ArrayLike<Label>, options: AverageOptions = {}): number {
  return averaged('f1Score', f1, truth, answers, options)
}

/** Precision, recall, F1 and rows of every class. */
export function precisionRecallFscoreSupport(truth: Truth, answers: ArrayLike<Label>, options: ScoredClasses = {}): ClassScores {
  const pairs = pairsOf('precisionRecallFscoreSupport', truth, answers, options)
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

function averaged(who: string, score: Score, truth: Truth, answers: ArrayLike<Label>, options: AverageOptions): number {
  const { average = 'binary' } = options
  const ratio = ratioOf(who, options.zeroDivision)
  const pairs = pairsOf(who, truth, answers, options)
  if (average === 'binary')
    return ratio(score(countsOf(pairs, [positive(who, pairs, options.posLabel, "average: 'macro', 'weighted' or 'micro'")])[0]))
  const counts = countsOf(pairs, options.labels)
  if (average === 'micro') {
    const total = (of: keyof Counts): number => sumOf(counts.map((own) => own[of]))
    return ratio(score({ hits: total('hits'), answered: total('answered'), support: total('support') }))
  }
  const weights = counts.map(({ support }) => (average === 'weighted' ? support : 1))
  return ratio([sumOf(counts.map((own, at) => weights[at] * ratio(score(own)))), sumOf(weights)])
}

function countsOf(pairs: Pairs, labels: readonly Label[] | undefined): Counts[] {
  const { hits, answered, support } = countClasses(pairs)
  return placesOf(pairs, labels).map((place) => ({
    hits: hits[place] ?? 0,
    answered: answered[place] ?? 0,
    support: support[place] ?? 0,
  }))
}

/** The class that a score of two classes is about. @param otherwise - What helps when there are more. @throws {ConfigError} when there are more, or it is not there */
export function positive(who: string, { labels }: Pick<Pairs, 'labels'>, posLabel: Label | undefined, otherwise: string): Label {
  if (posLabel === undefined && labels.length > 2)
    throw new ConfigError(`${who}: there are ${labels.length} classes — expected two, or ${otherwise}`)
  const found = posLabel ?? (labels.includes(1) || (typeof labels[0] === 'number' && labels.length < 2) ? 1 : labels.at(-1)!)
  if (posLabel === undefined || labels.length < 2 || labels.map(String).includes(String(found))) return found
  throw new ConfigError(`${who}: posLabel is no class — expected one of ${labels.join(', ')}, got ${posLabel}`)
}

/** Divides, and warns where there is nothing to divide by, unless the caller has said what to return then. */
function ratioOf(who: string, zeroDivision: number | undefined): (parts: readonly [part: number, whole: number]) => number {
  return ([part, whole]) => {
    if (whole !== 0) return part / whole
    if (zeroDivision === undefined)
      warn(`${who}: a class was never predicted, or has no rows, and scores 0 — expected both (zeroDivision sets another score)`)
    return zeroDivision ?? 0
  }
}
