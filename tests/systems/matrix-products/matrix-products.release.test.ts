/** Products of matrices: their values for sizes that do not divide by the grid, their bytes, and their checkpoints. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { data, fit as fitSystem, matmul, type RunRecord } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { blockRange } from 'tutti/systems'
import { rng } from '../../../dist/base/rng.js'

const folder = mkdtempSync(join(tmpdir(), 'products-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Small integers, whose products are exact in any order. */
function integers(rows: number, columns: number, seed: number): { values: Float32Array; rows: number } {
  const random = rng(seed)
  return { values: Float32Array.from({ length: rows * columns }, () => random.integer(19) - 9), rows }
}

function example(m: number, k: number, n: number) {
  const [a, b] = [integers(m, k, 1), integers(k, n, 2)]
  const product = new Float32Array(m * n)
  for (let i = 0; i < m; i++)
    for (let j = 0; j < n; j++) for (let t = 0; t < k; t++) product[i * n + j]! += a.values[i * k + t]! * b.values[t * n + j]!
  return { a, b, product }
}

/** The elements in all messages. Each message also has a header of 8 bytes. */
const elementsSent = ({ traffic }: RunRecord): number =>
  traffic.links.reduce((sum, { phase, bytes, messages }) => (phase === 'post' ? sum + (bytes - 8 * messages) / 4 : sum), 0)

const [m, k, n] = [13, 17, 11]
const { a, b, product } = example(m, k, n)
const sizeOf = (length: number, parts: number, part: number): number => {
  const { start, end } = blockRange(length, parts, part)
  return end - start
}

/** Rank 0 keeps its own block of C. */
const collected = (rows: number, columns: number): number => m * n - sizeOf(m, rows, 0) * sizeOf(n, columns, 0)

/** The elements of c layers of q × q workers. In the alignment, one row of A and one column of B stay in place in each layer. */
function elementsOfLayers(q: number, c: number): number {
  let sum = (c - 1) * (m * k + k * n + m * n) + collected(q, q)
  for (let layer = 0; layer < c; layer++) {
    const still = (q - blockRange(q, c, layer).start) % q
    sum += sizeOf(q, c, layer) * (m * k + k * n) - k * (sizeOf(m, q, still) + sizeOf(n, q, still))
  }
  return sum
}

describe('matmul', () => {
  it.each([
    ['mm-summa', 6, 2 * m * k + k * n + collected(2, 3)],
    ['mm-cannon', 9, elementsOfLayers(3, 1)],
    ['mm-25d', 18, elementsOfLayers(3, 2)],
    ['mm-summa', 1, 0],
    ['mm-summa', 5, 4 * m * k + collected(1, 5)],
    ['mm-summa', 16, 3 * (m * k + k * n) + collected(4, 4)],
    ['mm-cannon', 1, 0],
    ['mm-cannon', 4, elementsOfLayers(2, 1)],
    ['mm-25d', 4, elementsOfLayers(2, 1)],
    ['mm-25d', 8, elementsOfLayers(2, 2)],
  ])('%s on %i workers gives the exact product, and sends %i elements', async (system, workers, elements) => {
    const systemOptions = system === 'mm-summa' ? { panel: 4 } : {}
    const { values, rows, columns, run } = await matmul(a, b, { system, systemOptions, workers, fabric: 'virtual' })
    expect({ values, rows, columns }).toEqual({ values: product, rows: m, columns: n })
    expect(elementsSent(run)).toBe(elements)
    expect(run.summary.finalMetric).toBe(1)
  })

  it.each([
    ['mm-summa', 6],
    ['mm-cannon', 9],
    ['mm-25d', 8],
  ])('%s works if some of %i workers have empty blocks', async (system, workers) => {
    for (const [rows, inner, columns] of [
      [1, 2, 9],
      [9, 1, 1],
    ] as const) {
      const small = example(rows, inner, columns)
      expect((await matmul(small.a, small.b, { system, workers, fabric: 'virtual' })).values).toEqual(small.product)
    }
  })

  it.each([
    ['mm-summa', 'threads', 2],
    ['mm-cannon', 'mpi', 4],
    ['mm-25d', 'hybrid', 8],
  ] as const)('%s gives the product on %s', async (system, fabric, workers) => {
    if (fabric !== 'threads' && !hasMpi()) return
    expect((await matmul(a, b, { system, fabric, workers })).values).toEqual(product)
  })

  it('reads the blocks from the disk', async () => {
    const tall = example(1300, 3, 7)
    expect((await matmul(tall.a, tall.b, { workers: 4, fabric: 'virtual', passes: true })).values).toEqual(tall.product)
  })

  it('keeps plain numbers in float64, and takes its own result', async () => {
    const first = await matmul([[0.1, 1e-12]], { values: [3, 0, 1, 1], rows: 2 }, { fabric: 'virtual' })
    expect(first.values).toBeInstanceOf(Float64Array)
    expect(first.values[0]).toBeCloseTo(0.300000000001, 15)
    expect([...(await matmul(first, [[0], [2]], { fabric: 'virtual' })).values]).toEqual([2e-12])
  })

  it('rejects wrong input in one line', async () => {
    await expect(matmul([[1, 2]], [[1, 2]])).rejects.toThrow('expected 2 rows in b, one for each column of a, got 1')
    await expect(matmul([[1]], [[1, Number.NaN]])).rejects.toThrow(
      'b cannot be multiplied — expected finite numbers, got NaN in row 0, column 1',
    )
    for (const wrong of [[], [[]], [1, 2], undefined, 'a']) await expect(matmul(wrong as never, b)).rejects.toThrow('a is not a matrix')
    await expect(matmul(a, b, { system: 'lin-ols' })).rejects.toThrow('lin-ols does not multiply matrices')
    await expect(matmul(a, b, { worker: 2 } as never)).rejects.toThrow('did you mean workers?')
    await expect(matmul(a, b, { system: 'mm-cannon', workers: 5 })).rejects.toThrow('5 workers do not form a square — expected 1, 4, 9, 16')
    await expect(matmul(a, b, { system: 'mm-25d', workers: 2 })).rejects.toThrow('expected 1, 4, 8, 9')
  })
})

it.each([
  ['mm-summa', 4],
  ['mm-cannon', 9],
  ['mm-25d', 18],
])('%s resumes after its first step with the same product', async (system, workers) => {
  const rows = await data.load('linear', { rows: 25, dims: 14, testRows: 0 })
  const spec = { system, workers, data: rows, fabric: 'virtual' } as const
  const out = join(folder, system)
  expect((await fitSystem({ ...spec, out, maxSteps: 1 })).state).toEqual({})
  const resumed = await fitSystem({ ...spec, out, resume: out })
  expect(resumed.state['product']?.shape).toEqual([13, 12])
  expect(resumed.state).toEqual((await fitSystem(spec)).state)
})
