/** Sequences of ordinary jobs. The test knows who is in each row, so it can tell exactly what two results reveal. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { OwnTable } from './own-table.ts'
import { assessRisks } from './risks.ts'
import { completeRules } from './rules.ts'

const root = tempFolder('risks')

function patient(id: number) {
  const { uniform } = rng(3, id)
  const [age, weight] = [20 + Math.floor(60 * uniform()), Math.round(5000 + 5000 * uniform()) / 100]
  return { id, age, weight, ill: uniform() < 0.3 ? 'yes' : 'no' }
}
type Patient = ReturnType<typeof patient>
const patients = (from: number, count: number): Patient[] => upTo(count).map((at) => patient(from + at))

const usual = {
  header: 'id,age,weight,ill,batch,line',
  columns: ['age', 'weight'],
  members: ['north', 'east', 'south', 'west'],
  table: 'patients',
  heldOut: 0,
  hasTarget: true,
  hasNewMembers: false,
  epsilon: undefined as number | undefined,
  person: undefined as string | undefined,
}

/** Each job exports the table anew, with another batch number and other line numbers. The owner accepts every risk. */
function newSite(secret = new Uint8Array(32)) {
  const dir = mkdtempSync(join(root, 'site-'))
  const accepted = new Set<string>()
  let batch = 0
  async function job(rows: readonly Patient[], options: Partial<typeof usual> = {}) {
    const { header, columns, members, heldOut, hasTarget, hasNewMembers, epsilon, person, table: name } = { ...usual, ...options }
    const file = join(dir, `${++batch}.csv`)
    writeFileSync(file, [header, ...rows.map((row, at) => [...Object.values(row), batch, 10_000 * batch + at])].join('\n'))
    const rules = completeRules({ tables: { own: { file, columns: [...columns, 'ill'], person } } })
    const table = await OwnTable.open(rules.tables.own!)
    const target = hasTarget ? { name: 'ill', classes: ['no', 'yes'] } : undefined
    const selection = { table: name, columns: columns.map((each) => ({ name: each })), target, heldOut, leastCount: 10, epsilon }
    const part = (isHeldOut: boolean) => Int32Array.from(upTo(rows.length).filter((at) => rows[at]!.id % 10 < heldOut === isHeldOut))
    const group = { members: members.map((each) => ({ name: each, key: each.padEnd(43, '_') })), hasNewMembers }
    const { risks, remember } = assessRisks(selection, { train: part(false), test: part(true) }, { dir, rules, table, secret, ...group })
    remember?.()
    const asked = risks.filter(({ id }) => !accepted.has(id))
    for (const { id } of asked) accepted.add(id)
    return asked.map(({ text }) => text).join('; ')
  }
  return { dir, job, accepted }
}

const first = patients(0, 400)
const oneMore = patients(0, 401)

describe('after a first job, the owner', () => {
  const columns = ['age', 'weight', 'batch', 'line']
  const healthy = patients(400, 300).filter(({ ill }) => ill === 'no')
  it.each([
    ['one more row', oneMore, {}, /in only 1 row,/],
    ['a row less', first.slice(1), {}, /in only 1 row,/],
    ['a repeated row', [...first, patient(0)], {}, /in only 1 row,/],
    ['a corrected cell', first.with(7, { ...patient(7), weight: 1 }), {}, /in only 1 row,/],
    ['a corrected class', first.with(7, { ...patient(7), ill: patient(7).ill === 'no' ? 'yes' : 'no' }), {}, /in only 1 row,/],
    ['99 more rows', patients(0, 499), {}, /in only 99 rows,/],
    ['one more row, a time stamp and a running number', oneMore, { columns }, /in only 1 row,/],
    ['one more row and no target', oneMore, { hasTarget: false }, /in only 1 row,/],
    ['one more row and new names', oneMore, { table: 'new', header: 'id,a,w,ill,b,l', columns: ['w', 'a'] }, /in only 1 row,/],
    ['one more row under a budget', oneMore, { epsilon: 1 }, /401 rows may differ from the 400/],
    [
      'many more rows, of which one is ill',
      [...first, ...healthy, { ...patient(999), ill: 'yes' }],
      {},
      /'yes' of ill differs .* 1 row in/,
    ],
    [
      '81 more rows, of which one is ill',
      [...first, ...healthy.slice(0, 80), { ...patient(999), ill: 'yes' }],
      {},
      /81 rows.*'yes'.* 1 row/,
    ],
    ['a site less', first, { members: usual.members.slice(1) }, /the sums of north$/],
    ['two more sites', first, { members: [...usual.members, 'a', 'b'] }, /the sums of a and b$/],
  ])('is asked about %s', async (_, rows, options, text) => {
    const { job } = newSite()
    expect(await job(first)).toBe('')
    expect(await job(rows, options)).toMatch(text)
  })

  it.each([
    ['the same rows in another order', first.toReversed(), {}],
    ['more columns', first, { columns }],
    ['held-out rows', first, { heldOut: 2 }],
    ['100 more rows', patients(0, 500), {}],
    ['all other rows', patients(400, 400), {}],
    ['three more sites', first, { members: [...usual.members, 'a', 'b', 'c'] }],
  ])('is not asked about %s', async (_, rows, options) => {
    const { job } = newSite()
    expect([await job(first), await job(rows, options)]).toEqual(['', ''])
  })
})

it('asks about a small class, and about two shares that differ in a few of its rows', async () => {
  const { job } = newSite()
  const rows = first.map((row) => ({ ...row, ill: row.id < 40 ? 'yes' : 'no' }))
  expect(await job(rows, { heldOut: 6 })).toBe('')
  expect(await job(rows, { heldOut: 7 })).toMatch(/^the class 'yes' of ill differs from an earlier request in only \d/)
  expect(await job(rows, { heldOut: 1 })).toBe("the class 'yes' of ill has only 4 held-out rows with a value in age")
  expect(await job(rows)).toBe('')
})

it('asks about a table that has two earlier ones and one more row', async () => {
  const { job } = newSite()
  expect([await job(first), await job(patients(400, 250))]).toEqual(['', ''])
  expect(await job(patients(0, 651))).toMatch(/in only 1 row,/)
})

it('asks about one more person with many rows', async () => {
  const { job } = newSite()
  await job(first, { person: 'id' })
  const visits = patients(400, 150).map((row) => ({ ...row, id: 400 }))
  expect(await job([...first, ...visits], { person: 'id' })).toMatch(/in only 1 person,/)
})

it('compares with the jobs of 0.4.0', async () => {
  const { dir, job } = newSite()
  mkdirSync(join(dir, 'rows'))
  writeFileSync(join(dir, 'rows', 'abc'), new Uint32Array(400))
  expect(await job(oneMore, { hasNewMembers: true })).toMatch(/401 rows may differ from the 400 .*; the members differ/)
})

it('gives a risk another id at each site', async () => {
  const sites = [1, 2].map((key) => newSite(new Uint8Array(32).fill(key)))
  for (const { job } of sites) for (const rows of [first, oneMore]) await job(rows)
  expect(new Set(sites.flatMap(({ accepted }) => [...accepted])).size).toBe(2)
})

it('asks whenever a job and any earlier one differ in a few rows or sites, and never about a repeated job', async () => {
  const amount = fc.constantFrom(0, 0, 0, 1, 3, 40, 120, 400)
  const step = fc.record({
    added: amount,
    removed: amount,
    heldOut: fc.constantFrom(0, 1, 2, 3, 7),
    columns: fc.subarray(['age', 'batch', 'line']).map((some) => ['weight', ...some]),
    members: fc.constantFrom(3, 3, 3, 4, 7).map((sites) => upTo(sites).map((at) => `site${at}`)),
  })
  const property = fc.property(fc.array(step, { minLength: 2, maxLength: 6 }), async (steps) => {
    const { job } = newSite()
    const history = new Map<string, Set<unknown>[]>()
    let [from, to] = [0, 250]
    for (const { added, removed, ...options } of steps) {
      to += added
      from = Math.min(from + removed, to - 150)
      const rows = patients(from, to - from)
      const sets: [kind: string, least: number, elements: unknown[]][] = [
        ['sites', 3, options.members],
        ['table', 100, rows.map(({ id }) => id)],
      ]
      for (const label of ['no', 'yes']) {
        const ids = rows.filter(({ ill }) => ill === label).map(({ id }) => id)
        const held = ids.filter((id) => id % 10 < options.heldOut)
        sets.push([label, 10, ids], [label, 10, ids.filter((id) => !held.includes(id))], [`held ${label}`, 10, held])
      }
      const reveals = sets.some(([kind, least, own]) => {
        const earlier = [new Set(), ...(history.get(kind) ?? [])]
        const closest = Math.min(...earlier.map((other) => own.length + other.size - 2 * own.filter((each) => other.has(each)).length))
        return closest > 0 && closest < least
      })
      for (const [kind, , own] of sets) history.set(kind, [...(history.get(kind) ?? []), new Set(own)])
      const question = await job(rows, options)
      if (reveals) expect(question).not.toBe('')
      // A batch or line number has new values in each export.
      if (options.columns.every((name) => usual.columns.includes(name))) expect(await job(rows.toReversed(), options)).toBe('')
    }
  })
  await fc.assert(property, { numRuns: 40 })
})
