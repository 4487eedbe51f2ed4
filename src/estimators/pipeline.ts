import { type Dataset, isDataset } from '../data/dataset.ts'
import { changeDataset } from '../data/make-dataset.ts'
import { CheckpointError, ConfigError, NotFittedError } from '../errors.ts'
import type { Weighted } from '../metrics/weights.ts'
import { type Kind, kinds, requireKind } from '../option-checks.ts'
import { inputNames, metadataKeys, type TableJSON } from '../nn/onnx/metadata.ts'
import { automaticPreparation } from '../preprocessing/automatic.ts'
import { transformerFrom } from '../preprocessing/column-transformer.ts'
import { lowerNext, lowerPreparation } from '../preprocessing/lower.ts'
import { elementKinds } from '../preprocessing/rule.ts'
import type { ColumnInfo, TableRows } from '../preprocessing/table.ts'
import { Transformer, type TransformerJSON } from '../preprocessing/transformer.ts'
import { readSaved } from '../records/read-saved.ts'
import { replaceFile } from '../records/replace-file.ts'
import type { OnnxBuilder } from '../runtime/onnx.ts'
import { decodeSafetensors, encodeSafetensors, type NamedTensor } from '../train/checkpoint/safetensors.ts'
import { afterRows, Estimator, type FitOptions } from './estimator.ts'
import { type Rows, rowsAsDataset, type Target } from './matrix.ts'
import { type AnyEstimator, estimatorFrom } from './table.ts'
import { describeCheck } from './onnx-checks.ts'

/** Rows as an estimator takes them, or as they stand in a table: `{ age: 39, job: 'clerk' }`. */
export type RawRows = Rows | TableRows

/** An estimator that gives rows other columns, such as PCA. */
export type TransformingEstimator = Estimator<object, unknown> & { transform(x: Rows): Dataset }

type Preparing = Transformer | TransformingEstimator

/** What comes before the last step. `auto`: what suits the last one, as {@link Estimator.takes} says. */
export type PipelineStep = 'auto' | Preparing

/** What a method of the last step gives: at once, or as a promise. */
type Said<Last, Name extends string, Otherwise> =
  Last extends Readonly<Record<Name, (...given: never[]) => infer Given>> ? Given : Otherwise

/** Steps that have learned. */
interface Fitted<Last> {
  readonly before: readonly Preparing[]
  readonly last: Last
}

/**
 * Prepares rows and learns from them as one estimator, so that new rows are treated alike, and folds of a cross-validation learn nothing of each other. The steps that
 * are given stay as they are; those that have learned are {@link steps_}.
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
   * Learns every step from what the one before makes of the rows.
   * @param how - For the last step; those before share its workers
   * @returns itself, once all have learned; what it knew stays when they do not
   */
  fit(x: RawRows, how?: FitOptions): Promise<this>
  fit(x: RawRows, y: Target | undefined, how?: FitOptions): Promise<this>
  async fit(x: RawRows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    const { y, how } = afterRows(second, third)
    const last = this.#last.clone()
    const before: Preparing[] = []
    let rows = tableRows(x)
    for (const given of this.steps.slice(0, -1) as PipelineStep[]) {
      how.signal?.throwIfAborted()
      const step = given === 'auto' ? automaticPreparation(rows, last.takes) : given.clone()
      if (step instanceof Transformer) step.fit(rows)
      else await step.fit(rows as Dataset, y, spreadOnly(how))
      rows = transformed(step, rows)
      before.push(step)
    }
    this.#fitted = { before, last: await last.fit(rows as Dataset, y, how) }
    return this
  }

  /** What the last step says of rows: classes, values or clusters. */
  predict(x: RawRows): ReturnType<Last['predict']> {
    return this.estimator_.predict(this.transform(x)) as ReturnType<Last['predict']>
  }

  /** Probability of every class, float64 `[rows, classes]`. @throws {ConfigError} when the last step has none */
  predictProba(x: RawRows): Said<Last, 'predictProba', Float64Array> {
    return this.#ask<{ predictProba(x: Rows): Said<Last, 'predictProba', Float64Array> }>('predictProba').predictProba(this.transform(x))
  }

  /** Accuracy or R² of the rows. @param y - Their classes or values, where `x` is no data set that has them */
  score(x: RawRows, y?: Target, weighted?: Weighted): Said<Last, 'score', number> {
    type Scoring = { score(x: Rows, y?: Target, weighted?: Weighted): Said<Last, 'score', number> }
    return this.#ask<Scoring>('score').score(this.transform(x), y, weighted)
  }

  /** Rows as the last step gets them. */
  transform(x: RawRows): Dataset {
    const rows = this.#known.before.reduce<Dataset | TableRows>((current, step) => transformed(step, current), tableRows(x))
    return isDataset(rows) ? rows : rowsAsDataset(rows as Rows)
  }

  /** A pipeline of the same steps that has learned nothing yet. */
  clone(): this {
    return new Pipeline(this.steps) as this
  }

  /** The steps that have learned, in their order. */
  get steps_(): readonly (Preparing | Last)[] {
    const { before, last } = this.#known
    return [...before, last]
  }

  /** The last step, which has learned: `model.estimator_.coef_`. */
  get estimator_(): Last {
    return this.#known.last
  }

  /** Labels by class number, as the last step has them. */
  get classes_(): readonly (number | string)[] {
    return this.#ask<{ readonly classes_: readonly (number | string)[] }>('classes_').classes_
  }

  /**
   * Writes all steps into one file: safetensors, which {@link load} and `loadEstimator` read, or, where the path ends in `.onnx`, a graph that takes raw columns.
   * @throws {ConfigError} for ONNX, when a step has no such form
   */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    replaceFile(path, /\.onnx$/i.test(path) ? this.toOnnx() : this.toBytes())
  }

  /** All steps as an ONNX file: an input `[batch, 1]` for each raw column; or `x`, when the first step is no preparation. */
  toOnnx(): Uint8Array {
    const { before, last } = this.#known
    const [first, ...others] = before
    if (!first) return last.toOnnx()
    const kindAfter = (at: number): ElementKind => kindOf(before[at + 1] ?? last)
    return last.toOnnx((onnx) =>
      others.reduce((x, step, at) => lowered(step, onnx, x, kindAfter(at + 1)), loweredFirst(first, onnx, kindAfter(0))),
    )
  }

  /** What {@link save} writes. */
  toBytes(): Uint8Array {
    const tensors: Record<string, NamedTensor> = {}
    const steps = this.steps_.map((step, at) => {
      if (step instanceof Transformer) return step.toJSON()
      const own = decodeSafetensors(step.toBytes(), step.constructor.name)
      for (const [name, tensor] of Object.entries(own.tensors)) tensors[`${at}.${name}`] = tensor
      return own.metadata
    })
    return encodeSafetensors(tensors, { estimator: 'Pipeline', steps: JSON.stringify(steps) })
  }

  /**
   * Reads what a pipeline has saved: its steps take the place of those given for whatever is asked, and those given learn anew.
   * @throws {DataError} when the file cannot be read
   * @throws {CheckpointError} when it holds something else
   */
  load(path: string): this {
    const read = Pipeline.from(readSaved(path), path)
    if (!read) throw new CheckpointError(`load: ${path} holds no pipeline — expected one (loadEstimator reads other estimators)`, { path })
    this.#fitted = read.#known as Fitted<Last>
    return this
  }

  /** A pipeline from what {@link toBytes} gave, undefined for bytes that hold something else. @param path - Where they come from, for errors */
  static from(bytes: Uint8Array, path: string): Pipeline | undefined {
    const { tensors, metadata } = decodeSafetensors(bytes, path)
    if (metadata['estimator'] !== 'Pipeline') return undefined
    const saved = JSON.parse(metadata['steps']) as (TransformerJSON | Readonly<Record<string, string>>)[]
    const steps = saved.map((step, at) => {
      if (typeof step['format'] === 'string') return transformerFrom(step as TransformerJSON)
      const own = Object.entries(tensors).filter(([name]) => name.startsWith(`${at}.`))
      const named = Object.fromEntries(own.map(([name, tensor]) => [name.slice(`${at}.`.length), tensor]))
      return estimatorFrom(encodeSafetensors(named, step as Readonly<Record<string, string>>), path)
    })
    const pipeline = new Pipeline(steps as unknown as Pipeline['steps'])
    pipeline.#fitted = { before: steps.slice(0, -1) as unknown as Preparing[], last: steps.at(-1) as AnyEstimator }
    return pipeline
  }

  get #last(): Last {
    return this.steps.at(-1) as Last
  }

  get #known(): Fitted<Last> {
    if (this.#fitted === undefined) throw new NotFittedError('Pipeline: not fitted — call fit first')
    return this.#fitted
  }

  /** The last step, for what not every estimator has. */
  #ask<Able>(name: string): Able {
    const last = this.estimator_
    if (name in last) return last as unknown as Able
    throw new ConfigError(`Pipeline: ${last.constructor.name} has no ${name} — expected a last step that has it`)
  }
}

const listOfSteps: Kind = {
  expected: "a list such as ['auto', new LinearRegression()], the last one an estimator",
  fits: (value) =>
    Array.isArray(value) &&
    value.at(-1) instanceof Estimator &&
    value
      .slice(0, -1)
      .every((step) => step === 'auto' || step instanceof Transformer || (step instanceof Estimator && 'transform' in step)),
}

/** Rows that a first step can take, whichever it is. The target of a data set stays apart from its columns, whether somebody named it or not. */
function tableRows(x: RawRows): Dataset | TableRows {
  if (isDataset(x)) return x.assumed || x.test ? changeDataset(x, { assumed: undefined, test: undefined }) : x
  return Array.isArray(x) && !ArrayBuffer.isView(x[0]) ? (x as TableRows) : rowsAsDataset(x as Rows)
}

function transformed(step: Preparing, rows: Dataset | TableRows): Dataset {
  if (step instanceof Transformer) return step.transform(rows)
  const made = step.transform(rows as Rows)
  return isDataset(rows) ? changeDataset(made, { target: rows.target, classes: rows.classes }) : made
}

/** What a run of the last step is told and no other. */
function spreadOnly({ system: _, systemOptions, sampleWeight, partition, out, overwrite, resume, ...spread }: FitOptions): FitOptions {
  return spread
}

type ElementKind = 'float32' | 'float64'

/** Element kind in which a step takes its rows in an ONNX graph. */
function kindOf(step: Preparing | AnyEstimator): ElementKind {
  return step instanceof Transformer ? step.fitted.dtype : step.exportsAs
}

/** @param to - Element kind of the rows that come out */
function loweredFirst(step: Preparing, onnx: OnnxBuilder, to: ElementKind): string {
  if (step instanceof Transformer) {
    const { columns } = step.fitted
    const inputs = new Map<string, string>()
    const nameOf = inputNames(columns, onnx)
    const named = (column: ColumnInfo): string => {
      const input = nameOf(column)
      inputs.set(column.name, input)
      return input
    }
    const x = lowerPreparation(step.fitted, onnx, named, to)
    // The graph does not show how numbers are written in files, nor the name of a column whose input has another name.
    const table = columns.map(({ words: _, ...column }) => {
      const input = inputs.get(column.name) ?? column.name
      return input === column.name ? column : { ...column, input }
    })
    onnx.describe(metadataKeys.table, JSON.stringify({ columns: table } satisfies TableJSON))
    return x
  }
  onnx.input('x', ['batch', step.nFeaturesIn_], step.exportsAs)
  return lowered(step, onnx, 'x', to)
}

function lowered(step: Preparing, onnx: OnnxBuilder, x: string, to: ElementKind): string {
  if (step instanceof Transformer) return lowerNext(step.fitted, onnx, x, to)
  describeCheck(onnx, x, step.takes)
  const found = step.lower(onnx, x)
  if ('values' in found) return step.exportsAs === to ? found.values : onnx.node('Cast', [found.values], { to: elementKinds[to] }, 1)[0]
  throw new ConfigError(
    `Pipeline: what ${step.constructor.name} makes of rows cannot be written as ONNX — expected a path that ends in .safetensors`,
  )
}
