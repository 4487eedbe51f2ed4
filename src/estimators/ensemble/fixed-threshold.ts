import { ConfigError } from '../../base/errors.ts'
import { kinds } from '../../base/option-checks.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import type { Decision } from '../../nn/inference/prediction.ts'
import type { Doubles } from '../doubles.ts'
import type { FitOptions, Given } from '../estimator.ts'
import { decisionKey } from '../estimator-answers.ts'
import { after, type Eventually } from '../eventually.ts'
import type { Lowered } from '../form.ts'
import { LogisticRegression } from '../linear/logistic-regression.ts'
import type { Labelled } from '../matrix.ts'
import { type Member, optionalMember, type Parts } from '../meta-estimator.ts'
import type { RawRows } from '../pipeline.ts'
import { type Answer, ClassEnsemble } from './ensemble.ts'
import { ask, classesOf, fitMember, lowerMember, type Method } from './members.ts'

/** Options of {@link FixedThresholdClassifier}, with scikit-learn's names and meanings. */
export interface FixedThresholdOptions<Inner extends Member = Member> {
  /** A classifier of two classes that has probabilities (default: `new LogisticRegression()`). */
  readonly estimator?: Inner
  /** The probability from which the positive class is predicted (default: 0.5). */
  readonly threshold?: number
  /** The positive class (default: null, which means the second one). */
  readonly posLabel?: string | number | null
}

const known = {
  estimator: optionalMember,
  threshold: { expected: 'a number from 0 to 1', fits: (value: unknown) => typeof value === 'number' && value >= 0 && value <= 1 },
  posLabel: {
    expected: 'the name of a class',
    fits: (value: unknown) => value === null || kinds.text.fits(value) || Number.isFinite(value),
  },
}

/** Predicts the positive class from a threshold on, instead of the more likely class. The probabilities stay as they are. */
export class FixedThresholdClassifier<Inner extends Member = LogisticRegression> extends ClassEnsemble<
  FixedThresholdOptions,
  Decision,
  Inner
> {
  constructor(options: Given<FixedThresholdOptions<Inner>> = {}) {
    const defaults = { estimator: new LogisticRegression(), threshold: 0.5, posLabel: null }
    super('classes', ({ estimator }) => [estimator], defaults, options, { known })
  }

  /** A fitted classifier with a threshold. @internal */
  static ofFitted<Inner extends Member>(estimator: Inner, threshold: number, posLabel: string): FixedThresholdClassifier<Inner> {
    const model = new FixedThresholdClassifier<Inner>({ estimator, threshold, posLabel })
    return model.adopt({ members: [estimator], facts: model.#decisionAmong(classesOf(estimator).map(String)) })
  }

  protected async fitParts({ data }: Labelled, how: FitOptions): Promise<Parts<Decision>> {
    const facts = this.#decisionAmong(data.classes!)
    return { members: [await fitMember(this.options.estimator, data, how)], facts }
  }

  #decisionAmong(classes: readonly string[]): Decision {
    const { threshold, posLabel } = this.options
    const who = this.constructor.name
    if (classes.length !== 2) throw new ConfigError(faultText(`${who}: no threshold applies`, 'two classes', classes.length, 'merge some'))
    const positive = posLabel === null ? 1 : classes.indexOf(String(posLabel))
    if (positive >= 0) return { positive, threshold }
    throw new ConfigError(faultText(`${who}: posLabel is unknown`, `one of ${listed(classes)}`, `'${posLabel}'`, 'check the spelling'))
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: RawRows): Answer<Inner, Float64Array> {
    return ask(this.estimator_, 'predictProba', x) as Answer<Inner, Float64Array>
  }

  protected classScores(x: RawRows): Eventually<Float64Array> {
    const { positive, threshold } = this.decision_
    const votesOf = (shares: Float64Array) => shares.map((_, at) => (at % 2 === positive ? Number(shares[at] >= threshold) : 0.5))
    return after(ask(this.estimator_, 'predictProba', x), votesOf)
  }

  protected lowerAnswers(graph: Doubles, x: string, method: Method | undefined): Lowered {
    const { positive, threshold } = this.decision_
    const probabilities = lowerMember(this.estimator_, 'predictProba', graph, x)
    const isPositive = graph.cast(graph.node('GreaterOrEqual', [graph.column(probabilities, positive), threshold]))
    const votes = [graph.node('Sub', [1, isPositive]), isPositive]
    // As a member of an ensemble, it does not decide for the whole file.
    if (method === undefined) graph.onnx.describe(decisionKey, JSON.stringify(this.decision_))
    return { votes: graph.join(positive === 1 ? votes : votes.reverse()), probabilities }
  }

  /** The fitted classifier. */
  get estimator_(): Inner {
    return this.model.members[0] as Inner
  }

  /** The position of the positive class in `classes_`, and the threshold. */
  get decision_(): Decision {
    return this.model.facts
  }
}
