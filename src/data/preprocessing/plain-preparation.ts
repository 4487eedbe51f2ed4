/** Preprocessing that derives no columns, for models that fix their input columns. */
import type { Embedded, Taken } from './automatic.ts'
import { embeddingSteps } from './embedding/embedding-steps.ts'
import { isUniqueId } from './column-kinds.ts'
import { type ColumnSteps, ColumnTransformer } from './column-transformer.ts'
import { MinMaxScaler } from './min-max-scaler.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import { OrdinalEncoder } from './ordinal-encoder.ts'
import { SimpleImputer } from './simple-imputer.ts'
import { StandardScaler } from './standard-scaler.ts'
import { type Table, type TableRows, tableOf } from './table.ts'
import { hidesRowsOf } from './private-values.ts'
import { usualRowRules } from '../row-rules.ts'

/** Maximum number of one-hot columns for one text column. */
const mostCategories = 100

/**
 * Returns unfitted default preprocessing for a table. It drops {@link idColumns}. By default, it fills and scales numbers, and one-hot
 * encodes categories into at most 100 columns each, where the rarest categories share one column.
 */
export function plainPreparation(rows: TableRows, takes: Taken = 'scaled', embedded?: Embedded, rules = usualRowRules): ColumnTransformer {
  const table = tableOf(rows)
  const ids = new Set(idColumns(table))
  const places = (holdsWords: boolean): number[] =>
    table.columns.flatMap(({ name, words }, at) =>
      (words !== undefined) === holdsWords && !ids.has(name) && !embedded?.columns.includes(at) ? [at] : [],
    )
  // A recommender answers with its users and items.
  const hidesRows = takes !== 'codes' && hidesRowsOf(table, rules)
  const steps = [...preparationSteps(takes, places(false), places(true), hidesRows), ...embeddingSteps(takes, embedded)]
  // A recommender finds its users and items by their exact names.
  return Object.assign(new ColumnTransformer(steps), { isAutomatic: takes !== 'codes' && !rules.isLenient })
}

/** The steps of {@link plainPreparation} for the numeric and the categorical columns at these positions. */
export function preparationSteps(takes: Taken, numbers: readonly number[], words: readonly number[], hidesRows = false): ColumnSteps[] {
  const hiding = hidesRows && { hideRare: true }
  if (takes === 'codes' || takes === 'codes and gaps')
    return [
      ['numbers', takes === 'codes' ? new SimpleImputer({ strategy: 'median' }) : 'passthrough', numbers],
      ['words', new OrdinalEncoder(takes === 'codes' ? { encodedMissingValue: -2 } : { ...hiding }), words],
    ]
  return [
    [
      'numbers',
      [
        new SimpleImputer(),
        takes === 'shares' ? new MinMaxScaler({ clip: true, ...(hiding && { hideExtremes: true }) }) : new StandardScaler(),
      ],
      numbers,
    ],
    ['words', new OneHotEncoder({ maxCategories: mostCategories, ...hiding }), words],
  ]
}

/** The names of the columns that identify rows instead of describing them. */
export function idColumns(table: Table): string[] {
  return table.columns.filter((_, at) => isUniqueId(table, at)).map(({ name }) => name)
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
