import type { ModelInput } from '../../data/preprocessing/automatic.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import { pick } from '../model-selection/rows.ts'
import { fitTemperature } from '../ensemble/calibration/temperature.ts'
import { softmax } from '../../systems/shared/softmax.ts'
import type { Recipe } from '../../systems/shared/recipe.ts'
import type { Candidate } from '../../systems/search/parts/space.ts'
import { mean } from '../../base/statistics.ts'
import type { TrialResult } from '../../systems/search/parts/trials.ts'
import { type MetricId, searchMetrics, shownMetrics, signed } from './search-metrics.ts'
import { type SearchSetup, stdOf } from './search-setup.ts'

/** One estimator with one set of options, and what the search knows about it. */
export interface Entry {
  /** The id of the estimator. */
  readonly id: string
  readonly kind: 'baseline' | 'default' | 'tuned'
  /** The point in the space of its family, and the options that follow from it. */
  readonly candidate: Candidate
  readonly options: Candidate
  readonly model: Recipe
  readonly input: ModelInput | undefined
  /** The training rows of each trial. */
  readonly rows: number
  /** The time of a fit grows with this power of the rows. */
  readonly growth: number
  /** By fold. */
  readonly results: TrialResult[]
  /** The number of folds that workers were given, and the number that they should get. */
  asked: number
  wanted: number
  /** The loss on the folds of the screening. */
  screenLoss?: number
  /** The loss on all folds; infinite until they are scored. */
  loss: number
  /** The metric on all folds; absent until they are scored. */
  score?: number
  /** The entry that this one replaces with fewer iterations. */
  shortens?: Entry
  /** Why the entry was given up. */
  problem?: string
}

/** A model that makes no error on the folds would get a temperature near 0, and be sure of every later mistake. */
const coldest = 0.2

/** Scores the predictions that models made for the test rows of the folds. These rows are laid end to end, in the order of the folds. */
export class FoldScores {
  readonly truth: Float64Array
  readonly #weights: Float64Array | undefined
  readonly #setup: SearchSetup
  /** The first row of each fold, and the end of the last one. */
  readonly #starts = [0]

  constructor(targets: ArrayLike<number>, setup: SearchSetup) {
    this.#setup = setup
    for (const [, test] of setup.folds) this.#starts.push(this.#starts.at(-1)! + test.length)
    const rows = concatenate(
      Int32Array,
      setup.folds.map(([, test]) => test),
    )
    this.truth = Float64Array.from(rows, (row) => targets[row])
    this.#weights = setup.weights && pick(setup.weights, rows)
  }

  /** The values or the calibrated probabilities of an entry on its first folds, and the temperature that calibrates them. */
  predictionsOf({ results, kind }: Entry, folds = results.length): { readonly values: Float64Array; readonly temperature: number } {
    const { classes, isPositive } = this.#setup.shape
    const width = Math.max(1, classes)
    const values = new Float64Array(this.#starts[folds] * width)
    for (let fold = 0; fold < folds; fold++) values.set(results[fold].predictions!, this.#starts[fold] * width)
    if (classes === 0) return { values: isPositive ? values.map((value) => Math.max(0, value)) : values, temperature: 1 }
    const temperature = kind === 'baseline' ? 1 : this.temperatureOf(values)
    const cooled = values.map((score) => score / temperature)
    return { values: softmax(cooled, classes), temperature }
  }

  /** The temperature that gives class scores the lowest log loss. */
  temperatureOf(scores: Float64Array): number {
    const { classes } = this.#setup.shape
    return Math.max(coldest, fitTemperature(scores, this.truth.subarray(0, scores.length / classes), this.#weights))
  }

  /** The loss and the score of an entry on its first folds. */
  judge(entry: Entry, folds: number): { readonly loss: number; readonly score: number } {
    const { values } = this.predictionsOf(entry, folds)
    return { loss: this.lossOf(values), score: this.summaryOf(values).score }
  }

  /** The metric of the search, such that lower is better. The default metric breaks ties, which are common with accuracy. */
  lossOf(predictions: Float64Array): number {
    const { metric, shape } = this.#setup
    const [smooth] = shownMetrics[shape.classes > 0 ? 'classes' : 'values']
    const { score } = this.summaryOf(predictions)
    const tieBreak = metric === smooth ? 0 : this.summaryOf(predictions, smooth).score
    if (Number.isNaN(score)) return tieBreak
    return -signed(metric, score) + (shape.classes > 0 ? 1e-6 * tieBreak : 0)
  }

  /** The mean and the standard deviation of a metric over the folds, without those on which it is undefined. */
  summaryOf(predictions: Float64Array, metric: MetricId = this.#setup.metric): { readonly score: number; readonly std: number } {
    const { classes } = this.#setup.shape
    const width = Math.max(1, classes)
    const scores: number[] = []
    for (let fold = 0; this.#starts[fold + 1] * width <= predictions.length; fold++) {
      const [start, end] = [this.#starts[fold], this.#starts[fold + 1]]
      const own = predictions.subarray(start * width, end * width)
      const sampleWeight = this.#weights?.subarray(start, end)
      if (sampleWeight?.every((weight) => weight === 0)) continue
      const score = searchMetrics[metric].score(this.truth.subarray(start, end), own, {
        classes,
        positive: this.#setup.positive ?? 1,
        sampleWeight,
      })
      if (!Number.isNaN(score)) scores.push(score)
    }
    return { score: mean(scores), std: stdOf(scores) }
  }
}
