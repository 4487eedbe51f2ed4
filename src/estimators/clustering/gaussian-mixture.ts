import type { Dataset } from '../../data/dataset.ts'
import type { Numbers } from '../../data/numbers.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError, DataError, ShapeError } from '../../base/errors.ts'
import { scoreMixture } from '../../base/kernels/mixture.ts'
import {
  blockRows,
  covarianceShape,
  covarianceTypes,
  type Factored,
  factorMixture,
  inverted,
  isDiagonal,
  layOutMixture,
  type Mixture,
  mixtureArrays,
  mixtureFrom,
  type MixtureMemory,
  stateOfMixture,
} from '../../systems/clustering/parts/mixture.ts'
import { workbench } from '../../data/metrics/workbench.ts'
import { kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { rng } from '../../base/rng.ts'
import { warn } from '../../base/warn.ts'
import type { FitRun } from '../../run/fit.ts'
import { mixtureInits, requireNarrow } from '../../systems/clustering/gmm-em.ts'
import { Estimator, type FitOptions, type Given, type Plan } from '../estimator.ts'
import type { Rows, Target } from '../matrix.ts'
import { requireSquares } from '../require-squares.ts'
import { defineForm } from '../form.ts'
import { bestRun } from './best-run.ts'
import { type Weighted, weightAt } from '../../data/metrics/weights.ts'
import { scoreWeights } from '../score-options.ts'
import { forDistances, type UnitLimits } from '../warn-of-units.ts'
import { sumOf } from '../../base/sums.ts'
import { callOnSplits } from '../call-on-splits.ts'

/** Numbers as a flat array, or as nested lists. */
type Nested = Numbers | readonly Nested[]

/** Options of {@link GaussianMixture}, with scikit-learn's names and meanings. */
export interface GaussianMixtureOptions {
  /** Number of components, also accepted as `nClusters` (default: 1). */
  readonly nComponents?: number
  /** `full`: a matrix per component; `tied`: one matrix for all; `diag`: a variance per component and column; `spherical`: a variance per component (default: `full`). */
  readonly covarianceType?: 'full' | 'tied' | 'diag' | 'spherical'
  /** Stop when the mean log-likelihood changes by less than this (default: 1e-3). */
  readonly tol?: number
  /** Added to each variance, so that no covariance is singular (default: 1e-6). */
  readonly regCovar?: number
  /** Maximum number of iterations (default: 100). */
  readonly maxIter?: number
  /** Number of runs with different starts. The one with the highest likelihood is kept (default: 1). */
  readonly nInit?: number
  /** The start: `kmeans`, `k-means++`, `random` or `random_from_data` (default: `kmeans`). */
  readonly initParams?: 'kmeans' | 'k-means++' | 'random' | 'random_from_data'
  /** Initial weights `[nComponents]`, which sum to 1 (default: `none`). */
  readonly weightsInit?: 'none' | Numbers
  /** Initial means `[nComponents, d]`. They replace `initParams`: each row starts in the component with the nearest mean (default: `none`). */
  readonly meansInit?: 'none' | Nested
  /** Initial inverse covariances, in the shape of `covariances_` (default: `none`). */
  readonly precisionsInit?: 'none' | Nested
  /** Seed for the start and for `sample` (default: 1). */
  readonly seed?: number
}

const numbersOrNone = { expected: 'an array of numbers, or "none"', fits: (value: unknown) => value === 'none' || kinds.array.fits(value) }

const known = {
  nComponents: kinds.count,
  covarianceType: oneOf(...covarianceTypes),
  tol: kinds.notNegative,
  regCovar: kinds.notNegative,
  maxIter: kinds.count,
  nInit: kinds.count,
  initParams: oneOf(...mixtureInits),
  weightsInit: numbersOrNone,
  meansInit: numbersOrNone,
  precisionsInit: numbersOrNone,
}

/**
 * A mixture of normal distributions, fitted by expectation–maximisation. It finds elliptical clusters, and estimates the density of rows.
 * @example
 * ```ts
 * const model = await new GaussianMixture({ nComponents: 3 }).fit(rows, { workers: 2 })
 * console.log(model.bic(rows), model.predictProba(rows))
 * ```
 */
export class GaussianMixture extends Estimator<GaussianMixtureOptions, FittedMixture> {
  protected readonly form = mixtureForm
  protected readonly task = 'nothing'

  constructor(options: Given<GaussianMixtureOptions & { nClusters?: number }> = {}) {
    const start = { initParams: 'kmeans', weightsInit: 'none', meansInit: 'none', precisionsInit: 'none', nInit: 1, seed: 1 } as const
    super({ nComponents: 1, covarianceType: 'full', tol: 1e-3, regCovar: 1e-6, maxIter: 100, ...start }, options, {
      known,
      aliases: { nClusters: 'nComponents' },
    })
  }

  protected override unitLimits(): UnitLimits {
    const { nComponents, regCovar } = this.options
    return { features: { ...(nComponents > 1 && forDistances), minSpan: 20 * Math.sqrt(regCovar) } }
  }

  protected plan(data: Dataset): Plan {
    const { nComponents: k, covarianceType: covariance, initParams: init, regCovar, tol, maxIter: maxSteps, seed } = this.options
    const d = widthOf(data)
    if (data.rows < Math.max(2, k))
      throw new ConfigError(`GaussianMixture: too few rows for nComponents ${k} — expected at least ${Math.max(2, k)}, got ${data.rows}`)
    requireNarrow('GaussianMixture', covariance, d)
    requireSquares('GaussianMixture', data)
    const weights = this.#initial('weightsInit', [k])
    if (weights && (weights.some((weight) => weight < 0) || Math.abs(weights.reduce((a, b) => a + b) - 1) > 1e-6))
      throw new ConfigError(
        `GaussianMixture: invalid weightsInit — expected numbers of at least 0 that sum to 1, got ${weights.join(', ')}`,
      )
    const means = this.#initial('meansInit', [k, d])
    const precisions = this.#initial('precisionsInit', covarianceShape(covariance, k, d))
    const covariances = precisions && inverted(covariance, precisions, d)
    if (precisions && !covariances) throw new ConfigError('GaussianMixture: invalid precisionsInit — expected positive definite precisions')
    const input = {
      ...(weights && { initialWeights: weights }),
      ...(means && { initialCenters: means }),
      ...(covariances && { initialCovariances: covariances }),
    }
    return { system: 'gmm-em', systemOptions: { k, covariance, init, regCovar, tol }, maxSteps, seed, input }
  }

  /** The numbers of an option, if it is set. @throws {ShapeError} unless they are finite and have this shape */
  #initial(name: 'weightsInit' | 'meansInit' | 'precisionsInit', shape: readonly number[]): Float64Array | undefined {
    if (this.options[name] === 'none') return undefined
    const flat = (nested: unknown): unknown[] => (kinds.array.fits(nested) ? Array.from(nested as unknown[]).flatMap(flat) : [nested])
    const values = flat(this.options[name])
    const finite = values.filter(Number.isFinite).length
    if (finite === values.length && finite === shape.reduce((a, b) => a * b)) return Float64Array.from(values as number[])
    const got = finite === values.length ? `${finite} numbers` : 'other values'
    throw new ShapeError(`GaussianMixture: invalid ${name} — expected [${shape.join(', ')}] finite numbers, got ${got}`)
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    const { nInit, seed, tol, maxIter } = this.options
    const run = await bestRun(nInit, how, (start, each) => super.learn(data, { ...plan, seed: seed + start }, each))
    if (run.summary.status === 'done' && tol > 0 && run.state['bound']?.values[1] >= tol)
      warn(`GaussianMixture: the fit did not converge within maxIter ${maxIter} (raise maxIter or tol)`)
    return run
  }

  /** Fits the estimator and returns the most likely component of every row. */
  async fitPredict(x: Rows, how?: FitOptions): Promise<Int32Array> {
    return (await this.fit(x, how)).predict(x)
  }

  /** The most likely component of every row, int32 `[rows]`. */
  predict(x: Rows): Int32Array {
    const firstLikely = ({ shares }: MixtureMemory, row: number): number => {
      let c = 0
      while (shares[c * blockRows + row] === 0) c++
      return c
    }
    return new Int32Array(this.#eachRow(x, 1, 0, firstLikely))
  }

  /** The probability of every component for every row, float64 `[rows, nComponents]`. */
  predictProba(x: Rows): Float64Array {
    return this.#eachRow(x, this.weights_.length, Number.POSITIVE_INFINITY, ({ shares }, row, c) => shares[c * blockRows + row])
  }

  /** The logarithm of the density at every row. Outliers have low values. */
  scoreSamples(x: Rows): Float64Array {
    return this.#eachRow(x, 1, Number.POSITIVE_INFINITY, ({ scores }, row) => scores[row])
  }

  /** The mean log-likelihood of the rows. Higher is better. */
  score(x: Rows, y?: Target | Weighted, weighted?: Weighted): number {
    const parts = y || Object.keys(weighted ?? {}).length > 0 ? undefined : callOnSplits(this, 'score', x)
    if (parts) return sumOf(parts.map(({ score, rows }) => score * rows)) / sumOf(parts.map(({ rows }) => rows))
    const scores = this.scoreSamples(x)
    const weights = scoreWeights(this, scores.length, y, weighted)
    const total = scores.reduce((sum, _, row) => sum + weightAt(weights, row), 0)
    return scores.reduce((sum, score, row) => sum + score * weightAt(weights, row), 0) / total
  }

  /** The Bayesian information criterion, for choosing `nComponents` and `covarianceType`. Lower is better. */
  bic(x: Rows): number {
    const scores = this.scoreSamples(x)
    return this.#parameters * Math.log(scores.length) - 2 * scores.reduce((a, b) => a + b, 0)
  }

  /** The Akaike information criterion. Lower is better. */
  aic(x: Rows): number {
    return 2 * this.#parameters - 2 * this.scoreSamples(x).reduce((a, b) => a + b, 0)
  }

  /**
   * Draws new rows, and returns them with their components. Estimators accept the result as rows.
   * @param options - `seed` selects other rows (default: the seed of the estimator)
   */
  sample(
    rows = 1,
    options: { readonly seed?: number } = {},
  ): { readonly values: Float64Array<ArrayBuffer>; readonly rows: number; readonly labels: Int32Array } {
    requireKind('GaussianMixture.sample', 'rows', kinds.count, rows)
    requireOptions('GaussianMixture.sample', options, { seed: kinds.wholeNumber })
    const { type, weights, means, factors } = this.model
    const [d, random] = [this.nFeaturesIn_, rng(options.seed ?? this.options.seed)]
    const [values, labels] = [new Float64Array(rows * d), new Int32Array(rows)]
    for (let row = 0, first = 0; row < rows; row++, first += d) {
      let c = 0
      for (let left = random.uniform() - weights[0]; left > 0 && c < weights.length - 1;) left -= weights[++c]
      labels[row] = c
      // The row solves factor·(x − mean) = z, for standard normal z.
      for (let i = 0; i < d; i++) {
        let rest = random.normal()
        let at = isDiagonal(type) ? c * d + i : (c * d + i) * d
        if (!isDiagonal(type)) for (let j = 0; j < i; j++) rest -= factors[at++] * values[first + j]
        values[first + i] = rest / factors[at]
      }
      for (let i = 0; i < d; i++) values[first + i] += means[c * d + i]
    }
    return { values, rows, labels }
  }

  /** Scores the rows, and returns `outputs` answers for each. @param negligible - See {@link scoreMixture}; 0 is enough for the best component */
  #eachRow(
    x: Rows,
    outputs: number,
    negligible: number,
    answer: (memory: MixtureMemory, row: number, output: number) => number,
  ): Float64Array {
    const { type, means, factors, offsets } = this.model
    return this.eachBlock(x, outputs, (rows, d) => {
      const memory = workbench((allocate) => layOutMixture(type, offsets.length, d, allocate))
      memory.means.set(means)
      memory.factors.set(factors)
      memory.offsets.set(offsets)
      const answers = new Float64Array((rows.length / d) * outputs)
      for (let first = 0, at = 0; first < rows.length; first += blockRows * d) {
        const block = rows.subarray(first, first + blockRows * d)
        const count = block.length / d
        memory.block.set(block)
        scoreMixture(memory, count, isDiagonal(type), negligible)
        for (let row = 0; row < count; row++) {
          if (!Number.isFinite(memory.scores[row]))
            throw new DataError(
              'GaussianMixture: a row is too far from all components — expected distances that fit into float64 (check its values)',
            )
          for (let output = 0; output < outputs; output++) answers[at++] = answer(memory, row, output)
        }
      }
      return answers
    })
  }

  /** The number of free parameters. */
  get #parameters(): number {
    const { type, weights, means, covariances } = this.model
    const d = this.nFeaturesIn_
    return weights.length - 1 + means.length + (isDiagonal(type) ? covariances.length : (covariances.length * (d + 1)) / (2 * d))
  }

  /** The weight of each component. They sum to 1. */
  get weights_(): Float64Array {
    return this.model.weights
  }

  /** `[nComponents, d]` */
  get means_(): Float64Array {
    return this.model.means
  }

  /** `[nComponents, d, d]` for `full`, `[d, d]` for `tied`, `[nComponents, d]` for `diag`, and `[nComponents]` for `spherical`. */
  get covariances_(): Float64Array {
    return this.model.covariances
  }

  /** The inverses of the covariances, in the same shape. */
  get precisions_(): Float64Array {
    return inverted(this.model.type, this.model.covariances, this.nFeaturesIn_)!
  }

  /** Whether the best run reached `tol` within `maxIter` iterations. */
  get converged_(): boolean {
    return this.run_.state['bound'].values[1] < this.options.tol
  }

  /** Number of iterations of the best run. */
  get nIter_(): number {
    return this.run_.summary.steps
  }

  /** The mean log-likelihood of the training rows before the last iteration. */
  get lowerBound_(): number {
    return this.run_.state['bound'].values[0]
  }
}

/** A mixture that is ready to score rows. */
type FittedMixture = Mixture & Factored

const mixtureForm = defineForm<FittedMixture>(
  'mixture',
  mixtureArrays,
  (state) => {
    const mixture = mixtureFrom(state)
    const { type, weights, means } = mixture
    const length = isDiagonal(type) ? means.length : means.length ** 2 / weights.length
    const fitted = { ...mixture, factors: new Float64Array(length), offsets: new Float64Array(weights.length) }
    factorMixture(mixture, fitted)
    return fitted
  },
  stateOfMixture,
  ({ type, means, factors, offsets }, { onnx, x, width: d, dtype }) => {
    const k = offsets.length
    const stored = (values: Float64Array, ...shape: number[]) => onnx.stored(dtype === 'float32' ? new Float32Array(values) : values, shape)
    const transposed = (_: number, at: number): number => factors[at - (at % (d * d)) + (at % d) * d + (Math.floor(at / d) % d)]
    // These tensors are [k, batch, d].
    const apart = onnx.emit('Sub', [x, stored(means, k, 1, d)])
    const whitened = isDiagonal(type)
      ? onnx.emit('Mul', [apart, stored(factors, k, 1, d)])
      : onnx.emit('MatMul', [apart, stored(factors.map(transposed), k, d, d)])
    const squares = onnx.emit('ReduceSum', [onnx.emit('Mul', [whitened, whitened]), onnx.constant([2], [1], 'int64')], { keepdims: 0 })
    const halves = onnx.emit('Mul', [onnx.emit('Transpose', [squares], { perm: [1, 0] }), onnx.constant([0.5], [1], dtype)])
    const clusters = onnx.emit('Sub', [stored(offsets, k), halves])
    return { clusters, memberships: { tensor: onnx.emit('Softmax', [clusters], { axis: 1 }), columns: k } }
  },
)
