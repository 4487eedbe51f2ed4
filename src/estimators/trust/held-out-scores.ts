import { upTo } from '../../base/up-to.ts'
import { take } from '../../data/rows/take.ts'
import type { Dataset } from '../../data/dataset.ts'
import { datasetBlocks } from '../../data/disk/dataset-blocks.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import type { Score } from '../../engine/records/record.ts'
import type { Pipeline } from '../pipeline.ts'
import { classTally, valueTally, mostFrequent, type Tally } from './tally.ts'

interface Scored {
  readonly rows: number
  /** The 95 % interval of the accuracy or of R². */
  readonly interval: readonly [low: number, high: number]
  /** By how many standard errors the model is better than the baseline on the same rows. It is negative if the model is worse. */
  readonly lead: number
  /** At sites: the number of persons, or of other cases, if some have several of the rows. `interval` and `lead` allow for that. */
  readonly persons?: number | undefined
  /** If rows of one group or period are alike: the number of independent rows that they are worth. `interval` and `lead` allow for that. */
  readonly worth?: number
  /**
   * Present if the accuracy has the noise of differential privacy, with this standard deviation. `interval` and `lead` include it.
   * The lists `cells`, `support` and `hits` are then rough estimates.
   */
  readonly noise?: { readonly epsilon: number; readonly deviation: number }
}

/** The scores of a classifier. If the rows have weights, `cells`, `support` and `hits` are sums of weights. */
export interface ClassScores extends Scored {
  readonly task: 'classes'
  readonly classes: readonly string[]
  readonly accuracy: number
  /** The position of the class that the baseline always predicts, and its accuracy. */
  readonly baseline: { readonly usual: number; readonly accuracy: number }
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
  /** The errors of always predicting the mean. */
  readonly baseline: ValueErrors
}

/** The scores of a model on some rows. */
export type Scores = ClassScores | ValueScores

/** Takes the place of the last step of a pipeline. It gets all rows in their order. */
export type Predictor = { predict(x: Dataset): ArrayLike<number> | Promise<ArrayLike<number>> }

/** The prediction of the baseline, and for values the mean target of the scored rows. */
export type Constants = Readonly<Record<'usual' | 'mean', number>>

export const emptyTally = ({ classes }: Dataset, { usual, mean }: Constants): Tally =>
  classes ? classTally(classes, usual) : valueTally(mean, usual)

/** Scores a fitted pipeline in this thread. Memory does not grow with the number of rows. */
export async function tallyRows(
  model: Pipeline,
  { rows, weights }: WeightedRows,
  constants: Constants,
  predictor?: Predictor,
): Promise<Tally> {
  const numbers = new Map(rows.classes?.map((name, at) => [name, at]))
  const places = rows.classes && model.classes_.map((name) => numbers.get(String(name))!)
  const tally = emptyTally(rows, constants)
  let row = 0
  const add = (predicted: number, right: number) => tally.add(places ? places[predicted] : predicted, right, weights ? weights[row++] : 1)
  await eachPrediction(model, rows, add, predictor)
  return tally
}

export interface WeightedRows {
  readonly rows: Dataset
  readonly weights?: Float64Array | undefined
}

type Targets = Pick<Dataset, 'classes' | 'target'>

/** The weight of each class, or the weighted sum of the values and the sum of the weights. Those of several splits can be added. */
export function targetSums({ classes, target }: Targets, weights?: ArrayLike<number>): number[] {
  const counts = classes?.map(() => 0)
  let [row, sum, total] = [0, 0, 0]
  for (const values of storedValues(target!))
    for (let at = 0; at < values.length; at++) {
      const weight = weights?.[row++] ?? 1
      if (counts && values[at] >= 0) counts[values[at]] += weight
      sum += weight * values[at]
      total += weight
    }
  return counts ?? [sum, total]
}

export const usualOfSums = ({ classes }: Targets, sums: readonly number[]): number => (classes ? mostFrequent(sums) : sums[0] / sums[1])

/** The best constant prediction: the position of the most frequent class, or the mean. */
export const usualTarget = (rows: Targets, weights?: ArrayLike<number>): number => usualOfSums(rows, targetSums(rows, weights))

/** The number of independent observations behind a score. */
export const independentRows = ({ rows, persons, worth }: Scores): number => worth ?? persons ?? rows

/** The accuracy or R². */
export const mainScore = (scores: Scores): number => (scores.task === 'classes' ? scores.accuracy : scores.r2)

/** The main score, in the form of a run record. */
export function recordedScore(scores: Scores): Score {
  const { task, rows, noise, interval } = scores
  const name = task === 'classes' ? 'accuracy' : 'r2'
  return { name, better: 'higher', on: 'test', value: mainScore(scores), rows, ...(noise && { noise, interval }) }
}

/** A classifier computes a score for each row and class, so it gets only enough rows at once for this many scores. */
const scoresAtOnce = 2 ** 21

/** Calls `visit` with the prediction and the target of each row. */
export async function eachPrediction(
  model: Pipeline,
  rows: Dataset,
  visit: (predicted: number, target: number) => void,
  predictor: Predictor = model.estimator_,
): Promise<void> {
  const most = Math.ceil(scoresAtOnce / (rows.classes?.length ?? 1))
  for (const { block } of datasetBlocks(model.transform(rows)))
    for (let start = 0; start < block.rows; start += most) {
      const numbers = (): number[] => upTo(Math.min(most, block.rows - start)).map((at) => start + at)
      const some = block.rows <= most ? block : take(block, numbers())
      const [predicted, targets] = [await predictor.predict(some), some.target?.values]
      for (let row = 0; row < predicted.length; row++) visit(predicted[row], targets?.[row] ?? 0)
    }
}
