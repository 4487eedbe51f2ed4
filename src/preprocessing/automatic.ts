import { isRowId } from '../data/row-id.ts'
import { ColumnTransformer } from './column-transformer.ts'
import { MinMaxScaler } from './min-max-scaler.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import { OrdinalEncoder } from './ordinal-encoder.ts'
import { SimpleImputer } from './simple-imputer.ts'
import { StandardScaler } from './standard-scaler.ts'
import { type Table, type TableRows, tableOf } from './table.ts'

/** The most columns that one of words becomes. */
const mostCategories = 100

/** What models take of a table: `scaled` numbers and one-hot words, `shares` from 0 to 1 and one-hot words, or `codes` of words and numbers as they are. */
export type Taken = 'scaled' | 'shares' | 'codes' | 'codes and gaps'

/**
 * What a table of one's own wants: numbers without gaps and scaled, words one-hot (the rarest of more than 100 together), no {@link idColumns}.
 * It has learned nothing yet.
 */
export function automaticPreparation(rows: TableRows, takes: Taken = 'scaled'): ColumnTransformer {
  const table = tableOf(rows)
  const ids = new Set(idColumns(table))
  const places = (holdsWords: boolean): number[] =>
    table.columns.flatMap(({ name, words }, at) => ((words !== undefined) === holdsWords && !ids.has(name) ? [at] : []))
  if (takes === 'codes' || takes === 'codes and gaps')
    return new ColumnTransformer([
      ['numbers', takes === 'codes' ? new SimpleImputer({ strategy: 'median' }) : 'passthrough', places(false)],
      ['words', new OrdinalEncoder(takes === 'codes' ? { encodedMissingValue: -2 } : {}), places(true)],
    ])
  return new ColumnTransformer([
    ['numbers', [new SimpleImputer(), takes === 'shares' ? new MinMaxScaler({ clip: true }) : new StandardScaler()], places(false)],
    ['words', new OneHotEncoder({ maxCategories: mostCategories }), places(true)],
  ])
}

/** Columns that number or name the rows instead of describing them. */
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
