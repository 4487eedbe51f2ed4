import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../dataset.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { fingerprintOf, hasFingerprint } from '../fingerprint.ts'
import { requireFinite } from '../require-finite.ts'
import { asSampleWeight, scaledWeights, sumWeights } from '../rows/lazy-weights.ts'
import { columnOf, lazyView } from '../rows/views.ts'
import { countEntries } from './count-entries.ts'
import { datasetOf, keepWhenRead } from './tensor-facts.ts'

beforeEach(() => void vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0'))
afterEach(() => vi.unstubAllEnvs())

const values = upTo(8000).map((at) => at % 4)

function tableOf(given: readonly number[]): Dataset {
  const writer = new RowWriter('float32')
  writer.append(given)
  return datasetOf(writer.finish([2]))
}

it('gives a fingerprint that depends on the rows, and not on their splits', () => {
  const fingerprint = fingerprintOf(tableOf(values))
  expect(hasFingerprint(tableOf(values.with(7000, 9)), fingerprint)).toBe(false)
  const large = tableOf(values)
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '')
  expect(fingerprintOf(large)).toBe(fingerprint)
  expect(hasFingerprint(tableOf(values), fingerprint)).toBe(true)
  expect(hasFingerprint(large, tableOf(values).hash)).toBe(true)
})

it('names the first invalid value of all splits', () => {
  const table = tableOf(values.with(5001, Number.NaN).with(7000, Infinity))
  expect(() => requireFinite(table)).toThrow('NaN in row 2500, column 1')
  expect(() => requireFinite(table, { missing: true })).toThrow('Infinity in row 3500, column 0')
})

it('computes each row once during a fit, and frees the rows afterwards', () => {
  const raw = lazyOf(tableOf(values).features)!
  const read = vi.fn((start: number, end: number) => raw.read(start, end))
  const table = datasetOf(lazyView({ dtype: raw.dtype, shape: raw.shape, view: { kind: 'without zeros', scale: 1 } }, { ...raw, read }))
  {
    using _ = keepWhenRead([table.features])
    requireFinite(table)
    fingerprintOf(table)
    const ranges = [1100, 1200, 4000].map((end, at, ends) => ({ start: ends[at - 1] ?? 0, end }))
    expect(countEntries(table.features, ranges)).toEqual({ entries: [1650, 150, 4200], longestRow: 2 })
  }
  expect(read.mock.calls.reduce((sum, [start, end]) => sum + end - start, 0)).toBe(4000)
  expect(lazyOf(table.features)?.recipe?.kind).toBe('view')
})

it('sums lazy weights by range, and still gives single ones', () => {
  const weights = scaledWeights(asSampleWeight(columnOf(tableOf(values).features, 1)), 2)
  expect([...sumWeights(weights, { ends: [1500, 1500, 4000] }).parts]).toEqual([1500, 0, 2500])
  expect([weights.length, weights[3999]]).toEqual([4000, 1.5])
})
