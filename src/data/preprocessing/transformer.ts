import { type Dataset, type DatasetParts, isDataset } from '../dataset.ts'
import { lazyOf, lazyTensor } from '../disk/lazy-tensor.ts'
import { changeDataset, makeDataset } from '../make-dataset.ts'
import { CheckpointError, ConfigError, NotFittedError } from '../../base/errors.ts'
import { type KnownOptions, kinds, requireKind, requireOptions } from '../../base/option-checks.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { type FitTarget, givenTarget, type TargetUse } from './fit-target.ts'
import { declaredCodes } from './declared-codes.ts'
import { costlyColumns, type Fitted, outputNames, type Trainings, Transformation, withTrainings } from './fitted.ts'
import { filledShare } from './filled-share.ts'
import type { PreparedRecipe } from '../disk/recipe.ts'
import { invert, type TransformedRows } from './invert.ts'
import { learn } from './learn.ts'
import type { CrossFits } from './learn-steps.ts'
import { isPortable } from './passes/summarise.ts'
import { ifLarge } from './passes/unsplit.ts'
import { groupsOf, usedCategories, withGroups } from './training-table.ts'
import { readSavedJson } from './read-saved-json.ts'
import { isTargetRule, type Part, type Step } from './rule.ts'
import { type ColumnInfo, type Table, tableOf, type TableRows } from './table.ts'
import { respelled } from '../../base/spellings.ts'
import { warningScope } from '../../base/warn.ts'
import { foldRuleOf, setFoldRule } from '../rows/fold-rule.ts'
import { type ColumnBlock, isColumnBlock } from './column-block.ts'
import { upgraded } from '../../stored/format.ts'
import { preparationFormat } from '../../stored/preparation.ts'
import { columnsWithGaps } from './columns-with-gaps.ts'

/** A fitted transformer as plain data. Each step is identified by its class name. */
export interface TransformerJSON extends Omit<Fitted, 'parts'> {
  readonly format: 'tutti-preparation'
  readonly version: 1
  readonly sparseThreshold: number
  readonly parts: readonly (Omit<Part, 'steps'> & {
    readonly steps: readonly { kind: string; options: object; facts: readonly unknown[] }[]
  })[]
}

/** Respells words, and removes options that are null, like Python's `None`. Options that give null a meaning keep it. */
function plainOptions(options: object, known: KnownOptions): object {
  if (!kinds.object.fits(options)) return options
  const isMeant = (name: string): boolean => typeof known[name] === 'object' && known[name].fits(null)
  const given = Object.entries(options).filter(([name, value]) => value !== null || isMeant(name))
  return Object.fromEntries(given.map(([name, value]) => [name, respelled(value, known[name])]))
}

/** @throws {ConfigError} for the options of an estimator's `fit`, which callers in JavaScript may pass */
function refuseFitOptions(who: string, given: readonly unknown[]): void {
  const options = given.filter(kinds.object.fits) as object[]
  const name = ['sampleWeight', 'groups'].find((each) => options.some((own) => each in own))
  if (name) throw new ConfigError(`${who}.fit: ${name} has no effect, because all rows count equally (leave it out)`)
}

const withAnyCase = (column: ColumnInfo): ColumnInfo => (column.words?.length ? { ...column, takesAnyCase: true } : column)

/** A dataset with new columns. If the rows are a dataset, it keeps their name, target and classes. */
function withColumns(rows: TransformedRows | ColumnBlock, columns: Partial<DatasetParts> & Pick<Dataset, 'features'>): Dataset {
  const made = { normalize: { scale: 1, shift: 0 }, ...columns }
  if (!isDataset(rows)) return setFoldRule(makeDataset({ name: 'rows', ...made }), foldRuleOf(rows))
  const raw = { categories: undefined, dates: undefined, amounts: undefined, missingTexts: undefined, decimal: undefined }
  return changeDataset(rows, { ...raw, missingValues: undefined, scaled: undefined, source: undefined, ...made })
}

/**
 * The base class of transformers. As in scikit-learn, the constructor stores the options, `fit` learns from the columns, and `transform`
 * applies the result to any rows. Columns are matched by name, or by position if either side has no names.
 */
export abstract class Transformer {
  /** The steps that are applied to the columns. */
  readonly steps: readonly Step[]
  /** The output is sparse if its fraction of non-zero values is below this. */
  protected sparseThreshold = 0.3
  /** Whether tutti has chosen the steps. New rows must then have the columns without gaps, and categories match in any case. @internal */
  isAutomatic = false
  #fitted: Fitted | undefined

  /** @param known - The validation rule of each option */
  constructor(steps: readonly Step[], known: KnownOptions = {}) {
    this.steps = steps.map(({ options, ...step }) => ({ ...step, options: plainOptions(options, known) }))
    for (const { options } of this.steps) requireOptions(new.target.name, options, known)
  }

  /** Assigns the columns to their steps. */
  protected partsOf({ columns }: Table): readonly Part[] {
    return [{ name: 'all', columns: columns.map((_, at) => at), steps: this.steps }]
  }

  /** The kinds of steps that a saved file may contain. */
  protected rules(): readonly Step['rule'][] {
    return this.steps.map(({ rule }) => rule)
  }

  /**
   * Fits the transformer.
   * @param y - The target, for steps that need one (default: the target of the dataset)
   * @returns the transformer itself
   * @throws {DataError} if a step cannot be fitted to a column
   */
  fit(rows: TableRows, y?: FitTarget): this
  fit(rows: TableRows, y?: FitTarget, options?: unknown): this {
    refuseFitOptions(this.constructor.name, [y, options])
    this.#learn(rows, y)
    return this
  }

  #learn(rows: TableRows, y: FitTarget | undefined, use?: TargetUse, known?: CrossFits): Trainings {
    using _warnings = warningScope()
    const table = withGroups(tableOf(rows), groupsOf(rows))
    const { parts, ...fitted } = learn(table, this.partsOf(table), givenTarget(rows, table.rows, y, use), ifLarge(rows), known)
    const gaps = this.isAutomatic && isDataset(rows) ? columnsWithGaps(rows) : undefined
    const columns = this.isAutomatic ? fitted.columns.map(withAnyCase) : fitted.columns
    this.#fitted = { ...fitted, columns, ...(gaps && { gaps }), parts: withTrainings(parts) }
    return parts.map(({ steps }) => steps.map(({ training }) => training))
  }

  /**
   * Transforms rows. A dataset keeps its target and classes, and its test rows are transformed too. Columns that `fit` has not seen are
   * dropped.
   * @throws {NotFittedError} before `fit`
   * @throws {DataError} for a missing column or an invalid value
   */
  transform(rows: TableRows): Dataset {
    return this.#transform(rows)
  }

  /** {@link transform} for rows that may already have the training columns. @internal */
  transformBlock(rows: TableRows | ColumnBlock): Dataset {
    return isColumnBlock(rows) ? this.#transform(rows) : this.transform(rows)
  }

  /** False for a user's subclass with its own `transform`, which must get the rows as the caller gave them. @internal */
  get takesBlocks(): boolean {
    return this.transform === Transformer.prototype.transform
  }

  #transform(rows: TableRows | ColumnBlock, trainings?: Trainings): Dataset {
    const featureNames = outputNames(this.fitted)
    const features = this.#features(rows, trainings)
    const test = isDataset(rows) ? rows.test && this.transform(rows.test) : undefined
    return withColumns(rows, { features, featureNames, declared: declaredCodes(this.fitted), test })
  }

  /**
   * Converts transformed rows back to the original columns. Text columns get their categories back, and a value that cannot be restored
   * is missing. Scalers, encoders and `KBinsDiscretizer` support it.
   * @param rows - Rows with the output columns, or all their numbers in one flat array
   * @throws {ConfigError} if a step has no inverse
   */
  inverseTransform(rows: TransformedRows): Dataset {
    const test = isDataset(rows) ? rows.test && this.inverseTransform(rows.test) : undefined
    return withColumns(rows, { ...invert(this.constructor.name, rows, this.fitted), test })
  }

  /** Rows on the disk are transformed when they are read. Their recipe lets each worker do that for its own rows. */
  #features(rows: TableRows | ColumnBlock, trainings?: Trainings): Dataset['features'] {
    const groups = trainings?.flat().some(Boolean) ? groupsOf(rows) : undefined
    const transformation = new Transformation(groups ? withGroups(tableOf(rows as Dataset), groups) : rows, this.fitted, trainings)
    const raw = isDataset(rows) ? lazyOf(rows.features) : undefined
    if (!raw || costlyColumns(this.fitted.parts) > 0) return transformation.all(this.sparseThreshold)
    // Workers cannot compute values from a list of folds. Without a recipe, they get the rows through a scratch file.
    const of = withTrainings(this.fitted.parts, trainings).every(({ steps }) => steps.every(isPortable)) ? raw.recipe : undefined
    const recipe = of && {
      of,
      other: lazyOf(groups)?.recipe,
      table: this.#rawTable(rows as Dataset),
      preparation: this.toJSON(),
      trainings,
    }
    const featuresAs = (isSparse: boolean): Dataset['features'] => {
      const lazy = { ...transformation.lazy(isSparse), isStandIn: raw.isStandIn }
      return lazyTensor({ ...lazy, recipe: recipe && { ...recipe, kind: 'prepared', dtype: lazy.dtype, shape: lazy.shape, isSparse } })
    }
    return featuresAs(ifLarge(rows) ? filledShare(featuresAs(true)) < this.sparseThreshold : transformation.isSparse(this.sparseThreshold))
  }

  /** The facts about the raw columns that workers need. */
  #rawTable(rows: Dataset): PreparedRecipe['table'] {
    const { name, featureNames, dates, amounts, missingTexts, decimal, normalize } = rows
    const { columns, parts, isNamed } = this.fitted
    const used = new Set(parts.flatMap((part) => part.columns))
    const isUnused = (at: number): boolean => !used.has(at) && (isNamed ? columns[at]?.name === featureNames?.[at] : !featureNames)
    return { name, featureNames, categories: usedCategories(rows, (at) => !isUnused(at)), dates, amounts, missingTexts, decimal, normalize }
  }

  /** Fits the transformer and transforms the same rows. `TargetEncoder` and `StringEncoder` encode each row without its own target. */
  fitTransform(rows: TableRows, ...rest: [y?: FitTarget | undefined]): Dataset {
    if (!this.usesTarget) return this.fit(rows, ...rest).transform(rows)
    refuseFitOptions(this.constructor.name, rest)
    return this.crossFit(rows, rest[0])
  }

  /** {@link fitTransform} for a caller that knows the model after it. @internal */
  crossFit(rows: TableRows, y: FitTarget | undefined, use?: TargetUse): Dataset {
    return this.#transform(rows, this.#learn(rows, y, use))
  }

  /** {@link fitTransform} that reuses the cross-fits of other transformers on the same rows, and adds its own. @internal */
  fitSharing(rows: Dataset, known: CrossFits): Dataset {
    return this.#transform(rows, this.#learn(rows, undefined, undefined, known))
  }

  /** Whether a step is cross-fitted, so that `fitTransform` may differ from `fit` and `transform`. @internal */
  get usesTarget(): boolean {
    return this.steps.some(({ rule }) => isTargetRule(rule))
  }

  /** The options of the constructor. */
  get options(): object {
    return this.steps[0].options
  }

  /** Returns an unfitted transformer with the same options. */
  clone(): this {
    return new (this.constructor as new (options: object) => this)(this.options)
  }

  /** Whether the transformer has been fitted or loaded. */
  get isFitted(): boolean {
    return this.#fitted !== undefined
  }

  /** The fitted state. @throws {NotFittedError} before `fit` */
  get fitted(): Fitted {
    if (this.#fitted === undefined) throw new NotFittedError(`${this.constructor.name}: not fitted — call fit first`)
    return this.#fitted
  }

  /** Number of columns in the training rows. */
  get nFeaturesIn_(): number {
    return this.fitted.columns.length
  }

  /** The names of the columns in the training rows. */
  get featureNamesIn_(): readonly string[] {
    return this.fitted.columns.map(({ name }) => name)
  }

  /** The names of the output columns, such as `age` and `job_clerk`. */
  getFeatureNamesOut(): readonly string[] {
    return outputNames(this.fitted)
  }

  /** The learned state of each column, or of all columns together, for a transformer with a single step. */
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

  /** Loads the result of {@link toJSON}. @throws {CheckpointError} for other JSON, or for steps that this transformer does not have */
  fromJSON(json: TransformerJSON): this {
    if (json?.format !== preparationFormat.kind)
      throw new CheckpointError(`${this.constructor.name}: unknown format — expected a saved transformer, got something else`)
    const {
      format: _,
      version: __,
      sparseThreshold,
      parts,
      ...table
    } = upgraded<TransformerJSON>(preparationFormat, json, 'the preprocessing')
    const ruleOf = (kind: string): Step['rule'] => {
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

  /** Saves the fitted transformer as JSON for {@link load}, and creates the folder if necessary. @throws {NotFittedError} before `fit` */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    replaceFile(path, new TextEncoder().encode(JSON.stringify(this)))
  }

  /**
   * Loads a saved transformer of the same class: `new ColumnTransformer([]).load('preparation.json')`.
   * @throws {DataError} if the file cannot be read
   * @throws {CheckpointError} if the file contains something else
   */
  load(path: string): this {
    return this.fromJSON(readSavedJson(path) as TransformerJSON)
  }
}
