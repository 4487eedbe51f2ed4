import { optionsForRows } from '../model-selection/groups.ts'
import type { Dataset } from '../../data/dataset.ts'
import { take } from '../../data/rows/take.ts'
import { classNumbers, rowsThatAre, unlabelled } from '../../data/rows/unlabelled.ts'
import { highestClass } from '../../systems/shared/highest-class.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { warningScope } from '../../base/warn.ts'
import type { Doubles } from '../doubles.ts'
import { type Answer, ClassEnsemble } from '../ensemble/ensemble.ts'
import { ask, lastStep, lowerMember } from '../ensemble/members.ts'
import { afterRows, type FitOptions, type Given } from '../estimator.ts'
import { after, type Eventually } from '../eventually.ts'
import type { Lowered } from '../form.ts'
import { LogisticRegression } from '../linear/logistic-regression.ts'
import { type Labelled, numericRows, type PartialTarget, type Target } from '../matrix.ts'
import { type Member, optionalMember, type Parts } from '../meta-estimator.ts'
import type { RawRows } from '../pipeline.ts'
import { seenOf } from '../seen.ts'
import { unrecorded } from '../unrecorded.ts'
import { partlyLabelled, requireTwoLabelled, scoredRows, weightsOf, withLabels } from './partly-labelled.ts'
import { scoreOptions } from '../score-options.ts'
import { asLabels } from '../classifier.ts'

/** The check of a classifier or a pipeline that must have probabilities. */
export const withProbabilities: Kind = {
  expected: 'a classifier or a Pipeline with predictProba',
  fits: (value) => optionalMember.fits(value) && 'predictProba' in lastStep(value as Member),
}

/** Options of {@link SelfTrainingClassifier}, with scikit-learn's names and meanings. */
export interface SelfTrainingOptions<Inner extends Member = Member> {
  /** The classifier. It is not changed, because copies are fitted (default: `new LogisticRegression()`). */
  readonly estimator?: Inner
  /** Which predictions become labels: all above `threshold`, or the `kBest` most certain ones (default: `threshold`). */
  readonly criterion?: 'threshold' | 'kBest' | 'k_best'
  /** The probability that a prediction must exceed, from 0 to below 1 (default: 0.75). */
  readonly threshold?: number
  /** Number of rows that are labelled in each iteration (default: 10). */
  readonly kBest?: number
  /** Maximum number of iterations, or null for no limit (default: 10). */
  readonly maxIter?: number
}

interface Facts {
  /** The class number of every training row, or −1. */
  readonly labels: ArrayLike<number>
  readonly iterations: ArrayLike<number>
  readonly nIter: number
  readonly condition: 'maxIter' | 'noChange' | 'allLabeled'
}

const known = {
  estimator: withProbabilities,
  criterion: oneOf('threshold', 'kBest', 'k_best'),
  threshold: { expected: 'a number from 0 to below 1', fits: (value: unknown) => kinds.share.fits(value) && value !== 1 },
  kBest: kinds.count,
  maxIter: { ...kinds.wholeNumber, fits: (value: unknown) => kinds.wholeNumber.fits(value) || value === Number.POSITIVE_INFINITY },
}

/**
 * Fits a classifier on the labelled rows, adds its most certain predictions as labels, and repeats this. Wrong predictions are added too,
 * so compare the result with the classifier alone.
 *
 * @example
 * ```ts
 * const model = await new SelfTrainingClassifier({ estimator: new RandomForestClassifier() }).fit(rows, [0, -1, -1, 1, -1])
 * ```
 * @see Yarowsky, Unsupervised word sense disambiguation rivaling supervised methods, ACL 1995
 */
export class SelfTrainingClassifier<Inner extends Member = LogisticRegression> extends ClassEnsemble<
  SelfTrainingOptions<Inner>,
  Facts,
  Inner
> {
  constructor(options: Given<SelfTrainingOptions<Inner>> = {}) {
    const estimator = new LogisticRegression() as Member as Inner
    const defaults = { estimator, criterion: 'threshold', threshold: 0.75, kBest: 10, maxIter: 10 } as const
    super('classes', (own) => [own.estimator], defaults, options, { known })
  }

  /** `fit` accepts rows without a label. */
  get takesUnlabelled(): true {
    return true
  }

  /** Fits the estimator. In `y`, −1 or null marks a row without a label. @throws {DataError} unless two classes have a label */
  override fit(x: RawRows, how?: FitOptions): Promise<this>
  override fit(x: RawRows, y: PartialTarget | undefined, how?: FitOptions): Promise<this>
  override async fit(x: RawRows, second?: PartialTarget | FitOptions, third?: FitOptions): Promise<this> {
    using _warnings = warningScope()
    const { y, how } = afterRows(second as Target | FitOptions | undefined, third)
    const labelled = partlyLabelled(this.constructor.name, numericRows(x), y)
    return this.keep(await this.fitParts(labelled, how), seenOf(labelled, this.task))
  }

  protected async fitParts({ data }: Labelled, how: FitOptions): Promise<Parts<Facts>> {
    const { maxIter } = this.options
    const labels = classNumbers(data)
    requireTwoLabelled(this.constructor.name, labels)
    const iterations = labels.map((label) => (label === unlabelled ? -1 : 0))
    /** The model of the current labels, if it exists already. */
    let current: Inner | undefined
    let nIter = 0
    while (current === undefined && nIter < maxIter && labels.includes(unlabelled)) {
      nIter++
      const model = await this.#fitOn(data, labels, unrecorded(how))
      const open = rowsThatAre('unlabelled', labels)
      const chosen = this.#choose(await ask(model, 'predictProba', take(data, open)), data.classes!.length)
      for (const { at, label } of chosen) {
        labels[open[at]] = label
        iterations[open[at]] = nIter
      }
      if (chosen.length === 0) current = model
    }
    const condition = !labels.includes(unlabelled) ? 'allLabeled' : nIter === maxIter ? 'maxIter' : 'noChange'
    // Only the last fit writes a record.
    const last = current && how.out === undefined ? current : await this.#fitOn(data, labels, how)
    return { members: [last], facts: { labels, iterations, nIter, condition } }
  }

  /** Fits a copy of the classifier on the rows that have a label. */
  async #fitOn(data: Dataset, labels: Int32Array<ArrayBuffer>, how: FitOptions): Promise<Inner> {
    const rows = rowsThatAre('labelled', labels)
    const model = this.options.estimator.clone() as Inner
    // A classifier that needs no groups gets them unchanged, and reports them.
    await model.fit(take(withLabels(data, labels), rows), {
      ...how,
      ...optionsForRows(model, how, rows),
      ...weightsOf(rows, data.rows, how),
    })
    return model
  }

  /** The predictions that become labels. The earlier row wins a tie. */
  #choose(probabilities: Float64Array, classes: number): readonly { readonly at: number; readonly label: number }[] {
    const { criterion, threshold, kBest } = this.options
    const all = Array.from(highestClass(probabilities, classes), (label, at) => ({ at, label, p: probabilities[at * classes + label] }))
    return criterion === 'threshold' ? all.filter(({ p }) => p > threshold) : all.sort((a, b) => b.p - a.p).slice(0, kBest)
  }

  protected classScores(x: RawRows): Eventually<Float64Array> {
    return ask(this.estimator_, 'predictProba', x)
  }

  protected lowerAnswers(graph: Doubles, x: string): Lowered {
    return { probabilities: lowerMember(this.estimator_, 'predictProba', graph, x) }
  }

  /** The probability of every class, float64 `[rows, classes]`. */
  predictProba(x: RawRows): Answer<Inner, Float64Array> {
    return this.classScores(x) as Answer<Inner, Float64Array>
  }

  /** The accuracy on the rows that have a label. */
  override score(x: RawRows, y?: PartialTarget, weighted?: Weighted): Answer<Inner, number> {
    const [rows, accuracy] = scoredRows(this.constructor.name, this.classes_, numericRows(x), y, scoreOptions(this, weighted))
    return after(this.classScores(rows), accuracy) as Answer<Inner, number>
  }

  /** The classifier, fitted on the given and the added labels. */
  get estimator_(): Inner {
    return this.model.members[0] as Inner
  }

  /** The label of every training row in the last fit, in the form that `predict` returns. It is −1 if the row got none. */
  get transduction_(): Int32Array {
    return asLabels(Int32Array.from(this.model.facts.labels), this.classes_)
  }

  /** The iteration in which each row got its label: 0 for a given label, and −1 for none. */
  get labeledIter_(): Int32Array {
    return Int32Array.from(this.model.facts.iterations)
  }

  /** The number of iterations. */
  get nIter_(): number {
    return this.model.facts.nIter
  }

  /** Why the iterations ended. */
  get terminationCondition_(): Facts['condition'] {
    return this.model.facts.condition
  }
}
