import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import type { Doubles } from '../doubles.ts'
import type { FitOptions, Given } from '../estimator.ts'
import { after, type Eventually, inTurn } from '../eventually.ts'
import type { Lowered } from '../form.ts'
import type { Labelled } from '../matrix.ts'
import type { Member, Parts } from '../meta-estimator.ts'
import type { RawRows } from '../pipeline.ts'
import { type Answer, ClassEnsemble, ValueEnsemble } from './ensemble.ts'
import { ask, firstMethod, fitMember, lowerMember, type NamedMembers, namedMembers, weightedMean } from './members.ts'

/** Options of {@link VotingRegressor}, with scikit-learn's names and meanings. */
export interface VotingOptions<List extends NamedMembers = NamedMembers> {
  /** The members, each with a name. */
  readonly estimators: List
  /** The weight of each member. @default equal weights */
  readonly weights?: readonly number[]
}

/** Options of {@link VotingClassifier} in addition to {@link VotingOptions}. */
export interface VotingClassifierOptions<List extends NamedMembers = NamedMembers> extends VotingOptions<List> {
  /** Whether to count the predicted classes (`hard`) or to average the probabilities (`soft`) (default: `hard`). */
  readonly voting?: 'hard' | 'soft'
}

/** The fitted state includes the options that predictions need, so that `load` restores them. */
interface Facts {
  readonly weights: readonly number[]
  readonly isSoft?: boolean
}

const weights: Kind = {
  expected: 'a list of numbers of at least 0, one of them above 0',
  fits: (value) => Array.isArray(value) && value.every(kinds.notNegative.fits) && (value.length === 0 || value.some(kinds.positive.fits)),
}

/** @throws {ConfigError} unless there is one weight per member */
function checkedMembers({ estimators, weights: given }: Required<VotingOptions>): readonly Member[] {
  if (given.length === 0 || given.length === estimators.length) return estimators.map(([, member]) => member)
  throw new ConfigError(`voting: weights has the wrong length — expected ${estimators.length}, one per estimator, got ${given.length}`)
}

const weightsOf = (options: Required<VotingOptions>): readonly number[] => options.estimators.map((_, at) => options.weights[at] ?? 1)

const named = (members: readonly Member[]): NamedMembers => members.map((member, at) => [`member${at}`, member])

const fitAll = async ({ estimators }: VotingOptions, data: Dataset, how: FitOptions): Promise<Member[]> =>
  inTurn(estimators, ([, member]) => fitMember(member, data, how))

/**
 * Predicts the class that gets the most votes of several classifiers, or the highest mean probability.
 * @example
 * ```ts
 * const estimators = [['linear', new LogisticRegression()], ['forest', new RandomForestClassifier()]] as const
 * const model = await new VotingClassifier({ estimators, voting: 'soft' }).fit(digits)
 * ```
 */
export class VotingClassifier<const List extends NamedMembers = NamedMembers> extends ClassEnsemble<
  VotingClassifierOptions,
  Facts,
  List[number][1]
> {
  constructor(options: Given<VotingClassifierOptions> & { readonly estimators: List }) {
    const known = { estimators: namedMembers, weights, voting: oneOf('hard', 'soft') }
    super('classes', checkedMembers, { estimators: [], weights: [], voting: 'hard' }, options ?? {}, { known })
  }

  /** A soft vote of members that are already fitted. @internal */
  static ofFitted(members: readonly Member[], weights: readonly number[] = []): VotingClassifier {
    const voting = new VotingClassifier({ estimators: named(members), weights, voting: 'soft' })
    return voting.adopt({ members, facts: { weights: weightsOf(voting.options), isSoft: true } })
  }

  protected async fitParts({ data }: Labelled, how: FitOptions): Promise<Parts<Facts>> {
    const members = await fitAll(this.options, data, how)
    const isSoft = this.options.voting === 'soft'
    if (isSoft) for (const member of members) await firstMethod(member, ['predictProba'], data)
    return { members, facts: { weights: weightsOf(this.options), isSoft } }
  }

  /** The weighted mean of the members' probabilities, float64 `[rows, classes]`. @throws {ConfigError} for a hard vote */
  predictProba(x: RawRows): Answer<List[number][1], Float64Array> {
    if (!this.model.facts.isSoft) throw new ConfigError("VotingClassifier: a hard vote gives no probabilities — expected voting 'soft'")
    return this.classScores(x) as Answer<List[number][1], Float64Array>
  }

  protected classScores(x: RawRows): Eventually<Float64Array> {
    const { members, facts } = this.model
    const classes = this.classes_.length
    const answers = inTurn(members, (member) => ask(member, facts.isSoft ? 'predictProba' : 'predict', x))
    return after(answers, (all) => {
      if (facts.isSoft) return weightedMean(all, facts.weights)
      const votes = new Float64Array(all[0].length * classes)
      for (const [at, best] of all.entries())
        for (let row = 0; row < best.length; row++) votes[row * classes + best[row]] += facts.weights[at]
      return votes
    })
  }

  protected lowerAnswers(graph: Doubles, x: string): Lowered {
    const { members, facts } = this.model
    const answers = members.map((member) => lowerMember(member, facts.isSoft ? 'predictProba' : 'predict', graph, x))
    if (facts.isSoft) return { probabilities: graph.weightedMean(answers, facts.weights) }
    const numbers = graph.constant([...this.classes_.keys()])
    const votes = answers.map((best) => graph.cast(graph.node('Equal', [best, numbers])))
    return { scores: graph.weightedMean(votes, facts.weights) }
  }

  /** The fitted members, in the order of `estimators`. */
  get estimators_(): readonly Member[] {
    return this.model.members
  }
}

/** Predicts the weighted mean of the predictions of several regressors. */
export class VotingRegressor<const List extends NamedMembers = NamedMembers> extends ValueEnsemble<VotingOptions, Facts, List[number][1]> {
  constructor(options: Given<VotingOptions> & { readonly estimators: List }) {
    super('values', checkedMembers, { estimators: [], weights: [] }, options ?? {}, { known: { estimators: namedMembers, weights } })
  }

  /** The mean of members that are already fitted. @internal */
  static ofFitted(members: readonly Member[], weights: readonly number[] = []): VotingRegressor {
    const voting = new VotingRegressor({ estimators: named(members), weights })
    return voting.adopt({ members, facts: { weights: weightsOf(voting.options) } })
  }

  protected async fitParts({ data }: Labelled, how: FitOptions): Promise<Parts<Facts>> {
    return { members: await fitAll(this.options, data, how), facts: { weights: weightsOf(this.options) } }
  }

  protected values(x: RawRows): Eventually<Float64Array> {
    const { members, facts } = this.model
    const answers = inTurn(members, (member) => ask(member, 'predict', x))
    return after(answers, (all) => weightedMean(all, facts.weights))
  }

  protected lowerAnswers(graph: Doubles, x: string): Lowered {
    const { members, facts } = this.model
    const answers = members.map((member) => lowerMember(member, 'predict', graph, x))
    return { values: graph.weightedMean(answers, facts.weights), columns: 1 }
  }

  /** The fitted members, in the order of `estimators`. */
  get estimators_(): readonly Member[] {
    return this.model.members
  }
}
