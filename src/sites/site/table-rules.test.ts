import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parquetWriteFile } from 'hyparquet-writer'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { upTo } from '../../base/up-to.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import type { Selection } from '../shared/selection.ts'
import { summarise } from '../shared/summary.ts'
import { describeAtSite } from './describe-at-site.ts'
import { OwnTable } from './own-table.ts'
import { usualReading } from './read-table.ts'
import { readRules, rulesPath } from './rules.ts'
import { selectRows } from './select-rows.ts'
import { usualSplit } from './split-rule.ts'
import { convertedCsv } from './table-csv.ts'
import type { Task } from './task.ts'
import { usualColumns, usualPerson } from './usual-columns.ts'

const dir = tempFolder('table-rules')
type Row = Record<string, string | number>

/** The task of a site that offers these rows. */
async function siteWith(rows: readonly Row[], given: object = {}, more: object = {}): Promise<Task> {
  const [file, columns] = [join(dir, 'rows.csv'), Object.keys(rows[0]!)]
  writeFileSync(file, `${[columns, ...rows.map(Object.values)].join('\n')}\n`)
  writeFileSync(rulesPath(dir), JSON.stringify({ tables: { t: { file, columns, ...given } }, ...more }))
  const rules = readRules(dir)
  const attempt = { secretFor: (_: string): Uint8Array => new Uint8Array(32) }
  return { dir, name: 'north', rules, attempt, table: await OwnTable.open(rules.tables['t']!) } as Task
}

const selection: Selection = { table: 't', columns: [], heldOut: 3, leastCount: 10 }
const described = (site: Task, more = {}) => describeAtSite({ task: 'describe', table: 't', isPrivate: false, ...more }, site)

it('guesses the types of Parquet, unless the rules keep its texts', async () => {
  const [file, doses] = [join(dir, 'rows.parquet'), ['1.5', '2', 'NA']]
  parquetWriteFile({ filename: file, columnData: [{ name: 'dose', data: doses }] })
  const rows = doses.map((dose) => ({ dose }))
  expect((await siteWith(rows, { file })).table.ids).toEqual((await siteWith(rows)).table.ids)
  expect((await siteWith(rows, { file, read: usualReading })).table.column('dose').words).toEqual(doses)
})

it.each([undefined, usualReading])('reads dates by fixed rules with %o', async (read) => {
  const rowsWith = (...births: string[]) => births.map((born, at) => ({ born, month: `Jan-${98 + at}`, dose: 0.5 }))
  const [short, long] = [rowsWith('6/15/68', '6/15/80'), rowsWith('2068-06-15', '1980-06-15')]
  const { table } = await siteWith(short, { read })
  expect(table.ids).toEqual((await siteWith(long)).table.ids)
  expect(table.columns).toMatchObject([{ date: 'month' }, { words: ['Jan-98', 'Jan-99'] }, {}])
  expect(table.warnings).toEqual([expect.stringContaining('born has dates in 2068; if you mean 1968')])
  // Stored rules may have `olderDates`.
  for (const months of [{ findsMonths: true }, { olderDates: false }])
    expect((await siteWith(long, { read: { ...read, ...months } })).table.column('month').date).toBe('year')
  expect((await siteWith(short, { read: { ...read, olderDates: true } })).table.ids).toEqual(table.ids)
  await expect(siteWith(short, { read: { ...read, firstYear: 1930 } })).rejects.toThrow('born may need another century')
})

it('reads a new table as a fit does, and keeps the reading of stored rules', async () => {
  const rows = upTo(40).map((row) => ({ weight: `${50 + row}kg`, cost: row }))
  const withTotal = [...rows, { weight: '2780kg', cost: 780 }]
  const site = await siteWith(withTotal, { read: usualReading })
  expect([site.table.ids.length, described(site).columns[0]]).toEqual([40, { name: 'weight', unit: 'kg', isEmpty: false }])
  expect((await siteWith(withTotal)).table.column('weight').words).toHaveLength(41)
})

describe('the rule split', () => {
  const rows = upTo(300).map((row) => ({ day: 19_000 + row, dose: Math.sin(row * row), pulse: Math.cos(row * row), ill: row % 2 }))
  const heldOut = async (all: readonly Row[]) => {
    const { table } = await siteWith(all)
    const site = await siteWith(
      all,
      usualSplit(table.columns, () => {}),
    )
    return Array.from(selectRows(selection, site).test)
  }

  it('holds out the latest rows of an ordered table', async () => {
    expect(await heldOut(rows)).toEqual(upTo(300).slice(210))
  })

  it('keeps copies together', async () => {
    const once = rows.map(({ day: _, ...row }) => row)
    const test = await heldOut([...once, ...once])
    expect(2 * new Set(test.map((row) => row % 300)).size).toBe(test.length)
  })
})

describe('the dictionary', () => {
  const rows = [
    { DAYS: 730, sex: '1.0', ill: 'Ja', dose: 0.1 },
    { DAYS: -9, sex: '2.0', ill: 'NEIN', dose: 5 },
  ]

  it.each(['DAYS', 'age', 'Age'])('converts names, words and units, with the name %s in the rules', async (name) => {
    const words = { [name]: { '-9': null }, sex: { 1: 'male', 2: 'female' }, ill: { ja: 1, nein: 0 }, dose: { 0.1: 5, 5: '2' } }
    const scale = { [name]: 1 / 365, dose: { factor: 2, offset: 1 } }
    const { table, rules } = await siteWith(rows, {
      columns: [name, 'dose'],
      rename: { DAYS: 'age' },
      words,
      scale,
      ranges: { [name]: [0, 9] },
    })
    expect(table.columns).toMatchObject([
      { name: 'age', values: Float64Array.of(2, Number.NaN), range: [0, 9] },
      { values: Float64Array.of(11, 5) },
    ])
    expect(await convertedCsv(rules.tables['t']!, undefined, () => {})).toBe('age,sex,ill,dose\n2,male,1,11\n,female,0,5\n')
  })

  it.each([
    [{ rename: { age: 'DAYS' } }, "rename names the column 'age', but the file has none"],
    [{ rename: { DAYS: 'sex' } }, 'two columns have the name sex'],
    [{ rename: { DAYS: 'age' }, scale: { DAYS: 2, age: 3 } }, 'scale has two entries'],
    [{ person: 'dos' }, 'did you mean dose?'],
    [{ scale: { ill: 2 } }, 'the column ill has text'],
    [{ scale: { DAYS: '1/365' } }, 'write it like "scale": {'],
    [{ words: { sex: ['male', 'female'] } }, 'write it like "words": {'],
    [{ words: { ill: { ja: 1 } } }, "no number for 'NEIN'"],
    [{ query: 'select 1' }, 'query applies only to a database'],
    [{ file: '-' }, 'file is not valid'],
  ])('refuses %j', async (rules, message) => {
    await expect(siteWith(rows, rules)).rejects.toThrow(message)
  })

  it('warns of rules without an effect', async () => {
    const { table } = await siteWith(rows, { words: { sex: { male: 1 }, ill: { None: 'no' } }, ranges: { doze: [0, 1] } })
    expect(table.warnings.join()).toMatch(/ranges names the column 'doze'.*changes nothing in sex.*cannot replace 'None'/)
  })

  it('is a part of the hash of a checkpoint', async () => {
    const hashed = new Set<string>()
    for (const rules of [
      {},
      { scale: { dose: 2 } },
      { words: { sex: { 1: 0 } } },
      { rename: { sex: 'dose', dose: 'sex' } },
      { person: 'sex' },
    ])
      hashed.add((await siteWith(rows, rules)).table.contents(Int32Array.of(0, 1)).join())
    expect(hashed.size).toBe(5)
  })
})

/** Twelve visits of each patient. Only the first patient has the town Aach, and a dose. */
const visits = (patients: number): Row[] =>
  upTo(12 * patients).map((row) => {
    const at = row % patients
    return { patient: `P${at}`, town: at ? 'Bonn' : 'Aach', age: 20 + (at % 60), pulse: row % 47, dose: at ? '' : 7 }
  })

describe('persons', () => {
  const rules = { person: 'patient' }

  it('never leave, and neither do the words and the means of a few of them', async () => {
    const site = await siteWith(visits(100), rules)
    expect(JSON.stringify(described(site, { target: 'patient' }))).not.toMatch(/patient|P1|Aach/)
    expect(() => site.table.textsOf('Patient', Int32Array.of(0))).toThrow('do not offer')
    const request = { ...selection, task: 'summarise' as const, columns: [{ name: 'dose' }], rows: 1200, hasQuantiles: false }
    const terms = [...summarise(request, site.table.rowsOf(request, Int32Array.from(upTo(1200))), site.table.persons)]
    expect(terms.map(([first]) => first)).toEqual([12, 1, 0, 0])
  })

  it.each([undefined, 1])('are held out as a whole, with the epsilon %s', async (epsilon) => {
    const { test } = selectRows({ ...selection, epsilon }, await siteWith(visits(100), rules))
    expect(12 * new Set(test.map((row) => row % 100)).size).toBe(test.length)
  })

  it('count for leastRows and leastCount', async () => {
    const [few, allowed] = [await siteWith(visits(15), rules), await siteWith(visits(15), rules, { leastRows: 15 })]
    expect(() => selectRows(selection, few)).toThrow('fewer than 100 usable persons')
    expect(() => selectRows(selection, allowed)).toThrow('fewer than 10 persons')
  })

  it('are told apart by long numbers', async () => {
    const rows = upTo(200).map((row) => ({ patient: 9_434_765_000 + (row % 150), age: row % 50 }))
    expect((await siteWith(rows, rules)).table.countPersons(upTo(200))).toBe(150)
  })

  it.each([
    ['patient', 100, { person: 'patient' }],
    ['patient', 10, {}],
    ['Kranker', 100, {}],
  ])('are not offered in the column %s, if they are %i', (name, patients, rule) => {
    const table = tableOf(visits(patients).map(({ patient, ...row }) => ({ [name]: patient, ...row })))
    const notes: string[] = []
    expect(usualColumns(table, () => {})).toEqual(['town', 'age', 'pulse', 'dose'])
    expect(usualPerson(table, [upTo(table.rows)], 100, (text) => notes.push(text))).toEqual(rule)
    expect(notes.join()).toContain(name)
  })
})

it('does not describe ignored columns', async () => {
  const site = await siteWith(visits(10))
  for (const more of [{ ignore: ['patient'] }, { only: ['age'] }]) expect(JSON.stringify(described(site, more))).not.toMatch(/patient|P1/)
  expect(described(await siteWith(visits(10), { ranges: { age: [0, 9] } }), { only: ['age'], isPrivate: true }).columns).toHaveLength(1)
})

describe('held-out rows', () => {
  const rows = upTo(300).map((row) => ({ weight: 50 + row / 8, age: row % 61, sex: row % 2 }))
  const columns = ['weight', 'age', 'sex']
  const exported = (some: readonly Row[], day: number): Row[] => some.map((row, at) => ({ ...row, line: at, day: `2026-01-0${day}` }))
  const again = exported([{ weight: 1, age: 1, sex: 1 }, ...rows.toReversed()], 2)

  async function heldOut(table: string, some: readonly Row[], offered: string[]): Promise<Set<unknown>> {
    const { test } = selectRows({ ...selection, table }, await siteWith(some, { columns: offered }))
    return new Set(Array.from(test, (row) => some[row]!['weight']).filter((weight) => weight !== 1))
  }

  it.each([
    ['a time stamp and a running number', again, columns, columns],
    ['offered stamps', again, [...columns, 'line', 'day'], [...columns, 'line', 'day']],
    ['other offered columns', again, ['weight'], ['age', 'sex']],
    ['a new and a lost column', again.map(({ sex: _, ...row }) => ({ ...row, ward: 3 })), columns, ['weight', 'ward']],
  ])('stay the same despite %s', async (table, later, before, after) => {
    expect(await heldOut(table, exported(rows, 1), before)).toEqual(await heldOut(table, later, after))
  })

  it('stay the same after an incomplete export', async () => {
    const first = await heldOut('cut', exported(rows, 1), columns)
    await heldOut('cut', exported(rows.slice(0, 120), 3), columns)
    expect(await heldOut('cut', again, columns)).toEqual(first)
  })

  it('are at first those of version 0.4.0', async () => {
    const site = await siteWith(rows, { file: 'examples/customers.csv', columns: ['age'] })
    expect([...selectRows({ ...selection, table: 'old' }, site).test.subarray(0, 10)]).toEqual([0, 2, 3, 5, 7, 12, 15, 17, 26, 29])
  })
})
