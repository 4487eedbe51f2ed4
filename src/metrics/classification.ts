import { type ClassOptions, type Label, type Pairs, pairsOf, type Truth } from './labels.ts'
import { warn } from './warn.ts'

/** Share of the rows that are answered right. */
export function accuracyScore(truth: Truth, answers: ArrayLike<Label>, options: ClassOptions = {}): number {
  const { truth: right, answers: given, weightOf } = pairsOf('accuracyScore', truth, answers, options)
  let [hits, all] = [0, 0]
  for (let row = 0; row < right.length; row++) {
    const weight = weightOf(row)
    all += weight
    if (right[row] === given[row]) hits += weight
  }
  return hits / all
}

/** Mean over the classes of the share of their rows that are answered right: a class of few rows counts as much as one of many. */
export function balancedAccuracyScore(truth: Truth, answers: ArrayLike<Label>, options: ClassOptions = {}): number {
  const { hits, support } = countClasses(pairsOf('balancedAccuracyScore', truth, answers, options))
  const shares = hits.map((count, label) => count / support[label]).filter((share) => !Number.isNaN(share))
  if (shares.length < support.length) warn('balancedAccuracyScore: a class has no rows — expected rows of every class that was predicted')
  return sumOf(shares) / shares.length
}

/** Options of {@link confusionMatrix}. */
export interface ConfusionOptions extends ClassOptions {
  /** Which classes, in which order (default: all). */
  readonly labels?: readonly Label[]
  /** Shares of what is right (`true`), of what was answered (`pred`), or of all rows, instead of rows. */
  readonly normalize?: 'true' | 'pred' | 'all'
}

/** Rows by what is right (down) and what was answered (across): `matrix[1][0]` rows are of class 1 and were taken for class 0. */
export function confusionMatrix(truth: Truth, answers: ArrayLike<Label>, options: ConfusionOptions = {}): number[][] {
  const pairs = pairsOf('confusionMatrix', truth, answers, options)
  const all = countPairs(pairs)
  if (options.labels === undefined && pairs.labels.length === 1)
    warn(`confusionMatrix: all rows are of class ${pairs.labels[0]} — expected several classes (labels adds those without rows)`)
  const places = placesOf(pairs, options.labels)
  const matrix = places.map((row) => places.map((column) => all[row]?.[column] ?? 0))
  const { normalize } = options
  if (normalize === undefined) return matrix
  const rows = matrix.map(sumOf)
  const columns = matrix.map((_, column) => sumOf(matrix.map((row) => row[column])))
  const whole = (row: number, column: number): number =>
    normalize === 'true' ? rows[row] : normalize === 'pred' ? columns[column] : sumOf(rows)
  return matrix.map((row, at) => row.map((count, column) => (count === 0 ? 0 : count / whole(at, column))))
}

export const sumOf = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

/** Weight of the rows of each class: those that were predicted correctly (`hits`), all that were predicted as it, and all that have it (`support`). */
export interface ClassCounts {
  readonly hits: readonly number[]
  readonly answered: readonly number[]
  readonly support: readonly number[]
}

export function countClasses({ labels, truth, answers, weightOf }: Pairs): ClassCounts {
  const [hits, answered, support] = [labels.map(() => 0), labels.map(() => 0), labels.map(() => 0)]
  for (let row = 0; row < truth.length; row++) {
    const [right, given, weight] = [truth[row], answers[row], weightOf(row)]
    support[right] += weight
    answered[given] += weight
    if (right === given) hits[right] += weight
  }
  return { hits, answered, support }
}

/** Weights of the rows by what is right and what was answered. */
function countPairs({ labels, truth, answers, weightOf }: Pairs): number[][] {
  const matrix = labels.map(() => Array<number>(labels.length).fill(0))
  for (let row = 0; row < truth.length; row++) matrix[truth[row]][answers[row]] += weightOf(row)
  return matrix
}

/** Numbers of the labels that are asked for; −1 for one that no row has. */
export function placesOf({ labels }: Pairs, asked: readonly Label[] = labels): number[] {
  const places = new Map(labels.map((label, place) => [String(label), place]))
  return asked.map((label) => places.get(String(label)) ?? -1)
}
