import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { Segment } from '../memory/segment.ts'
import { NumberPages, numberTypes } from './number-pages.ts'

const arrays = { float32: Float32Array, float64: Float64Array, int32: Int32Array, uint32: Uint32Array, int64: BigInt64Array }

it('looks numbers up in a dictionary, for any bit width of the indices', async () => {
  const page = fc.integer({ min: 0, max: 17 }).chain((width) =>
    fc.record({
      width: fc.constant(width),
      type: fc.constantFrom(...numberTypes),
      // Indices are packed in groups of eight.
      places: fc.integer({ min: 1, max: 90 }).chain((eights) => {
        const place = fc.integer({ min: 0, max: 2 ** width - 1 })
        return fc.array(place, { minLength: 8 * eights, maxLength: 8 * eights })
      }),
      parts: fc.array(fc.integer({ min: 1, max: 700 }), { maxLength: 5 }),
    }),
  )
  const segment = Segment.create(2 ** 23, 'pages')
  const dictionary = segment.allocate('uint8', 8 * 2 ** 17, 'dictionary')
  const packed = segment.allocate('uint8', 2 ** 12, 'packed')
  const cells = segment.allocate('float64', 720, 'cells')
  const readers = new Map(numberTypes.map((type) => [type, new NumberPages(segment, type)]))
  await fc.assert(
    fc.property(page, ({ width, type, places, parts }) => {
      const entries = new arrays[type](dictionary.buffer, dictionary.byteOffset, 2 ** width)
      for (let i = 0; i < entries.length; i++) entries[i] = type === 'int64' ? BigInt(3 * i) : 3 * i
      // A NaN with a payload.
      if (type === 'float32') new Uint32Array(entries.buffer, entries.byteOffset)[0] = 0x7fc00007
      packed.fill(0)
      const header = 2 * (places.length / 8) + 1
      packed.set([width, (header & 127) | 128, header >> 7])
      const start = 3
      for (const [i, place] of places.entries()) {
        for (let b = 0; b < width; b++) {
          const bit = i * width + b
          packed[start + (bit >> 3)] |= ((place >> b) & 1) << (bit & 7)
        }
      }
      const pages = readers.get(type)!
      pages.takeDictionary(dictionary, 2 ** width)
      pages.takePage(undefined, packed.subarray(0, start + (places.length / 8) * width), true, places.length)
      let done = 0
      for (const part of [...parts, places.length]) {
        const count = Math.min(part, places.length - done)
        expect(pages.read(cells, done, count)).toBe(true)
        done += count
      }
      const words = new Uint32Array(cells.buffer, cells.byteOffset)
      for (const [i, place] of places.entries()) {
        if (type === 'float32' && place === 0) expect([cells[i], words[2 * i]]).toEqual([Number.NaN, 0])
        else expect(cells[i]).toBe(3 * place)
      }
    }),
    { numRuns: 200 },
  )
})
