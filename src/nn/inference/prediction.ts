/** The form in which every model answers: the rows, options and results of `predictRows`. */
import type { PlainRow, TableRows } from '../../data/preprocessing/table.ts'
import type { PredictorOptions } from '../predictor.ts'
import { probabilitiesOf, type Scores, toProbabilities } from '../scores.ts'
import type { GenerationOptions } from './generation/generation-options.ts'
import type { Extent } from '../../data/media/inputs/input-kind.ts'
import type { MediaFile } from '../../data/media/media-file.ts'
import type { Finding, Mask } from '../../data/media/targets/target-kind.ts'
import type { FoundBox } from '../../data/metrics/box-precision.ts'

/** The answer of a model for one row. It has only the fields that apply to the model. */
export interface Prediction {
  /**
   * The name of the class, the value, the cluster, the action, the transcript or the generated text. It is null if the answer is several
   * {@link values}, boxes or a mask, or if the model of a stream cannot predict yet.
   */
  readonly prediction: string | number | null
  /** The probability of the predicted class or cluster. */
  readonly probability?: number
  /** The probability of every class by its name, or of every cluster by its number. */
  readonly probabilities?: Readonly<Record<string, number>>
  /** If a row can have several labels: those whose probability is above 0.5. The `prediction` joins them with semicolons. */
  readonly labels?: readonly string[]
  /** The anomaly score, from 0 to 1. Higher scores mean rarer rows. */
  readonly score?: number
  /** The output vector, such as an embedding, the components of PCA or a continuous action. */
  readonly values?: readonly number[]
  /** The objects in an image, in the pixels of the upright photo. The most certain one comes first. */
  readonly boxes?: readonly FoundBox[]
  /** The class of each pixel of an image. */
  readonly mask?: Mask
}

/** A dataset, a list of rows, texts or image files, or a single one of these rows. */
export type RowsToPredict = TableRows | PlainRow | string

/** Options of `predictRows`. All models accept `signal` and `onNote`, and one with text embeddings also a GPU. The others are only for networks. */
export type PredictOptions = PredictorOptions &
  GenerationOptions & {
    /** Receives each note about the rows, such as a new category (default: a warning, which a model does not repeat). */
    readonly onNote?: (text: string) => unknown
    /** For a detector: the lowest score of a box, from 0 to 1 (default: 0.3). */
    readonly minScore?: number
  }

/** The answers for a block of rows, before they become objects or lines of a file. */
export interface Answers {
  readonly rows: number
  /** The same number of values for each row, in row-major order. */
  readonly values: ArrayLike<number>
  /** The names of the classes, for a classifier. Without `scores`, each value is a position in this list. */
  readonly classes?: readonly (number | string)[]
  /** Set if a row has the probability of each of these labels. */
  readonly labels?: readonly string[]
  /** Set if a row has one value for each class. */
  readonly scores?: Scores
  /** Set if a threshold chooses between two classes, instead of the larger probability. */
  readonly decision?: Decision | undefined
  /** Set if a row is a vector, even if it has one element. */
  readonly isVector?: boolean
  /** Without `scores`: the probability of the predicted class of each row, or NaN. */
  readonly probability?: ArrayLike<number>
  /** The anomaly score of each row. */
  readonly anomaly?: ArrayLike<number>
  /** Set if NaN means that the model cannot predict yet. */
  readonly mayAbstain?: boolean
  /** The generated text of each row. */
  readonly texts?: readonly string[]
  /** For a forecast: the series, the time and the interval of each value. */
  readonly forecasts?: readonly object[]
  /** The transcript, the boxes or the mask of each row. `values` is then empty. */
  readonly findings?: readonly Finding[]
  /** The file of each row. */
  readonly files?: readonly AnsweredFile[]
}

/** The position of the positive class, and the probability from which it is predicted. */
export interface Decision {
  readonly positive: number
  readonly threshold: number
}

/** The class that a threshold gives. @param start - Where the probabilities of the row begin */
export const decidedClass = ({ positive, threshold }: Decision, shares: ArrayLike<number>, start = 0): number =>
  shares[start + positive]! >= threshold ? positive : 1 - positive

export interface AnsweredFile {
  readonly file: MediaFile
  readonly extent?: Extent
}

/** Converts a block to one object for each row. If several classes are the most likely, the first one is the prediction. */
export function predictionsOf(answers: Answers): Prediction[] {
  const { classes, scores, isVector, anomaly, texts, forecasts, findings } = answers
  if (findings) return findings.map(({ text = null, ...found }) => ({ prediction: text, ...found }))
  if (texts) return texts.map((prediction) => ({ prediction }))
  if (forecasts) return forecasts.map((forecast, row) => ({ ...forecast, prediction: answers.values[row]! }))
  return Array.from({ length: answers.rows }, (_, row): Prediction => {
    if (answers.labels) return labelPrediction(answers.labels, valuesAt(answers, row))
    if (classes && scores) {
      const shares = probabilitiesAt(answers, row)
      const best = answers.decision ? decidedClass(answers.decision, shares) : mostLikely(shares)
      // `fromEntries` defines its keys, so a class may be called `__proto__`.
      const probabilities = Object.fromEntries(shares.map((share, at) => [classes[at], share]))
      return { prediction: classes[best]!, probability: shares[best]!, probabilities, ...(isVector && { values: valuesAt(answers, row) }) }
    }
    if (answers.mayAbstain && Number.isNaN(answers.values[row])) return { prediction: null }
    if (classes) return { prediction: classes[answers.values[row]!] ?? null, ...bestProbabilityAt(answers, row) }
    const values = valuesAt(answers, row)
    if (values.length > 1) return { prediction: null, values }
    return { prediction: values[0]!, ...(isVector && { values }), ...(anomaly && { score: anomaly[row]! }) }
  })
}

/** The answer for a row with several labels. */
export function labelPrediction(names: readonly string[], shares: readonly number[]): Prediction {
  const labels = names.filter((_, at) => shares[at]! > 0.5)
  return { prediction: labels.join(';'), labels, probabilities: Object.fromEntries(names.map((name, at) => [name, shares[at]!])) }
}

export const mostLikely = (shares: readonly number[]): number => shares.reduce((most, share, at) => (share > shares[most]! ? at : most), 0)

/** The probability of the predicted class, for a model that has no others. */
export function bestProbabilityAt({ probability }: Answers, row: number): { readonly probability?: number } {
  return probability && !Number.isNaN(probability[row]) ? { probability: probability[row]! } : {}
}

/** The probability of each class in one row. It is NaN where the model gives none. */
export function probabilitiesAt(answers: Answers, row: number): number[] {
  const { classes = [], scores, values, probability } = answers
  if (scores) return probabilitiesOf(rowAt(answers, row), scores)
  const best = probability?.[row] ?? Number.NaN
  return classes.map((_, at) => (at === values[row] ? best : classes.length === 2 ? 1 - best : Number.NaN))
}

/** Like {@link probabilitiesAt} for all rows, in row-major order. */
export function probabilitiesOfAll(answers: Answers): ArrayLike<number> {
  const { rows, classes = [], scores, values } = answers
  if (scores === 'probabilities') return values
  const width = classes.length
  if (scores) {
    const all = new Float64Array(values)
    for (let start = 0; start < all.length; start += width) toProbabilities(all, start, start + width, scores)
    return all
  }
  const all = new Float64Array(rows * width).fill(Number.NaN)
  if (answers.probability) for (let row = 0; row < rows; row++) all.set(probabilitiesAt(answers, row), row * width)
  return all
}

/** The values of one row. A float32 becomes the shortest decimal, of 6 to 9 digits, that converts back to it. */
export function valuesAt(answers: Answers, row: number): number[] {
  const values = rowAt(answers, row)
  return answers.values instanceof Float32Array ? values.map(shortest) : values
}

function rowAt({ rows, values }: Answers, row: number): number[] {
  const width = values.length / rows
  const own: number[] = []
  for (let at = row * width; at < (row + 1) * width; at++) own.push(values[at]!)
  return own
}

export function shortest(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const rounded = toDigits(value, digits)
    if (Math.fround(rounded) === value) return rounded
  }
  return toDigits(value, 9)
}

/** These powers of ten are exact in float64. */
const powersOfTen = Float64Array.from({ length: 23 }, (_, power) => Number(`1e${power}`))

/** Equals `Number(value.toPrecision(digits))` for up to 9 digits, but rarely needs the text. */
export function toDigits(value: number, digits: number): number {
  const size = Math.abs(value)
  const least = powersOfTen[digits - 1]!
  let power = size < 1 ? digits : 0
  while (power < 22 && size * powersOfTen[power]! < least) power++
  const scaled = size * powersOfTen[power]!
  const rounded = Math.floor(scaled + 0.5)
  // Near a tie, the rounding error of the product could decide.
  const isSure = scaled >= least && scaled < 10 * least && Math.abs(scaled - rounded) < 0.4999
  return isSure ? (Math.sign(value) * rounded) / powersOfTen[power]! : value === 0 ? 0 : Number(value.toPrecision(digits))
}
