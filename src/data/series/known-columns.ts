/** Columns whose future values are known, such as prices. Models get them as numeric channels. */
import { listed } from '../../base/text/fault-text.ts'
import { type ColumnInfo, matchColumns, type Table } from '../preprocessing/table.ts'
import { namedColumn } from './series-columns.ts'
import { byFrequency, middleOf } from './spacing.ts'

export interface KnownColumn {
  readonly column: ColumnInfo
  /** For text: the codes that have a channel of 0 and 1. */
  readonly codes?: readonly number[]
  /** Whether the column has only one number and empty cells, which then mean 0. */
  readonly isMark?: boolean
  /** The median of each channel, for a series that has no value of its own. */
  readonly usual: readonly number[]
}

const mostCategories = 20
const recentValues = 28

export function knownColumn(table: Table, name: string, notes: string[]): KnownColumn {
  const { values, ...column } = namedColumn(table, 'known', name)
  const given = [...values].filter(Number.isFinite)
  const different = byFrequency(given)
  const hasEmpty = given.length < values.length
  if (!column.words) {
    const isMark = hasEmpty && different.join() === '1'
    return { column, isMark, usual: [isMark ? 0 : (middleOf(given) ?? 0)] }
  }
  // The empty cell, or else the most frequent category, is the one without a channel.
  const codes = different.slice(hasEmpty || different.length < 2 ? 0 : 1)
  if (codes.length > mostCategories) notes.push(`only the ${mostCategories} most frequent categories of ${column.name} get an effect`)
  return { column, codes: codes.slice(0, mostCategories), usual: codes.slice(0, mostCategories).map(() => 0) }
}

export const channelNames = ({ column: { name, words }, codes }: KnownColumn): string[] =>
  codes?.map((code) => `${name}=${words![code]}`) ?? [name]

/** The channels of all rows, with NaN for a missing number. @throws {DataError} if the table lacks a column */
export function readChannels(table: Table, known: readonly KnownColumn[], notes: string[]): Float64Array[] {
  if (known.length === 0) return []
  const matched = matchColumns({ ...table, isNamed: true }, { columns: known.map(({ column }) => column), isNamed: true })
  return known.flatMap(({ column, codes, isMark }, at) => {
    const values = matched.read(at, 0, table.rows)
    const unseen = matched.columns[at].words?.slice(column.words!.length) ?? []
    if (unseen.length > 0) notes.push(`these categories of ${column.name} are new to the model, so they have no effect: ${listed(unseen)}`)
    return codes?.map((code) => values.map((value) => Number(value === code))) ?? [isMark ? values.map((value) => value || 0) : values]
  })
}

/** Fills the gaps of a channel with the median of the values before them. The last value would continue a promotion for ever. */
export function filledChannel(channel: Float64Array, length: number, usual: number): Float64Array {
  const seen: number[] = []
  let fill: number | undefined = channel.find(Number.isFinite) ?? usual
  return Float64Array.from({ length }, (_, at) => {
    if (Number.isFinite(channel[at])) {
      seen.push(channel[at])
      fill = undefined
      return channel[at]
    }
    fill ??= middleOf(seen.slice(-recentValues))
    return fill
  })
}
