/** The form in which every model answers: the rows, options and results of `predictRows`. */
import { throwIfAborted } from '../../base/abort.ts'
import { ConfigError, ShapeError } from '../../base/errors.ts'
import { type KnownOptions, kinds, requireOptions, shown } from '../../base/option-checks.ts'
import { isDataset } from '../../data/dataset.ts'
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

/** Options of `predictRows`. All models accept `signal`. The others are for networks, and a model rejects those that do not apply to it. */
export type PredictOptions = PredictorOptions & GenerationOptions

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
}

/**
 * Does the part of `predictRows` that is the same for all models. `predict` gets at least one row, and never a single row without its list.
 * @param known - The options that the model accepts in addition to `signal`
 */
export async function predictRowsWith(
  rows: RowsToPredict,
  options: PredictOptions,
  predict: (rows: TableRows) => Prediction[] | Promise<Prediction[]>,
  known: KnownOptions = {},
): Promise<Prediction[]> {
  requireOptions('predictRows', options, { ...known, signal: kinds.signal })
  if (typeof rows !== 'string' && (typeof rows !== 'object' || rows === null || rows instanceof Promise))
    throw new ConfigError(`predictRows: the rows cannot be read — expected a list of rows or a dataset, got ${shown(rows)}`)
  throwIfAborted(options.signal)
  const list = (isOneRow(rows) ? [rows] : rows) as TableRows
  const count = isDataset(list) ? list.rows : list.length
  if (count === 0) return []
  const predictions = await predict(list)
  throwIfAborted(options.signal)
  // A network joins its rows into one array, so it would divide rows of a wrong length differently.
  if (predictions.length !== count && (isDataset(list) || kinds.array.fits(list[0])))
    throw new ShapeError(`predictRows: the rows have the wrong length — expected values for ${count} rows, got ${predictions.length}`)
  return predictions
}

/** A row is a text or an object with cells, whereas named inputs contain only arrays. */
function isOneRow(rows: RowsToPredict): boolean {
  if (typeof rows === 'string') return true
  const isCell = (cell: unknown): boolean => typeof cell !== 'object' || cell === null || cell instanceof Date
  if (kinds.array.fits(rows) || isDataset(rows) || ('rows' in rows && 'values' in rows && !isCell(rows.values))) return false
  const cells = Object.values(rows)
  return cells.length === 0 || cells.some(isCell)
}

/** Converts a block to one object for each row. If several classes are the most likely, the first one is the prediction. */
export function predictionsOf(answers: Answers): Prediction[] {
  const { classes, scores, isVector } = answers
  return Array.from({ length: answers.rows }, (_, row): Prediction => {
    if (classes && scores) {
      const shares = probabilitiesAt(answers, row)
      const best = shares.reduce((most, share, at) => (share > shares[most]! ? at : most), 0)
      // `fromEntries` defines its keys, so a class may be called `__proto__`.
      const probabilities = Object.fromEntries(shares.map((share, at) => [classes[at], share]))
      return { prediction: classes[best]!, probability: shares[best]!, probabilities, ...(isVector && { values: valuesAt(answers, row) }) }
    }
    if (classes) return { prediction: classes[answers.values[row]!]! }
    const values = valuesAt(answers, row)
    if (values.length > 1) return { prediction: null, values }
    return { prediction: values[0]!, ...(isVector && { values }) }
  })
}

/** The probability of each class in one row. */
export function probabilitiesAt(answers: Answers, row: number): number[] {
  return probabilitiesOf(rowAt(answers, row), answers.scores!)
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
