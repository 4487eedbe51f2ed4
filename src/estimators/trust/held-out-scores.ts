import { upTo } from '../../base/up-to.ts'
import { take } from '../../data/rows/take.ts'
import type { Dataset } from '../../data/dataset.ts'
import { datasetBlocks } from '../../data/disk/dataset-blocks.ts'
import { columnMoments } from '../../data/standardise.ts'
import type { Pipeline } from '../pipeline.ts'
import { r2Of } from '../../data/metrics/regression.ts'

interface Scored {
  readonly rows: number
  /** The 95 % interval of the accuracy or of R². */
  readonly interval: readonly [low: number, high: number]
}

/** The scores of a classifier. */
export interface ClassScores extends Scored {
  readonly task: 'classes'
  readonly classes: readonly string[]
  readonly accuracy: number
  /** The cells of the confusion matrix that are not 0. Classes are positions in `classes`. */
  readonly cells: readonly { readonly truth: number; readonly predicted: number; readonly rows: number }[]
  /** For each class: its number of rows, and how many of them were predicted correctly. */
  readonly support: readonly number[]
  readonly hits: readonly number[]
}

/** The errors of predicted values. */
export interface ValueErrors {
  readonly r2: number
  readonly rootMeanSquaredError: number
  readonly meanAbsoluteError: number
}

/** The scores of a regressor. */
export interface ValueScores extends Scored, ValueErrors {
  readonly task: 'values'
  /** The errors of always predicting the mean of the training rows. */
  readonly baseline: ValueErrors
}

/** The scores of a model on some rows. */
export type Scores = ClassScores | ValueScores

/** The 97.5 % quantile of the normal distribution. */
const z = 1.96

/** Scores a fitted pipeline on `rows`. Memory does not grow with their number. @param train - The rows that it was fitted on */
export function scoreRows(model: Pipeline, rows: Dataset, train: Dataset): Promise<Scores> {
  return rows.classes ? scoreClasses(model, rows, rows.classes) : scoreValues(model, rows, train)
}

/** A classifier computes a score for each row and class, so it gets only enough rows at once for this many scores. */
const scoresAtOnce = 2 ** 21

/** Calls `visit` with the prediction and the target of each row. */
export async function eachPrediction(model: Pipeline, rows: Dataset, visit: (predicted: number, target: number) => void): Promise<void> {
  const most = Math.ceil(scoresAtOnce / (rows.classes?.length ?? 1))
  for (const { block } of datasetBlocks(model.transform(rows)))
    for (let start = 0; start < block.rows; start += most) {
      const numbers = (): number[] => upTo(Math.min(most, block.rows - start)).map((at) => start + at)
      const some = block.rows <= most ? block : take(block, numbers())
      const [predicted, targets] = [await model.estimator_.predict(some), some.target?.values]
      for (let row = 0; row < predicted.length; row++) visit(predicted[row], targets?.[row] ?? 0)
    }
}

async function scoreClasses(model: Pipeline, data: Dataset, classes: readonly string[]): Promise<ClassScores> {
  const numbers = new Map(classes.map((name, at) => [name, at]))
  const places = model.classes_.map((name) => numbers.get(String(name))!)
  const { length } = classes
  const counts = new Map<number, number>()
  const [support, hits] = [classes.map(() => 0), classes.map(() => 0)]
  await eachPrediction(model, data, (predicted, right) => {
    const cell = right * length + places[predicted]
    counts.set(cell, (counts.get(cell) ?? 0) + 1)
    support[right]++
    if (right === places[predicted]) hits[right]++
  })
  const cells = Array.from(counts, ([cell, count]) => ({ truth: Math.floor(cell / length), predicted: cell % length, rows: count }))
  const { rows } = data
  const accuracy = hits.reduce((sum, count) => sum + count, 0) / rows
  // Wilson, Probable inference, the law of succession, and statistical inference, JASA 22, 1927
  const [middle, half] = [accuracy + z ** 2 / (2 * rows), z * Math.sqrt((accuracy * (1 - accuracy) + z ** 2 / (4 * rows)) / rows)]
  const scale = 1 + z ** 2 / rows
  const interval = [Math.max(0, (middle - half) / scale), Math.min(1, (middle + half) / scale)] as const
  return { task: 'classes', rows, classes, accuracy, cells, support, hits, interval }
}

async function scoreValues(model: Pipeline, data: Dataset, train: Dataset): Promise<ValueScores> {
  const { rows } = data
  const [mean, usual] = [data, train].map(({ target }) => columnMoments({ features: target!, normalize: { scale: 1, shift: 0 } }).mean[0])
  const [own, constant] = [0, 1].map(() => ({ squared: 0, absolute: 0 }))
  const sums = { spread: 0, missedSquares: 0, spreadSquares: 0, products: 0 }
  await eachPrediction(model, data, (predicted, right) => {
    const missed = (right - predicted) ** 2
    const spread = (right - mean) ** 2
    own.squared += missed
    own.absolute += Math.abs(right - predicted)
    constant.squared += (right - usual) ** 2
    constant.absolute += Math.abs(right - usual)
    sums.spread += spread
    sums.missedSquares += missed ** 2
    sums.spreadSquares += spread ** 2
    sums.products += missed * spread
  })
  const errorsOf = ({ squared, absolute }: typeof own): ValueErrors => ({
    r2: r2Of(squared / rows, sums.spread / rows, rows),
    rootMeanSquaredError: Math.sqrt(squared / rows),
    meanAbsoluteError: absolute / rows,
  })
  const errors = errorsOf(own)
  // The delta method gives the variance of log(1 − R²), which is the logarithm of a ratio of two sums.
  const variance =
    sums.missedSquares / own.squared ** 2 + sums.spreadSquares / sums.spread ** 2 - (2 * sums.products) / (own.squared * sums.spread)
  const factor = variance > 0 ? Math.exp(z * Math.sqrt(variance)) : 1
  const interval = [1 - (1 - errors.r2) * factor, 1 - (1 - errors.r2) / factor] as const
  return { task: 'values', rows, ...errors, baseline: errorsOf(constant), interval }
}
