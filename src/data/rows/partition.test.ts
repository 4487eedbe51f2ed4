import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { ConfigError } from '../../base/errors.ts'
import { dirichletShares } from './partition.ts'
import { partition, type PartitionOptions } from './partition.ts'

function labelled(rows: number, classes = 10): Parameters<typeof partition>[0] {
  const values = Int32Array.from({ length: rows }, (_, row) => (row * 7) % classes)
  // The second column has about 30 groups of different sizes.
  const features = Float32Array.from({ length: 2 * rows }, (_, i) => (i % 2 === 0 ? i : Math.floor(Math.sqrt(((i >> 1) * 13) % 1000))))
  return {
    name: 'x',
    rows,
    features: { dtype: 'float32', shape: [rows, 2], values: features },
    featureNames: ['reading', 'site'],
    target: { dtype: 'int32', shape: [rows], values },
    classes: Array.from({ length: classes }, String),
  }
}

const kinds: readonly PartitionOptions[] = [
  { kind: 'contiguous' },
  { kind: 'iid', seed: 3 },
  { kind: 'byLabel', shardsPerWorker: 2, seed: 3 },
  { kind: 'dirichlet', alpha: 0.3, minRows: 0, seed: 3 },
  { kind: 'byGroup', column: 'site', seed: 3 },
]

describe.each(kinds)('partition $kind', (options) => {
  it('assigns every row exactly once', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 40, max: 300 }), fc.integer({ min: 1, max: 20 }), (rows, workers) => {
        const { rows: parts } = partition(labelled(rows), workers, options)
        expect(parts).toHaveLength(workers)
        expect(parts.flatMap((part) => [...part]).sort((a, b) => a - b)).toEqual(Array.from({ length: rows }, (_, row) => row))
        for (const part of parts) expect([...part]).toEqual([...part].sort((a, b) => a - b))
      }),
    )
  })

  it('is deterministic, and different partitions have different hashes', () => {
    const first = partition(labelled(200), 4, options)
    expect(partition(labelled(200), 4, options)).toEqual(first)
    const other = partition(labelled(200), 5, options)
    expect(other.hash).not.toBe(first.hash)
    if (options.kind !== 'contiguous') expect(partition(labelled(200), 4, { ...options, seed: 4 }).hash).not.toBe(first.hash)
  })

  it('rejects more workers than rows', () => {
    expect(() => partition(labelled(4), 5, options)).toThrow(/rows cannot be assigned to 5 workers — expected 1 to 4/)
    expect(() => partition(labelled(4), 0, options)).toThrow(ConfigError)
  })
})

describe('partition', () => {
  it('byLabel gives each worker few classes', () => {
    const data = labelled(1000)
    const { rows } = partition(data, 10, { kind: 'byLabel', shardsPerWorker: 2 })
    for (const own of rows) expect(new Set(Array.from(own, (row) => data.target!.values[row])).size).toBeLessThanOrEqual(4)
  })

  it('dirichlet is uneven for a small alpha and even for a large one', () => {
    const data = labelled(2000)
    const largestShare = (alpha: number): number => {
      const { rows } = partition(data, 5, { kind: 'dirichlet', alpha })
      const counts = rows.map((own) => Array.from(own).filter((row) => data.target!.values[row] === 0).length)
      return Math.max(...counts) / counts.reduce((a, b) => a + b)
    }
    expect(largestShare(1000)).toBeLessThan(0.25)
    expect(largestShare(0.05)).toBeGreaterThan(0.5)
  })

  it('dirichlet gives every worker minRows rows, or throws', () => {
    const { rows } = partition(labelled(500), 10, { kind: 'dirichlet', alpha: 0.3, minRows: 10 })
    for (const own of rows) expect(own.length).toBeGreaterThanOrEqual(10)
    expect(() => partition(labelled(100), 20, { kind: 'dirichlet', alpha: 0.001, minRows: 5 })).toThrow(
      /no random draw gives every worker enough rows/,
    )
  })

  it('byGroup keeps rows with equal values together and balances the workers', () => {
    const data = labelled(900)
    const { rows } = partition(data, 4, { kind: 'byGroup', column: 1 })
    const sites = rows.map((own) => new Set(Array.from(own, (row) => data.features!.values[2 * row + 1])))
    const [all, sum] = [new Set(sites.flatMap((own) => [...own])).size, sites.reduce((total, own) => total + own.size, 0)]
    expect(sum).toBe(all)
    for (const own of rows) expect(Math.abs(own.length - 225)).toBeLessThan(25)
    expect(() => partition(data, 2, { kind: 'byGroup', column: 'place' })).toThrow(
      /no column place — expected 0 to 1 or one of reading, site/,
    )
    expect(() => partition(data, 200, { kind: 'byGroup', column: 1 })).toThrow(/has too few groups — expected at least 200, got 32/)
  })

  it('byLabel rejects a dataset without classes', () => {
    expect(() => partition({ name: 'x', rows: 10 }, 2, { kind: 'byLabel' })).toThrow(
      /x has no classes — expected class labels, got no target/,
    )
  })
})

describe('dirichletShares', () => {
  it('has the mean and the variance of the distribution', () => {
    for (const alpha of [0.1, 0.5, 1, 3]) {
      const n = 4000
      const first = Float64Array.from({ length: n }, (_, row) => dirichletShares(alpha, 4, 1, row, 0)[0])
      const mean = first.reduce((a, b) => a + b) / n
      const variance = first.reduce((sum, share) => sum + (share - mean) ** 2, 0) / n
      expect(mean).toBeCloseTo(1 / 4, 1)
      expect(Math.abs(variance / (((1 / 4) * (3 / 4)) / (4 * alpha + 1)) - 1)).toBeLessThan(0.12)
    }
  })

  it('sums to 1 even if every variate underflows', () => {
    const shares = dirichletShares(1e-4, 6, 1, 0, 0)
    expect(shares.reduce((a, b) => a + b)).toBeCloseTo(1, 12)
  })
})
