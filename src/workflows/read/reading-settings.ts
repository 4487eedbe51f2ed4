import { ConfigError } from '../../base/errors.ts'
import { kinds, type KnownOptions, oneOf } from '../../base/option-checks.ts'
import { flagOf } from '../flags.ts'

/** Names of columns. A repeated flag gives several lists. */
type Columns = readonly (string | readonly string[])[]

/** How a table is read. Each option is the flag of that name. */
export type ReadingSettings = {
  /** The rows to read from a `postgres://` address. */
  readonly query?: string
  /** The sheet of a workbook: its name, or its number from 1. */
  readonly sheet?: string
  /** The line with the column names, from 1. */
  readonly headerRow?: number
  readonly encoding?: string
  readonly detect?: 'basic' | 'full'
  readonly guessTypes?: boolean
  readonly ignore?: Columns
  readonly numeric?: Columns
  readonly categorical?: Columns
  readonly text?: Columns
  /** The texts that mean a missing value, like an empty field. */
  readonly missingValues?: Columns
  readonly decimal?: '.' | ','
  readonly dtype?: 'float32' | 'float64'
  readonly dates?: 'day' | 'month'
  readonly zones?: 'utc' | 'local'
}

/** Which rows of a table are learned. */
export interface TableSettings extends ReadingSettings {
  /** The column to predict (default: the last). */
  readonly target?: string
  readonly task?: 'classes' | 'values' | undefined
  /** Uses only this many first rows. */
  readonly rows?: number
}

export const readingChecks = {
  query: kinds.text,
  sheet: true,
  headerRow: kinds.count,
  encoding: kinds.text,
  detect: oneOf('basic', 'full'),
  guessTypes: kinds.flag,
  ignore: kinds.array,
  numeric: kinds.array,
  categorical: kinds.array,
  text: kinds.array,
  missingValues: kinds.array,
  decimal: oneOf('.', ','),
  dtype: oneOf('float32', 'float64'),
  dates: oneOf('day', 'month'),
  zones: oneOf('utc', 'local'),
} satisfies Record<keyof ReadingSettings, KnownOptions[string]>

export const readingNames = Object.keys(readingChecks)

export const tableChecks = { ...readingChecks, target: kinds.text, rows: kinds.count }

/** Rejects options that apply only to the user's own files. @throws {ConfigError} naming those that were given */
export function refuseForListed(where: string, settings: object, options?: readonly { readonly name: string }[]): void {
  const names = options?.map(({ name }) => name) ?? readingNames
  const given = names.filter((name) => Reflect.get(settings, name) !== undefined).map(flagOf)
  if (given.length === 0) return
  throw new ConfigError(
    `${where}: ${given.join(', ')} ${given.length > 1 ? 'apply' : 'applies'} only to your own files — expected a file, such as my.csv`,
  )
}
