import { ignoresCase } from '../data/preprocessing/table.ts'
import { alignClasses, withCaseOf } from '../data/rows/align-classes.ts'
import type { Dataset } from '../data/dataset.ts'
import { tensorBlocks } from '../data/disk/blocks.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { DataError } from '../base/errors.ts'
import { highestClass } from '../systems/shared/highest-class.ts'
import { accuracyScore } from '../data/metrics/classification.ts'
import type { Weighted } from '../data/metrics/weights.ts'
import { shown } from '../base/option-checks.ts'
import { Estimator } from './estimator.ts'
import { type Rows, type Target, toDataset, withTargetInMemory } from './matrix.ts'
import { scoreOptions } from './score-options.ts'
import { classCounts as countClasses } from '../data/rows/class-counts.ts'
import { sumOf } from '../base/sums.ts'
import { callOnSplits } from './call-on-splits.ts'

/** The base class of estimators that predict classes. */
export abstract class Classifier<Options extends object, Model> extends Estimator<Options, Model> {
  protected readonly task = 'classes'

  /** The score of every class, `[rows, classes]`. The class with the highest score is the prediction. */
  protected abstract classScores(x: Rows): Float64Array

  /** The position in `classes_` of the highest score of every row. */
  protected bestClasses(x: Rows): Int32Array {
    return highestClass(this.classScores(x), this.classes_.length)
  }

  /** {@link bestClasses} for a lazy dataset, without storing the scores of all rows. @param scoresOf - Receives validated rows */
  protected bestInBlocks(x: Rows, scoresOf: (block: Dataset) => Float64Array): Int32Array {
    const data = this.rowsOf(x)
    const best = new Int32Array(data.rows)
    for (const { first, block: features } of tensorBlocks(data.features))
      best.set(highestClass(scoresOf(changeDataset(data, { features, target: undefined })), this.classes_.length), first)
    return best
  }

  /**
   * Predicts the class of every row, as int32 `[rows]`. It is the class itself if `fit` got numbers, and otherwise an index into
   * `classes_`.
   */
  predict(x: Rows): Int32Array {
    return asLabels(this.bestClasses(x), this.classes_)
  }

  /**
   * The accuracy: the fraction of rows that are predicted correctly.
   * @param y - The true classes, unless `x` is a dataset that contains them
   */
  score(x: Rows, y?: Target, weighted?: Weighted): number {
    const { data } = toDataset(this.constructor.name, x, y, 'classes')
    const how = scoreOptions(this, weighted)
    const parts = y || how.sampleWeight ? undefined : callOnSplits(this, 'score', data)
    if (parts) return sumOf(parts.map(({ score, rows }) => Math.round(score * rows))) / data.rows
    const truth = ignoresCase(this.seen.columns) ? withCaseOf(data, this.classes_.map(String)) : data
    return shareRight(this.bestClasses(x), this.classes_, truth, y !== undefined, how)
  }

  /** The classes, ordered by class number. They are numbers if `fit` got numbers as `y`, and otherwise texts. */
  get classes_(): readonly (number | string)[] {
    return this.seen.classes
  }
}

/** @throws {DataError} if all rows have the same class */
export function requireTwoClasses(who: string, { classes = [] }: Dataset): void {
  if (classes.length < 2) throw new DataError(`${who}: all rows are of class ${shown(classes[0])} — expected at least two classes`)
}

/** The number of rows of each class. */
export const classCounts = (data: Dataset): number[] => (data.classes ? [...countClasses(data).sizes] : [])

/** The scores of both classes, `[rows, 2]`, from those of the second class. */
export function bothClasses(scores: Float64Array): Float64Array {
  const both = new Float64Array(2 * scores.length)
  for (let row = 0; row < scores.length; row++) {
    both[2 * row] = -scores[row]
    both[2 * row + 1] = scores[row]
  }
  return both
}

export type Labels = readonly (number | string)[]

/** The class with the highest score in each row, in the form that `predict` returns. @param scores - `[rows, classes]` */
export function labelsOf(scores: Float64Array, classes: Labels): Int32Array {
  return asLabels(highestClass(scores, classes.length), classes)
}

/** Converts class numbers to the form that `predict` returns. −1 stays −1. */
export function asLabels(best: Int32Array, classes: Labels): Int32Array {
  return best.map((number) => {
    const label = classes[number]
    return typeof label === 'number' ? label : number
  })
}

/** The fraction of rows that are predicted correctly. @param isGiven - Whether the classes were passed separately as `y` */
export function accuracyOf(scores: Float64Array, labels: Labels, data: Dataset, isGiven: boolean, weighted?: Weighted): number {
  return shareRight(highestClass(scores, labels.length), labels, data, isGiven, weighted)
}

function shareRight(best: Int32Array, labels: Labels, data: Dataset, isGiven: boolean, weighted?: Weighted): number {
  const classes = labels.map(String)
  // A class that `fit` has not seen becomes −1, which no prediction matches.
  const truth = isGiven
    ? data.target!.values.map((number) => classes.indexOf(data.classes![number]))
    : alignClasses(withTargetInMemory(data), { name: 'fit', classes }).target!.values
  return accuracyScore(truth, best, weighted)
}
