import { readFileSync } from 'node:fs'
import { type Dataset, isDataset } from '../data/dataset.ts'
import { lazyOf, lazyTensor } from '../data/disk/lazy-tensor.ts'
import { changeDataset, makeDataset } from '../data/make-dataset.ts'
import { CheckpointError, DataError, NotFittedError } from '../errors.ts'
import { type KnownOptions, kinds, requireKind, requireOptions } from '../option-checks.ts'
import { replaceFile } from '../records/replace-file.ts'
import { type Fitted, learn, outputNames, type Part, type Step, Transformation } from './fitted.ts'
import type { Rule } from './rule.ts'
import { type Table, type TableRows, tableOf } from './table.ts'

/** What was learned, as plain data: steps by the names of their estimators. */
export interface TransformerJSON extends Omit<Fitted, 'parts'> {
  readonly format: 'tutti-preparation'
  readonly version: 1
  readonly sparseThreshold: number
  readonly parts: readonly (Omit<Part, 'steps'> & {
    readonly steps: readonly { kind: string; options: object; facts: readonly unknown[] }[]
  })[]
}

/** Options that are null, as None is in Python, have their default, unless null means something else there. */
function withoutNull(options: object, known: KnownOptions): object {
  if (!kinds.object.fits(options)) return options
  const isMeant = (name: string): boolean => typeof known[name] === 'object' && known[name].fits(null)
  return Object.fromEntries(Object.entries(options).filter(([name, value]) => value !== null || isMeant(name)))
}

/**
 * What estimators that prepare rows share, with scikit-learn's meanings: the constructor stores, `fit` learns columns, `transform` applies what was learned to any
 * rows. Columns are found by their names, and by their places where one side has none.
 */
export abstract class Transformer {
  /** What is done with a column. */
  readonly steps: readonly Step[]
  /** Rows of which a smaller share is not 0 come out sparse. */
  protected sparseThreshold = 0.3
  #fitted: Fitted | undefined

  /** @param known - The options that there are */
  constructor(steps: readonly Step[], known: KnownOptions = {}) {
    this.steps = steps.map(({ options, ...step }) => ({ ...step, options: withoutNull(options, known) }))
    for (const { options } of this.steps) requireOptions(new.target.name, options, known)
  }

  /** Which columns go through which steps. */
  protected partsOf({ columns }: Table): readonly Part[] {
    return [{ name: 'all', columns: columns.map((_, at) => at), steps: this.steps }]
  }

  /** Steps that a file may name. */
  protected rules(): readonly Rule[] {
    return this.steps.map(({ rule }) => rule)
  }

  /**
   * Learns from rows.
   * @returns itself
   * @throws {DataError} for a column that a step cannot learn from
   */
  fit(rows: TableRows): this {
    const table = tableOf(rows)
    this.#fitted = learn(table, this.partsOf(table))
    return this
  }

  /**
   * The rows as learned. Of a data set its target, its classes and its test rows come along; columns that were not there in `fit` are left out.
   * @throws {NotFittedError} before `fit`
   * @throws {DataError} naming a column that is not there, or what does not fit it
   */
  transform(rows: TableRows): Dataset {
    const { fitted } = this
    const features = this.#features(rows)
    const made = { features, featureNames: outputNames(fitted), normalize: { scale: 1, shift: 0 } }
    if (!isDataset(rows)) return makeDataset({ name: 'rows', ...made } as Parameters<typeof makeDataset>[0])
    const test = rows.test && this.transform(rows.test)
    const raw = {
      categories: undefined,
      dates: undefined,
      amounts: undefined,
      missingTexts: undefined,
      decimal: undefined,
      missingValues: undefined,
    }
    return changeDataset(rows, { ...made, ...raw, scaled: undefined, test, source: undefined })
  }

  /** Rows on the disk are transformed when they are read. Their recipe lets each worker do that for its own rows. */
  #features(rows: TableRows): Dataset['features'] {
    const transformation = new Transformation(tableOf(rows), this.fitted)
    const raw = isDataset(rows) ? lazyOf(rows.features) : undefined
    if (!raw) return transformation.all(this.sparseThreshold)
    const isSparse = transformation.isSparse(this.sparseThreshold)
    const lazy = transformation.lazy(isSparse)
    const { name, featureNames, categories, dates, amounts, missingTexts, decimal, normalize } = rows as Dataset
    // A column that is left out may have an id for every row, which the workers do not need.
    const { columns, parts, isNamed } = this.fitted
    const used = new Set(parts.flatMap((part) => part.columns))
    const isUnused = (at: number): boolean => !used.has(at) && (isNamed ? columns[at]?.name === featureNames?.[at] : !featureNames)
    const needed = categories?.map((words, at) => (words && isUnused(at) ? [] : words))
    const table = { name, featureNames, categories: needed, dates, amounts, missingTexts, decimal, normalize }
    const made = { kind: 'prepared', dtype: lazy.dtype, shape: lazy.shape, table, preparation: this.toJSON(), isSparse } as const
    return lazyTensor({ ...lazy, recipe: raw.recipe && { ...made, of: raw.recipe } })
  }

  /** Learns from rows and transforms them. */
  fitTransform(rows: TableRows): Dataset {
    return this.fit(rows).transform(rows)
  }

  /** An estimator with the same options that has learned nothing yet. */
  clone(): this {
    return new (this.constructor as new (options: object) => this)(this.steps[0].options)
  }

  /** Whether it has learned. */
  get isFitted(): boolean {
    return this.#fitted !== undefined
  }

  /** Everything that was learned. @throws {NotFittedError} before `fit` */
  get fitted(): Fitted {
    if (this.#fitted === undefined) throw new NotFittedError(`${this.constructor.name}: not fitted — call fit first`)
    return this.#fitted
  }

  /** Columns of the fitted rows. */
  get nFeaturesIn_(): number {
    return this.fitted.columns.length
  }

  /** Their names. */
  get featureNamesIn_(): readonly string[] {
    return this.fitted.columns.map(({ name }) => name)
  }

  /** Names of the columns that come out: `age`, `job_clerk`. */
  getFeatureNamesOut(): readonly string[] {
    return outputNames(this.fitted)
  }

  /** What the one step has learned. */
  protected facts<Fact>(): readonly Fact[] {
    return this.fitted.parts[0].steps[0].facts as readonly Fact[]
  }

  toJSON(): TransformerJSON {
    const { parts, ...table } = this.fitted
    const plain = parts.map(({ steps, ...part }) => ({
      ...part,
      steps: steps.map(({ rule, options, facts }) => ({ kind: rule.kind, options, facts: facts! })),
    }))
    return { format: 'tutti-preparation', version: 1, sparseThreshold: this.sparseThreshold, ...table, parts: plain }
  }

  /** Takes over what {@link toJSON} gave. @throws {CheckpointError} for anything else, and for steps that this one has not */
  fromJSON(json: TransformerJSON): this {
    const { format, version, sparseThreshold, parts, ...table } = json
    if (format !== 'tutti-preparation' || version !== 1)
      throw new CheckpointError(
        `${this.constructor.name}: expected what an estimator of preparation has saved, version 1, got something else`,
      )
    const ruleOf = (kind: string): Rule => {
      const rules = this.rules()
      const rule = rules.find((each) => each.kind === kind)
      if (rule) return rule
      throw new CheckpointError(`${this.constructor.name}: expected ${rules.map((each) => each.kind).join(', ')}, got ${kind}`)
    }
    this.sparseThreshold = sparseThreshold
    const read = parts.map(({ steps, ...part }) => ({
      ...part,
      steps: steps.map(({ kind, ...step }) => ({ rule: ruleOf(kind), ...step })),
    }))
    this.#fitted = { ...table, parts: read }
    return this
  }

  /** Writes what was learned as JSON, making the folder where there is none; {@link load} reads it. @throws {NotFittedError} before `fit` */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    replaceFile(path, new TextEncoder().encode(JSON.stringify(this)))
  }

  /**
   * Reads what the same estimator has saved: `new ColumnTransformer([]).load('preparation.json')`.
   * @throws {DataError} when the file cannot be read
   * @throws {CheckpointError} when it holds something else
   */
  load(path: string): this {
    requireKind('load', 'path', kinds.text, path)
    let json: TransformerJSON
    try {
      json = JSON.parse(readFileSync(path, 'utf8')) as TransformerJSON
    } catch (cause) {
      throw new DataError(`load: cannot read ${path} — expected a file that save has written`, { path }, cause)
    }
    return this.fromJSON(json)
  }
}
