import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { halfSpaceArrays, HalfSpaceForest } from '../../systems/streams/parts/half-space-forest.ts'
import { RunningPreparation } from '../../systems/streams/parts/running-preparation.ts'
import type { F64, I32 } from '../../base/memory/dtype.ts'
import { kinds } from '../../base/option-checks.ts'
import { ofSorted } from '../../base/quantile.ts'
import type { FitRun } from '../../run/fit.ts'
import { forestOptions, unitLimits } from '../../systems/streams/hst.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import { Estimator, type FitOptions, type Given, type Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import { blocksOf, type Rows } from '../matrix.ts'
import type { PartialFitOptions } from '../partial-fit.ts'
import { columnOf } from '../trees/categorical-columns.ts'
import { kindsOfOptions } from './kinds-of-options.ts'

/** Options of {@link HalfSpaceTrees}, with river's names and defaults. */
export interface HalfSpaceTreesOptions {
  /** Number of trees (default: 10). */
  readonly nTrees?: number
  /** Depth of a tree, at most 20 (default: 8). */
  readonly height?: number
  /** Number of rows in a window. A row is compared with the last complete window (default: 250). */
  readonly windowSize?: number
  /**
   * `[lowest, highest]` by column name or number; other columns then range from 0 to 1. By default, all columns are scaled by their
   * minimum and maximum so far.
   */
  readonly limits?: Readonly<Record<number | string, readonly [number, number]>>
  /** The trees and scores of river, or those of the paper, which need a greater `height` such as 15 (default: `river`). */
  readonly variant?: 'river' | 'paper'
  /** Fraction of the last 1000 training rows that `predict` takes as outliers, at most 0.5 (default: 0.01). */
  readonly contamination?: number
  /** Seed of the trees (default: 1). */
  readonly seed?: number
}

/** A forest, and the statistics that scale its rows. */
interface Detector {
  readonly forest: HalfSpaceForest
  /** The number of categories of each column. It is empty if the rows are not scaled. */
  readonly categories: I32
  readonly preparation: RunningPreparation | undefined
}

const preparationName = 'stream:preparation'

const halfSpaceTrees = defineForm<Detector>(
  'half-space-trees',
  [...halfSpaceArrays, 'categories', preparationName],
  (state) => {
    const detector = detectorOf(HalfSpaceForest.from(state), Int32Array.from(state['categories'].values))
    detector.preparation?.state.set(state[preparationName].values)
    return detector
  },
  ({ forest, categories, preparation }) => {
    const values = preparation?.state ?? new Float64Array()
    return {
      ...forest.state(),
      categories: { shape: [categories.length], values: categories },
      [preparationName]: { shape: [values.length], values },
    }
  },
)

function detectorOf(forest: HalfSpaceForest, categories: I32): Detector {
  return { forest, categories, preparation: categories.length > 0 ? new RunningPreparation('shares', [...categories]) : undefined }
}

/** Scales rows from 0 to 1, in place. */
function scale({ preparation, forest }: Detector, rows: F64, learns: boolean): void {
  if (!preparation) return
  for (let at = 0, row = forest.rows; at < rows.length; at += preparation.width, row++)
    if (learns) preparation.learnInPlace(rows, at, row)
    else preparation.convert(rows, at, rows, at, false)
}

/**
 * Detects anomalies in a stream: rows that fall into regions that had few rows in the last window. It supports missing values (NaN).
 *
 * @example
 * ```ts
 * const model = await new HalfSpaceTrees().fit(payments)
 * console.log(model.anomalyScores(more)) // from 0 to 1
 * await model.partialFit(more)
 * ```
 * @see Tan, Ting, Liu, Fast anomaly detection for streaming data, IJCAI 2011
 */
export class HalfSpaceTrees extends Estimator<HalfSpaceTreesOptions, Detector> {
  override readonly takes = 'codes and gaps'
  protected readonly form = halfSpaceTrees
  protected readonly task = 'nothing'

  constructor(options: Given<HalfSpaceTreesOptions> = {}) {
    const isRange = (range: unknown): boolean =>
      Array.isArray(range) && range.length === 2 && range.every(Number.isFinite) && range[0] < range[1]
    const known = {
      ...kindsOfOptions(forestOptions).known,
      limits: {
        expected: 'an object with [lowest, highest] for each column',
        fits: (value: unknown) => typeof value === 'object' && value !== null && Object.values(value).every(isRange),
      },
      contamination: { expected: 'a fraction up to 0.5', fits: (value: unknown) => kinds.positive.fits(value) && (value as number) <= 0.5 },
      seed: kinds.wholeNumber,
    }
    super({ nTrees: 10, height: 8, windowSize: 250, limits: {}, variant: 'river', contamination: 0.01, seed: 1 }, options, { known })
  }

  /** The limits of all columns, and the categories of a {@link Detector}. */
  #columnsOf(data: Dataset): { readonly limits: number[]; readonly categories: I32 } {
    const limits = unitLimits(widthOf(data))
    const given = Object.entries(this.options.limits)
    for (const [name, range] of given) {
      const isNumber = /^\d+$/.test(name) && !data.featureNames?.includes(name)
      limits.splice(2 * columnOf('HalfSpaceTrees', isNumber ? Number(name) : name, data), 2, ...range)
    }
    const length = given.length > 0 ? 0 : widthOf(data)
    return { limits, categories: Int32Array.from({ length }, (_, column) => data.categories?.[column]?.length ?? 0) }
  }

  protected plan(data: Dataset): Plan {
    const { nTrees, height, windowSize, variant, seed } = this.options
    const { limits, categories } = this.#columnsOf(data)
    const systemOptions = { nTrees, height, windowSize, variant, prepare: categories.length > 0, driftDelta: 0 }
    return { system: 'ad-hst', systemOptions, maxSteps: 50, seed, input: { limits } }
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const run = await super.learn(data, plan, atMostWorkers(this.options.nTrees, how))
    const values = run.config.systemOptions['prepare'] === false ? new Int32Array() : this.#columnsOf(data).categories
    return { ...run, state: { ...run.state, categories: { shape: [values.length], values } } }
  }

  /** Learns from more rows, with the same result as one `fit` on all rows. */
  partialFit(x: Rows, how?: Pick<PartialFitOptions, 'signal'>): Promise<this>
  partialFit(x: Rows, how?: PartialFitOptions): Promise<this> {
    return this.learnBlock(x, how, undefined, (data, before, { sampleWeight }) => {
      if (sampleWeight) throw new ConfigError('HalfSpaceTrees: every row counts once — expected no sampleWeight (repeat rows instead)')
      // Nothing can fail once the model exists, so it is changed in place. A copy would take longer than a small block.
      const model = before ?? this.#newDetector(data)
      const width = widthOf(data)
      for (const { values: features } of blocksOf(data)) {
        const predictions = new Float64Array(features.length / width)
        scale(model, features, true)
        model.forest.walk(features, predictions.length, predictions, true)
        model.forest.finishScores(predictions, predictions.length)
      }
      return { model }
    })
  }

  #newDetector(data: Dataset): Detector {
    const { nTrees, height, windowSize, variant, seed } = this.options
    const { limits, categories } = this.#columnsOf(data)
    return detectorOf(new HalfSpaceForest({ nTrees, height, windowSize, variant, seed, limits }), categories)
  }

  /** The score of each row as in river's `score_one`, float64 `[rows]`: from 0 to 1, and highest for anomalies. */
  anomalyScores(x: Rows): Float64Array {
    const { model } = this
    return this.eachBlock(x, 1, (rows, width) => {
      scale(model, rows as F64, false)
      const scores = new Float64Array(rows.length / width)
      model.forest.score(rows, scores.length, scores)
      return scores
    })
  }

  /** The negated {@link anomalyScores}, as in `IsolationForest`. */
  scoreSamples(x: Rows): Float64Array {
    return this.anomalyScores(x).map((score) => -score)
  }

  /** {@link scoreSamples} minus {@link offset_}, which is negative for outliers. */
  decisionFunction(x: Rows): Float64Array {
    const { offset_: offset } = this
    return this.scoreSamples(x).map((score) => score - offset)
  }

  /** Predicts −1 for outliers and 1 for other rows, int32 `[rows]`. */
  predict(x: Rows): Int32Array {
    return Int32Array.from(this.decisionFunction(x), (score) => (score < 0 ? -1 : 1))
  }

  /** The threshold for {@link scoreSamples}. Until there are more training rows than `windowSize`, it is −1, so no row is an outlier. */
  get offset_(): number {
    const { recent } = this.model.forest
    return recent.length > 0 ? -ofSorted(recent, 1 - this.options.contamination) : -1
  }
}
