/**
 * Converts messages to bytes. Decoding creates only plain objects and arrays of numbers, and never runs code.
 *
 *     length of the JSON (4 bytes) │ JSON │ the bytes of its typed arrays, in order
 */
import * as v from 'valibot'
import { ProtocolError } from '../../base/errors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { formatBytes } from '../../base/text/format.ts'
import { shownText } from '../../base/text/fault-text.ts'

export const limits = { messageBytes: 2 ** 28, jsonBytes: 2 ** 23, depth: 32 } as const

const arrayTypes = { uint8: Uint8Array, int32: Int32Array, uint32: Uint32Array, float32: Float32Array, float64: Float64Array }
const numbers: Readonly<Record<string, number>> = { NaN: Number.NaN, Infinity: Infinity, '-Infinity': -Infinity }

/** JSON lacks typed arrays and some numbers, so `{ $: [type, length] }` and `{ $: ['NaN'] }` stand for them. */
const mark = '$'

/** @throws {ProtocolError} if the message exceeds {@link limits} */
export function encode(message: object): Buffer {
  const arrays: Uint8Array[] = []
  const json = JSON.stringify(message, function (this: Record<string, unknown>, key, value: unknown) {
    // `value` is the result of `toJSON`, which a Buffer has.
    const given = this[key]
    if (typeof given === 'number' && !Number.isFinite(given)) return { [mark]: [String(given)] }
    const type = ArrayBuffer.isView(given) && Object.entries(arrayTypes).find(([, Type]) => given instanceof Type)
    if (!type) return value
    arrays.push(bytesOf(given as Uint8Array))
    return { [mark]: [type[0], (given as Uint8Array).length] }
  })
  const bytes = Buffer.concat([Buffer.alloc(4), Buffer.from(json), ...arrays])
  bytes.writeUInt32LE(Buffer.byteLength(json))
  requireSize(bytes)
  return bytes
}

/** @throws {ProtocolError} with one line, unless the bytes are a message of the schema */
export function decode<Schema extends v.GenericSchema>(schema: Schema, bytes: Buffer): v.InferOutput<Schema> {
  if (bytes.length < 4) throw invalid('it is cut off')
  let at = 4 + requireSize(bytes)
  const text = bytes.toString('utf8', 4, at)

  function marked(description: unknown): unknown {
    const [type, length] = Array.isArray(description) ? (description as unknown[]) : []
    if (typeof type === 'string' && Object.hasOwn(numbers, type)) return numbers[type]
    const Type = typeof type === 'string' && Object.hasOwn(arrayTypes, type) && arrayTypes[type as keyof typeof arrayTypes]
    if (!Type || !Number.isInteger(length) || (length as number) < 0) throw invalid('it describes an unknown array')
    const end = at + (length as number) * Type.BYTES_PER_ELEMENT
    if (end > bytes.length) throw invalid('it is cut off')
    const own = new Uint8Array(bytes.subarray(at, end))
    at = end
    return new Type(own.buffer)
  }

  function restored(value: unknown, depth: number): unknown {
    if (typeof value !== 'object' || value === null) return value
    if (depth > limits.depth) throw invalid(`it is nested more than ${limits.depth} deep`)
    if (Array.isArray(value)) return value.map((each) => restored(each, depth + 1))
    if (Object.hasOwn(value, '__proto__')) throw invalid('it has the field __proto__')
    if (Object.hasOwn(value, mark)) return marked(Reflect.get(value, mark))
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, restored(each, depth + 1)]))
  }

  const result = v.safeParse(schema, restored(parsed(text), 0), { abortEarly: true })
  if (at !== bytes.length) throw invalid('its length is wrong')
  if (!result.success) throw invalid(issueText(result.issues[0]))
  return result.output
}

/** Describes why a value does not fit its schema, in one line. */
export function issueText(issue: v.BaseIssue<unknown>): string {
  const field = shownText((v.getDotPath(issue) ?? 'the content').slice(0, 100))
  if (issue.expected === 'never') return `${field} is not allowed`
  return issue.expected === null ? `${field} is not valid` : `${field} is not valid (expected ${issue.expected.slice(0, 100)})`
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw invalid('it is not JSON')
  }
}

/** Returns the length of the JSON. */
function requireSize(bytes: Buffer): number {
  const jsonBytes = bytes.readUInt32LE()
  if (jsonBytes > limits.jsonBytes) throw tooLarge(limits.jsonBytes)
  if (bytes.length > limits.messageBytes) throw tooLarge(limits.messageBytes)
  return jsonBytes
}

export const invalid = (why: string): ProtocolError => new ProtocolError(`sites: a message is refused, because ${why}`)
export const tooLarge = (most: number): ProtocolError => invalid(`it is larger than ${formatBytes(most)}`)
