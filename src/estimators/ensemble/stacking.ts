import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { kinds, oneOf } from '../../base/option-checks.ts'
import type { Doubles } from '../doubles.ts'
import type { FitOptions, Given } from '../estimator.ts'
import { after, type Eventually, inTurn } from '../eventually.ts'
import type { Lowered } from '../form.ts'
import { LogisticRegression } from '../linear/logistic-regression.ts'
import { Ridge } from '../linear/ridge.ts'
import { blocksOf, type Labelled, numericRows, rowsAsDataset, withTargetInMemory } from '../matrix.ts'
import { type Member, optionalMember, type Parts } from '../meta-estimator.ts'
import type { RawRows } from '../pipeline.ts'
import { asSeen, type Seen } from '../seen.ts'
import { foldsOf, heldOutAnswers, type Splitting, splitting } from './cross-fit.ts'
import { type Answer, ClassEnsemble, ValueEnsemble } from './ensemble.ts'
import { ask, firstMethod, fitMember, lowerMember, type Method, type NamedMembers, namedMembers, requireTask } from './members.ts'

/** Options of {@link StackingRegressor}, with scikit-learn's names and meanings. */
export interface StackingOptions {
  /** The members, each with a name. */
  readonly estimators: NamedMembers
  /** The estimator that learns from the answers of the members. @default `LogisticRegression` or `Ridge` */
  readonly finalEstimator?: Member
  /** The number of folds, or a splitter. @default 5 */
  readonly cv?: Splitting
  /** Whether the final estimator also gets the original columns. @default false */
  readonly passthrough?: boolean
}

/** Options of {@link StackingClassifier} in addition to {@link StackingOptions}. */
export interface StackingClassifierOptions extends StackingOptions {
  /** The method to call. `auto` is the first of `predictProba`, `decisionFunction` and `predict` that a member has (default: `auto`). */
  readonly stackMethod?: 'auto' | Method
}

type GivenWith<Options extends object, List, Final> = Given<Options> & { readonly estimators: List; readonly finalEstimator?: Final | null }

/** The final estimator is the last member. */
interface Facts {
  readonly methods: readonly Method[]
  readonly passthrough: boolean
  /** Whether the final estimator has probabilities. */
  readonly hasProbabilities?: boolean
}

const known = { estimators: namedMembers, finalEstimator: optionalMember, cv: splitting, passthrough: kinds.flag }
const allMethods = ['predictProba', 'decisionFunction', 'predict'] as const

const firstLevel = ({ estimators }: StackingOptions): readonly Member[] => estimators.map(([, member]) => member)

/** The probabilities of two classes sum to 1, so the final estimator gets only the second. */
const dropsFirst = (method: Method, classes: number): boolean => method === 'predictProba' && classes === 2

/** Joins the answers of the members, and the columns of `data` if it is given, to the rows of the final estimator. */
function stacked(answers: readonly Float64Array[], methods: readonly Method[], classes: number, rows: number, data?: Dataset): Dataset {
  const kept = answers.map((all, at) => (dropsFirst(methods[at], classes) ? all.filter((_, i) => i % 2 === 1) : all))
  const own = data ? widthOf(data) : 0
  const width = kept.reduce((sum, { length }) => sum + length / rows, own)
  const values = new Float64Array(rows * width)
  const write = (part: Float64Array, columns: number, start: number): void => {
    for (let from = 0, to = start; from < part.length; to += width) for (let j = 0; j < columns; j++) values[to + j] = part[from++]
  }
  let column = 0
  for (const part of kept) {
    write(part, part.length / rows, column)
    column += part.length / rows
  }
  if (data) for (const block of blocksOf(data)) write(block.values, own, block.first * width + column)
  return rowsAsDataset({ values, rows })
}

async function fitStack(
  who: string,
  options: Required<StackingOptions>,
  choices: readonly Method[],
  { data: given }: Labelled,
  how: FitOptions,
): Promise<Parts<Facts>> {
  const data = withTargetInMemory(given)
  const folds = foldsOf(who, options.cv, data, how)
  const models = firstLevel(options)
  const members = await inTurn(models, (member) => fitMember(member, data, how))
  const methods = await inTurn(members, (member) => firstMethod(member, choices, data))
  const answers = await inTurn(models, (member, at) => heldOutAnswers(who, { member, method: methods[at], data, folds }, how))
  const { passthrough } = options
  const { target, classes } = data
  const columns = stacked(answers, methods, classes?.length ?? 0, data.rows, passthrough ? data : undefined)
  const rows = changeDataset(columns, { target, classes })
  const final = await fitMember(options.finalEstimator, rows, how)
  const hasProbabilities = (await firstMethod(final, ['predictProba', 'predict'], rows)) === 'predictProba'
  return { members: [...members, final], facts: { methods, passthrough, hasProbabilities } }
}

function askStack(who: string, { members, facts }: Parts<Facts>, seen: Seen, method: Method, x: RawRows): Eventually<Float64Array> {
  const answers = inTurn(facts.methods, (own, at) => ask(members[at], own, x))
  return after(answers, (all) => {
    const rows = Array.isArray(x) ? x.length : (x as Dataset).rows
    if (rows === 0) return ask(members.at(-1)!, method, [])
    const data = facts.passthrough ? asSeen(who, rowsAsDataset(numericRows(x)), seen) : undefined
    return ask(members.at(-1)!, method, stacked(all, facts.methods, seen.classes.length, rows, data))
  })
}

function lowerStack({ members, facts }: Parts<Facts>, classes: number, method: Method, graph: Doubles, x: string): string {
  const answers = facts.methods.map((own, at) => {
    const all = lowerMember(members[at], own, graph, x)
    return dropsFirst(own, classes) ? graph.column(all, 1) : all
  })
  return lowerMember(members.at(-1)!, method, graph, graph.join(facts.passthrough ? [...answers, graph.cast(x)] : answers))
}

/**
 * Fits a final classifier on the answers that several classifiers give for held-out rows.
 * @see Wolpert, Stacked generalization, Neural Networks 1992
 */
export class StackingClassifier<
  const List extends NamedMembers = NamedMembers,
  Final extends Member = LogisticRegression,
> extends ClassEnsemble<StackingClassifierOptions, Facts, List[number][1] | Final> {
  constructor(options: GivenWith<StackingClassifierOptions, List, Final>) {
    const defaults = { estimators: [], finalEstimator: new LogisticRegression(), cv: 5, passthrough: false, stackMethod: 'auto' } as const
    super('classes', firstLevel, defaults, options ?? {}, { known: { ...known, stackMethod: oneOf('auto', ...allMethods) } })
    requireTask(new.target.name, [this.options.finalEstimator], 'classes')
  }

  protected fitParts(labelled: Labelled, how: FitOptions): Promise<Parts<Facts>> {
    const { stackMethod } = this.options
    return fitStack(this.constructor.name, this.options, stackMethod === 'auto' ? allMethods : [stackMethod], labelled, how)
  }

  /** The probabilities of the final estimator, float64 `[rows, classes]`. @throws {ConfigError} if it has none */
  predictProba(x: RawRows): Answer<List[number][1] | Final, Float64Array> {
    return askStack(this.constructor.name, this.model, this.seen, 'predictProba', x) as Answer<List[number][1] | Final, Float64Array>
  }

  protected classScores(x: RawRows): Eventually<Float64Array> {
    const classes = this.classes_.length
    return after(askStack(this.constructor.name, this.model, this.seen, 'predict', x), (best) => {
      const scores = new Float64Array(best.length * classes)
      for (let row = 0; row < best.length; row++) scores[row * classes + best[row]] = 1
      return scores
    })
  }

  protected lowerAnswers(graph: Doubles, x: string, method: Method | undefined): Lowered {
    const lower = (own: Method): string => lowerStack(this.model, this.classes_.length, own, graph, x)
    if (this.model.facts.hasProbabilities && method !== 'predict') return { probabilities: lower('predictProba') }
    return { scores: graph.cast(graph.node('Equal', [lower('predict'), graph.constant([...this.classes_.keys()])])) }
  }

  /** The members, fitted on all rows. */
  get estimators_(): readonly Member[] {
    return this.model.members.slice(0, -1)
  }

  /** The fitted final estimator. */
  get finalEstimator_(): Final {
    return this.model.members.at(-1) as Final
  }
}

/** Fits a final regressor on the predictions that several regressors make for held-out rows. */
export class StackingRegressor<const List extends NamedMembers = NamedMembers, Final extends Member = Ridge> extends ValueEnsemble<
  StackingOptions,
  Facts,
  List[number][1] | Final
> {
  constructor(options: GivenWith<StackingOptions, List, Final>) {
    super('values', firstLevel, { estimators: [], finalEstimator: new Ridge(), cv: 5, passthrough: false }, options ?? {}, { known })
    requireTask(new.target.name, [this.options.finalEstimator], 'values')
  }

  protected fitParts(labelled: Labelled, how: FitOptions): Promise<Parts<Facts>> {
    return fitStack(this.constructor.name, this.options, ['predict'], labelled, how)
  }

  protected values(x: RawRows): Eventually<Float64Array> {
    return askStack(this.constructor.name, this.model, this.seen, 'predict', x)
  }

  protected lowerAnswers(graph: Doubles, x: string): Lowered {
    return { values: lowerStack(this.model, 0, 'predict', graph, x), columns: 1 }
  }

  /** The members, fitted on all rows. */
  get estimators_(): readonly Member[] {
    return this.model.members.slice(0, -1)
  }

  /** The fitted final estimator. */
  get finalEstimator_(): Final {
    return this.model.members.at(-1) as Final
  }
}
