import { concatenate } from '../../base/memory/concatenate.ts'
import { classesIn } from '../model-selection/fold-classes.ts'
import { take } from '../../data/rows/take.ts'
import { ConfigError } from '../../base/errors.ts'
import { kinds, oneOf, requireKind } from '../../base/option-checks.ts'
import { requireTwoClasses } from '../classifier.ts'
import type { Doubles } from '../doubles.ts'
import type { FitOptions, Given } from '../estimator.ts'
import { after, type Eventually, inTurn } from '../eventually.ts'
import type { Lowered } from '../form.ts'
import { LinearSVC } from '../linear/linear-svm.ts'
import { type Labelled, withTargetInMemory } from '../matrix.ts'
import { type Member, optionalMember, type Parts } from '../meta-estimator.ts'
import type { RawRows } from '../pipeline.ts'
import { type Calibration, type CalibrationMethod, calibrated, fitCalibration, logitsOf, lowerCalibrated } from './calibration.ts'
import { fitEach, foldsOf, heldOutAnswers, type Splitting, splitting } from './cross-fit.ts'
import { type Answer, ClassEnsemble } from './ensemble.ts'
import { ask, classesOf, firstMethod, lastStep, lowerMember, type Method, weightedMean } from './members.ts'

/** Options of {@link CalibratedClassifierCV}, with scikit-learn's names and meanings. */
export interface CalibratedClassifierOptions<Inner extends Member = Member> {
  /** The classifier whose `decisionFunction`, or else `predictProba`, is calibrated (default: `new LinearSVC()`). */
  readonly estimator?: Inner
  /** A `sigmoid` or an `isotonic` curve per class, or one `temperature` for all classes (default: `sigmoid`). */
  readonly method?: CalibrationMethod
  /** The number of folds, or a splitter (default: 5). */
  readonly cv?: Splitting
  /** Whether to average one calibrated classifier per fold, instead of calibrating one that is fitted on all rows (default: true). */
  readonly ensemble?: boolean
}

interface Facts {
  readonly method: Method
  /** One per member. */
  readonly calibrations: readonly Calibration[]
}

const methods = ['decisionFunction', 'predictProba'] as const

const usualMethod = (model: Member): Method => (methods[0] in lastStep(model) ? methods[0] : methods[1])

/** The logits of a fitted classifier, `[rows, classes]`, to which the temperature of `CalibratedClassifierCV.ofFitted` applies. */
export function logitsFor(model: Member, x: RawRows): Eventually<Float64Array> {
  const method = usualMethod(model)
  return after(ask(model, method, x), (scores) => logitsOf(scores, { method, classes: classesOf(model).length }))
}

/**
 * Turns the scores of a classifier into probabilities that match the observed frequencies. The mapping is fitted on held-out rows.
 * @see Niculescu-Mizil, Caruana, Predicting good probabilities with supervised learning, ICML 2005
 */
export class CalibratedClassifierCV<Inner extends Member = LinearSVC> extends ClassEnsemble<CalibratedClassifierOptions, Facts, Inner> {
  constructor(options: Given<CalibratedClassifierOptions<Inner>> = {}) {
    const known = { estimator: optionalMember, method: oneOf('sigmoid', 'isotonic', 'temperature'), cv: splitting, ensemble: kinds.flag }
    const defaults = { estimator: new LinearSVC(), method: 'sigmoid', cv: 5, ensemble: true } as const
    super('classes', ({ estimator }) => [estimator], defaults, options, { known })
  }

  /** A fitted classifier with a temperature that was fitted to its {@link logitsFor}. @internal */
  static ofFitted<Inner extends Member>(estimator: Inner, temperature: number): CalibratedClassifierCV<Inner> {
    requireKind('CalibratedClassifierCV', 'temperature', kinds.positive, temperature)
    const model = new CalibratedClassifierCV<Inner>({ estimator, method: 'temperature', ensemble: false })
    return model.adopt({ members: [estimator], facts: { method: usualMethod(estimator), calibrations: [temperature] } })
  }

  protected async fitParts(labelled: Labelled, how: FitOptions): Promise<Parts<Facts>> {
    const who = this.constructor.name
    const data = withTargetInMemory(labelled.data)
    requireTwoClasses(who, data)
    const { estimator, cv, ensemble } = this.options
    const folds = foldsOf(who, cv, data, how)
    const trained = ensemble ? folds.map(([train]) => train) : [undefined]
    const members = await fitEach(estimator, data, how, trained)
    const method = await firstMethod(members[0], methods, data)
    const classes = data.classes!.length
    const calibrate = (scores: Float64Array, rows?: Int32Array): Calibration => {
      const own = (all: ArrayLike<number>): ArrayLike<number> => (rows ? new Float64Array(rows).map((row) => all[row]) : all)
      const labels = own(data.target!.values)
      if (classes > 2 && (scores.length !== classes * labels.length || isOneVsOne(estimator)))
        throw new ConfigError(`${who}: ${method} does not give one score per class — expected decisionFunctionShape 'ovr'`)
      return fitCalibration(this.options.method, scores, { method, classes }, labels, how.sampleWeight && own(how.sampleWeight))
    }
    if (!ensemble) {
      const scores = await heldOutAnswers(who, { member: estimator, method, data, folds }, how)
      return { members, facts: { method, calibrations: [calibrate(scores)] } }
    }
    const tests = folds.map(([, test]) => test)
    const scores = await inTurn(tests, (test, at) => ask(members[at], method, take(data, test)))
    const countClasses = (rows: Int32Array): number => classesIn({ labels: data.target!.values, weights: how.sampleWeight }, rows).size
    const tested = concatenate(Int32Array, tests)
    const numTested = countClasses(tested)
    // The curve of a class without rows would be flat, so a fold that lacks one is calibrated on the test rows of all folds.
    let pooled: Calibration | undefined
    const calibrations = tests.map((test, at) => {
      if (countClasses(test) === numTested) return calibrate(scores[at], test)
      pooled ??= calibrate(concatenate(Float64Array, scores), tested)
      return pooled
    })
    return { members, facts: { method, calibrations } }
  }

  /** Probability of every class, float64 `[rows, classes]`. */
  predictProba(x: RawRows): Answer<Inner, Float64Array> {
    return this.classScores(x) as Answer<Inner, Float64Array>
  }

  protected classScores(x: RawRows): Eventually<Float64Array> {
    const { method, calibrations } = this.model.facts
    const scoring = { method, classes: this.classes_.length }
    const answers = inTurn(this.model.members, (member) => ask(member, method, x))
    return after(answers, (all) => weightedMean(all.map((scores, at) => calibrated(calibrations[at], scores, scoring))))
  }

  protected lowerAnswers(graph: Doubles, x: string): Lowered {
    const { method, calibrations } = this.model.facts
    const scoring = { method, classes: this.classes_.length }
    const all = this.model.members.map((member, at) =>
      lowerCalibrated(calibrations[at], lowerMember(member, method, graph, x), scoring, graph),
    )
    return { probabilities: graph.weightedMean(all) }
  }

  /** The fitted classifiers: one per fold, or a single one with `ensemble: false`. */
  get estimators_(): readonly Inner[] {
    return this.model.members as readonly Inner[]
  }
}

/** Three classes have three pairs, so the number of scores does not reveal this option. */
const isOneVsOne = (model: Member): boolean =>
  (lastStep(model).options as { readonly decisionFunctionShape?: string }).decisionFunctionShape === 'ovo'
