import { describe, expect, it } from 'vitest'
import { rng } from '../../../base/rng.ts'
import { sumOf } from '../../../base/sums.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Column } from '../../../data/preprocessing/table.ts'
import type { Summed } from '../../shared/fixed-point.ts'
import type { Sum } from '../site-attempt.ts'
import { compareColumns } from './compare-columns.ts'

type Row = Record<'age' | 'weight' | 'sex' | 'gain' | 'ill', number>
type Change = (row: Row, at: number) => Partial<Row>

/** The sites differ honestly in their ages, and so in their classes. Most gains are 0. */
function patients(site: number, rows: number, change?: Change): Row[] {
  const { normal, uniform } = rng(3, site)
  return upTo(rows).map((at) => {
    const [age, weight, sex] = [42 + 7 * site + 9 * normal(), 75 + 12 * normal(), Number(uniform() < 0.5)]
    const ill = Number((age - 55) / 12 + (weight - 75) / 12 + 1.5 * (sex - 0.5) + normal() > 0)
    const row = { age, weight, sex, ill, gain: uniform() < 0.8 ? 0 : 5000 + 500 * normal() }
    return { ...row, ...change?.(row, at) }
  })
}

function compareAt(rows: readonly Row[], sum: Sum): ReturnType<typeof compareColumns> {
  const column = (name: keyof Row): Column => ({ name, values: Float64Array.from(rows, (row) => row[name]) })
  const columns = (['age', 'weight', 'sex', 'gain'] as const).map(column)
  return compareColumns(columns, { ...column('ill'), words: ['0', '1', '2'] }, { sum, leastCount: 10 })
}

/** @returns the differences of each site, as one text */
async function compare(sites: readonly Row[][]): Promise<string[]> {
  const waiting: { term: Summed; resolve(total: Summed): void }[] = []
  const sum: Sum = (term) =>
    new Promise((resolve) => {
      if (waiting.push({ term, resolve }) < sites.length) return
      const total = term.map((_, at) => sumOf(waiting.map((each) => each.term[at]!)))
      for (const each of waiting.splice(0)) each.resolve(total)
    })
  const found = await Promise.all(sites.map((rows) => compareAt(rows, sum)))
  return found.map((own) => own.flatMap((each) => (each ? `${each.column} ${each.kind}` : [])).join())
}

describe.each<[string, Change, string]>([
  ['no fault', () => ({}), ''],
  ['an empty column', () => ({ weight: Number.NaN }), ''],
  ['only women', () => ({ sex: 0 }), ''],
  ['one extreme value', (_, at) => (at === 0 ? { weight: 1e6 } : {}), ''],
  ['ages in days', ({ age }) => ({ age: 365 * age }), 'age unit'],
  ['pounds', ({ weight }) => ({ weight: 2.2 * weight }), 'weight unit'],
  ['thousands', ({ gain }) => ({ gain: gain / 1000 }), 'gain unit'],
  ['0 for missing', (_, at) => (at % 5 === 0 ? { weight: 0 } : {}), 'weight marker'],
  ['-9 for missing', (_, at) => (at % 5 === 0 ? { sex: -9 } : {}), 'sex marker'],
  ['classes from 1', ({ ill }) => ({ ill: ill + 1 }), 'ill codes'],
  ['codes from 1', ({ sex }) => ({ sex: sex + 1 }), 'sex codes'],
  ['reversed classes', ({ ill }) => ({ ill: 1 - ill }), 'ill reversed'],
  ['a reversed column', ({ sex }) => ({ sex: 1 - sex }), 'sex effect'],
])('a site with %s', (_, change, expected) => {
  it.each([
    ['the largest of three', [3000, 200, 200], [0]],
    ['the smallest of four', [900, 900, 200, 900], [2]],
    ['one of two among five', [300, 300, 300, 300, 300], [1, 2]],
  ])('is told apart if it is %s', async (__, sizes, odd) => {
    const sites = sizes.map((rows, site) => patients(site, rows, odd.includes(site) ? change : undefined))
    expect(await compare(sites)).toEqual(sites.map((___, site) => (odd.includes(site) ? expected : '')))
  })
})

it('warns all sites if there is no majority', async () => {
  const sites = upTo(4).map((site) => patients(site, 300, ({ weight }) => ({ weight: site < 2 ? weight : 2.2 * weight })))
  expect(await compare(sites)).toEqual(sites.map(() => 'weight unit'))
})

it('casts no vote about fewer than leastCount rows', async () => {
  const left: number[] = []
  await compareAt(patients(1, 9), (term) => {
    left.push(...term)
    return Promise.resolve(term)
  })
  expect(new Set(left)).toEqual(new Set([0]))
})

it('does not blame a site that shares some columns only with the odd one', async () => {
  const sites = [patients(1, 300, ({ sex }) => ({ sex: 1 - sex })), patients(2, 300), patients(3, 300, () => ({ sex: Number.NaN }))]
  expect((await compare(sites))[1]).toBe('')
})

it('does not blame honest sites that differ a little from each other', async () => {
  const sites = [0.8, 0.25, 1, 1].map((factor, site) => patients(site, 300, ({ weight }) => ({ weight: factor * weight })))
  expect(await compare(sites)).toEqual(['', 'weight unit', '', ''])
})
