import { isRowId } from '../row-id.ts'
import { type ColumnSteps, ColumnTransformer } from './column-transformer.ts'
import { LegacyEmbedder, TextEmbedder } from './embedding/text-embedder.ts'
import { MinMaxScaler } from './min-max-scaler.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import { OrdinalEncoder } from './ordinal-encoder.ts'
import { SimpleImputer } from './simple-imputer.ts'
import { StandardScaler } from './standard-scaler.ts'
import { type Table, type TableRows, tableOf } from './table.ts'

/** Maximum number of one-hot columns for one text column. */
const mostCategories = 100

/**
 * The input that a model needs: `scaled` numbers with one-hot categories, `shares` (numbers from 0 to 1) with one-hot categories, or
 * unscaled numbers with category `codes`. Missing values are filled, except for `codes and gaps`.
 */
export type Taken = 'scaled' | 'shares' | 'codes' | 'codes and gaps'

/** Linear models take `sparse` input. */
export type ModelInput = Taken | 'sparse'

/** The text columns that become embeddings, by their positions, and the name of the encoder. */
export interface Embedded {
  readonly model: string
  readonly columns: readonly number[]
  /** Whether the encoder is read as in tutti 0.3.0. */
  readonly isLegacy?: boolean
}

/**
 * Returns unfitted default preprocessing for a table. It drops {@link idColumns}. By default, it fills and scales numbers, and one-hot
 * encodes categories into at most 100 columns each, where the rarest categories share one column.
 */
export function automaticPreparation(rows: TableRows, takes: ModelInput = 'scaled', embedded?: Embedded): ColumnTransformer {
  const table = tableOf(rows)
  const ids = new Set(idColumns(table))
  const places = (holdsWords: boolean): number[] =>
    table.columns.flatMap(({ name, words }, at) =>
      (words !== undefined) === holdsWords && !ids.has(name) && !embedded?.columns.includes(at) ? [at] : [],
    )
  return new ColumnTransformer([...preparationSteps(takes, places(false), places(true)), ...embeddingSteps(takes, embedded)])
}

/** The steps for embedded columns. An embedding is not standardised, because that would give its noise as much weight as its signal. */
export function embeddingSteps(takes: ModelInput, embedded: Embedded | undefined): ColumnSteps[] {
  if (!embedded) return []
  const embedder = new (embedded.isLegacy ? LegacyEmbedder : TextEmbedder)({ model: embedded.model })
  return [['embeddings', takes === 'shares' ? [embedder, new MinMaxScaler({ clip: true })] : embedder, embedded.columns]]
}

/** The steps of {@link automaticPreparation} for the numeric and the categorical columns at these positions. */
export function preparationSteps(takes: ModelInput, numbers: readonly number[], words: readonly number[]): ColumnSteps[] {
  if (takes === 'codes' || takes === 'codes and gaps')
    return [
      ['numbers', takes === 'codes' ? new SimpleImputer({ strategy: 'median' }) : 'passthrough', numbers],
      ['words', new OrdinalEncoder(takes === 'codes' ? { encodedMissingValue: -2 } : {}), words],
    ]
  return [
    ['numbers', [new SimpleImputer(), takes === 'shares' ? new MinMaxScaler({ clip: true }) : new StandardScaler()], numbers],
    ['words', new OneHotEncoder({ maxCategories: mostCategories }), words],
  ]
}

/** The names of the columns that identify rows instead of describing them. */
export function idColumns({ rows, columns, read }: Table): string[] {
  return columns.flatMap((column, at) => {
    // Most columns are ruled out by their first rows, so rows are read only when they are needed.
    let values: Float64Array = new Float64Array(0)
    const valueAt = (row: number): number => {
      if (row >= values.length) values = read(at, 0, Math.min(rows, 8 * row + 64))
      return values[row]
    }
    return isRowId(column, rows, valueAt) ? [column.name] : []
  })
}

/** The values of free text have at least this many words on average. */
const wordsOfText = 4

/** Whether a column contains sentences, most of which are different, instead of categories. */
export function isFreeText({ columns, rows, read }: Table, at: number): boolean {
  const { words } = columns[at]
  if (!words) return false
  const codes = read(at, 0, Math.min(rows, 1000)).filter((code) => !Number.isNaN(code))
  const length = codes.reduce((sum, code) => sum + words[code].split(/\s+/, 100).length, 0)
  return codes.length >= 20 && new Set(codes).size > codes.length / 2 && length >= wordsOfText * codes.length
}
