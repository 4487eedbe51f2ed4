import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { CellParser } from './cells.ts'

/** The cells of a text in order, as numbers or strings. */
function cellsOf(text: string, kinds: readonly number[] = [], pieceBytes = text.length): (number | string)[] {
  const bytes = Buffer.from(text)
  const parser = new CellParser(bytes.length, { delimiter: ',', newline: '\n', point: '.' }, Uint8Array.from(kinds))
  const found: (number | string)[] = []
  for (let at = 0; at <= bytes.length; at += pieceBytes) {
    const isLast = at + pieceBytes > bytes.length
    expect(parser.push(bytes.subarray(at, at + pieceBytes), isLast)).toBe(true)
    for (let end = parser.next(); ; end = parser.next()) {
      const count = parser.numRecords > 0 ? parser.records[2 * parser.numRecords - 2] : 0
      for (let i = 0; i < count; i++) {
        const value = parser.block.cells[i]
        const number = parser.block.words[2 * i]
        found.push(Number.isNaN(value) ? (number === 0 ? '' : Buffer.from(parser.text(number)).toString()) : value)
      }
      if (end !== 'full') break
    }
  }
  return found
}

it('reads numbers as Number does, to the last bit', async () => {
  const digits = fc.bigInt({ min: 0n, max: 10n ** 19n - 1n })
  const written = fc.oneof(
    fc.double({ noNaN: true, noDefaultInfinity: true }).map(String),
    fc.float({ noNaN: true, noDefaultInfinity: true }).map(String),
    fc.tuple(digits, fc.integer({ min: -64, max: 64 })).map(([m, q]) => `${m}e${q}`),
    fc.tuple(digits, fc.nat({ max: 10 ** 9 })).map(([whole, fraction]) => `${whole % 100000n}.${fraction}`),
    fc.constantFrom(
      '9007199254740993',
      '9007199254740992.5',
      '-0',
      '.5',
      '5.',
      '+7',
      '1.7976931348623157e308',
      '0.00000000000000000000001',
    ),
  )
  await fc.assert(
    fc.property(fc.array(written, { minLength: 1, maxLength: 50 }), (texts) => {
      const cells = cellsOf(texts.join('\n'), [0])
      // Numbers that the fast parser rejects are returned as text.
      expect(cells.map(Number)).toEqual(texts.map(Number))
      expect(cells.every((cell, i) => typeof cell === 'number' || texts[i].length > 19 || /e/.test(texts[i]))).toBe(true)
    }),
    { numRuns: 200 },
  )
})

it('finds the same cells however the bytes arrive', () => {
  const text = 'a,"b, ""c""\nd",\n\n 1 , 2.50,x y \r\n,,\n"3",4e2,"two\n\nlines"\n5,6,grün'
  const whole = ['a', 'b, "c"\nd', '', 1, 2.5, 'x y', 3, 400, 'two\n\nlines', 5, 6, 'grün']
  for (const pieceBytes of [text.length + 9, 1, 2, 3, 7, 16]) expect(cellsOf(text, [0, 0, 0], pieceBytes)).toEqual(whole)
})

it('finds empty cells at any position, next to numbers of any length', async () => {
  const cell = fc.oneof(fc.constant(''), fc.integer().map(String), fc.constantFrom('-1.25', 'x', '12345678901234567'))
  const rows = fc.array(fc.tuple(cell, cell, cell, cell), { minLength: 1, maxLength: 8 })
  await fc.assert(
    fc.property(rows, fc.array(fc.constantFrom(0, 1), { minLength: 4, maxLength: 4 }), (texts, kinds) => {
      // Rows without any value are left out.
      const kept = texts.filter((row) => row.some((text) => text !== ''))
      expect(cellsOf(texts.map((row) => row.join(',')).join('\n'), kinds).map(String)).toEqual(
        kept.flat().map((text, i) => (kinds[i % 4] === 0 && text !== '' && text !== 'x' ? String(Number(text)) : text)),
      )
    }),
    { numRuns: 300 },
  )
})

it('reads repeated texts like new ones, and short numbers like Number, in any order of columns', async () => {
  const words = ['a', 'ab', ' a', 'a ', '"a"', '" a"', 'eight by', 'nine byte', 'nine bytf', 'fifteen bytes..', 'sixteen bytes...']
  const digits = fc.string({ unit: fc.constantFrom(...'0123456789.-'), minLength: 1, maxLength: 17 })
  const rows = fc.array(fc.array(fc.oneof(fc.constantFrom(...words), digits), { minLength: 6, maxLength: 6 }), { maxLength: 30 })
  await fc.assert(
    fc.property(
      rows,
      fc.array(fc.constantFrom(0, 1, 2), { minLength: 6, maxLength: 6 }),
      fc.integer({ min: 5, max: 400 }),
      (texts, kinds, pieceBytes) => {
        const expected = texts.flat().map((text, i) => {
          if (kinds[i % 6] === 0 && !Number.isNaN(Number(text))) return Number(text)
          return kinds[i % 6] === 2 ? '' : text.trim().replaceAll('"', '')
        })
        expect(cellsOf(texts.map((row) => row.join(',')).join('\n'), kinds, pieceBytes)).toEqual(expected)
      },
    ),
    { numRuns: 200 },
  )
})
