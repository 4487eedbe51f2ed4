import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { ProtocolError } from '../../base/errors.ts'
import { decode, encode, limits } from './codec.ts'
import { fromCoordinator, fromSite } from './messages.ts'

const seeded = { seed: 1, numRuns: 400 }
const attempt = '0123456789abcdef'
const selection = { table: 'patients', columns: [{ name: 'town', words: ['Bonn'] }], heldOut: 2, leastCount: 10 }
const start = { type: 'start', attempt, members: [], step: 0, request: { task: 'count', ...selection } }
const samples = [
  [fromCoordinator, start],
  [fromCoordinator, { type: 'total', attempt, values: Float64Array.of(1, Number.NaN) }],
  [fromSite, { type: 'term', attempt, dtype: 'int32', words: Uint32Array.of(1, 2, 3) }],
  [fromSite, { type: 'keys', attempt, messages: [Uint8Array.of(7), new Uint8Array(0)] }],
] as const

function framed(json: string): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), Buffer.from(json)])
  bytes.writeUInt32LE(bytes.length - 4)
  return bytes
}

/** Decoding may succeed. It may fail only with one short line. */
function survives(bytes: Buffer): void {
  for (const schema of [fromCoordinator, fromSite])
    try {
      decode(schema, bytes)
    } catch (error) {
      expect(error).toBeInstanceOf(ProtocolError)
      expect((error as Error).message).toMatch(/^sites: a message is refused, because \P{Cc}{1,900}$/u)
    }
}

describe('messages', () => {
  it.each(samples)('arrive unchanged (%#)', (schema, message) => {
    expect(decode(schema, encode(message))).toEqual(message)
  })

  it('keep the numbers that JSON lacks', () => {
    const message = [Number.NaN, Infinity, -Infinity, Float32Array.of(-0, 1e-40)]
    expect(decode(v.unknown(), encode(message))).toEqual(message)
  })

  it.each([
    ['a file', encode({ ...start, request: { ...start.request, file: 'other.csv' } }), 'request.file is not allowed'],
    ['a path as its table', encode({ ...start, request: { ...start.request, table: '../other' } }), 'request.table is not valid'],
    ['too many columns', encode({ ...start, request: { ...start.request, columns: Array(10_001).fill({ name: 'a' }) } }), '<=10000'],
    ['too much text', framed(' '.repeat(limits.jsonBytes + 1)), 'it is larger than 8.00 MiB'],
    ['an array without its bytes', framed('{"$":["float64",1e15]}'), 'it is cut off'],
    ['another class', framed('{"$":["constructor",0]}'), 'it describes an unknown array'],
    ['a prototype', framed('{"__proto__":{}}'), 'it has the field __proto__'],
    ['deep nesting', framed('['.repeat(100_000) + ']'.repeat(100_000)), 'it is nested more than 32 deep'],
    ['further bytes', Buffer.concat([encode(start), Buffer.of(0)]), 'its length is wrong'],
  ])('are refused with %s', (_, bytes, reason) => {
    expect(() => decode(fromCoordinator, bytes)).toThrow(reason)
  })
})

describe('the decoder survives', () => {
  it('any bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (bytes) => survives(Buffer.from(bytes))),
      seeded,
    )
  })

  it('changed and cut messages', async () => {
    const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 })
    await fc.assert(
      fc.property(fc.constantFrom(...samples), changes, fc.nat(400), ([, message], all, end) => {
        const bytes = encode(message)
        for (const [at, byte] of all) bytes[at % bytes.length] = byte
        survives(bytes.subarray(0, end))
      }),
      seeded,
    )
  })

  it('any value in any field', async () => {
    const values = fc.oneof(
      fc.jsonValue({ stringUnit: 'binary' }),
      fc.record({ $: fc.tuple(fc.constantFrom('uint8', 'NaN'), fc.jsonValue()) }),
    )
    const names = (of: object) => fc.oneof(fc.constantFrom(...Object.keys(of)), fc.string({ unit: 'binary' }))
    await fc.assert(
      fc.property(names(start), names(start.request), values, (outer, inner, value) => {
        survives(framed(JSON.stringify({ ...start, [outer]: value })))
        survives(framed(JSON.stringify({ ...start, request: { ...start.request, [inner]: value } })))
      }),
      seeded,
    )
  })
})
