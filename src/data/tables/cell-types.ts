/** Finds the types of columns whose format declares none. */
import { type Column, isNumeric, millisOf } from './columns.ts'

type Type = Column['type']

/** The type that holds the values of both types. */
export function commonType(a: Type, b: Type): Type {
  if (a === b || !a || !b) return a ?? b
  if (isNumeric(a) && isNumeric(b)) return 'number'
  return [a, b].every((type) => type === 'date' || type === 'timestamp') ? 'timestamp' : 'text'
}

export function typeOfValue(value: unknown): Type {
  if (value === null || value === undefined) return undefined
  if (typeof value === 'number') return Number.isSafeInteger(value) ? 'integer' : 'number'
  if (typeof value === 'bigint' && BigInt.asIntN(64, value) === value) return 'integer'
  return typeof value === 'boolean' ? 'boolean' : 'text'
}

const missing = /^(|NA|N\/A|NaN|nan|null|NULL)$/
const withPoint = (text: string, point: string): string => (point === ',' ? text.replace('.', ' ').replace(',', '.') : text)

/** A field of a text file stays text if a conversion could change it, as for `007`, `+49`, `12E3`, a long id or `03/04/2024`. */
export function typeOfField(field: string, point: string): Type {
  const text = field.trim()
  if (missing.test(text)) return undefined
  if (/^(0|-?[1-9]\d{0,14})$/.test(text)) return 'integer'
  if (/^-?(0|[1-9]\d{0,14})(\.\d+)?(e[+-]\d\d?)?$/i.test(withPoint(text, point))) return 'number'
  if (/^(true|false)$/i.test(text)) return 'boolean'
  const [, day, time, zone] = /^\d{4}-\d\d-(\d\d)([T ]\d\d:\d\d(?::\d\d(?:\.\d{1,6})?)?(Z)?)?$/.exec(text) ?? []
  if (!day || new Date(millisOf(text)).getUTCDate() !== Number(day)) return 'text'
  return zone ? 'instant' : time ? 'timestamp' : 'date'
}

/** Converts a field of a text file to the type of its column. */
export function valueOfField(field: string, type: Type, point: string): unknown {
  if (!type || type === 'text') return field === '' ? null : field
  const text = field.trim()
  if (missing.test(text)) return null
  return isNumeric(type) ? Number(withPoint(text, point)) : type === 'boolean' ? /^t/i.test(text) : text
}
