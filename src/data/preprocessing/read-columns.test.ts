import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { matchedTable } from './column-block.ts'
import { type ColumnInfo, matchColumns, type Table, tableOf } from './table.ts'
import { checkedRows } from './read-columns.ts'

const columns: readonly ColumnInfo[] = [
  { name: 'x0', missing: ['-999', 'unknown'] },
  { name: 'x1', words: ['1', 'NA', 'cook', 'e\u0301', 'true', '\u00e9'], missing: ['none'] },
  { name: 'x2', date: 'year' },
]
const cells = [3.5, -0, -999, Number.NaN, null, undefined, '', '?', 'NA', 'none', 'unknown', '7', 'cook', 'pilot', 'e\u0301']
const moreCells = [true, 1, '2020-01-02', new Date(0), new Date(Number.NaN)]

/** The categories and values of each column. */
function outcome(match: () => Table): unknown {
  try {
    const { rows, columns: found, read } = match()
    return found.map((column, at) => [[...read(at, 0, rows)], [...read(at, 1, rows)], column])
  } catch (error) {
    return (error as Error).name
  }
}

const like = { columns, isNamed: true }
const usual = { x2: '2019-04-14', x1: 'cook', x0: 1 }

test.each(['x0', 'x1', 'x2'])('a cell of %s is read as in a dataset', (name) => {
  for (const cell of [...cells, ...moreCells]) {
    const rows = [{ ...usual, [name]: cell }]
    expect(
      outcome(() => matchedTable(checkedRows(rows, like), like)),
      String(cell),
    ).toEqual(outcome(() => matchColumns(tableOf(rows), like)))
  }
})

test('a block is plain data, with one column after the other', () => {
  const block = structuredClone(checkedRows([usual, { ...usual, x0: 2, x1: 'pilot' }], like))
  expect(block).toMatchObject({ rows: 2, byColumn: Float64Array.of(1, 2, 2, 6, 18_000, 18_000) })
  expect(matchedTable(block, like).columns[1].words!.at(-1)).toBe('pilot')
})

test('objects are matched by the order of their keys if the training columns had no names', () => {
  const unnamed = { columns, isNamed: false }
  const expected = checkedRows([[1, 'cook', usual.x2]], unnamed)
  expect([checkedRows([{ a: 1, b: 'cook', c: usual.x2 }], unnamed), checkedRows([usual], unnamed)]).toEqual([expected, expected])
})

function valuesOf(column: ColumnInfo, given: readonly unknown[]): number[] {
  const rows = given.map((cell) => ({ [column.name]: cell }))
  const one = { columns: [column], isNamed: true }
  return [...matchedTable(checkedRows(rows, one), one).read(0, 0, rows.length)]
}

test.each([
  [{ words: ['a', 'a ', 'b', ' c'] }, ['a ', ' a', ' b\t', 'c', ' NA', ' ', 'd'], [1, 0, 2, 3, NaN, NaN, 4]],
  [{ words: [] }, [' ?', 'a', 'a '], [0, 1, 2]],
  [{ words: ['false', 'true'] }, ['1', ' FALSE', 0], [1, 0, 0]],
  [{}, [' 2 ', ' NA ', ' ', 'true '], [2, NaN, NaN, 1]],
])('texts match %j exactly, or else without outer spaces', (column, given, expected) => {
  expect(valuesOf({ name: 'a', ...column }, given)).toEqual(expected)
})

test('a Date in a column of numbers gives a warning', async () => {
  // The warnings of earlier tests arrive first.
  await setImmediate()
  const warning = once(process, 'warning')
  expect(valuesOf({ name: 'shoeSize' }, [new Date('1970-01-03')])).toEqual([2])
  expect(String(await warning)).toContain('column shoeSize had numbers in training')
})
