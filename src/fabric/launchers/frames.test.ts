import { Buffer } from 'node:buffer'
import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { FrameReader, frame, frameParts } from './frames.ts'

describe('frames', () => {
  it('are read back unchanged, however the stream is split', async () => {
    await fc.assert(
      fc.property(fc.array(fc.anything({ maxDepth: 1 })), fc.array(fc.integer({ min: 1, max: 20 })), (values, cuts) => {
        const bytes = Buffer.concat(values.map(frame))
        const out: unknown[] = []
        const reader = new FrameReader((value) => out.push(value))
        for (let at = 0, turn = 0; at < bytes.length; turn++) {
          const length = cuts[turn % Math.max(1, cuts.length)] ?? 7
          reader.push(bytes.subarray(at, at + length))
          at += length
        }
        expect(out).toEqual(values)
      }),
    )
  })

  it('do not copy large arrays', () => {
    const large = new Float64Array(9000).map((_, at) => at)
    const value = [large, 'ψ', new Uint8Array(large.buffer, 1), 'χ', Int32Array.of(7)]
    const parts = frameParts(value)
    expect(parts.filter(({ buffer }) => buffer === large.buffer)).toHaveLength(2)
    const out: unknown[] = []
    new FrameReader((each) => out.push(each)).push(Buffer.concat(parts))
    expect(out).toEqual([value])
  })

  it('are rejected if they exceed the limit', () => {
    const reader = new FrameReader(() => {}, 10)
    expect(() => reader.push(frame('a text that is longer than that'))).toThrow(RangeError)
  })

  it('stop returns the unread bytes', () => {
    const out: unknown[] = []
    const reader: FrameReader = new FrameReader((value) => {
      out.push(value)
      rest = reader.stop()
    })
    let rest: Buffer | undefined
    reader.push(Buffer.concat([frame(1), frame(2)]))
    expect(out).toEqual([1])
    expect(rest).toEqual(frame(2))
  })
})
