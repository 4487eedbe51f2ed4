import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { word } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { copiedRows } from '../disk/blocks.ts'
import { lazyOf } from '../disk/lazy-tensor.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { makeDataset } from '../make-dataset.ts'
import { classCounts } from './class-counts.ts'
import { drawRows } from './draw-rows.ts'
import { groupRows, lastRows } from './held-out-rows.ts'
import { selectRows } from './select-rows.ts'
import { labelledRows } from './unlabelled.ts'
import { columnOf } from './views.ts'
import { withoutColumn } from './without-column.ts'

beforeEach(() => void vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0'))
afterEach(() => vi.unstubAllEnvs())

const rows = upTo(4000)
/** The second split has no labels, and the last class is only in the last rows. */
const labelOf = (row: number): number => ((row >= 1000 && row < 2100) || row % 11 === 0 ? -1 : row > 3990 ? 2 : row % 2)
const groupOf = (row: number): number => (row % 100 === 0 ? Number.NaN : row % 37)
const valuesOf = (tensor: Tensor): number[] => [...copiedRows(tensor, { start: 0, end: tensor.shape[0] }).values]
const numbersOf = ({ features }: Dataset): number[] => valuesOf(columnOf(features, 0))

function largeTable(): Dataset {
  const [features, target] = [new RowWriter('float32'), new RowWriter('int32')]
  features.append(rows.flatMap((row) => [row, groupOf(row)]))
  target.append(rows.map(labelOf))
  return makeDataset({ name: 'rows', features: features.finish([2]), target: target.finish([]), classes: [...'abc'], missingValues: 40 })
}

function expectRows(part: Dataset, expected: readonly number[]): void {
  expect(lazyOf(part.features)?.recipe?.kind).toBe('view')
  expect(numbersOf(part).join()).toBe(expected.join())
  expect(valuesOf(part.target!).join()).toBe(expected.map(labelOf).join())
  expect(classCounts(part).sizes).toEqual([0, 1, 2].map((label) => expected.filter((row) => labelOf(row) === label).length))
  expect(withoutColumn(part, 0).missingValues ?? 0).toBe(expected.filter((row) => row % 100 === 0).length)
}

it('draws the smallest keys of each class, even if the first window misses', async () => {
  const table = largeTable()
  const property = fc.property(fc.nat(), fc.nat(10), fc.constantFrom(0.1, 4.5), (seed, tenths, deviations) => {
    const keys = rows.map((row) => word(seed, 10, row, 0))
    const byClass = [0, 1, 2].map((label) => rows.filter((row) => labelOf(row) === label).sort((a, b) => keys[a] - keys[b]))
    const strata = byClass.map(({ length }) => ({ rows: length, drawn: Math.floor((length * tenths) / 10) }))
    const drawn = new Set(byClass.flatMap((own, label) => own.slice(0, strata[label].drawn)))
    const partOf = selectRows(table, { ...drawRows(table, strata, seed, deviations), by: table.target })
    for (const part of ['passing', 'rest'] as const)
      expectRows(
        partOf(part),
        rows.filter((row) => drawn.has(row) === (part === 'passing')),
      )
  })
  await fc.assert(property, { numRuns: 8 })
})

it('finds the last labelled rows across a split without labels', () => {
  const table = largeTable()
  const last = labelledRows(selectRows(table, lastRows(table, 2000))('passing'))
  const expected = rows.filter((row) => labelOf(row) >= 0).slice(-2000)
  expectRows(last, expected)
  const few = copiedRows(last.features, Int32Array.of(1999, 3, 900)).values
  expect([few[0], few[2], few[4]]).toEqual([expected[1999], expected[3], expected[900]])
})

it('keeps groups whole across splits', () => {
  const table = largeTable()
  const partOf = selectRows(table, groupRows(table, columnOf(table.features, 1), 800, 1)!)
  const held = new Set(numbersOf(partOf('passing')).map(groupOf))
  expectRows(
    partOf('rest'),
    rows.filter((row) => !held.has(groupOf(row))),
  )
  expect(Math.abs(partOf('passing').rows - 800)).toBeLessThan(55)
})
