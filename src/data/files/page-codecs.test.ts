import { expect, it } from 'vitest'
import { pageCodecs, unpackZstd } from './page-codecs.ts'

const text = Array.from({ length: 30_000 }, (_, k) => `row ${k % 7}, `).join('')
/** The text as pyarrow compresses it, in two blocks. */
const packed = Buffer.from('KLUv/aBQNAMADAEAaHJvdyAwLCAxMjM0NTYIoFB2d5BT48j/NMPDOI5MFVgZTQAACDYBAEw0ORAC', 'base64')

it('Zstandard fills a part of a used shared buffer, and rejects damage', () => {
  const memory = Buffer.from(new SharedArrayBuffer(text.length + 6)).fill('#')
  const into = new Uint8Array(memory.buffer, 3, text.length)
  expect(unpackZstd(packed, into)).toBe(into)
  expect(memory.toString() === `###${text}###`).toBe(true)
  for (const damaged of [packed.subarray(0, 30), packed.subarray(1)]) expect(() => unpackZstd(damaged, into)).toThrow()
})

it('an LZ4 page must have exactly its declared length', () => {
  const block = Uint8Array.of(0x20, 7, 9)
  for (const length of [1, 3]) expect(() => pageCodecs.LZ4_RAW!(block, length)).toThrow()
})
