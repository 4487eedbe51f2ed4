import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { columnsOfLines } from './json-columns.ts'

const cell = fc.oneof(
  fc.double({ min: -1e14, max: 1e14, noNaN: true }),
  fc.integer().map((digits) => digits / 1000),
  fc.string({ unit: 'binary' }),
  fc.constantFrom(null, true, false, 'ends in \\', 'say "a":1,"b":2} now'),
)

it('gives the values of JSON.parse, with and without spaces', async () => {
  const property = fc.property(fc.array(fc.tuple(cell, cell), { minLength: 1 }), fc.constantFrom('', ' '), (rows, gap) => {
    const lines = rows.map(([a, b]) => `{"a":${gap}${JSON.stringify(a)},${gap}"b \\"c\\"":${gap}${JSON.stringify(b)}}`)
    const keys = ['a', 'b "c"']
    expect(columnsOfLines(lines, keys)!.map((values) => [...values])).toEqual(keys.map((key) => lines.map((line) => JSON.parse(line)[key])))
  })
  await fc.assert(property)
})

it.each([
  '01',
  '1.',
  '.5',
  '-',
  '1.2.3',
  '1e',
  '+1',
  'nul',
  'NaN',
  '"open',
  '"a\tb"',
  '[1]',
  '{"b":1}',
  '1,"b":2',
  '1}',
  '9007199254740993',
  '',
])('leaves a line with the value %s to the general parser', (value) => {
  expect(columnsOfLines(['{"a":1}', `{"a":${value}}`], ['a'])).toBeUndefined()
})
