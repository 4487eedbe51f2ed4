/** Baselines that ignore the columns. A useful model must score better than they do. */
import { throwIfAborted } from '../base/abort.ts'
import { requireFinite } from '../data/require-finite.ts'
import { ConfigError } from '../base/errors.ts'
import { highestClass } from '../systems/shared/highest-class.ts'
import type { F64 } from '../base/memory/dtype.ts'
import { type Kind, kinds, oneOf, requireOptions, shown } from '../base/option-checks.ts'
import { ofUnsorted } from '../base/quantile.ts'
import { u } from '../base/rng.ts'
import { fitOptions } from '../run/options/known-options.ts'
import { Classifier, classCounts } from './classifier.ts'
import { Doubles } from './doubles.ts'
import { afterRows, type FitOptions, type Given, type Plan } from './estimator.ts'
import { defineForm } from './form.ts'
import { type Rows, type Target, type Task, toDataset, withTargetInMemory } from './matrix.ts'
import { requireWeights } from './partial-fit.ts'
import { Regressor } from './regressor.ts'
import { seenOf } from './seen.ts'
import type { Dataset } from '../data/dataset.ts'
import { datasetOf } from '../data/facts/tensor-facts.ts'
import { sumWeights } from '../data/rows/lazy-weights.ts'
import { columnMoments } from '../data/standardise.ts'
import { shareOutPasses } from '../run/prepare/use-workers.ts'

/** Options of {@link DummyClassifier}, with scikit-learn's names and meanings. */
export interface DummyClassifierOptions {
  /**
   * `prior` and `mostFrequent` predict the most frequent class; their probabilities are the class fractions, or 1 for that class.
   * `stratified` and `uniform` draw a class for each row. `constant` predicts the option `constant` (default: `prior`).
   */
  readonly strategy?: 'prior' | 'mostFrequent' | 'stratified' | 'uniform' | 'constant'
  /** The class for the strategy `constant`. */
  readonly constant?: number | string | undefined
  /** Seed of the drawn classes, also as `randomState` (default: 1). */
  readonly seed?: number
}

/** Options of {@link DummyRegressor}, with scikit-learn's names and meanings. */
export interface DummyRegressorOptions {
  /** The value to predict (default: `mean`). */
  readonly strategy?: 'mean' | 'median' | 'quantile' | 'constant'
  /** The value for the strategy `constant`. */
  readonly constant?: number | undefined
  /** The quantile for the strategy `quantile`, 0 to 1 (default: 0.5). */
  readonly quantile?: number
}

interface Constant {
  /** The value, or the probability of each class. */
  readonly answer: Float64Array
  /** For a classifier that draws its classes: the seed, and 1 if the probabilities show the drawn class. */
  readonly draws?: Float64Array
}

const constantForm = defineForm<Constant>(
  'constant',
  ['answer'],
  ({ answer, draws }) => ({ answer: answer.values as F64, ...(draws && { draws: draws.values as F64 }) }),
  (model) => Object.fromEntries(Object.entries(model).map(([name, values]: [string, F64]) => [name, { shape: [values.length], values }])),
  ({ answer, draws }, { onnx, x, dtype, classes }) => {
    if (draws)
      throw new ConfigError('DummyClassifier: random classes cannot be written as ONNX — expected a path that ends in .safetensors')
    const graph = new Doubles(onnx)
    const shape = graph.node('Concat', [graph.node('Shape', [x], { end: 1 }), graph.integers(answer.length)], { axis: 0 })
    const repeated = graph.node('Expand', [onnx.constant([...answer], [1, answer.length], dtype), shape])
    return classes > 0 ? { probabilities: repeated } : { values: repeated, columns: 1 }
  },
)

const drawStream = 48

const label: Kind = { expected: 'a class', fits: (value) => kinds.text.fits(value) || kinds.number.fits(value) }

/** Makes the checks that a run would make. */
function checked(who: string, task: Task, x: Rows, second?: Target | FitOptions, third?: FitOptions) {
  const { y, how } = afterRows(second, third)
  requireOptions('fit', how, fitOptions)
  throwIfAborted(how.signal)
  using _passes = shareOutPasses(x, how)
  const labelled = toDataset(who, x, y, task)
  requireFinite(labelled.data, { missing: true })
  if (how.sampleWeight !== undefined) requireWeights(who, how.sampleWeight, labelled.data.rows)
  return { data: labelled.data, seen: seenOf(labelled, task), weights: how.sampleWeight }
}

function noRun(who: string): never {
  throw new ConfigError(`${who}: starts no run — call fit`)
}

/** Predicts classes from their frequencies alone. */
export class DummyClassifier extends Classifier<DummyClassifierOptions, Constant> {
  override readonly takes = 'codes and gaps'
  protected readonly form = constantForm

  constructor(options: Given<DummyClassifierOptions> = {}) {
    const strategy = oneOf('prior', 'mostFrequent', 'stratified', 'uniform', 'constant')
    const reading = { known: { strategy, constant: label, seed: kinds.wholeNumber }, ifNull: { constant: undefined } }
    super({ strategy: 'prior', constant: undefined as never, seed: 1 }, options, reading)
  }

  protected plan(): Plan {
    return noRun(this.constructor.name)
  }

  override async fit(x: Rows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    const { data, seen, weights } = checked(this.constructor.name, this.task, x, second, third)
    const { strategy, constant, seed } = this.options
    const counts = weights ? sumWeights(weights, data).parts : Float64Array.from(classCounts(data))
    const total = counts.reduce((a, b) => a + b)
    const only = strategy === 'constant' ? data.classes!.indexOf(String(constant)) : highestClass(counts, counts.length)[0]
    if (only < 0) {
      const expected = `one of ${data.classes!.slice(0, 10).map(shown).join(', ')}`
      throw new ConfigError(`${this.constructor.name}: constant is not a class — expected ${expected}, got ${shown(constant)}`)
    }
    const answer = counts.map((count, c) =>
      strategy === 'uniform' ? 1 / counts.length : strategy === 'prior' || strategy === 'stratified' ? count / total : Number(c === only),
    )
    const isDrawn = strategy === 'stratified' || strategy === 'uniform'
    return this.keep({ answer, ...(isDrawn && { draws: Float64Array.of(seed, Number(strategy === 'stratified')) }) }, seen)
  }

  /** Whether the prediction for a row depends on its number. @internal */
  get usesRowNumbers(): boolean {
    return this.model.draws !== undefined
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: Rows): Float64Array {
    return this.model.draws?.[1] === 1 ? this.classScores(x) : this.#repeated(x)
  }

  protected classScores(x: Rows): Float64Array {
    const { answer, draws } = this.model
    const scores = this.#repeated(x)
    if (!draws) return scores
    scores.fill(0)
    for (let row = 0; row * answer.length < scores.length; row++) {
      let c = 0
      for (let left = u(draws[0], drawStream, row, 0); c < answer.length - 1 && left >= answer[c]; c++) left -= answer[c]
      scores[row * answer.length + c] = 1
    }
    return scores
  }

  #repeated(x: Rows): Float64Array {
    const { answer } = this.model
    return new Float64Array(this.rowsOf(x).rows * answer.length).map((_, at) => answer[at % answer.length])
  }
}

/** Predicts the same value for every row. */
export class DummyRegressor extends Regressor<DummyRegressorOptions, Constant> {
  override readonly takes = 'codes and gaps'
  protected readonly form = constantForm

  constructor(options: Given<DummyRegressorOptions> = {}) {
    const known = { strategy: oneOf('mean', 'median', 'quantile', 'constant'), constant: kinds.number, quantile: kinds.share }
    super({ strategy: 'mean', constant: undefined as never, quantile: 0.5 }, options, { known })
    if (this.options.strategy === 'constant' && this.options.constant === undefined)
      throw new ConfigError(`${new.target.name}: constant is missing — expected a number for the strategy constant`)
  }

  protected plan(): Plan {
    return noRun(this.constructor.name)
  }

  override async fit(x: Rows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    const { data, seen, weights } = checked(this.constructor.name, this.task, x, second, third)
    return this.keep({ answer: Float64Array.of(this.#valueOf(data, weights)) }, seen)
  }

  #valueOf(data: Dataset, weights: ArrayLike<number> | undefined): number {
    const { strategy, constant, quantile } = this.options
    if (strategy === 'constant') return constant!
    if (strategy === 'mean' && !weights && data.target!.shape.length === 1) return columnMoments(datasetOf(data.target!)).mean[0]
    const values = new Float64Array(withTargetInMemory(data).target!.values)
    const total = values.reduce((sum, _, row) => sum + (weights?.[row] ?? 1), 0)
    if (strategy === 'mean') return values.reduce((sum, value, row) => sum + value * (weights?.[row] ?? 1), 0) / total
    const share = strategy === 'median' ? 0.5 : quantile
    if (!weights) return ofUnsorted(values, share)
    // With weights, the result is the lowest value at which the sum of the weights reaches the share, as in scikit-learn.
    const order = Int32Array.from(values.keys()).filter((row) => weights[row] > 0)
    order.sort((a, b) => values[a] - values[b])
    let sum = 0
    for (const row of order) {
      sum += weights[row]
      if (sum >= share * total) return values[row]
    }
    return values[order.at(-1)!]
  }

  predict(x: Rows): Float64Array {
    return new Float64Array(this.rowsOf(x).rows).fill(this.constant_)
  }

  /** The predicted value. */
  get constant_(): number {
    return this.model.answer[0]
  }
}
