import { MemberColumns } from './automl/member-columns.ts'
import { withGroups } from '../run/prepare/group-partition.ts'
import { throwIfAborted } from '../base/abort.ts'
import { type Dataset, isDataset } from '../data/dataset.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { CheckpointError, ConfigError, NotFittedError } from '../base/errors.ts'
import type { Weighted } from '../data/metrics/weights.ts'
import { type Kind, kinds, requireKind } from '../base/option-checks.ts'
import { checkedRows } from '../data/preprocessing/read-columns.ts'
import { transformerFrom } from '../data/preprocessing/column-transformer.ts'
import type { TargetUse } from '../data/preprocessing/fit-target.ts'
import type { TableRows } from '../data/preprocessing/table.ts'
import { Transformer, type TransformerJSON } from '../data/preprocessing/transformer.ts'
import { withoutSplits } from '../data/preprocessing/passes/unsplit.ts'
import { rowRulesOf } from '../run/launch/same-rows.ts'
import { readSaved } from '../base/files/read-saved.ts'
import { replaceFile } from '../base/files/replace-file.ts'
import { encodeSafetensors, type NamedTensor } from '../base/files/safetensors.ts'
import { warn, warningScope } from '../base/warn.ts'
import { atSites } from './at-sites.ts'
import { afterRows, Estimator, type FitOptions } from './estimator.ts'
import type { Prediction, PredictOptions, RowsToPredict } from '../nn/inference/prediction.ts'
import type { AsLateAs } from './eventually.ts'
import { inputKind, lowerFirstStep, lowerStep } from './lower-steps.ts'
import { takesUnlabelled } from './few-labels/partly-labelled.ts'
import { isEmptyList, noRows, type PartialTarget, type Rows, rowsAsDataset, type Target } from './matrix.ts'
import { type ModelNotes, packModel, registerModels, unpackModel } from './registry.ts'
import type { GroupedFitOptions } from './model-selection/groups.ts'
import { fittedEncoders, BasicEmbedder } from '../data/preprocessing/embedding/text-embedder.ts'
import { preparationFor } from './preparation-for.ts'
import { type AnyEstimator, knownModels } from './table.ts'
import { foldRuleOf, setFoldRule } from '../data/rows/fold-rule.ts'
import { type Answerer, answerer, columnInputs } from '../nn/inference/answerer.ts'
import { predictRowsOf, listOfRows } from '../nn/inference/predict-rows.ts'
import { type ColumnBlock, isColumnBlock } from '../data/preprocessing/column-block.ts'
import { remembered } from '../data/preprocessing/remembered.ts'
import { estimatorRows } from './estimator-answers.ts'
import { onSummarised, type TimedOptions } from '../run/options/time-stages.ts'
import { shareOutPasses } from '../run/prepare/use-workers.ts'
import { DateDifference, DateParts, MissingIndicator } from '../data/preprocessing/derived-columns.ts'
import { withEncoderDevice } from '../data/preprocessing/embedding/encoder-device.ts'
import { estimatorFormat } from '../stored/estimator.ts'
import { metadataHeadOf } from '../stored/format.ts'
import { decodeEstimator } from './form.ts'
import { asPrivateAs } from '../data/files/as-private-as.ts'
import { plainPreparation } from '../data/preprocessing/plain-preparation.ts'
import { type OpenOptions, preparedFrom } from '../run/prepare/open-rows.ts'

/** Rows in any form that an estimator accepts, or as plain objects such as `{ age: 39, job: 'clerk' }`. */
export type RawRows = Rows | TableRows

/** An estimator that transforms rows into new columns, such as PCA. */
export type TransformingEstimator = Estimator<object, unknown> & { transform(x: Rows): Dataset }

type Preparing = Transformer | TransformingEstimator

/** A step before the last one. `auto` chooses the preprocessing that suits the last step, according to {@link Estimator.takes}. */
export type PipelineStep = 'auto' | Preparing

/** The return type of a method of the last step, which may be a promise. */
type Said<Last, Name extends string, Otherwise> =
  Last extends Readonly<Record<Name, (...given: never[]) => infer Given>> ? Given : Otherwise

/** The fitted steps. */
interface Fitted<Last> {
  readonly before: readonly Preparing[]
  readonly last: Last
}

/**
 * Combines preprocessing and an estimator into one estimator. New rows get the same preprocessing, and no information leaks between the
 * folds of a cross-validation. The given steps are not modified; their fitted copies are in {@link steps_}.
 * @example
 * ```ts
 * const model = await new Pipeline(['auto', new GradientBoostingClassifier()]).fit(adult, { workers: 2 })
 * model.save('income.safetensors')
 * ```
 */
export class Pipeline<Last extends AnyEstimator = AnyEstimator> {
  readonly steps: readonly [...PipelineStep[], Last]
  #fitted: Fitted<Last> | undefined

  constructor(steps: readonly [...PipelineStep[], Last]) {
    requireKind('Pipeline', 'steps', listOfSteps, steps)
    this.steps = steps
  }

  /**
   * Fits each step on the output of the step before it. If a step fails, the pipeline keeps its previous state.
   * @param how - Options for the last step. Earlier steps use the same workers.
   * @returns the pipeline itself
   */
  fit(x: RawRows, how?: FitOptions): Promise<this>
  fit(x: RawRows, y: PartialTarget | undefined, how?: FitOptions): Promise<this>
  // These are separate overloads, because a union of models can be called only with the signatures that all of them have.
  fit(x: RawRows, how?: GroupedFitOptions): Promise<this>
  fit(x: RawRows, y: PartialTarget | undefined, how?: GroupedFitOptions): Promise<this>
  async fit(x: RawRows, second?: PartialTarget | FitOptions, third?: FitOptions): Promise<this> {
    using _warnings = warningScope()
    using _private = asPrivateAs(x)
    const { y, how } = afterRows(second as Target | FitOptions | undefined, third)
    const last = this.#last.clone()
    const sites = atSites(x)
    if (sites) {
      this.#fitted = await sites.fitEstimator(last, this.steps.slice(0, -1), y, how)
      return this
    }
    using _passes = shareOutPasses(x, how)
    const before: Preparing[] = []
    const { [preparedFrom]: open }: FitOptions & OpenOptions = how
    let rows = tableRows(x)
    for (const given of this.steps.slice(0, -1) as PipelineStep[]) {
      throwIfAborted(how.signal)
      const hasMoreSteps = before.length < this.steps.length - 2
      const step =
        given === 'auto' && open
          ? plainPreparation(open, last.takes)
          : given === 'auto'
            ? preparationFor(last, rows, { y, resume: how.resume, hasMoreSteps })
            : given.clone()
      if (!(step instanceof Transformer))
        rows = transformed(await step.fit(rows as Dataset, takesUnlabelled(last) ? undefined : y, spreadOnly(how)), rows)
      else if (open) rows = step.fit(throughSteps(before, open)).transform(rows)
      else rows = withoutSplits(!rowRulesOf(how.resume).fitsOnSplits, () => fitTransformer(step, rows, y as Target | undefined, last))
      before.push(step)
    }
    const { partition, [onSummarised]: onFitted }: FitOptions & TimedOptions = how
    onFitted?.()
    const isByName = partition?.kind === 'byGroup' && typeof partition.column === 'string'
    const own = isByName ? { ...how, partition: withGroups(partition, tableRows(x), (rows as Dataset).featureNames) } : how
    this.#fitted = { before, last: await last.fit(rows as Dataset, y, own) }
    return this
  }

  /** Fits all steps, and returns the cluster of every row. @throws {ConfigError} if the last step does not cluster */
  async fitPredict(x: RawRows, how?: FitOptions): Promise<Int32Array> {
    if (!('fitPredict' in this.#last))
      throw new ConfigError(`Pipeline: ${this.#last.constructor.name} has no fitPredict — expected a last step that clusters`)
    const { labels_ } = (await this.fit(x, how)).estimator_ as { readonly labels_?: Int32Array }
    return labels_ ?? (this.predict(x) as Int32Array)
  }

  /** The predictions of the last step: classes, values or clusters. */
  predict(x: RawRows): ReturnType<Last['predict']> {
    return this.estimator_.predict(this.transform(x)) as ReturnType<Last['predict']>
  }

  /** Predicts one object for each row, as every model does. The rows are raw, and their columns are matched by name. */
  async predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<Prediction[]> {
    if (isEmptyList(rows) && options?.device !== 'gpu') return (this.#fitted?.last ?? this.#last).predictRows(rows, options)
    const [first] = this.#known.before
    const last = this.estimator_
    // The methods that a user's subclass overrides know no blocks.
    const isBuiltIn =
      this.transform === Pipeline.prototype.transform &&
      ('bestEstimator_' in last ? (last.bestEstimator_ as AnyEstimator) : last).predictRows === Estimator.prototype.predictRows &&
      (!(first instanceof Transformer) || first.takesBlocks)
    return isBuiltIn ? predictRowsOf(this, rows, options) : last.predictRows(this.transform(listOfRows(rows) as RawRows), options)
  }

  /** @internal */
  [answerer](): Answerer {
    return answererOf(this.#known)
  }

  /** Does nothing, because the model has no native memory. So all models can be closed alike. */
  async close(): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** The name of each predicted class. @throws {ConfigError} unless the last step is a classifier */
  predictNames(x: RawRows): AsLateAs<ReturnType<Last['predict']>, string[]> {
    return this.estimator_.predictNames(this.transform(x)) as AsLateAs<ReturnType<Last['predict']>, string[]>
  }

  /** Probability of every class, float64 `[rows, classes]`. @throws {ConfigError} if the last step has no probabilities */
  predictProba(x: RawRows): Said<Last, 'predictProba', Float64Array> {
    return this.#ask<{ predictProba(x: Rows): Said<Last, 'predictProba', Float64Array> }>('predictProba').predictProba(this.transform(x))
  }

  /** The decision scores of the last step. @throws {ConfigError} if the last step has none */
  decisionFunction(x: RawRows): Said<Last, 'decisionFunction', Float64Array> {
    type Deciding = { decisionFunction(x: Rows): Said<Last, 'decisionFunction', Float64Array> }
    return this.#ask<Deciding>('decisionFunction').decisionFunction(this.transform(x))
  }

  /** The score of the last step, such as accuracy or R². @param y - The true targets, unless `x` is a dataset that contains them */
  score(x: RawRows, y?: Target, weighted?: Weighted): Said<Last, 'score', number> {
    type Scoring = { score(x: Rows, y?: Target, weighted?: Weighted): Said<Last, 'score', number> }
    return this.#ask<Scoring>('score').score(this.transform(x), y, weighted)
  }

  /** Applies all steps except the last one. */
  transform(x: RawRows): Dataset {
    const { before, last } = this.#known
    if (isEmptyList(x)) return noRows(last.nFeaturesIn_)
    const [first] = before
    if (!(first instanceof Transformer && first.takesBlocks)) return throughSteps(before, x)
    return throughSteps(before, Array.isArray(x) && ArrayBuffer.isView(x[0]) ? x : checkedRows(x, first.fitted))
  }

  /** Returns an unfitted pipeline with the same steps. The constructor of a subclass gets the steps, and its public fields are copied. */
  clone(): this {
    const Own = this.constructor as new (steps: this['steps']) => this
    try {
      const copy = new Own(this.steps)
      // A function that the constructor has made is bound to its own pipeline.
      const fields = Object.entries(this).filter(([name]) => typeof Reflect.get(copy, name) !== 'function')
      return Object.assign(copy, Object.fromEntries(fields))
    } catch {
      warn(`${Own.name}: its constructor does not accept a list of steps, so its clones are plain pipelines (override clone)`)
      return new Pipeline(this.steps) as this
    }
  }

  /** The fitted steps, in order. */
  get steps_(): readonly (Preparing | Last)[] {
    const { before, last } = this.#known
    return [...before, last]
  }

  /** The fitted last step: `model.estimator_.coef_`. */
  get estimator_(): Last {
    return this.#known.last
  }

  /** The classes of the last step, ordered by class number. */
  get classes_(): readonly (number | string)[] {
    return this.#ask<{ readonly classes_: readonly (number | string)[] }>('classes_').classes_
  }

  /**
   * Saves all steps in one file. If the path ends in `.onnx`, the file is a graph that accepts raw columns. Otherwise it is a safetensors
   * file, which {@link load} and `loadEstimator` read.
   * @throws {ConfigError} if a step cannot be exported to ONNX
   */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    replaceFile(path, /\.onnx$/i.test(path) ? this.toOnnx() : this.toBytes())
  }

  /** All steps as an ONNX file. It has one input `[batch, 1]` per raw column, or a single input `x` if the first step is an estimator. */
  toOnnx(): Uint8Array {
    const { before, last } = this.#known
    const [first, ...others] = before
    if (!first) return last.toOnnx()
    const kindAfter = (at: number) => inputKind(before[at + 1] ?? last)
    return last.toOnnx((onnx) =>
      others.reduce((x, step, at) => lowerStep(step, onnx, x, kindAfter(at + 1)), lowerFirstStep(first, onnx, kindAfter(0))),
    )
  }

  /** The bytes of the safetensors file that {@link save} writes. */
  toBytes(): Uint8Array {
    const tensors: Record<string, NamedTensor> = {}
    const steps = this.steps_.map((step, at) => (step instanceof Transformer ? step.toJSON() : packModel(step, at, tensors)))
    return encodeSafetensors(tensors, { ...metadataHeadOf(estimatorFormat), estimator: 'Pipeline', steps: JSON.stringify(steps) })
  }

  /**
   * Loads a saved pipeline. Predictions then use the loaded steps, while a later `fit` uses the steps given to the constructor.
   * @throws {DataError} if the file cannot be read
   * @throws {CheckpointError} if the file does not contain a pipeline
   */
  load(path: string): this {
    const read = Pipeline.from(readSaved(path), path)
    if (!read)
      throw new CheckpointError(`load: ${path} contains no pipeline — expected a saved Pipeline (open other models with load)`, { path })
    this.#fitted = read.#known as Fitted<Last>
    return this
  }

  /** Decodes the result of {@link toBytes}. Returns undefined if it is not a pipeline. @param path - For error messages */
  static from(bytes: Uint8Array, path: string): Pipeline | undefined {
    const { tensors, metadata } = decodeEstimator(bytes, path)
    if (metadata['estimator'] !== 'Pipeline') return undefined
    const saved = JSON.parse(metadata['steps']) as (TransformerJSON | ModelNotes)[]
    const steps = saved.map((step, at) =>
      typeof step['format'] === 'string' ? transformerFrom(step as TransformerJSON) : unpackModel(step as ModelNotes, at, tensors, path),
    )
    return Pipeline.ofFitted(steps as unknown as [AnyEstimator])
  }

  /** A pipeline of steps that are already fitted. @internal */
  static ofFitted<Last extends AnyEstimator>(steps: readonly [...Preparing[], Last], pipeline = new Pipeline<Last>(steps)): Pipeline<Last> {
    pipeline.#fitted = { before: steps.slice(0, -1) as Preparing[], last: steps.at(-1) as Last }
    return pipeline
  }

  get #last(): Last {
    return this.steps.at(-1) as Last
  }

  get #known(): Fitted<Last> {
    if (this.#fitted === undefined) throw new NotFittedError('Pipeline: not fitted — call fit first')
    return this.#fitted
  }

  /** Returns the last step, after checking that it has a member that not all estimators have. */
  #ask<Able>(name: string): Able {
    const last = this.estimator_
    if (name in last) return last as unknown as Able
    throw new ConfigError(`Pipeline: ${last.constructor.name} has no ${name} — expected a last step that has it`)
  }
}

registerModels(Pipeline, BasicEmbedder, MemberColumns, DateParts, DateDifference, MissingIndicator, ...knownModels)

const listOfSteps: Kind = {
  expected: "a list such as ['auto', new LinearRegression()], the last one an estimator",
  fits: (value) =>
    Array.isArray(value) &&
    value.at(-1) instanceof Estimator &&
    value
      .slice(0, -1)
      .every((step) => step === 'auto' || step instanceof Transformer || (step instanceof Estimator && 'transform' in step)),
}

/** Converts rows to a form that any first step accepts. A dataset's target stays separate, even if the reader chose it only by default. */
function tableRows(x: RawRows): Dataset | TableRows {
  if (isDataset(x)) return x.assumed || x.test ? changeDataset(x, { assumed: undefined, test: undefined }) : x
  return Array.isArray(x) && !ArrayBuffer.isView(x[0]) ? (x as TableRows) : setFoldRule(rowsAsDataset(x as Rows), foldRuleOf(x))
}

function fitTransformer(step: Transformer, rows: TableRows, y: Target | undefined, last: AnyEstimator): Dataset {
  return step.usesTarget ? step.crossFit(rows, y, targetUseOf(last)) : step.fitTransform(rows, y)
}

/** Integers may be classes or values, and only the last step knows which. */
function targetUseOf(last: AnyEstimator): TargetUse | undefined {
  const task = last['task']
  if (takesUnlabelled(last)) return 'some classes'
  return task === 'classes' || task === 'values' ? task : undefined
}

const answererOf = remembered(({ before, last }: Fitted<AnyEstimator>): Answerer => {
  const [first] = before
  if (!first) return last[answerer]()
  const { name, task, classes } = last[answerer]()
  const inputs = first instanceof Transformer ? columnInputs(first.fitted, first.fitted.dtype) : first[answerer]().inputs
  const answer: Answerer['answer'] = (block, options, notes) => {
    const rows = first instanceof Transformer && isColumnBlock(block) ? block : (estimatorRows(block, inputs) as RawRows)
    const prepared = withEncoderDevice(options.network ?? {}, () => throughSteps(before, rows))
    return last[answerer]().answer(prepared, options, notes)
  }
  const canUseGpu = before.some((step) => step instanceof Transformer && fittedEncoders(step.fitted.parts).length > 0)
  return { name, inputs, task, classes, canUseGpu, answer }
})

/** @param x - May be a block only if the first step is a transformer */
function throughSteps(steps: readonly Preparing[], x: RawRows | ColumnBlock): Dataset {
  if (isColumnBlock(x)) return throughSteps(steps.slice(1), (steps[0] as Transformer).transformBlock(x))
  const rows = steps.reduce<Dataset | TableRows>((current, step) => transformed(step, current), tableRows(x))
  return isDataset(rows) ? rows : rowsAsDataset(rows as Rows)
}

function transformed(step: Preparing, rows: Dataset | TableRows): Dataset {
  if (step instanceof Transformer) return step.transform(rows)
  const made = step.transform(rows as Rows)
  return isDataset(rows) ? changeDataset(made, { target: rows.target, classes: rows.classes }) : made
}

/** The options for the earlier steps, without those that apply only to the run of the last step. */
function spreadOnly({
  system: _,
  systemOptions,
  sampleWeight,
  partition,
  out,
  overwrite,
  resume,
  groups,
  ...spread
}: GroupedFitOptions): FitOptions {
  return spread
}
