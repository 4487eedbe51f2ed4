import { kinds, oneOf } from '../../base/option-checks.ts'
import { sumOf } from '../../base/sums.ts'
import { checkOptions, commonOptions } from './options.ts'
import { type ClassOptions, type Label, type Pairs, pairsOf, type Truth } from './labels.ts'
import { warn } from '../../base/warn.ts'

/** The fraction of rows that are predicted correctly. */
export function accuracyScore(truth: Truth, predictions: ArrayLike<Label>, options: ClassOptions = {}): number {
  checkOptions('accuracyScore', options)
  const { truth: right, predictions: given, weightOf } = pairsOf('accuracyScore', truth, predictions, options)
  let [hits, all] = [0, 0]
  for (let row = 0; row < right.length; row++) {
    const weight = weightOf(row)
    all += weight
    if (right[row] === given[row]) hits += weight
  }
  return hits / all
}

/** The mean recall of all classes, so that a small class counts as much as a large one. */
export function balancedAccuracyScore(truth: Truth, predictions: ArrayLike<Label>, options: ClassOptions = {}): number {
  checkOptions('balancedAccuracyScore', options)
  const { hits, support } = countClasses(pairsOf('balancedAccuracyScore', truth, predictions, options))
  const shares = hits.map((count, label) => count / support[label]).filter((share) => !Number.isNaN(share))
  if (shares.length < support.length) warn('balancedAccuracyScore: a class has no rows — expected rows of every class that was predicted')
  return sumOf(shares) / shares.length
}

/** Options of {@link confusionMatrix}. */
export interface ConfusionOptions extends ClassOptions {
  /** The classes to include, in order (default: all). */
  readonly labels?: readonly Label[]
  /** Return fractions instead of counts: of each true class (`true`), of each predicted class (`pred`), or of all rows (`all`). */
  readonly normalize?: 'true' | 'pred' | 'all'
}

/** Counts the rows by true class (down) and predicted class (across). `matrix[1][0]` counts rows of class 1 predicted as class 0. */
export function confusionMatrix(truth: Truth, predictions: ArrayLike<Label>, options: ConfusionOptions = {}): number[][] {
  checkOptions('confusionMatrix', options, { ...commonOptions, labels: kinds.array, normalize: oneOf('true', 'pred', 'all') })
  const pairs = pairsOf('confusionMatrix', truth, predictions, options)
  const all = countPairs(pairs)
  if (options.labels === undefined && pairs.labels.length === 1)
    warn(
      `confusionMatrix: all rows are of class ${pairs.labels[0]} — expected several classes (list classes without rows in the option labels)`,
    )
  const places = placesOf(pairs, options.labels)
  const matrix = places.map((row) => places.map((column) => all[row]?.[column] ?? 0))
  const { normalize } = options
  if (!normalize) return matrix
  const rows = matrix.map(sumOf)
  const columns = matrix.map((_, column) => sumOf(matrix.map((row) => row[column])))
  const whole = (row: number, column: number): number =>
    normalize === 'true' ? rows[row] : normalize === 'pred' ? columns[column] : sumOf(rows)
  return matrix.map((row, at) => row.map((count, column) => (count === 0 ? 0 : count / whole(at, column))))
}

/** For each class, the weight of the rows that are correctly predicted as it (`hits`), `predicted` as it, and truly of it (`support`). */
export interface ClassCounts {
  readonly hits: readonly number[]
  readonly predicted: readonly number[]
  readonly support: readonly number[]
}

export function countClasses({ labels, truth, predictions, weightOf }: Pairs): ClassCounts {
  const [hits, predicted, support] = [labels.map(() => 0), labels.map(() => 0), labels.map(() => 0)]
  for (let row = 0; row < truth.length; row++) {
    const [right, given, weight] = [truth[row], predictions[row], weightOf(row)]
    support[right] += weight
    predicted[given] += weight
    if (right === given) hits[right] += weight
  }
  return { hits, predicted, support }
}

/** Sums the weights of the rows by true class and predicted class. */
function countPairs({ labels, truth, predictions, weightOf }: Pairs): number[][] {
  const matrix = labels.map(() => Array<number>(labels.length).fill(0))
  for (let row = 0; row < truth.length; row++) matrix[truth[row]][predictions[row]] += weightOf(row)
  return matrix
}

/** The class number of each requested label, or −1 if no row has it. */
export function placesOf({ labels }: Pairs, asked: readonly Label[] = labels): number[] {
  const places = new Map(labels.map((label, place) => [String(label), place]))
  return asked.map((label) => places.get(String(label)) ?? -1)
}
