import type { Given } from '../given.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { denseValues } from '../../data/disk/blocks.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../errors.ts'
import { type Kind, kinds, oneOf, shown } from '../../option-checks.ts'
import { type ClassWeight, withClassWeight } from '../class-weight.ts'
import type { FitOptions, Plan, Reading } from '../estimator.ts'
import { BoostedClassifier, BoostedRegressor, heldOutShare, systemLoss } from './boosted.ts'

/** Options of {@link HistGradientBoostingClassifier} and {@link HistGradientBoostingRegressor}, with scikit-learn's names and meanings. */
export interface HistGradientBoostingOptions {
  /** Most rounds: each grows a tree, or one for each of more than two classes (default 100) */
  readonly maxIter?: number
  /** Share of each tree's step that is taken (default 0.1) */
  readonly learningRate?: number
  /** Most leaves of a tree, the best first (default 31) */
  readonly maxLeafNodes?: number
  /** Splits on the longest path of a tree (default: any number) */
  readonly maxDepth?: number
  /** Fewest rows of a leaf, whatever they weigh (default 20) */
  readonly minSamplesLeaf?: number
  /** λ of the leaves (default 0) */
  readonly l2Regularization?: number
  /** Most bins of a column, up to 255 (default 255) */
  readonly maxBins?: number
  /** Columns whose values are told apart, not ordered: `from_dtype` (default) takes those of words, if they have up to 255; or their numbers or names */
  readonly categoricalFeatures?: 'from_dtype' | readonly (number | string)[]
  /** For each column 1 where the answer may only rise with it, −1 where it may only fall, else 0; or by name (default: 0 for all) */
  readonly monotonicCst?: readonly number[] | Readonly<Record<string, number>>
  /** Stop when held-out rows are no longer answered better: `auto` (default) for more than 10,000 rows, true or false */
  readonly earlyStopping?: 'auto' | boolean
  /** After how many rounds without that (default 10) */
  readonly nIterNoChange?: number
  /** By how much their loss must be better to be so (default 1e-7) */
  readonly tol?: number
  /** Share of the rows that are held out (default 0.1) */
  readonly validationFraction?: number
  /** Default 1 */
  readonly seed?: number
}

/** Options of {@link HistGradientBoostingClassifier} beside {@link HistGradientBoostingOptions}. */
export interface HistGradientBoostingClassifierOptions extends HistGradientBoostingOptions {
  /** Weight of the rows of each class: by label, or `balanced` (default `none`) */
  readonly classWeight?: ClassWeight
}

/** Options of {@link HistGradientBoostingRegressor} beside {@link HistGradientBoostingOptions}. */
export interface HistGradientBoostingRegressorOptions extends HistGradientBoostingOptions {
  /** `squaredError` (default), `absoluteError`, `poisson` for counts, `gamma` for amounts above 0, or `quantile` */
  readonly loss?: 'squaredError' | 'absoluteError' | 'poisson' | 'gamma' | 'quantile'
  /** Which one the loss `quantile` learns: 0.9 is exceeded by a tenth of the answers (default 0.5) */
  readonly quantile?: number
}

const defaults: Required<HistGradientBoostingOptions> = {
  maxIter: 100,
  learningRate: 0.1,
  maxLeafNodes: 31,
  maxDepth: Number.POSITIVE_INFINITY,
  minSamplesLeaf: 20,
  l2Regularization: 0,
  maxBins: 255,
  categoricalFeatures: 'from_dtype',
  monotonicCst: [],
  earlyStopping: 'auto',
  nIterNoChange: 10,
  tol: 1e-7,
  validationFraction: 0.1,
  seed: 1,
}

const orEndless: Kind = {
  expected: 'a positive integer, or Infinity',
  fits: (value) => value === Number.POSITIVE_INFINITY || kinds.count.fits(value),
}
const reading: Reading = {
  // None: no categories, and the fitted rows are scored.
  ifNull: { categoricalFeatures: [], validationFraction: 0 },
  known: {
    maxIter: kinds.count,
    maxLeafNodes: orEndless,
    maxDepth: orEndless,
    earlyStopping: { expected: '"auto", true or false', fits: (value) => value === 'auto' || typeof value === 'boolean' },
    categoricalFeatures: {
      expected: '"from_dtype" or a list of columns',
      fits: (value) => value === 'from_dtype' || kinds.array.fits(value),
    },
    validationFraction: heldOutShare,
    monotonicCst: { expected: '1, 0 or -1 for each column', fits: (value) => kinds.array.fits(value) || kinds.object.fits(value) },
  },
}

function planOf(who: string, options: Required<HistGradientBoostingOptions>, data: Dataset): Plan {
  const { maxIter: maxSteps, learningRate, maxLeafNodes, maxDepth, minSamplesLeaf, l2Regularization, maxBins, seed } = options
  const { earlyStopping, nIterNoChange, tol, validationFraction } = options
  const stops = earlyStopping === 'auto' ? data.rows > 10_000 : earlyStopping
  const monotonic = monotonicOf(who, options.monotonicCst, data)
  return {
    system: 'gbt-hist',
    maxSteps,
    seed,
    extra: { categorical: categoriesOf(who, options.categoricalFeatures, data), ...(monotonic && { monotonic }) },
    systemOptions: {
      leaves: Math.max(2, Math.min(maxLeafNodes, 2 ** maxDepth, data.rows)),
      depth: Math.min(maxDepth, 64),
      learningRate,
      l2: l2Regularization,
      minRows: minSamplesLeaf,
      bins: maxBins,
      patience: stops ? nIterNoChange : 0,
      least: tol,
      heldOut: stops ? validationFraction : 0,
    },
  }
}

/** Number of a column that is named so. */
function columnOf(who: string, name: number | string, data: Dataset): number {
  const d = widthOf(data)
  const column = typeof name === 'number' ? name : (data.featureNames?.indexOf(name) ?? -1)
  if (Number.isInteger(column) && column >= 0 && column < d) return column
  throw new ConfigError(
    `${who}: there is no column ${shown(name)} — expected ${data.featureNames?.join(', ') ?? `a number from 0 to ${d - 1}`}`,
  )
}

function categoriesOf(who: string, named: 'from_dtype' | readonly (number | string)[], data: Dataset): number[] {
  if (named === 'from_dtype')
    return (data.categories ?? []).flatMap((words, column) => (words && words.length > 0 && words.length <= 255 ? [column] : []))
  const columns = Array.from(named, (name) => columnOf(who, name, data))
  const [d, { scale, shift }] = [widthOf(data), data.normalize]
  for (const values of columns.length > 0 ? denseValues(data.features) : [])
    for (const column of columns)
      for (let at = column; at < values.length; at += d) {
        const value = values[at] * scale + shift
        if (Number.isNaN(value) || (Number.isInteger(value) && value >= 0 && value < 255)) continue
        throw new ConfigError(`${who}: column ${column} holds no categories — expected whole numbers from 0 to 254, got ${value}`)
      }
  return columns.sort((a, b) => a - b)
}

function monotonicOf(who: string, given: Required<HistGradientBoostingOptions>['monotonicCst'], data: Dataset): number[] | undefined {
  const entries: (readonly [number | string, number])[] = Array.isArray(given) ? [...given.entries()] : Object.entries(given)
  if (entries.every(([, direction]) => direction === 0)) return undefined
  const directions = new Array<number>(widthOf(data)).fill(0)
  for (const [name, direction] of entries) {
    if (![-1, 0, 1].includes(direction))
      throw new ConfigError(`${who}: monotonicCst of ${name} — expected 1, 0 or -1, got ${shown(direction)}`)
    directions[columnOf(who, name, data)] = direction
  }
  return directions
}

/**
 * Classes by gradient-boosted trees on binned columns, the best leaf first. Missing values (NaN) and words are learned from as they are.
 *
 * @example
 * ```ts
 * const model = await new HistGradientBoostingClassifier({ maxIter: 200 }).fit(incomes, { workers: 2 })
 * console.log(model.score(incomes.test!))
 * ```
 * @see Ke et al., LightGBM: a highly efficient gradient boosting decision tree, NIPS 2017
 */
export class HistGradientBoostingClassifier extends BoostedClassifier<HistGradientBoostingClassifierOptions> {
  constructor(options: Given<HistGradientBoostingClassifierOptions> = {}) {
    super({ ...defaults, classWeight: 'none' }, options, reading)
  }

  protected override learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const { sampleWeight: given, ...others } = how
    // Classes are balanced by the number of their rows, whatever these weigh.
    const { sampleWeight: ofClasses } = withClassWeight(this.constructor.name, data, this.options.classWeight, others)
    const both = given && ofClasses ? Float64Array.from(given, (weight, row) => weight * ofClasses[row]) : (given ?? ofClasses)
    return super.learn(data, plan, { ...others, ...(both && { sampleWeight: both }) })
  }

  protected plan(data: Dataset): Plan {
    return planOf('HistGradientBoostingClassifier', this.options, data)
  }
}

/** Values, counts, amounts or quantiles by gradient-boosted trees on binned columns. As {@link HistGradientBoostingClassifier} otherwise. */
export class HistGradientBoostingRegressor extends BoostedRegressor<HistGradientBoostingRegressorOptions> {
  constructor(options: Given<HistGradientBoostingRegressorOptions> = {}) {
    const loss = oneOf('squaredError', 'absoluteError', 'poisson', 'gamma', 'quantile')
    super({ ...defaults, loss: 'squaredError', quantile: 0.5 }, options, {
      ...reading,
      known: { ...reading.known, loss, quantile: kinds.share },
    })
  }

  protected plan(data: Dataset): Plan {
    const plan = planOf('HistGradientBoostingRegressor', this.options, data)
    const { loss, quantile } = this.options
    if (plan.extra?.['monotonic'] && (loss === 'absoluteError' || loss === 'quantile'))
      throw new ConfigError(
        `HistGradientBoostingRegressor: monotonicCst does not go with ${loss} — expected squaredError, poisson or gamma (or leave out monotonicCst)`,
      )
    // scikit-learn compares halves of the squares.
    const least = loss === 'squaredError' ? 2 * this.options.tol : this.options.tol
    return { ...plan, systemOptions: { ...plan.systemOptions, ...systemLoss(loss, quantile), least } }
  }
}
