import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { matchedTable } from './matched-table.ts'
import { type ColumnInfo, matchColumns, type Table, type TableRows, tableOf } from './table.ts'

const columns: readonly ColumnInfo[] = [
  { name: 'x0', missing: ['-999', 'unknown'] },
  { name: 'x1', words: ['1', 'NA', 'cook', 'e\u0301', 'true', '\u00e9'], missing: ['none'] },
  { name: 'x2', date: 'year' },
]
const cells = [3.5, -0, -999, Infinity, Number.NaN, null, undefined, '', '?', 'NA', 'none', 'unknown', '7', 'cook', 'pilot', 'e\u0301']
const moreCells = [true, 1, '2020-01-02', new Date(0), new Date(Number.NaN)]

/** The needed columns with their categories and values, or the error. */
function outcome(match: () => Table, needed: ReadonlySet<number> | undefined): unknown {
  try {
    const { name, rows, isNamed, dtype, columns: found, read } = match()
    const own = [...found.entries()].filter(([at]) => needed?.has(at) !== false)
    return [name, rows, isNamed, dtype, own.map(([at, column]) => [column, [...read(at, 0, rows)], [...read(at, 1, rows)]])]
  } catch (error) {
    return String(error)
  }
}

test.each([
  { isNamed: true, needed: undefined },
  { isNamed: false, needed: undefined },
  { isNamed: true, needed: new Set([1]) },
  { isNamed: false, needed: new Set([0, 1]) },
])('rows are read as by matchColumns: %o', ({ isNamed, needed }) => {
  const usual = { x2: 18_000, x1: 'cook', x0: 1 }
  const changed = ['x0', 'x1', 'x2', 'extra'].flatMap((name) => [...cells, ...moreCells].map((cell) => ({ ...usual, [name]: cell })))
  const objects = [...changed, { x0: 1, x1: 'cook' }, { x1: 'cook' }, { a: 1, b: 'cook', c: 2 }, Object.create(usual) as object]
  const lists = [...changed.map(({ x0, x1, x2 }) => [x0, x1, x2]), [1, 'cook'], [1, 'cook', 2, 3]]
  const all = [
    ...objects.flatMap((row) => [[row], [usual, row]]),
    ...lists.flatMap((row) => [[row], [[1, 'NA', 2], row]]),
    ...[[], [null], ['cook'], [usual, [1, 'cook', 2]], usual, undefined],
  ] as TableRows[]
  const like = { columns, isNamed }
  for (const rows of all) {
    const expected = outcome(() => matchColumns(tableOf(rows), like, needed), needed)
    expect(outcome(() => matchedTable(rows, like, needed), needed)).toEqual(expected)
  }
})

function valuesOf(column: ColumnInfo, given: readonly unknown[]): number[] {
  const rows = given.map((cell) => ({ [column.name]: cell }))
  return [...matchedTable(rows, { columns: [column], isNamed: true }).read(0, 0, rows.length)]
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
