/** The base classes of estimators that combine the answers of their members. */
import { countRows } from '../model-selection/rows.ts'
import { checkGroups, type GroupedFitOptions, splittersIn } from '../model-selection/groups.ts'
import type { Dataset } from '../../data/dataset.ts'
import { ConfigError } from '../../base/errors.ts'
import { r2Score } from '../../data/metrics/regression.ts'
import type { Weighted } from '../../data/metrics/weights.ts'
import type { Taken } from '../../data/preprocessing/automatic.ts'
import { ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { accuracyOf, labelsOf } from '../classifier.ts'
import { Doubles } from '../doubles.ts'
import { afterRows, type FitOptions, type Reading } from '../estimator.ts'
import { type AsLateAs, after, type Eventually } from '../eventually.ts'
import type { Lowered } from '../form.ts'
import { inputKind, lowerFirstStep } from '../lower-steps.ts'
import { numericRows, type Target, toDataset, withTargetInMemory } from '../matrix.ts'
import { type Member, MetaEstimator, type Parts } from '../meta-estimator.ts'
import { describeCheck } from '../onnx-checks.ts'
import type { RawRows } from '../pipeline.ts'
import { scoreOptions } from '../score-options.ts'
import { classesOf, fittedSteps, lastStep, type Method, requireTask } from './members.ts'
import { type Answerer, answerer } from '../../nn/inference/answerer.ts'

/** The result of a method of an ensemble. It is a promise if a member predicts asynchronously. */
export type Answer<Members extends Member, Value> = AsLateAs<ReturnType<Members['predict']>, Value>

/** The input that suits all members, from the strictest need to the weakest. */
const needs: readonly Taken[] = ['shares', 'scaled', 'codes', 'codes and gaps']

/** The members get the rows as the caller gave them, so each may have its own preprocessing. */
export abstract class Ensemble<Options extends object, Facts> extends MetaEstimator<Options, Facts> {
  override readonly takes: Taken

  /** @param membersOf - Returns the models that get the rows */
  constructor(
    task: 'classes' | 'values',
    membersOf: (options: Readonly<Required<Options>>) => readonly Member[],
    ...rest: [defaults: Required<Options>, given: object, reading: Reading]
  ) {
    super(...rest)
    const members = membersOf(this.options)
    requireTask(new.target.name, members, task)
    this.takes = needs.find((need) => members.some((member) => lastStep(member).takes === need))!
  }

  /** Adds the nodes that compute the result of a method, in float64. For `predict`, a classifier may return any scores. */
  protected abstract lowerAnswers(graph: Doubles, x: string, method: Method | undefined): Lowered

  override fit(x: RawRows, how?: FitOptions): Promise<this>
  override fit(x: RawRows, y: Target | undefined, how?: FitOptions): Promise<this>
  // These are separate overloads, because a union of models can be called only with the signatures that all of them have.
  override fit(x: RawRows, how?: GroupedFitOptions): Promise<this>
  override fit(x: RawRows, y: Target | undefined, how?: GroupedFitOptions): Promise<this>
  override async fit(x: RawRows, second?: Target | GroupedFitOptions, third?: GroupedFitOptions): Promise<this> {
    const { y, how } = afterRows(second, third)
    if (how.groups) checkGroups(this.constructor.name, how.groups, countRows(x), splittersIn(this))
    return super.fit(numericRows(x), y, how)
  }

  /** Stores members that are already fitted. @throws {ConfigError} if their columns or classes differ */
  protected adopt(parts: Parts<Facts>): this {
    const firsts = parts.members.map((member) => fittedSteps(member)[0])
    const shapes = parts.members.map((member, at) => JSON.stringify([firsts[at].nFeaturesIn_, classesOf(member).map(String)]))
    if (new Set(shapes).size > 1)
      throw new ConfigError(`${this.constructor.name}: the members do not match — expected the same columns and classes for all`)
    const isExact = firsts.some((first) => inputKind(first) === 'float64')
    return this.keep(parts, { width: firsts[0].nFeaturesIn_, classes: classesOf(parts.members[0]), ...(isExact && { dtype: 'float64' }) })
  }

  /** If a member starts with a transformer: a transformer that passes on the used columns, and describes how to read them. @internal */
  get rawColumns(): Transformer | undefined {
    const firsts = this.model.members
      .map((member) => fittedSteps(member)[0])
      .map((step) => (step instanceof Ensemble ? step.rawColumns : step))
    const first = firsts.find((step) => step instanceof Transformer)
    if (!first) return undefined
    const columns = this.seen.columns ?? first.fitted.columns
    const all = [...columns.keys()]
    const used = new Set(firsts.flatMap((step) => (step instanceof Transformer ? step.fitted.parts.flatMap((part) => part.columns) : all)))
    const parts = [{ name: 'used', columns: all.filter((at) => used.has(at)), steps: [] }]
    return new ColumnTransformer([]).fromJSON({ ...first.toJSON(), columns, parts })
  }

  /** @internal */
  override [answerer](): Answerer {
    return super[answerer](() => this.rawColumns?.fitted)
  }

  /** The ensemble as an ONNX file. If a member starts with a transformer, it has one input per used column, as a pipeline has. */
  override toOnnx(before?: (onnx: OnnxBuilder) => string): Uint8Array {
    const raw = before ? undefined : this.rawColumns
    return super.toOnnx(raw ? (onnx) => lowerRawColumns(raw, onnx) : before)
  }

  override lower(onnx: OnnxBuilder, x: string, dtype = this.exportsAs, method?: Method): Lowered {
    // Each member checks its own input, after its preprocessing.
    describeCheck(onnx, x, 'codes and gaps')
    const graph = new Doubles(onnx)
    const found = Object.entries(this.lowerAnswers(graph, x, method))
    return Object.fromEntries(found.map(([kind, value]) => [kind, typeof value === 'string' ? graph.cast(value, dtype) : value])) as Lowered
  }

  /** The rows with their true targets, for `score`. */
  protected labelled(x: RawRows, y: Target | undefined): Dataset {
    return withTargetInMemory(toDataset(this.constructor.name, numericRows(x), y, this.task).data)
  }
}

/** Members find their columns by position, so the place of an unused column is filled with the first used one. */
function lowerRawColumns(raw: Transformer, onnx: OnnxBuilder): string {
  const { columns, parts, dtype } = raw.fitted
  const x = lowerFirstStep(raw, onnx, dtype)
  if (parts[0].columns.length === columns.length) return x
  const placeOf = new Map(parts[0].columns.map((column, at) => [column, at]))
  const places = columns.map((_, column) => placeOf.get(column) ?? 0)
  return onnx.emit('Gather', [x, onnx.constant(places, [places.length], 'int64')], { axis: 1 })
}

/** The base class of ensembles that predict classes. */
export abstract class ClassEnsemble<Options extends object, Facts, Members extends Member> extends Ensemble<Options, Facts> {
  protected readonly task = 'classes'

  /** The score of every class, `[rows, classes]`. The class with the highest score is the prediction. */
  protected abstract classScores(x: RawRows): Eventually<Float64Array>

  /**
   * Predicts the class of every row, as int32 `[rows]`. It is the class itself if `fit` got numbers, and otherwise an index into
   * `classes_`.
   */
  predict(x: RawRows): Answer<Members, Int32Array> {
    return after(this.classScores(x), (scores) => labelsOf(scores, this.classes_)) as Answer<Members, Int32Array>
  }

  /** The accuracy. @param y - The true classes, unless `x` is a dataset that contains them */
  score(x: RawRows, y?: Target, weighted?: Weighted): Answer<Members, number> {
    const data = this.labelled(x, y)
    const how = scoreOptions(this, weighted)
    const accuracy = after(this.classScores(x), (scores) => accuracyOf(scores, this.classes_, data, y !== undefined, how))
    return accuracy as Answer<Members, number>
  }

  /** The classes, ordered by class number. They are numbers if `fit` got numbers as `y`, and otherwise texts. */
  get classes_(): readonly (number | string)[] {
    return this.seen.classes
  }
}

/** The base class of ensembles that predict numeric values. */
export abstract class ValueEnsemble<Options extends object, Facts, Members extends Member> extends Ensemble<Options, Facts> {
  protected readonly task = 'values'

  protected abstract values(x: RawRows): Eventually<Float64Array>

  /** Predicts the value of every row, float64 `[rows]`. */
  predict(x: RawRows): Answer<Members, Float64Array> {
    return this.values(x) as Answer<Members, Float64Array>
  }

  /** The coefficient of determination R². @param y - The true values, unless `x` is a dataset that contains them */
  score(x: RawRows, y?: Target, weighted?: Weighted): Answer<Members, number> {
    const { target } = this.labelled(x, y)
    return after(this.values(x), (values) => r2Score(target!.values, values, scoreOptions(this, weighted))) as Answer<Members, number>
  }
}
