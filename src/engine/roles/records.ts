/**
 * Records with declared fields, as bytes for messages and as tables for checkpoints.
 *
 * The bytes are the fields in their declared order, without names or padding. Text, arrays and lists start with their length in 4 bytes,
 * except in the last field of a record that is not in a list. So a record of one array takes exactly the bytes of that array.
 */
import { CheckpointError, ConfigError, ProtocolError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { shown } from '../../base/option-checks.ts'
import type { State } from './role.ts'

const numbers = { int32: Int32Array, float32: Float32Array, float64: Float64Array } as const
const arrays = {
  'uint8[]': Uint8Array,
  'int32[]': Int32Array,
  'uint32[]': Uint32Array,
  'uint64[]': BigUint64Array,
  'float32[]': Float32Array,
  'float64[]': Float64Array,
} as const

/** Numbers are converted in these 8 bytes, because creating an ArrayBuffer for each one would take longer than the rest. */
const scratch = new Uint8Array(8)
const halfScratch = scratch.subarray(0, 4)
const scratchAs = {
  int32: new Int32Array(scratch.buffer),
  float32: new Float32Array(scratch.buffer),
  float64: new Float64Array(scratch.buffer),
}
const [encoder, decoder] = [new TextEncoder(), new TextDecoder('utf-8', { ignoreBOM: true })]

/** The value of each type of field. */
interface FieldValues extends Record<keyof typeof numbers, number> {
  boolean: boolean
  text: string
  'uint8[]': Uint8Array
  'int32[]': Int32Array
  'uint32[]': Uint32Array
  'uint64[]': BigUint64Array
  'float32[]': Float32Array
  'float64[]': Float64Array
}

/** The type of each field, by name. `[{ … }]` is a list of records. */
export interface Fields {
  readonly [name: string]: keyof FieldValues | readonly [Fields]
}

/** A record with the given fields. */
export type RecordOf<F extends Fields> = {
  readonly [K in keyof F]: F[K] extends keyof FieldValues
    ? FieldValues[F[K]]
    : F[K] extends readonly [infer Inner extends Fields]
      ? readonly RecordOf<Inner>[]
      : never
}

/** Converts records of one type. */
export interface RecordType<R> {
  /** Returns the bytes of a record, for `site.send` or `site.gather`. They may share memory with the record. */
  encode(record: R): Uint8Array
  /** The arrays of the result may share memory with `bytes`. */
  decode(bytes: Uint8Array): R
  /** Returns a table for `site.step` or `site.save`, with one array `NAME.FIELD` per field. Fields that are not numbers are stored as bytes. */
  toState(records: readonly R[]): State
  /** Reads the table of {@link toState}. It is empty if `state` is undefined, as `site.resumed` is in a new run. */
  fromState(state: State | undefined): R[]
}

type AnyRecord = Readonly<Record<string, unknown>>

/**
 * Declares a type of record: `defineRecord('split', { column: 'int32', gain: 'float64', counts: 'float32[]' })`.
 * @throws {ConfigError} for an unknown type of field
 */
export function defineRecord<const F extends Fields>(name: string, fields: F): RecordType<RecordOf<F>> {
  checkFields(name, fields)
  const columnOf = (field: string): Fields => ({ rows: [{ [field]: fields[field] as Fields[string] }] })
  const type: RecordType<AnyRecord> = {
    encode: (record) => encode(name, fields, record),
    decode: (bytes) => decode(name, fields, bytes),
    toState(records) {
      const columns = Object.entries(fields).map(([field, type]) => {
        const bytes = encode(name, columnOf(field), { rows: records }).slice()
        const values = isNumber(type) ? new numbers[type](bytes.buffer) : bytes
        return [`${name}.${field}`, { shape: [values.length], values }] as const
      })
      return Object.fromEntries(columns)
    },
    fromState(state) {
      const records: AnyRecord[] = []
      for (const field of state ? Object.keys(fields) : []) {
        const column = state?.[`${name}.${field}`]
        if (!column) throw new CheckpointError(`${name}: the state has no array ${name}.${field} (save the table with toState)`)
        const rows = decode(name, columnOf(field), bytesOf(column.values).slice())['rows'] as AnyRecord[]
        for (const [row, value] of rows.entries()) records[row] = { ...records[row], ...value }
      }
      return records
    },
  }
  return type as RecordType<RecordOf<F>>
}

function isNumber(type: unknown): type is keyof typeof numbers {
  return typeof type === 'string' && Object.hasOwn(numbers, type)
}

function checkFields(name: string, fields: Fields): void {
  const known = [...Object.keys(numbers), 'boolean', 'text', ...Object.keys(arrays)]
  for (const [field, type] of Object.entries(fields))
    if (Array.isArray(type) && type.length === 1 && typeof type[0] === 'object' && Object.keys(type[0]).length > 0)
      checkFields(`${name}.${field}`, type[0])
    else if (!known.includes(type as string))
      throw new ConfigError(
        `${name}: field ${field} has an unknown type — expected ${known.join(', ')} or [{ fields }], got ${shown(type)}`,
      )
}

function encode(name: string, fields: Fields, record: AnyRecord): Uint8Array {
  const length = write(name, fields, record, undefined, 0)
  const [first = '', second] = Object.keys(fields)
  if (second === undefined && ArrayBuffer.isView(record?.[first])) return bytesOf(record[first] as Uint8Array)
  const bytes = new Uint8Array(length)
  write(name, fields, record, bytes, 0)
  return bytes
}

/** Writes a record at the position `start`, and returns its end. Without `into`, it only checks and measures the record. */
function write(name: string, fields: Fields, record: AnyRecord, into: Uint8Array | undefined, start: number, isInList = false): number {
  const last = isInList ? undefined : Object.keys(fields).at(-1)
  let at = start
  for (const field in fields) {
    const [type, value] = [fields[field]!, record?.[field]]
    const from = isNumber(type) || type === 'boolean' || field === last ? at : at + 4
    const end = writeField(name, type, value, into, from)
    if (end === undefined)
      throw new ConfigError(
        `${name}: field ${field} has the wrong type — expected ${typeof type === 'string' ? type : 'a list'}, got ${shown(value)}`,
      )
    if (from > at) writeField(name, 'int32', (end - from) | 0, into, at)
    at = end
  }
  return at
}

/** Returns undefined if the value does not have the type. */
function writeField(name: string, type: Fields[string], value: unknown, into: Uint8Array | undefined, at: number): number | undefined {
  if (typeof type !== 'string')
    return Array.isArray(value) ? value.reduce<number>((end, each) => write(name, type[0], each, into, end, true), at) : undefined
  if (type === 'text' && typeof value === 'string')
    return at + (into ? encoder.encodeInto(value, into.subarray(at, at + 3 * value.length)).written : Buffer.byteLength(value))
  const bytes = type === 'text' ? undefined : valueBytes(type, value)
  if (bytes) into?.set(bytes, at)
  return bytes && at + bytes.length
}

function valueBytes(type: Exclude<keyof FieldValues, 'text'>, value: unknown): Uint8Array | undefined {
  if (type === 'boolean') return typeof value === 'boolean' ? Uint8Array.of(Number(value)) : undefined
  if (!isNumber(type)) return value instanceof arrays[type] ? bytesOf(value) : undefined
  if (typeof value !== 'number' || (type === 'int32' && (value | 0) !== value)) return undefined
  scratchAs[type][0] = value
  return type === 'float64' ? scratch : halfScratch
}

function decode(name: string, fields: Fields, bytes: Uint8Array, cursor?: { at: number }): AnyRecord {
  const place = cursor ?? { at: 0 }
  const refuse = (): never => {
    throw new ProtocolError(`${name}: ${bytes.length} bytes do not fit its fields (use the same declaration for encoding and decoding)`)
  }
  const next = (): number => bytes[place.at++] ?? refuse()
  const number = (type: keyof typeof numbers): number => {
    for (let i = 0; i < numbers[type].BYTES_PER_ELEMENT; i++) scratch[i] = next()
    return scratchAs[type][0] as number
  }
  const last = cursor ? undefined : Object.keys(fields).at(-1)
  const record: Record<string, unknown> = {}
  for (const field in fields) {
    const type = fields[field]!
    if (isNumber(type) || type === 'boolean') {
      record[field] = type === 'boolean' ? next() === 1 : number(type)
      continue
    }
    const length = field === last ? bytes.length - place.at : number('int32') >>> 0
    const own = bytes.subarray(place.at, place.at + length)
    place.at += own.length === length ? length : refuse()
    if (typeof type !== 'string') {
      const list: AnyRecord[] = []
      for (const inner = { at: 0 }; inner.at < length;) list.push(decode(name, type[0], own, inner))
      record[field] = list
    } else record[field] = type === 'text' ? decoder.decode(own) : (viewAs(arrays[type], own) ?? refuse())
  }
  return cursor === undefined && place.at < bytes.length ? refuse() : record
}

/** Copies the bytes only if they are not aligned. Returns undefined if they end within an element. */
function viewAs(Type: (typeof arrays)[keyof typeof arrays], bytes: Uint8Array): ArrayLike<unknown> | undefined {
  const size = Type.BYTES_PER_ELEMENT
  if (bytes.length % size !== 0) return undefined
  const { buffer, byteOffset } = bytes.byteOffset % size === 0 ? bytes : new Uint8Array(bytes)
  return new Type(buffer as ArrayBuffer, byteOffset, bytes.length / size)
}
