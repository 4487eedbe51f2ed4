import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { fromRecords } from '../convert/from-records.ts'
import { textOfDays } from '../dates/day-count.ts'
import { readColumns } from '../preprocessing/read-columns.ts'
import { RowNotes } from '../preprocessing/row-notes.ts'
import { dateColumn } from './date-column.ts'
import { matchColumns, tableOf } from '../preprocessing/table.ts'
import { readFile } from './read-file.ts'

const home = tempFolder('date-column')
const read = (name: string, cells: readonly unknown[]) =>
  fromRecords(
    cells.map((cell) => ({ [name]: cell })),
    { target: 'none', detect: 'full' },
  )
const shown = (days: ArrayLike<number>) => Array.from(days, (each) => textOfDays(each, false))

test.each(['Mar-20', "Mar '20", 'MAR20', 'Mär-20', '2020 MAR', '03/2020', '3-2020', '2020/03', '2020M03', '2020-M03', '2020m3'])(
  '%s is a month',
  (text) => expect(shown(read('month', [text]).features.values)).toEqual(['2020-03-01']),
)

test.each(['Jan-01 Jan-02 Jan-03', 'Jan-07 Feb-11 Mar-31', '2011/12 2012/13', '12/2020 13/2020'])('%s stay texts', (texts) => {
  expect(read('x', texts.split(' ')).dates).toBeUndefined()
})

test('months can be the names of columns', async () => {
  writeFileSync(join(home, 'wide.csv'), 'shop,Jan-20,Feb-20\na,1,2\nb,3,4\n')
  expect((await readFile(join(home, 'wide.csv'))).featureNames).toEqual(['shop', 'Jan-20'])
})

test.each([
  ['month 1930', '1935-06-15'],
  ['month', '2035-06-15'],
] as const)('a model with the rules %s keeps its century', (date, expected) => {
  for (const name of ['joined', 'born']) {
    const like = { columns: [{ name, date }], isNamed: true }
    for (const text of ['6/15/35', '15-Jun-35'])
      expect(shown(readColumns([[text]], like, { dtype: 'float64', notes: new RowNotes() }).byColumn)).toEqual([expected])
    expect(shown(matchColumns(tableOf(read(name, ['6/15/35'])), like).read(0, 0, 1))).toEqual([expected])
    expect(shown(matchColumns(tableOf(read(name, ['2040-06-15'])), like).read(0, 0, 1))).toEqual(['2040-06-15'])
  }
})

test.each([
  ['x', [1_706_688_000, 1_706_688_000.5, 0], 'seconds since 1970'],
  ['createdAt', [964_982_703, 1_445_714_835], 'seconds since 1970'],
  ['x', [1_706_688_000_000_000], 'microseconds since 1970'],
  ['order_date', [45_320, 45_321.5], 'days of a spreadsheet'],
  ['salary', [45_320, 45_321], undefined],
  ['user_id', [1_706_688_000], undefined],
])('the numbers of %s, %j, may be %s', (name, cells, unit) => {
  const note = read(name, cells).assumed?.find(({ kind }) => kind === 'dates')
  expect(note?.text.match(/may be (.*?):/)?.[1]).toBe(unit)
})

test('findsMonths: false keeps only the short forms of months as text', () => {
  const isRead = (text: string): boolean => dateColumn([text], { findsMonths: false }).order !== undefined
  expect(['Jan-20', "Jan '20", 'März2020', '2020 Jan', '2020/01', '2020M01', '1/2020'].filter(isRead)).toEqual([])
  expect(['Jan 2020', 'Jan.2020', '2020-01', '15-Jan-20', '2020-Jan-15', '08:15'].every(isRead)).toBe(true)
})
