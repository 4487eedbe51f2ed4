/** The form in which every model answers: the rows, options and results of `predictRows`. */
import type { PlainRow, TableRows } from '../../data/preprocessing/table.ts'
import type { PredictorOptions } from '../predictor.ts'
import { probabilitiesOf, type Scores } from '../scores.ts'
import type { GenerationOptions } from './generation/generation-options.ts'

/** The answer of a model for one row. It has only the fields that apply to the model. */
export interface Prediction {
  /**
   * The name of the class, the value, the cluster, the action or the generated text. It is null if the answer is several
   * {@link values}, or if the model of a stream cannot predict yet.
   */
  readonly prediction: string | number | null
  /** The probability of the predicted class or cluster. */
  readonly probability?: number
  /** The probability of every class by its name, or of every cluster by its number. */
  readonly probabilities?: Readonly<Record<string, number>>
  /** The anomaly score, from 0 to 1. Higher scores mean rarer rows. */
  readonly score?: number
  /** The output vector, such as an embedding, the components of PCA or a continuous action. */
  readonly values?: readonly number[]
}

/** A dataset, a list of rows, texts or image files, or a single one of these rows. */
export type RowsToPredict = TableRows | PlainRow | string

/** Options of `predictRows`. All models accept `signal` and `onNote`. The others are for networks, and other models reject them. */
export type PredictOptions = PredictorOptions &
  GenerationOptions & {
    /** Receives each note about the rows, such as a new category (default: a warning, which a model does not repeat). */
    readonly onNote?: (text: string) => unknown
  }

/** The answers for a block of rows, before they become objects or lines of a file. */
export interface Answers {
  readonly rows: number
  /** The same number of values for each row, in row-major order. */
  readonly values: ArrayLike<number>
  /** The names of the classes, for a classifier. Without `scores`, each value is a position in this list. */
  readonly classes?: readonly (number | string)[]
  /** Set if a row has one value for each class. */
  readonly scores?: Scores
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
}

/** Converts a block to one object for each row. If several classes are the most likely, the first one is the prediction. */
export function predictionsOf(answers: Answers): Prediction[] {
  const { classes, scores, isVector, anomaly, texts, forecasts } = answers
  if (texts) return texts.map((prediction) => ({ prediction }))
  if (forecasts) return forecasts.map((forecast, row) => ({ ...forecast, prediction: answers.values[row]! }))
  return Array.from({ length: answers.rows }, (_, row): Prediction => {
    if (classes && scores) {
      const shares = probabilitiesAt(answers, row)
      const best = mostLikely(shares)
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

function shortest(value: number): number {
  for (let digits = 6; digits < 9; digits++) {
    const rounded = Number(value.toPrecision(digits))
    if (Math.fround(rounded) === value) return rounded
  }
  return Number(value.toPrecision(9))
}
