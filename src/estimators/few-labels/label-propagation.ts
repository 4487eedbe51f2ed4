import { throwIfAborted } from '../../base/abort.ts'
import { classNumbers, rowsThatAre, unlabelled } from '../../data/rows/unlabelled.ts'
import type { GraphKernel } from '../../systems/few-labels/parts/label-graph.ts'
import { highestClass } from '../../systems/shared/highest-class.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { warn } from '../../base/warn.ts'
import { asLabels, Classifier } from '../classifier.ts'
import { afterRows, type FitOptions, type Given, type Plan } from '../estimator.ts'
import type { Lowered } from '../form.ts'
import { type PartialTarget, type Rows, storedRows, type Target } from '../matrix.ts'
import { seenOf } from '../seen.ts'
import { type LabelledGraph, labelledGraph, lowerGraph, normaliseRows, probabilitiesOf } from './labelled-graph.ts'
import { partlyLabelled, requireTwoLabelled, scoredRows } from './partly-labelled.ts'
import { scoreOptions } from '../score-options.ts'
import { forDistances, type UnitLimits, warnOfUnits } from '../warn-of-units.ts'

/** Options of {@link LabelPropagation}, with scikit-learn's names and meanings. */
export interface LabelPropagationOptions {
  /** `rbf` connects all rows, of which there may be at most 16000. `knn` connects each row with its nearest rows (default: `rbf`). */
  readonly kernel?: 'rbf' | 'knn'
  /** γ of the weights exp(−γ·|x − y|²) for `rbf` (default: 20). */
  readonly gamma?: number
  /** Number of neighbours for `knn`, including the row itself (default: 7). */
  readonly nNeighbors?: number
  /** Maximum number of steps (default: 1000 for propagation, 30 for spreading). */
  readonly maxIter?: number
  /** Stop when a step changes the distributions by less than this in total (default: 0.001). */
  readonly tol?: number
}

/** Options of {@link LabelSpreading}. */
export interface LabelSpreadingOptions extends LabelPropagationOptions {
  /** The fraction that a row takes from its neighbours instead of its own label, between 0 and 1 (default: 0.2). */
  readonly alpha?: number
}

const shared = { kernel: 'rbf', gamma: 20, nNeighbors: 7, tol: 1e-3 } as const
const known = {
  kernel: oneOf('rbf', 'knn'),
  gamma: kinds.notNegative,
  nNeighbors: kinds.count,
  maxIter: kinds.count,
  tol: kinds.notNegative,
  alpha: { expected: 'a number above 0 and below 1', fits: (value: unknown) => kinds.positive.fits(value) && (value as number) < 1 },
}

/** The base class of the estimators that let labels flow along a graph of similar rows. */
abstract class GraphClassifier<Options extends LabelSpreadingOptions> extends Classifier<Options, LabelledGraph> {
  /** @internal */
  override readonly keeps = 'training rows'
  /** The default `gamma` suits columns from 0 to 1. */
  override readonly takes = 'shares'
  protected readonly form = labelledGraph

  protected plan(): Plan {
    const { maxIter, tol, alpha } = this.options as Required<LabelPropagationOptions> & LabelSpreadingOptions
    const method = alpha === undefined ? { method: 'propagation' } : { method: 'spreading', alpha }
    return { system: 'ssl-labelprop', systemOptions: { ...this.#kernel, ...method, tol }, maxSteps: maxIter }
  }

  /** `fit` accepts rows without a label. */
  get takesUnlabelled(): true {
    return true
  }

  /** Fits the estimator. In `y`, −1 or null marks a row without a label. @throws {DataError} unless two classes have a label */
  override fit(x: Rows, how?: FitOptions): Promise<this>
  override fit(x: Rows, y: PartialTarget | undefined, how?: FitOptions): Promise<this>
  override async fit(x: Rows, second?: PartialTarget | FitOptions, third?: FitOptions): Promise<this> {
    const { y, how } = afterRows(second as Target | FitOptions | undefined, third)
    const labelled = partlyLabelled(this.constructor.name, x, y)
    const { data } = labelled
    const labels = classNumbers(data)
    requireTwoLabelled(this.constructor.name, labels)
    throwIfAborted(how.signal)
    const run = await this.learn(data, this.plan(), how)
    if (run.summary.status !== 'done') throwIfAborted(how.signal)
    const { shape, values } = run.state['scores']
    const prior = new Float64Array(shape[1])
    const given = rowsThatAre('labelled', labels)
    for (const row of given) prior[labels[row]] += 1 / given.length
    const model = {
      rows: storedRows(data),
      distributions: { shape, values: normaliseRows((values as F64).slice(), new Float64Array(shape[1])) as F64 },
      prior: { shape: [shape[1]], values: prior },
      steps: { shape: [1], values: Int32Array.of(run.summary.steps) },
    }
    this.keep(model, seenOf(labelled, this.task), run)
    warnOfUnits(this.constructor.name, data, this.unitLimits())
    this.#warnOfUnreached(labels)
    return this
  }

  /** If all rows are much closer than the radius of `rbf`, the most frequent label wins everywhere. */
  protected override unitLimits(): UnitLimits {
    const { kernel, gamma } = this.#kernel
    return { features: { ...forDistances, minSpan: kernel === 'rbf' ? 0.2 / Math.sqrt(gamma) : 0, fix: 'use MinMaxScaler' } }
  }

  #warnOfUnreached(labels: Int32Array): void {
    const open = rowsThatAre('unlabelled', labels)
    const { transduction_: found } = this
    const missed = open.filter((row) => found[row] === unlabelled).length
    if (missed === 0) return
    const fix = this.#kernel.kernel === 'rbf' ? 'use MinMaxScaler, a lower gamma, or the kernel knn' : 'raise nNeighbors or maxIter'
    const text = `no label reached ${missed} of the ${open.length} unlabelled rows, so predictions near them are guesses (${fix})`
    warn(`${this.constructor.name}: ${text}`)
  }

  /** The probability of every class, float64 `[rows, classes]`. Where no label has arrived, it is the class's share of the labels. */
  predictProba(x: Rows): Float64Array {
    return probabilitiesOf(this.model, this.#kernel, this.rowsOf(x))
  }

  protected classScores(x: Rows): Float64Array {
    return this.predictProba(x)
  }

  /** The accuracy on the rows that have a label. */
  override score(x: Rows, y?: PartialTarget, weighted?: Weighted): number {
    const [rows, accuracy] = scoredRows(this.constructor.name, this.classes_, x, y, scoreOptions(this, weighted))
    return accuracy(this.predictProba(rows))
  }

  override lower(onnx: OnnxBuilder, x: string, dtype = this.exportsAs): Lowered {
    return lowerGraph(this.model, this.#kernel, { onnx, x, dtype, width: this.nFeaturesIn_, classes: this.classes_.length })
  }

  /** The class distribution of every training row, float64 `[rows, classes]`. It is all 0 if no label has reached the row. */
  get labelDistributions_(): Float64Array {
    return this.model.distributions.values as F64
  }

  /** The class of every training row, in the form that `predict` returns. It is −1 if no label has reached the row. */
  get transduction_(): Int32Array {
    const { labelDistributions_: all, classes_: classes } = this
    const best = highestClass(all, classes.length).map((c, row) => (all[row * classes.length + c] > 0 ? c : unlabelled))
    return asLabels(best, classes)
  }

  /** The number of steps that the fit took. */
  get nIter_(): number {
    return this.model.steps.values[0]
  }

  get #kernel(): GraphKernel {
    const { kernel, nNeighbors, gamma } = this.options as Required<LabelPropagationOptions>
    return { kernel, neighbours: nNeighbors, gamma }
  }
}

/**
 * Labels the unlabelled rows by letting the given labels flow to similar rows. The given labels never change.
 *
 * @example
 * ```ts
 * const model = await new LabelPropagation({ kernel: 'knn' }).fit(rows, ['cat', null, null, 'dog', null])
 * console.log(model.transduction_)
 * ```
 * @see Zhu, Ghahramani, Learning from labeled and unlabeled data with label propagation, CMU-CALD-02-107, 2002
 */
export class LabelPropagation extends GraphClassifier<LabelPropagationOptions> {
  constructor(options: Given<LabelPropagationOptions> = {}) {
    super({ ...shared, maxIter: 1000 }, options, { known, ifNull: { gamma: 20 } })
  }
}

/**
 * Like {@link LabelPropagation}, but the neighbours of a row can overrule its label. So it tolerates some wrong labels.
 * @see Zhou, Bousquet, Lal, Weston, Schölkopf, Learning with local and global consistency, NeurIPS 2003
 */
export class LabelSpreading extends GraphClassifier<LabelSpreadingOptions> {
  constructor(options: Given<LabelSpreadingOptions> = {}) {
    super({ ...shared, maxIter: 30, alpha: 0.2 }, options, { known, ifNull: { gamma: 20 } })
  }
}
