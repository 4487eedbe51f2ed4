/** The group and the time of each row under a rule. They stay with the workers of a large table. */
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset, Tensor } from '../../data/dataset.ts'
import { daysOf } from '../../data/dates/date-text.ts'
import { copiedRows } from '../../data/disk/blocks.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { onlyKeep } from '../../data/splits/attach-workers.ts'
import { keepSplits } from '../../data/splits/keep-splits.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { groupTensorOf } from '../../data/preprocessing/persons.ts'
import { meaningOf, tableOf } from '../../data/preprocessing/table.ts'
import { foldRuleOf, setFoldRule } from '../../data/rows/fold-rule.ts'
import { columnOf, mapped } from '../../data/rows/views.ts'
import { isSparse, widthOf } from '../../data/sparse.ts'
import { evenRows, isCheckable } from '../trust/sample.ts'
import { placeOf } from './place-of.ts'
import type { SplitRule } from './split-rule.ts'

export type Keys = Tensor<'float64'>

/** Loads all keys. */
export const valuesOf = (keys: Keys): Float64Array => copiedRows(keys, { start: 0, end: keys.shape[0] }).values

/** All missing values form one group. */
export const groupValuesOf = (keys: Keys): Float64Array => valuesOf(keys).map((group) => (Number.isNaN(group) ? Infinity : group))

/** Marks rows with their groups, which selections and cross-fitted encoders then follow. @param rows - Not the user's own object */
export const withGroups = (rows: Dataset, tensor: Keys): Dataset =>
  setFoldRule(
    rows,
    Object.assign(() => groupValuesOf(tensor), { tensor }),
  )

/** The groups of rows that come from {@link withGroups}. */
export const groupsIn = (rows: Dataset): Keys => groupTensorOf(foldRuleOf(rows)) as Keys

export const keepsCopies = (rule: SplitRule): boolean => rule.kind === 'distinct' || (rule.kind === 'last' && rule.isDistinct === true)

export const hasGroups = (rule: SplitRule): boolean => keepsCopies(rule) || rule.column !== undefined

/** Of an image or another long row, this many values are compared. */
const comparedValues = 256

/** The positions of the columns in which copies of a row are equal. A copy may have got another id, or the date of another export. */
export function comparedColumns(data: Dataset): number[] {
  if (isSparse(data.features)) return []
  if (!isCheckable(data)) return [...evenRows(widthOf(data), comparedValues)]
  const kinds = columnKinds(tableOf(data))
  const besides = (...left: string[]): number[] => kinds.flatMap(({ kind }, at) => (left.includes(kind) ? [] : [at]))
  return besides('id', 'date').length > 1 ? besides('id', 'date') : besides('id')
}

/** A key that copies of a row share. */
export function copyKeys(data: Dataset, columns = comparedColumns(data)): Keys {
  const keys = mapped({ dtype: 'float64', shape: [data.rows] }, { kind: 'hash', columns, bits: 16 }, data.features)
  // About twenty passes read the keys, and each would hash the whole table again.
  if (lazyOf(keys)) keepSplits(makeDataset({ name: data.name, features: keys }), onlyKeep, undefined)
  return keys as Keys
}

/** A number that sorts periods which the readers keep as text, such as 2024-03, 2024-Q1 or 2024W07. NaN for any other text. */
export function periodOf(text: string): number {
  const [, year, part] = /^((?:19|20)\d\d)[-/ ]?[QW]?(\d\d?)$/i.exec(text) ?? []
  return 100 * Number(year) + Number(part)
}

/** @throws {ConfigError} if the column has other texts than periods */
export function timesIn(rows: Dataset, column: string): Keys {
  const at = placeOf(rows, column, 'time')
  const stored = columnOf(rows.features, at)
  const words = rows.categories?.[at]
  if (!words) return stored
  const odd = words.find((word) => Number.isNaN(periodOf(word)))
  if (odd === undefined) return mapped(stored, { kind: 'lookup', table: words.map(periodOf) }, stored)
  throw new ConfigError(faultText(`split: column ${column} has no times`, 'dates or numbers', `'${odd}'`, 'name another column'))
}

/** The value that a time has in {@link timesIn}. @throws {ConfigError} if it does not suit the column */
export function timeOf(text: string, rows: Dataset, column: string): number {
  const info = tableOf(rows).columns[placeOf(rows, column, 'time')]
  const time = info.words ? periodOf(text) : (info.date && daysOf(text, 'year')) || meaningOf(text, info)
  // The stored times may be rounded.
  if (!Number.isNaN(time)) return rows.features.dtype === 'float32' ? Math.fround(time) : time
  const expected = info.words ? `a period such as ${info.words[0]}` : info.date ? 'a date such as 2024-11-01' : 'a number'
  throw new ConfigError(faultText(`split: the time does not suit column ${column}`, expected, `'${text}'`, 'correct it'))
}

/** The time from which about this share of the rows follows. Undefined unless there are two different times. */
export function startOfLatest(times: Float64Array, share: number): number | undefined {
  const sorted = times.filter((time) => !Number.isNaN(time)).sort()
  const wanted = (1 - share) * sorted.length
  let best: number | undefined
  for (let at = 1; at < sorted.length; at++)
    if (sorted[at] > sorted[at - 1] && (best === undefined || Math.abs(at - wanted) < Math.abs(best - wanted))) best = at
  return best === undefined ? undefined : sorted[best]
}
