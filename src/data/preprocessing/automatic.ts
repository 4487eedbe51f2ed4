/** Chooses the preprocessing of a table. docs/estimators/automatic.md lists what each kind of column becomes. */
import { isDataset } from '../dataset.ts'
import { rowLength } from '../disk/lazy-tensor.ts'
import { dateSteps } from './automatic-dates.ts'
import { codesPart } from './declared-codes.ts'
import { type ColumnKind, columnKinds, fewCategories, presentIn } from './column-kinds.ts'
import { type ColumnSteps, ColumnTransformer } from './column-transformer.ts'
import { MissingIndicator } from './derived-columns.ts'
import { LegacyEmbedder, TextEmbedder } from './embedding/text-embedder.ts'
import { targetOf } from './fit-target.ts'
import { MinMaxScaler } from './min-max-scaler.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import { OrdinalEncoder } from './ordinal-encoder.ts'
import { SimpleImputer } from './simple-imputer.ts'
import { StandardScaler } from './standard-scaler.ts'
import { StringEncoder } from './string-encoder.ts'
import { type Table, type TableRows, tableOf } from './table.ts'
import { TargetEncoder } from './target-encoder.ts'
import { type AutomaticTarget, mayHaveGaps, tellingGaps } from './telling-gaps.ts'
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

/** The facts about a model that decide how columns are encoded. */
export interface Encodings {
  readonly isForTrees: boolean
  readonly isWide: boolean
  /** The steps that fill and scale numbers. */
  readonly numbers: readonly Transformer[]
  readonly target: AutomaticTarget | null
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
  target = ownTarget(rows),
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
    // Trees see for themselves whether gaps go with the target.
    ['missing', new MissingIndicator(), tellingGaps(table, gaps, isForTrees ? null : target)],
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
export function ownTarget(rows: TableRows): AutomaticTarget | null {
  if (!isDataset(rows) || !rows.target || rowLength(rows.target) !== 1) return null
  return { hasClasses: rows.classes !== undefined, read: () => targetOf('auto', rows, rows.rows, undefined) }
}

/** The steps for the values of a column that repeat. @param sharers - The number of columns that share {@link mostSparse} */
function categorySteps(table: Table, at: number, { isForTrees, isWide, numbers, target }: Encodings, sharers: number): ColumnSteps[] {
  const values = presentIn(table, at)
  const { size } = new Set(values)
  if (size > 0.9 * values.length) return []
  const usesTarget = target && (!target.hasClasses || new Set(target.read() as Iterable<unknown>).size <= mostClasses)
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
  const dense: ColumnSteps = [`text ${at}`, [new StringEncoder(target ? {} : { maxScores: 0 }), ...numbers], [at]]
  if (!isWide || !isText) return [dense]
  return [dense, [`terms ${at}`, new TfidfVectorizer({ analyzer: 'multilingual', sublinearTf: true, maxFeatures }), [at]]]
}

/** The steps for embedded columns. An embedding is not standardised, because that would give its noise as much weight as its signal. */
export function embeddingSteps(takes: ModelInput, embedded: Embedded | undefined): ColumnSteps[] {
  if (!embedded) return []
  const embedder = new (embedded.isLegacy ? LegacyEmbedder : TextEmbedder)({ model: embedded.model })
  return [['embeddings', takes.endsWith('shares') ? [embedder, new MinMaxScaler({ clip: true })] : embedder, embedded.columns]]
}
