import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { CellBlock } from './cell-block.ts'

it('converts cells to rows like a plain loop, and stops only once for each unknown text', async () => {
  const cell = fc.oneof(
    fc.integer({ min: -100, max: 100 }),
    fc.constantFrom(16_777_217, -3e9, 1e300, -999, 0.1, Number.POSITIVE_INFINITY),
    // A text cell, given by its id.
    fc.integer({ min: 0, max: 4 }).map((text) => ({ text })),
  )
  const meanings = [Number.NaN, 7, 1.5, Number.NaN, 0]
  const table = fc.integer({ min: 1, max: 9 }).chain((width) =>
    fc.record({
      width: fc.constant(width),
      places: fc.subarray([...Array(width).keys()], { minLength: 1 }),
      records: fc.array(fc.array(cell, { minLength: width, maxLength: width }), { minLength: 1, maxLength: 20 }),
      dtype: fc.constantFrom('float32' as const, 'float64' as const),
      gaps: fc.constantFrom([], [-999]),
    }),
  )
  await fc.assert(
    fc.property(table, ({ width, places, records, dtype, gaps }) => {
      const block = CellBlock.ofColumns(width, records.length)
      for (const [r, record] of records.entries()) {
        for (const [c, value] of record.entries()) {
          const at = c * block.columnStep + r
          block.cells[at] = typeof value === 'number' ? value : Number.NaN
          if (typeof value !== 'number') block.words[2 * at] = value.text
        }
      }
      block.start({ dtype, places: Int32Array.from(places), gaps }, 0, 1, records.length)
      const asked: string[] = []
      while (!block.run()) {
        const value = records[block.record][places[block.feature]]
        asked.push(`${block.feature} ${typeof value === 'number' ? value : `text ${value.text}`}`)
        block.judge(typeof value === 'number' ? value : meanings[value.text])
      }
      const expected = records.map((record) =>
        places.map((place) => {
          const value = record[place]
          if (typeof value !== 'number') return meanings[value.text]
          return gaps.some((gap) => gap === value) ? Number.NaN : dtype === 'float32' ? Math.fround(value) : value
        }),
      )
      expect([...block.rows.subarray(0, records.length * places.length)]).toEqual(expected.flat())
      expect([...block.missing.subarray(0, records.length)]).toEqual(expected.map((row) => row.filter(Number.isNaN).length))
      const texts = asked.filter((each) => each.includes('text'))
      expect(new Set(texts).size).toBe(texts.length)
    }),
    { numRuns: 300 },
  )
})
