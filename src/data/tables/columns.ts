import { isUtf8 } from 'node:buffer'
import type { SchemaElement } from 'hyparquet'

/** The cells of dates are ISO texts, and an `instant` is a timestamp in UTC. The cells of numbers may be texts with their exact digits. */
export type ColumnType = 'text' | 'number' | 'integer' | 'boolean' | 'date' | 'timestamp' | 'instant'

export interface Column {
  readonly name: string
  /** Undefined if the column has no values. Mixed columns, lists and objects count as `text`. */
  readonly type: ColumnType | undefined
  /** Set for the ranks that a model gives to the rows. */
  readonly isRank?: boolean
  /** The exact type of a column from a typed file, with the types of its children. */
  readonly schema?: readonly SchemaElement[] | undefined
  /** Set for the texts of a model. CSV does not report their protection against formulas, and always quotes a continuation. */
  readonly predicted?: 'class' | 'labels' | 'continuation' | 'text' | 'boxes' | 'mask'
}

/** One cell for each column. A missing value is null or undefined. */
export type Row = readonly unknown[]

export const isNumeric = (type: Column['type']): boolean => type === 'number' || type === 'integer'

/** Bytes that are not text become Base64, and lists and objects become JSON. */
export function textOf(cell: unknown): string {
  if (typeof cell !== 'object' || cell === null) return String((cell as string | null) ?? '')
  return cell instanceof Uint8Array ? Buffer.from(cell).toString(isUtf8(cell) ? 'utf8' : 'base64') : jsonOf(cell)
}

/** Like `JSON.stringify`, but it keeps long integers, and writes infinity as a text. */
export function jsonOf(cell: unknown): string {
  if (typeof cell === 'bigint') return String(cell)
  if (cell instanceof Uint8Array || cell === Infinity || cell === -Infinity) return JSON.stringify(textOf(cell))
  if (typeof cell !== 'object' || cell === null || JSON.isRawJSON(cell)) return JSON.stringify(cell ?? null)
  if (Symbol.iterator in cell) return `[${Array.from(cell as Iterable<unknown>, jsonOf).join(',')}]`
  return `{${Array.from(Object.entries(cell), ([key, value]) => `${JSON.stringify(key)}:${jsonOf(value)}`).join(',')}}`
}

/** Adds `_2`, `_3` and so on to a name that an earlier column has. */
export function distinctColumns(columns: readonly Column[]): Column[] {
  const given = new Set(columns.map(({ name }) => name))
  const taken = new Set<string>()
  return columns.map((column) => {
    let { name } = column
    for (let n = 2; taken.has(name) || (n > 2 && given.has(name)); n++) name = `${column.name}_${n}`
    taken.add(name)
    return { ...column, name }
  })
}

/** The milliseconds since 1970 of an ISO date, or of an ISO time in UTC or without a zone. */
export const millisOf = (text: string): number => Date.parse(text.includes(':') ? text.replace(' ', 'T').replace(/Z?$/, 'Z') : text)
