import { expect, it } from 'vitest'
import { fromArrays } from '../../data/index.ts'
import { summarise } from './summary.ts'

/** The pooled mean of one column. Each list has the values of a site, and the coordinator has none. */
function pooledMean(...sites: number[][]): number {
  const request = { columns: [{ name: 'debt' }], rows: sites.flat().length, leastCount: 5 } as never
  const tables = sites.map((values) => fromArrays({ features: Float64Array.from(values), shape: [values.length, 1] }))
  const parties = [undefined, ...tables].map((own) => summarise(request, own))
  for (;;) {
    const steps = parties.map((party) => party.next())
    if (steps[0]!.done) return steps[0]!.value[0]!.mean
    const terms = steps.map(({ value }) => value as Float64Array)
    const totals = Array.from(terms[0]!, (_, at) => terms.reduce((sum, term) => sum + term[at]!, 0))
    for (const term of terms) term.set(totals)
  }
}

const many = (value: number, count = 200) => Array<number>(count).fill(value)

it.each([
  ['one debt among zeros', [many(0), many(0), [8734.25, ...many(0)]]],
  ['four values beside the usual one', [many(7), [1, 2, ...many(7)], [3, 4, ...many(7)]]],
  ['one value beside two usual ones', [many(0), many(100), [8734.25, ...many(0), ...many(100)]]],
  ['the only value of a site', [many(0), many(0), [8734.25, ...many(Number.NaN)]]],
])('sums nothing for %s', (_, sites) => {
  expect(pooledMean(...sites)).toBe(0)
})

it('sums a column in which enough persons differ, or none', () => {
  expect(pooledMean([6, 6, ...many(0, 8)], [6, 6, 6, ...many(0, 7)], many(0, 10))).toBeCloseTo(1)
  expect(pooledMean(many(1), many(2), many(3))).toBeCloseTo(2)
})
