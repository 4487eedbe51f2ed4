import { alignClasses } from '../data/align-classes.ts'
import type { Dataset } from '../data/dataset.ts'
import { tensorBlocks } from '../data/disk/blocks.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { DataError } from '../errors.ts'
import { highestClass } from '../learners/highest-class.ts'
import { accuracyScore } from '../metrics/classification.ts'
import type { Weighted } from '../metrics/weights.ts'
import { shown } from '../option-checks.ts'
import { Estimator } from './estimator.ts'
import { type Rows, type Target, toDataset, withTargetInMemory } from './matrix.ts'

/** What estimators share that answer with classes. */
export abstract class Classifier<Options extends object, Model> extends Estimator<Options, Model> {
  protected readonly task = 'classes'

  /** What speaks for every class, `[rows, classes]`: the highest is the answer. */
  protected abstract classScores(x: Rows): Float64Array

  /** The position in `classes_` of the highest score of every row. */
  protected bestClasses(x: Rows): Int32Array {
    return highestClass(this.classScores(x), this.classes_.length)
  }

  /** {@link bestClasses} without holding the scores of all rows of a lazy dataset. @param scoresOf - Gets checked rows */
  protected bestInBlocks(x: Rows, scoresOf: (block: Dataset) => Float64Array): Int32Array {
    const data = this.rowsOf(x)
    const best = new Int32Array(data.rows)
    for (const { first, block: features } of tensorBlocks(data.features))
      best.set(highestClass(scoresOf(changeDataset(data, { features, target: undefined })), this.classes_.length), first)
    return best
  }

  /** Class of every row, int32 `[rows]`: the label where `fit` was given numbers, else its position in `classes_`. */
  predict(x: Rows): Int32Array {
    return asLabels(this.bestClasses(x), this.classes_)
  }

  /**
   * Share of the rows that are answered right.
   * @param y - Their classes, where `x` is no data set that has them
   */
  score(x: Rows, y?: Target, weighted?: Weighted): number {
    const { data } = toDataset(this.constructor.name, x, y, 'classes')
    return shareRight(this.bestClasses(x), this.classes_, data, y !== undefined, weighted)
  }

  /** Labels by class number: numbers where `fit` was given numbers as `y`, else texts. */
  get classes_(): readonly (number | string)[] {
    return this.seen.classes
  }
}

/** @throws {DataError} for rows of one class: there is nothing to tell apart */
export function requireTwoClasses(who: string, { classes = [] }: Dataset): void {
  if (classes.length < 2) throw new DataError(`${who}: all rows are of class ${shown(classes[0])} — expected at least two classes`)
}

type Labels = readonly (number | string)[]

/** The class for which most speaks, by its label. @param scores - `[rows, classes]` */
export function labelsOf(scores: Float64Array, classes: Labels): Int32Array {
  return asLabels(highestClass(scores, classes.length), classes)
}

function asLabels(best: Int32Array, classes: Labels): Int32Array {
  return best.map((number) => {
    const label = classes[number]
    return typeof label === 'number' ? label : number
  })
}

/** Share of the rows that are answered right. @param isGiven - The classes of `data` were given beside its rows */
export function accuracyOf(scores: Float64Array, labels: Labels, data: Dataset, isGiven: boolean, weighted?: Weighted): number {
  return shareRight(highestClass(scores, labels.length), labels, data, isGiven, weighted)
}

function shareRight(best: Int32Array, labels: Labels, data: Dataset, isGiven: boolean, weighted?: Weighted): number {
  const classes = labels.map(String)
  // A class that fit has not seen is answered right by nobody.
  const truth = isGiven
    ? data.target!.values.map((number) => classes.indexOf(data.classes![number]))
    : alignClasses(withTargetInMemory(data), { name: 'fit', classes }).target!.values
  return accuracyScore(truth, best, weighted)
}
