import { faultText, listed } from '../../base/text/fault-text.ts'
import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { type Kind, kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { CountVectorizer } from './count-vectorizer.ts'
import { DateDifference, DateParts, MissingIndicator } from './derived-columns.ts'
import { TextEmbedder } from './embedding/text-embedder.ts'
import { KBinsDiscretizer } from './k-bins-discretizer.ts'
import { KNNImputer } from './knn-imputer.ts'
import { MinMaxScaler } from './min-max-scaler.ts'
import { Normalizer } from './normalizer.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import { OrdinalEncoder } from './ordinal-encoder.ts'
import { PolynomialFeatures } from './polynomial-features.ts'
import { RobustScaler } from './robust-scaler.ts'
import type { Part, PlainStep, Step } from './rule.ts'
import { SelectKBest } from './selection/select-k-best.ts'
import { SimpleImputer } from './simple-imputer.ts'
import { StandardScaler } from './standard-scaler.ts'
import { StringEncoder } from './string-encoder.ts'
import type { Table } from './table.ts'
import { TargetEncoder } from './target-encoder.ts'
import { TfidfVectorizer } from './tfidf-vectorizer.ts'
import { Transformer, type TransformerJSON } from './transformer.ts'

/** A list of column names or positions, all numeric columns (`numbers`), or all text columns (`words`). */
export type ColumnSelection = 'numbers' | 'words' | readonly (string | number)[]

/** One entry of a {@link ColumnTransformer}: a name, one or several transformers to apply in order, and their columns. */
export type ColumnSteps = readonly [
  name: string,
  steps: Transformer | readonly Transformer[] | 'passthrough' | 'drop',
  columns: ColumnSelection,
]

/** Options of {@link ColumnTransformer}. */
export interface ColumnTransformerOptions {
  /** Whether to drop or keep the columns that no entry selects (default: `drop`). */
  readonly remainder?: 'drop' | 'passthrough'
  /** The output is sparse if its fraction of non-zero values is below this (default: 0.3). */
  readonly sparseThreshold?: number
}

/**
 * Applies different transformers to different columns, as in scikit-learn. The output columns follow the order of the list and keep their
 * names. `train({ prepare })` fits it on the training rows and saves it with the model.
 * @example
 * ```ts
 * const prepare = new ColumnTransformer([
 *   ['numbers', [new SimpleImputer(), new StandardScaler()], ['age', 'hours']],
 *   ['words', new OneHotEncoder(), 'words'],
 * ])
 * ```
 */
export class ColumnTransformer extends Transformer {
  readonly transformers: readonly ColumnSteps[]
  readonly #remainder: 'drop' | 'passthrough'

  constructor(transformers: readonly ColumnSteps[], options: ColumnTransformerOptions = {}) {
    super([])
    requireKind('ColumnTransformer', 'transformers', listOfSteps, transformers)
    requireOptions('ColumnTransformer', options, { remainder: oneOf('drop', 'passthrough'), sparseThreshold: kinds.notNegative })
    this.transformers = transformers
    this.#remainder = options.remainder ?? 'drop'
    this.sparseThreshold = options.sparseThreshold ?? 0.3
  }

  override get options(): ColumnTransformerOptions {
    return { remainder: this.#remainder, sparseThreshold: this.sparseThreshold }
  }

  /** @internal */
  override get usesTarget(): boolean {
    return this.transformers.some(([, steps]) => typeof steps !== 'string' && [steps].flat().some((step) => step.usesTarget))
  }

  override clone(): this {
    return Object.assign(new ColumnTransformer(this.transformers, this.options), { isAutomatic: this.isAutomatic }) as this
  }

  protected override rules(): readonly Step['rule'][] {
    return allRules()
  }

  protected override partsOf(table: Table): readonly Part[] {
    const parts = this.transformers.map(([name, steps, columns]) => ({ name, steps, columns: placesOf(table, columns) }))
    const named = new Set(parts.flatMap(({ columns }) => columns))
    const others = table.columns.map((_, at) => at).filter((at) => !named.has(at))
    const all = [...parts, { name: 'remainder', steps: this.#remainder, columns: others }]
    return all
      .filter(({ steps, columns }) => steps !== 'drop' && columns.length > 0)
      .map(({ name, steps, columns }) => {
        const list = typeof steps === 'string' ? [] : [steps].flat().flatMap((transformer) => transformer.steps)
        if (list.length === 0) requireNoWords(table, name, columns)
        return { name, columns, steps: list }
      })
  }
}

/** The transformers that can be steps. Saved files refer to them by class name. */
const transformers: readonly (new (options?: object) => Transformer)[] = [
  StandardScaler,
  SimpleImputer,
  OneHotEncoder,
  OrdinalEncoder,
  TargetEncoder,
  StringEncoder,
  MinMaxScaler,
  KBinsDiscretizer,
  TfidfVectorizer,
  CountVectorizer,
  RobustScaler,
  Normalizer,
  PolynomialFeatures,
  KNNImputer,
  SelectKBest,
  TextEmbedder,
  DateParts,
  DateDifference,
  MissingIndicator,
]

let rules: readonly Step['rule'][] | undefined

function allRules(): readonly Step['rule'][] {
  rules ??= transformers.flatMap((Each) => new Each().steps.map(({ rule }) => rule))
  return rules
}

export const stepFrom = ({ kind, ...step }: PlainStep): Step => ({ ...step, rule: allRules().find((rule) => rule.kind === kind)! })

/** Restores any saved transformer with its steps, so that it can transform or be fitted again. @throws {CheckpointError} for other JSON */
export function transformerFrom(json: TransformerJSON): ColumnTransformer {
  const { parts, columns: all, isNamed } = new ColumnTransformer([]).fromJSON(json).fitted
  const made = parts.map(({ name, columns, steps }): ColumnSteps => {
    const each = steps.map(({ rule, options }) => new (transformers.find((Known) => Known.name === rule.kind)!)(options))
    return [name, each.length === 0 ? 'passthrough' : each, isNamed ? columns.map((at) => all[at].name) : columns]
  })
  return new ColumnTransformer(made, { sparseThreshold: json.sparseThreshold }).fromJSON(json)
}

const listOfSteps: Kind = {
  expected: 'a list of [name, transformer, columns]',
  fits: (value) => Array.isArray(value) && value.every((entry) => Array.isArray(entry) && entry.length === 3 && areSteps(entry[1])),
}

function areSteps(value: unknown): boolean {
  const isStep = (each: unknown): boolean => each instanceof Transformer && !(each instanceof ColumnTransformer)
  return value === 'drop' || value === 'passthrough' || [value].flat().every(isStep)
}

function placesOf({ name, columns }: Table, selection: ColumnSelection): number[] {
  const all = columns.map((_, at) => at)
  if (selection === 'numbers') return all.filter((at) => !columns[at].words)
  if (selection === 'words') return all.filter((at) => columns[at].words)
  const places = new Map(columns.map((column, at) => [column.name, at]))
  return selection.map((column) => {
    const at = typeof column === 'number' ? (column < 0 ? column + columns.length : column) : places.get(column)
    if (at !== undefined && columns[at]) return at
    const names = columns.map((each) => each.name)
    const nearest = nearestName(String(column), names)
    const fix = nearest === undefined ? 'name an existing column' : `did you mean ${nearest}?`
    throw new ConfigError(faultText(`ColumnTransformer: ${name} lacks a column`, `one of ${listed(names)}`, column, fix))
  })
}

/** Text columns cannot pass through unchanged, because their category codes have no meaning to a model. */
function requireNoWords({ columns }: Table, part: string, places: readonly number[]): void {
  const words = places.map((at) => columns[at]).find((column) => column.words)
  if (words === undefined) return
  throw new ConfigError(
    faultText(
      `ColumnTransformer: ${part} passes column ${words.name} through unchanged`,
      'numbers',
      'text',
      'encode it with a OneHotEncoder, or leave it out',
    ),
  )
}
