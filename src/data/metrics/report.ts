import { ConfigError } from '../../base/errors.ts'
import { kinds } from '../../base/option-checks.ts'
import { sumOf } from '../../base/sums.ts'
import { countText, grouped } from '../../base/text/format.ts'
import { padText, shortened, textWidth } from '../../base/text/text-width.ts'
import { warningScope } from '../../base/warn.ts'
import { checkOptions } from './options.ts'
import { confusionMatrix } from './classification.ts'
import { type ClassOptions, type Label, pairsOf, type Truth, truthValues } from './labels.ts'
import { type ClassScores, classOptions, f1Score, precisionRecallFscoreSupport, precisionScore, recallScore } from './precision-recall.ts'
import { meanAbsoluteError, r2Score, rootMeanSquaredError } from './regression.ts'

/** Options of {@link classificationReport}. */
export interface ReportOptions extends ClassOptions {
  /** The classes to include, in order (default: all). */
  readonly labels?: readonly Label[]
  /** The names to print for these classes (default: their labels). */
  readonly targetNames?: readonly string[]
  /** Number of decimal places (default: 2). */
  readonly digits?: number
  /** Score of a class that was never predicted, or that no row has (default: 0, with a warning). */
  readonly zeroDivision?: number
}

/** A text table with the precision, recall, F1 score and number of rows of every class, and their averages. */
export function classificationReport(truth: Truth, predictions: ArrayLike<Label>, options: ReportOptions = {}): string {
  using _warnings = warningScope()
  checkOptions('classificationReport', options, { ...classOptions, targetNames: kinds.array, digits: kinds.wholeNumber })
  const { digits = 2, targetNames, ...scored } = options
  const scores = precisionRecallFscoreSupport(truth, predictions, scored)
  const names = targetNames ?? scores.labels.map(String)
  if (names.length !== scores.labels.length)
    throw new ConfigError(
      `classificationReport: targetNames has the wrong length — expected ${scores.labels.length}, got ${names.length} (list their classes in labels)`,
    )
  const width = names.reduce((most, name) => Math.max(most, textWidth(name)), 'weighted avg'.length)
  const rows = sumOf(scores.support)
  const line = (name: string, values: readonly (number | string)[], support: number | string): string =>
    [
      `${padText(name, width, 'right')} `,
      ...values.map((value) => (typeof value === 'string' ? value : value.toFixed(digits)).padStart(9)),
    ].join(' ') + ` ${String(support).padStart(9)}`
  const averages = (['micro', 'macro', 'weighted'] as const).map((average) => {
    const own = { ...scored, average }
    const [precision, recall, f1] = [precisionScore, recallScore, f1Score].map((score) => score(truth, predictions, own))
    const isAccuracy = average === 'micro' && coversAll(scores, truth, predictions, options)
    return isAccuracy ? line('accuracy', ['', '', f1], rows) : line(`${average} avg`, [precision, recall, f1], rows)
  })
  const classes = names.map((name, at) => line(name, [scores.precision[at], scores.recall[at], scores.f1[at]], scores.support[at]))
  return [line('', ['precision', 'recall', 'f1-score'], 'support'), '', ...classes, '', ...averages, ''].join('\n')
}

function coversAll({ labels }: ClassScores, truth: Truth, predictions: ArrayLike<Label>, options: ReportOptions): boolean {
  if (options.labels === undefined) return true
  const asked = new Set(labels.map(String))
  return pairsOf('classificationReport', truth, predictions, options).labels.every((label) => asked.has(String(label)))
}

/** Maximum number of classes for which a confusion matrix fits into a terminal. */
const mostColumns = 12

/**
 * A text summary of predictions. For classes, it shows their scores and a confusion matrix. For values, it shows R² and the errors.
 * @example
 * ```ts
 * console.log(metrics.report(test, model.predict(test)))
 * ```
 */
export function report(truth: Truth, predictions: ArrayLike<Label>, options: ClassOptions = {}): string {
  const right = truthValues('report', truth)
  const isOfValues =
    'length' in truth
      ? predictions instanceof Float64Array || [right, predictions].some((side) => Array.from(side).some((value) => !isLabel(value)))
      : truth.classes === undefined
  if (isOfValues) {
    const given = [right as ArrayLike<number>, predictions as ArrayLike<number>, options] as const
    return valuesReport(r2Score(...given), rootMeanSquaredError(...given), meanAbsoluteError(...given))
  }
  return classesReport(truth, predictions, options, Number.POSITIVE_INFINITY)
}

/** The columns that {@link classificationReport} needs beside the names. */
const scoreColumns = 41

/** The scores of the classes and their confusion matrix. Long names are shortened to fit into `columns`. */
export function classesReport(truth: Truth, predictions: ArrayLike<Label>, options: ClassOptions, columns: number): string {
  const { labels } = pairsOf('report', truth, predictions, options)
  const names = labels.map((label) => shortened(String(label), Math.max(12, columns - scoreColumns)))
  // No warning is needed, because the matrix below shows which classes were never predicted.
  const scores = classificationReport(truth, predictions, { ...options, targetNames: names, zeroDivision: 0 })
  if (labels.length > mostColumns) return scores
  const matrix = confusionMatrix(truth, predictions, { classes: options.classes, sampleWeight: options.sampleWeight, labels })
  const numbers = names.map((_, at) => `(${at + 1})`)
  const numbered = names.map((name, at) => `${name} ${numbers[at]}`)
  const forms = [matrixLines(matrix, names, names), matrixLines(matrix, numbered, numbers)]
  const fitting = forms.find((lines) => lines.every((line) => textWidth(line) <= columns))
  return fitting ? `${scores}\n${fitting.join('\n')}\n` : scores
}

function matrixLines(matrix: readonly (readonly number[])[], names: readonly string[], heads: readonly string[]): string[] {
  const cells = [heads, ...matrix.map((row) => row.map(countText))]
  const widths = heads.map((_, column) => Math.max(...cells.map((row) => textWidth(row[column]))))
  const margin = Math.max('true ↓'.length, ...names.map(textWidth))
  const lines = cells.map((row, at) =>
    [
      padText(at === 0 ? 'true ↓' : names[at - 1], margin, 'right'),
      ...row.map((cell, column) => padText(cell, widths[column], 'right')),
    ].join('  '),
  )
  return [`${' '.repeat(margin)}  predicted →`, ...lines]
}

const isLabel = (value: Label): boolean => typeof value === 'string' || Number.isInteger(value)

/** The scores of a regression as a table for a terminal. */
export function valuesReport(r2: number, rootMeanSquared: number, meanAbsolute: number): string {
  const lines = [
    ['R²', r2, '1 is perfect, 0 is as good as the mean'],
    ['root mean squared error', rootMeanSquared, ''],
    ['mean absolute error', meanAbsolute, ''],
  ] as const
  // `toPrecision` would print 263,328 as 2.633e+5.
  const shown = (value: number): string => (Math.abs(value) >= 9999.5 && Math.abs(value) < 1e9 ? grouped(value) : value.toPrecision(4))
  return lines.map(([name, value, means]) => `${name.padEnd(25)}${shown(value).padStart(10)}  ${means}`.trimEnd()).join('\n') + '\n'
}
