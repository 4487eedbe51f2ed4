/** Chooses the preprocessing of a table. docs/estimators/automatic.md lists what each kind of column becomes. */
import { isDataset } from '../dataset.ts'
import { lazyOf, rowLength } from '../disk/lazy-tensor.ts'
import { sparseOf } from '../sparse.ts'
import { dateSteps } from './automatic-dates.ts'
import { codesPart } from './declared-codes.ts'
import { type ColumnKind, columnKinds, fewCategories, presentIn, sampleOf } from './column-kinds.ts'
import { type ColumnSteps, ColumnTransformer } from './column-transformer.ts'
import { MissingIndicator } from './derived-columns.ts'
import { LegacyEmbedder, TextEmbedder } from './embedding/text-embedder.ts'
import { MinMaxScaler } from './min-max-scaler.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import { OrdinalEncoder } from './ordinal-encoder.ts'
import { SimpleImputer } from './simple-imputer.ts'
import { StandardScaler } from './standard-scaler.ts'
import { StringEncoder } from './string-encoder.ts'
import { type Table, type TableRows, tableOf } from './table.ts'
import { TargetEncoder } from './target-encoder.ts'
import { TfidfVectorizer } from './tfidf-vectorizer.ts'
import type { Transformer } from './transformer.ts'

/**
 * The input that a model needs: `scaled` numbers with one-hot categories, `shares` (numbers from 0 to 1) with one-hot categories, or
 * unscaled numbers with category `codes`. Missing values are filled, except for `codes and gaps`.
 */
export type Taken = 'scaled' | 'shares' | 'codes' | 'codes and gaps'

/** Linear models and naive Bayes do best with a sparse column for each word and category. Other models get few dense columns. */
export type ModelInput = Taken | 'sparse' | 'sparse shares'

/** The text columns that become embeddings, by their positions, and the name of the encoder. */
export interface Embedded {
  readonly model: string
  readonly columns: readonly number[]
  /** Whether the encoder is read as in tutti 0.3.0. */
  readonly isLegacy?: boolean
}

/** The number of classes of a target, or what the rows have instead. */
export type TargetKind = number | 'values' | 'none'

/** The facts about a model that decide how columns are encoded. */
export interface Encodings {
  readonly isForTrees: boolean
  readonly isWide: boolean
  /** The steps that fill and scale numbers. */
  readonly numbers: readonly Transformer[]
  readonly target: TargetKind
}

/** A target encoding has a column for each class, so it is left out above this number. */
const mostClasses = 20
/** The number of sparse columns that the words of all columns share. Their categories have as many. */
const mostSparse = 20_000

/** Returns the unfitted preprocessing of a table. The training rows must go through `fitTransform`, because some steps use the target. */
export function automaticPreparation(
  rows: TableRows,
  takes: ModelInput = 'scaled',
  embedded?: Embedded,
  target = targetKindOf(rows),
): ColumnTransformer {
  const table = tableOf(rows)
  const judged = columnKinds(table)
  const places = (...kinds: ColumnKind[]): number[] =>
    judged.flatMap(({ kind }, at) => (kinds.includes(kind) && !embedded?.columns.includes(at) ? [at] : []))
  const isForTrees = takes.startsWith('codes')
  const scaler = takes.endsWith('shares') ? new MinMaxScaler({ clip: true }) : new StandardScaler()
  const numbers = takes === 'codes and gaps' ? [] : isForTrees ? [new SimpleImputer({ strategy: 'median' })] : [new SimpleImputer(), scaler]
  const encodings = { isForTrees, isWide: takes.startsWith('sparse'), numbers, target }
  const numeric = places('number', 'code', 'date')
  const many = places('code', 'many categories', 'text')
  const gaps = mayHaveGaps(rows) ? [...numeric, ...(isForTrees ? places('category') : [])] : []
  const codes = new OrdinalEncoder(takes === 'codes' ? { encodedMissingValue: -2 } : { unknownValue: Number.NaN })
  const entries: ColumnSteps[] = [
    ['numbers', numbers.length > 0 ? numbers : 'passthrough', numeric],
    ...dateSteps(table, encodings),
    ['missing', new MissingIndicator(), gaps.filter((at) => needsIndicator(table, at, isForTrees))],
    [takes === 'codes and gaps' ? codesPart : 'words', isForTrees ? codes : new OneHotEncoder(), places('category')],
    ...many.flatMap((at) => categorySteps(table, at, encodings, many.length)),
    ...places('many categories', 'text').flatMap((at) => textSteps(at, judged[at].kind === 'text', encodings, many.length)),
    ...embeddingSteps(takes, embedded),
  ]
  return new ColumnTransformer(entries)
}

/** The names of the columns that {@link automaticPreparation} drops. */
export function idColumns(table: Table): string[] {
  return columnKinds(table).flatMap(({ name, kind }) => (kind === 'id' ? [name] : []))
}

export { isFreeText } from './legacy-preparation.ts'

/** The target of a dataset. Encoders cannot use one with several columns. */
export function targetKindOf(rows: TableRows): TargetKind {
  if (!isDataset(rows) || !rows.target || rowLength(rows.target) !== 1) return 'none'
  return rows.classes?.length ?? 'values'
}

/** A quick test that spares most tables the search for gaps in each column. */
function mayHaveGaps(rows: TableRows): boolean {
  if (!isDataset(rows) || rows.missingValues) return true
  return !lazyOf(rows.features) && (sparseOf(rows.features) ?? rows.features).values.includes(Number.NaN)
}

/** Trees see gaps themselves, except in a column with a single value, such as a box that is ticked or empty. */
function needsIndicator(table: Table, at: number, isForTrees: boolean): boolean {
  const sample = sampleOf(table, at)
  const present = sample.filter((value) => !Number.isNaN(value))
  const gaps = sample.length - present.length
  if (gaps === 0 || present.length === 0) return false
  return present.every((value) => value === present[0]) || (!isForTrees && gaps >= Math.max(10, sample.length / 100))
}

/** The steps for the values of a column that repeat. @param sharers - The number of columns that share {@link mostSparse} */
function categorySteps(table: Table, at: number, { isForTrees, isWide, numbers, target }: Encodings, sharers: number): ColumnSteps[] {
  const values = presentIn(table, at)
  const { size } = new Set(values)
  if (size > 0.9 * values.length) return []
  const usesTarget = target === 'values' || (target !== 'none' && target <= mostClasses)
  const rare = { minFrequency: 2, handleUnknown: 'infrequent_if_exist' } as const
  const steps: ColumnSteps[] = usesTarget ? [[`target means ${at}`, [new TargetEncoder(), ...numbers], [at]]] : []
  const maxCategories = isWide ? Math.ceil(mostSparse / sharers) : 2 * fewCategories
  if (!isForTrees) steps.push([`categories ${at}`, new OneHotEncoder({ ...rare, maxCategories }), [at]])
  else if (table.columns[at].words) steps.push([`categories ${at}`, new OrdinalEncoder(rare), [at]])
  return steps
}

/** The steps for the words of free text, and for the parts of names. */
function textSteps(at: number, isText: boolean, { isWide, numbers, target }: Encodings, sharers: number): ColumnSteps[] {
  const maxFeatures = Math.ceil(mostSparse / sharers)
  const dense: ColumnSteps = [`text ${at}`, [new StringEncoder(target === 'none' ? { maxScores: 0 } : {}), ...numbers], [at]]
  if (!isWide || !isText) return [dense]
  return [dense, [`terms ${at}`, new TfidfVectorizer({ analyzer: 'multilingual', sublinearTf: true, maxFeatures }), [at]]]
}

/** The steps for embedded columns. An embedding is not standardised, because that would give its noise as much weight as its signal. */
export function embeddingSteps(takes: ModelInput, embedded: Embedded | undefined): ColumnSteps[] {
  if (!embedded) return []
  const embedder = new (embedded.isLegacy ? LegacyEmbedder : TextEmbedder)({ model: embedded.model })
  return [['embeddings', takes.endsWith('shares') ? [embedder, new MinMaxScaler({ clip: true })] : embedder, embedded.columns]]
}
