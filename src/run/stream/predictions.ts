/** The predictions of a stream, as objects and as text. */
import type { CsvCells } from '../../data/cell-text.ts'
import type { StreamTask } from '../../systems/streams/parts/block.ts'
import type { LabelledRows } from './rows/row-batch.ts'
import type { StreamTable } from './rows/stream-table.ts'

/** The prediction for one row. It has only the fields of its task, and those are null if the model cannot predict yet. */
export interface RowPrediction {
  readonly class?: string | null
  /** The probability of that class. It is null if the model has no probabilities. */
  readonly probability?: number | null
  readonly value?: number | null
  /** The number of the cluster, from 0. */
  readonly cluster?: number | null
  /** The squared distance from the centre of the cluster, in scaled units. */
  readonly distance?: number | null
  /** From 0 to 1. Higher scores mean rarer rows. */
  readonly anomaly?: number | null
}

/** A prediction that was made before the model learned from its row. */
export interface StreamPrediction extends RowPrediction {
  /** The number of the row in the stream, from 1. Bad rows have numbers too. */
  readonly row: number
  /** The columns of `keep`. */
  readonly kept?: Readonly<Record<string, string>>
}

/** The numbers that the workers predicted for some rows. */
export interface Predicted {
  readonly predictions: ArrayLike<number>
  readonly details: ArrayLike<number>
}

/** Predictions with the numbers and the kept fields of their rows. */
export interface PredictedRows extends Predicted, Pick<LabelledRows, 'numbers' | 'kept'> {}

/** Leaves out the rows with these numbers. */
export function withoutRows(rows: PredictedRows, numbers: readonly number[]): PredictedRows {
  if (!numbers.some((number) => number >= rows.numbers[0]!)) return rows
  const rest = <T>(values: ArrayLike<T>): T[] => Array.from(values).filter((_, at) => !numbers.includes(rows.numbers[at]!))
  return { numbers: rest(rows.numbers), kept: rest(rows.kept), predictions: rest(rows.predictions), details: rest(rows.details) }
}

/** Inserts an empty prediction for each of these row numbers. */
export function withEmptyRows(rows: PredictedRows, bad: readonly number[], table: StreamTable): PredictedRows {
  if (bad.length === 0) return rows
  const places = new Map(rows.numbers.map((number, at) => [number, at]))
  const numbers = [...rows.numbers, ...bad].sort((a, b) => a - b)
  const filled = <T>(values: ArrayLike<T>, empty: T): T[] => numbers.map((number) => values[places.get(number) ?? -1] ?? empty)
  const kept =
    table.kept.length === 0
      ? []
      : filled(
          rows.kept,
          table.kept.map(() => ''),
        )
  return { numbers, kept, predictions: filled(rows.predictions, Number.NaN), details: filled(rows.details, Number.NaN) }
}

/** The names of the prediction and of its detail. */
const fieldsOf: Readonly<Record<StreamTask, readonly (keyof RowPrediction)[]>> = {
  classification: ['class', 'probability'],
  regression: ['value'],
  clustering: ['cluster', 'distance'],
  anomalies: ['anomaly'],
}

export function predictionAt({ task, target }: StreamTable, { predictions, details }: Predicted, row: number): RowPrediction {
  const prediction = Number.isNaN(predictions[row]) ? null : predictions[row]!
  const detail = prediction === null || Number.isNaN(details[row]) ? null : details[row]!
  if (task === 'classification') return { class: target?.words?.[prediction ?? -1] ?? null, probability: detail }
  if (task === 'clustering') return { cluster: prediction, distance: detail }
  return task === 'regression' ? { value: prediction } : { anomaly: prediction }
}

export function streamPredictions(table: StreamTable, predicted: PredictedRows): StreamPrediction[] {
  const { numbers, kept } = predicted
  const keptAt = (row: number) => Object.fromEntries(table.kept.map((field, at) => [table.names[field]!, kept[row]![at]!]))
  return numbers.map((number, row) =>
    Object.assign(kept.length > 0 ? { row: number, kept: keptAt(row) } : { row: number }, predictionAt(table, predicted, row)),
  )
}

/** The first line of the predictions as CSV. */
export function csvHeader({ task, kept, names }: StreamTable, cells: CsvCells): string {
  return `${['row', ...kept.map((field) => cells.text(names[field]!)), ...fieldsOf[task]].join(',')}\n`
}

/** One line of CSV for each row. */
export function csvLines({ task, target }: StreamTable, { numbers, kept, predictions, details }: PredictedRows, cells: CsvCells): string {
  const words = target?.words ?? []
  // Other classes pass through `cells` in each row, so that their changes are counted.
  const plain = words.map((word) => (/^[\p{L}\p{N}<>][^\p{Cc}",]*$/u.test(word) ? word : undefined))
  const hasDetail = fieldsOf[task].length > 1
  let text = ''
  for (let row = 0; row < numbers.length; row++) {
    const prediction = predictions[row]!
    text += kept.length === 0 ? `${numbers[row]},` : `${numbers[row]},${kept[row]!.map(cells.text).join(',')},`
    if (Number.isNaN(prediction)) text += hasDetail ? ',\n' : '\n'
    else if (task === 'classification') text += `${plain[prediction] ?? cells.text(words[prediction]!)},${shareText(details[row]!)}\n`
    else if (task === 'clustering') text += `${prediction},${Number(details[row]!.toPrecision(6))}\n`
    else text += `${task === 'anomalies' ? shareText(prediction) : Number(prediction.toPrecision(9))}\n`
  }
  return text
}

/** Six decimals. Formatting an integer is several times as fast as formatting a fraction. */
function shareText(share: number): string {
  const millionths = Math.round(share * 1e6)
  if (millionths >= 0 && millionths < 1e6) return `0.${String(1e6 + millionths).slice(1)}`
  return Number.isNaN(share) ? '' : String(millionths / 1e6)
}
