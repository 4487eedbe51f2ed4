import { expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { pooledQuantiles } from './pooled-quantiles.ts'

/** The ranges of one column whose parts are at several sites. */
function rangesOf(parts: readonly (readonly number[])[], leastCount: number, persons?: Uint32Array) {
  const sites = parts.map((part) => pooledQuantiles(Float32Array.from(part), { width: 1, rows: parts.flat().length, leastCount, persons }))
  for (;;) {
    const steps = sites.map((site) => site.next())
    if (steps[0].done) return steps[0].value[0]
    const terms = steps.map(({ value }) => value as Int32Array)
    const total = terms[0].map((_, at) => terms.reduce((sum, term) => sum + term[at], 0))
    for (const term of terms) term.set(total)
  }
}

it('finds every value and its count, if a single row may be described', async () => {
  const part = fc.array(fc.oneof(fc.float({ noDefaultInfinity: true }), fc.constantFrom(0, 1, -1, Number.NaN)), { maxLength: 30 })
  await fc.assert(
    fc.property(part, part, (a, b) => {
      const found = rangesOf([a, b], 1).flatMap(({ value, count }) => Array(count).fill(value + 0))
      const known = [...a, ...b].filter((value) => !Number.isNaN(value)).map((value) => value + 0)
      expect(found).toEqual(known.sort((x, y) => x - y))
    }),
    { seed: 1 },
  )
})

it('gives a rare value only roughly', () => {
  const [usual, rare] = rangesOf([Array(20).fill(1.5), [1234.5]], 10)
  expect([usual, rare]).toEqual([
    { value: 1.5, count: 20 },
    { value: 2, count: 1 },
  ])
})

it('gives the value of one person only roughly, however many rows have it', () => {
  expect(rangesOf([Array(20).fill(1234.5)], 10, new Uint32Array(20))).toEqual([{ value: 2, count: 20 }])
})
