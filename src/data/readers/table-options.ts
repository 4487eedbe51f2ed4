import { kinds, type Kind, type KnownOptions, oneOf } from '../../base/option-checks.ts'
import type { DateOrder } from '../dates/date-text.ts'
import { type ReadOptions, readOptions, textList } from './reader.ts'
import type { SourceTypes } from './source-types.ts'

/** Options for the columns of a table in any format. */
export interface TableOptions extends ReadOptions {
  /**
   * The target column: `first`, `last`, `none`, a name in the header, or a number from 0, where negative numbers count from the end
   * (default: `last`). To select a column that is called first, last or none, use its number.
   */
  readonly target?: 'first' | 'last' | 'none' | (string & {}) | number
  /** Columns to leave out, by name or number. */
  readonly ignore?: readonly (string | number)[]
  /**
   * Columns to read as categories, by name or number, in addition to the detected ones. An empty list turns the detection off (default:
   * `auto`, which selects columns where fewer than half of the first 1000 fields are numbers, and columns that mix numbers with codes).
   */
  readonly categorical?: 'auto' | readonly (string | number)[]
  /** Columns of free text, by name or number. They are stored like categories, and the automatic preprocessing uses their words. */
  readonly text?: readonly (string | number)[]
  /** Columns of names or ids, by name or number. They are categories in which only an empty field is missing, so `NA` is a name. */
  readonly keys?: readonly (string | number)[]
  /** Whether the text columns of Parquet, Arrow and PostgreSQL are read like fields of a CSV file (default: false, so they stay text). */
  readonly guessTypes?: boolean
  /** Columns of numbers, by name or number. They may have extra characters: `$1,200` is read as 1200, and `30%` as 30. */
  readonly numeric?: readonly (string | number)[]
  /** For each feature column: the name of each category code, such as those of the training file. Any other category is an error. */
  readonly categories?: readonly (readonly string[] | null)[]
  /**
   * Whether the day or the month comes first in dates such as 03/04/2024. Without it, such dates stay text, unless the column has a day
   * above 12. You can also pass the `dates` of the training dataset: one order per feature column, or `null` for other columns.
   */
  readonly dates?: 'day' | 'month' | readonly (DateOrder | null)[]
  /** Whether a text such as `2024-12-31T08:15+01:00` is read as 07:15 in `utc`, or as 08:15 in its `local` time (default: `utc`). */
  readonly zones?: 'utc' | 'local'
  /** The first of the hundred years that two digits can mean, such as 1969 (default: chosen for each column). */
  readonly firstYear?: number
  /** False keeps months such as `Jan-20`, `01/2020` and `2020M01` as text (default: true). */
  readonly findsMonths?: boolean
  /** The texts that mark a missing value (default: the empty text, `?`, and common spellings of `NA`, `NaN`, `null` and `None`). */
  readonly missingValues?: readonly string[]
  /**
   * How to handle a missing value (default: `nan`). `nan` keeps it and counts it in `Dataset.missingValues`. `mean` fills in the mean of
   * its column in this file, or the most frequent category. `drop` removes the row, and `error` throws.
   */
  readonly missing?: 'nan' | 'mean' | 'drop' | 'error'
  /**
   * How to handle a row without a target (default: `error`). `drop` removes it, and `Dataset.assumed` reports the number of such rows.
   * `keep` gives it the class −1, for learning with few labels.
   */
  readonly unlabelled?: 'error' | 'drop' | 'keep'
  /** A suffix to remove from each target. For example, the test file of UCI Adult has `>50K.` instead of `>50K`. */
  readonly stripLabel?: string
  /** The columns that are taken from folders such as `year=2024`, if the files lack them (default: the keys that differ between the files). */
  readonly folderColumns?: readonly string[]
  /** The dtype of features and regression targets (default: float32). */
  readonly dtype?: 'float32' | 'float64'
  /**
   * How much the reader guesses (default: `full`, or `basic` with `lenient`). With `full`, codes such as `02134` are categories, `1/13/99`
   * is a date, a few texts among numbers are missing values, and a table that has dates with times is float64.
   */
  readonly detect?: 'basic' | 'full'
  /**
   * Whether to read a file without repairs, and to guess where two readings fit, instead of stopping. Totals then stay rows, `12kg` and
   * `(3.50)` are texts, `<10` is a missing value, `yes` differs from `Yes`, and folders add no columns (default: false).
   */
  readonly lenient?: boolean
}

/** Says for each column whether the caller needs its `text`, or `nothing` of it. The types of other columns are detected. */
export type ColumnNeeds = (names: readonly string[], types: SourceTypes | undefined) => readonly ('text' | 'nothing' | undefined)[]

/** The options of callers inside the package. */
export interface SelectingOptions extends TableOptions {
  /** Chooses the columns to read as categories. All others are left out, whatever they contain. */
  readonly select?: (width: number, names: readonly string[] | undefined) => readonly number[]
  /** Applies only to a table with column names. */
  readonly needs?: ColumnNeeds
  /** Columns in which an earlier reading found both empty texts and NULL. The former become a category. With an empty list, the reader looks for them. */
  readonly blanks?: readonly number[]
  /** Columns in which an earlier reading found text after the first rows. */
  readonly mixed?: readonly number[]
  /** For a model's rows, whose types are all given: the texts that mark a missing value only in columns of numbers and dates. */
  readonly markers?: readonly string[]
  /** For a model's rows: the only columns whose fields decide the decimal separator (default: all). */
  readonly numberColumns?: readonly number[]
}

/** The numbers among the texts of `missingValues`, such as −999. */
export function numbersAmong(texts: Iterable<string>): number[] {
  return [...texts].filter((text) => text.trim() !== '' && Number.isFinite(Number(text))).map(Number)
}

/** The check of an option that names one column. */
export const column: Kind = {
  expected: 'the name or the number of a column',
  fits: (value) => typeof value === 'string' || Number.isInteger(value),
}
const columns: Kind = {
  expected: 'a list of names or numbers of columns',
  fits: (value) => Array.isArray(value) && value.every((one) => column.fits(one)),
}

/** {@link TableOptions}, for `Reader.options`. */
export const tableOptions: KnownOptions = {
  ...readOptions,
  target: column,
  ignore: columns,
  categorical: { expected: `'auto' or ${columns.expected}`, fits: (value) => value === 'auto' || columns.fits(value) },
  text: columns,
  keys: columns,
  guessTypes: kinds.flag,
  numeric: columns,
  categories: {
    expected: 'an array with the names of the categories, or null, for each column',
    fits: (value) => Array.isArray(value) && value.every((names) => !names || Array.isArray(names)),
  },
  dates: { expected: "'day' or 'month'", fits: (value) => value === 'day' || value === 'month' || Array.isArray(value) },
  zones: oneOf('utc', 'local'),
  firstYear: kinds.count,
  findsMonths: kinds.flag,
  missingValues: textList,
  missing: oneOf('nan', 'mean', 'drop', 'error'),
  unlabelled: oneOf('error', 'drop', 'keep'),
  stripLabel: kinds.text,
  folderColumns: textList,
  detect: oneOf('basic', 'full'),
  lenient: kinds.flag,
  dtype: oneOf('float32', 'float64'),
}

/** Options for arrays with separate labels. */
export interface ArrayOptions extends TableOptions {
  /** The dtype of regression targets in a separate array (default: that of the option `dtype`, or float32). */
  readonly labelsDtype?: 'float32' | 'float64'
}

/** Whether the options settle which columns have categories, as they do for the new rows of a model. */
export const areTypesKnown = ({ categorical = 'auto', markers }: SelectingOptions): boolean =>
  categorical !== 'auto' && (categorical.length === 0 || markers !== undefined)
