import { expect, it } from 'vitest'
import { portableZstd, unpackZstd } from './page-codecs.ts'

const text = Array.from({ length: 30_000 }, (_, k) => `row ${k % 7}, `).join('')
/** The text as pyarrow compresses it, in two blocks. */
const packed = Buffer.from('KLUv/aBQNAMADAEAaHJvdyAwLCAxMjM0NTYIoFB2d5BT48j/NMPDOI5MFVgZTQAACDYBAEw0ORAC', 'base64')

it.each([
  ['the fastest decoder', (from: Uint8Array, into: Uint8Array) => unpackZstd(from, into).length],
  ['the fallback', portableZstd],
])('%s of Zstandard fills a part of a used shared buffer, and rejects damage', (_, unpack) => {
  const memory = Buffer.from(new SharedArrayBuffer(text.length + 6)).fill('#')
  const into = new Uint8Array(memory.buffer, 3, text.length)
  expect(unpack(packed, into)).toBe(text.length)
  expect(memory.toString() === `###${text}###`).toBe(true)
  if (unpack === portableZstd) expect(() => unpack(packed.subarray(0, 30), into)).toThrow()
  expect(() => unpack(packed.subarray(1), into)).toThrow()
})
