import { throwIfAborted } from '../../base/abort.ts'
import type { FitOptions, Given, Plan } from '../estimator.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { take } from '../../data/rows/take.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { couplePairs, fitPairSigmoids, sigmoidsOf } from './pair-sigmoids.ts'
import { deciderOf, type KernelMachine, sayOf } from '../../systems/svm/parts/kernel-machine.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { kinds, oneOf, shown } from '../../base/option-checks.ts'
import { type ClassWeight, withClassWeight } from '../class-weight.ts'
import { Classifier, requireTwoClasses } from '../classifier.ts'
import type { Rows } from '../matrix.ts'
import { requireSquares } from '../require-squares.ts'
import { unrecorded } from '../unrecorded.ts'
import { ofClasses } from './kernel-form.ts'
import {
  kernelDefaults,
  type KernelOptions,
  kernelLimits,
  kernelPlan,
  knownKernelOptions,
  warnIfUnfinished,
  withGamma,
} from './kernel-options.ts'
import type { UnitLimits } from '../warn-of-units.ts'

/** Options of {@link SVC} in addition to {@link KernelOptions}, with scikit-learn's names and meanings. */
export interface SVCOptions extends KernelOptions {
  /** A weight for each class name, or `balanced` to give all classes the same total weight (default: `none`). */
  readonly classWeight?: ClassWeight
  /** Whether `decisionFunction` returns one score per class (`ovr`) or one per pair of classes (`ovo`) (default: `ovr`). */
  readonly decisionFunctionShape?: 'ovr' | 'ovo'
  /** Whether to prepare `predictProba`. This needs five more fits, for a cross-validation (default: false). */
  readonly probability?: boolean
  /** Seed of the folds for `probability`, also as `randomState` (default: 1). */
  readonly seed?: number
}

/**
 * A kernel support vector classifier. More than two classes are fitted one-vs-one, and the class with the most votes wins.
 *
 * @example
 * ```ts
 * const model = await new SVC({ C: 10 }).fit(digits, { workers: 2 })
 * ```
 * @see Boser, Guyon, Vapnik, A training algorithm for optimal margin classifiers, COLT 1992
 */
export class SVC extends Classifier<SVCOptions, KernelMachine> {
  /** @internal */
  override readonly keeps = 'training rows'
  protected readonly form = ofClasses

  constructor(options: Given<SVCOptions> = {}) {
    const known = { ...knownKernelOptions, decisionFunctionShape: oneOf('ovr', 'ovo'), probability: kinds.flag, seed: kinds.wholeNumber }
    super({ ...kernelDefaults, classWeight: 'none', decisionFunctionShape: 'ovr', probability: false, seed: 1 }, options, { known })
  }

  protected override unitLimits(): UnitLimits {
    return { features: kernelLimits(this.options) }
  }

  protected plan(): Plan {
    return kernelPlan(this.options)
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    requireTwoClasses(this.constructor.name, data)
    requireSquares(this.constructor.name, data)
    requireWeightedClasses(data, how.sampleWeight)
    const exact = withGamma(plan, data, this.options.gamma)
    const weighted = withClassWeight(this.constructor.name, data, this.options.classWeight, how, 'rows')
    const run = warnIfUnfinished(this.constructor.name, await super.learn(data, exact, weighted))
    if (!this.options.probability) return run
    // The record and the events describe only the fit on all rows.
    const { onEvent: _, sampleWeight: all, ...shared } = unrecorded(weighted)
    const values = await fitPairSigmoids(data, { seed: this.options.seed, weights: how.sampleWeight }, async (rows) => {
      throwIfAborted(how.signal)
      const own = all && { sampleWeight: Float64Array.from(rows, (row) => all[row]) }
      const { state } = await super.learn(take(data, rows), exact, { ...shared, ...own })
      throwIfAborted(how.signal)
      return this.form.from(state)
    })
    return { ...run, state: { ...run.state, sigmoids: { shape: [values.length / 2, 2], values: values as F64 } } }
  }

  /**
   * Probability of every class, float64 `[rows, classes]`. Near a boundary, the most probable class may differ from that of `predict`.
   * @throws {ConfigError} unless the estimator was fitted with `probability: true`
   */
  predictProba(x: Rows): Float64Array {
    const { sigmoids } = this.model
    if (!sigmoids)
      throw new ConfigError(`${this.constructor.name}: this fit gives no probabilities — expected the option probability: true`)
    return couplePairs(this.#ofPairs(x), sigmoidsOf(sigmoids), this.classes_.length)
  }

  /**
   * The decision scores, as float64. For two classes, the shape is `[rows]`, and a positive score means the second class. With `ovr`, it is
   * `[rows, classes]`: the votes, with ties broken by confidence. With `ovo`, it is `[rows, pairs]`, and a positive score means the first
   * class of the pair.
   */
  decisionFunction(x: Rows): Float64Array {
    const { length: classes } = this.classes_
    const ofPairs = this.#ofPairs(x)
    if (classes === 2) return ofPairs
    if (this.options.decisionFunctionShape === 'ovo') return ofPairs.map((value) => -value)
    const sums = sayOf(ofPairs, classes, 'sums')
    return sayOf(ofPairs, classes, 'votes').map((count, i) => count + sums[i] / (3 * (Math.abs(sums[i]) + 1)))
  }

  protected classScores(x: Rows): Float64Array {
    const { length: classes } = this.classes_
    const decide = deciderOf(this.model)
    return this.eachBlock(x, classes, (rows) => sayOf(decide(rows), classes, 'votes'))
  }

  #ofPairs(x: Rows): Float64Array {
    const { model } = this
    return this.eachBlock(x, model.intercepts.length, deciderOf(model))
  }

  /** The support vectors, `[vectors, d]`, grouped by class. */
  get supportVectors_(): Float32Array | Float64Array {
    return this.model.vectors
  }

  /** The coefficients of the support vectors, `[classes − 1, vectors]`. */
  get dualCoef_(): Float64Array {
    return this.model.coef
  }

  /** One intercept for each pair of classes. */
  get intercept_(): Float64Array {
    return this.model.intercepts
  }

  /** Number of iterations of the fit. */
  get nIter_(): number {
    return this.run_.summary.steps
  }
}

/** @throws {DataError} if only rows of one class have a weight */
function requireWeightedClasses({ target, classes }: Dataset, sampleWeight?: ArrayLike<number>): void {
  if (!sampleWeight) return
  const labels = target!.values.filter((_: number, row: number) => sampleWeight[row] > 0)
  if (labels.length === 0 || labels.some((label: number) => label !== labels[0])) return
  throw new DataError(`SVC: all rows with a weight are of class ${shown(classes![labels[0]])} — expected at least two classes`)
}
