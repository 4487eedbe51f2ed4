import type { Given } from '../given.ts'
import type { FitRun } from '../../run/fit.ts'
import type { Dataset } from '../../data/dataset.ts'
import { DataError } from '../../errors.ts'
import { deciderOf, type KernelMachine, pairsOf } from '../../learners/svm/kernel-machine.ts'
import { kinds, oneOf, shown } from '../../option-checks.ts'
import { type ClassWeight, withClassWeight } from '../class-weight.ts'
import { Classifier, requireTwoClasses } from '../classifier.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import type { Rows } from '../matrix.ts'
import { requireSquares } from '../require-squares.ts'
import { ofClasses } from './kernel-form.ts'
import { kernelDefaults, type KernelOptions, kernelPlan, knownKernelOptions, warnIfUnfinished, withGamma } from './kernel-options.ts'

/** Options of {@link SVC} beside {@link KernelOptions}, with scikit-learn's names and meanings. */
export interface SVCOptions extends KernelOptions {
  /** Weight of the rows of each class: by label, or `balanced` (default `none`) */
  readonly classWeight?: ClassWeight
  /** Whether `decisionFunction` speaks for each class (default `ovr`), or for each pair of them */
  readonly decisionFunctionShape?: 'ovr' | 'ovo'
  /** Accepted as in scikit-learn, also as `randomState`. It changes nothing, because this estimator uses no random numbers (default 1). */
  readonly seed?: number
}

/**
 * Classes by a support vector machine with a kernel: of more than two, one for each pair, and most votes win.
 *
 * @example
 * ```ts
 * const model = await new SVC({ C: 10 }).fit(digits, { workers: 2 })
 * ```
 * @see Boser, Guyon, Vapnik, A training algorithm for optimal margin classifiers, COLT 1992
 */
export class SVC extends Classifier<SVCOptions, KernelMachine> {
  protected readonly form = ofClasses

  constructor(options: Given<SVCOptions> = {}) {
    const known = { ...knownKernelOptions, decisionFunctionShape: oneOf('ovr', 'ovo'), seed: kinds.wholeNumber }
    super({ ...kernelDefaults, classWeight: 'none', decisionFunctionShape: 'ovr', seed: 1 }, options, { known })
  }

  protected plan(): Plan {
    return kernelPlan(this.options)
  }

  protected override async learn(data: Dataset, plan: Plan, how: FitOptions): Promise<FitRun> {
    requireTwoClasses(this.constructor.name, data)
    requireSquares(this.constructor.name, data)
    requireWeightedClasses(data, how.sampleWeight)
    const exact = withGamma(plan, data, this.options.gamma)
    const run = await super.learn(data, exact, withClassWeight(this.constructor.name, data, this.options.classWeight, how, 'rows'))
    return warnIfUnfinished(this.constructor.name, run)
  }

  /**
   * How far on which side rows lie, float64: `[rows]` for two classes, where more than 0 is the second; else `[rows, classes]`, votes that are parted by how sure they are, or,
   * as `ovo`, `[rows, pairs]`, where more than 0 is the first.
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
    return sayOf(this.#ofPairs(x), this.classes_.length, 'votes')
  }

  #ofPairs(x: Rows): Float64Array {
    const { model } = this
    return this.eachBlock(x, model.intercepts.length, deciderOf(model))
  }

  /** Rows that the answer depends on, `[vectors, d]`, class by class. */
  get supportVectors_(): Float32Array | Float64Array {
    return this.model.vectors
  }

  /** Their coefficients, `[classes − 1, vectors]`. */
  get dualCoef_(): Float64Array {
    return this.model.coef
  }

  /** One for each pair of classes. */
  get intercept_(): Float64Array {
    return this.model.intercepts
  }

  /** Steps that it took. */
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

/** What pairs say for each class, `[rows, classes]`: votes, or how sure they are, summed. */
function sayOf(ofPairs: Float64Array, classes: number, what: 'votes' | 'sums'): Float64Array {
  const pairs = pairsOf(classes)
  const said = new Float64Array((ofPairs.length / pairs.length) * classes)
  for (let at = 0, row = 0; at < ofPairs.length; row += classes) {
    for (const [first, second] of pairs) {
      const value = ofPairs[at++]
      if (what === 'votes') said[row + (value > 0 ? second : first)]++
      else {
        said[row + second] += value
        said[row + first] -= value
      }
    }
  }
  return said
}
