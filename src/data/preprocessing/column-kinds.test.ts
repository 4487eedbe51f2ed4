import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { columnKinds } from './column-kinds.ts'
import { type Cell, type ColumnInfo, tableOf } from './table.ts'

function kindOf(name: string, cell: (row: number) => Cell, declared?: ColumnInfo['declared'], rows = 1000): string {
  const table = tableOf(Array.from({ length: rows }, (_, row) => ({ [name]: cell(row), other: 1 })))
  return columnKinds({ ...table, columns: [{ ...table.columns[0], ...(declared && { declared }) }, table.columns[1]] })[0].kind
}
const word = (i: number): string => [...String(i)].map((digit) => 'aeioulmnrs'[Number(digit)]).join('')

test.each<[string, string, (row: number) => Cell]>([
  ['late comments', 'text', (i) => (i < 700 ? 'no comment' : `the ${word(i)} was broken`)],
  ['short repeats', 'text', (i) => `very good ${word(i % 80)}`],
  ['Chinese', 'text', (i) => `这个产品非常好${String.fromCodePoint(0x4e00 + i)}`],
  ['answers', 'category', (i) => `I agree with ${word(i % 5)}`],
  ['guest', 'id', (i) => `guest${i % 997}`],
  ['refund', 'many categories', (i) => (i % 2 ? null : `R-${i}`)],
  ['gaps', 'id', (i) => (i % 99 === 0 ? null : `T-${i}`)],
  ['hash', 'id', (i) => createHash('md5').update(String(i)).digest('hex')],
  ['order_id', 'id', (i) => 37 * (i % 997)],
  ['person', 'many categories', (i) => `Anna ${word(i)}`],
  ['article', 'many categories', (i) => `${['red', 'blue', 'green'][i % 3]}-${i}`],
  ['shop', 'many categories', (i) => `S${i % 300}`],
  ['postcode', 'many categories', (i) => `0${1000 + i}`],
  ['zip', 'code', (i) => 10_000 + i],
  ['store_id', 'code', (i) => i % 40],
  ['age', 'number', (i) => i % 40],
])('the column %s has the kind %s', (name, kind, cell) => {
  expect(kindOf(name, cell)).toBe(kind)
})

test('a declared type overrides every guess', () => {
  expect(kindOf('temperature', (i) => i, 'numeric', 100)).toBe('number')
  expect(kindOf('zip', (i) => i % 70, 'numeric')).toBe('number')
  expect(kindOf('guest', (i) => `guest${i}`, 'categorical')).toBe('many categories')
  expect(kindOf('mood', (i) => word(i % 3), 'text')).toBe('text')
})

test('a long table is judged up to its last rows', () => {
  expect(kindOf('comment', (i) => (i < 35_000 ? 'none' : `the ${word(i)} was broken`), undefined, 36_000)).toBe('text')
})
