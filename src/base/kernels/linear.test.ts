import { expect, test } from 'vitest'
import { fc } from '../../../tests/property.ts'
import type { ArrayOf, DType } from '../memory/dtype.ts'
import { Segment } from '../memory/segment.ts'
import { type DesignRows, linearKernels, losses } from './linear.ts'

const arena = Segment.create(64 * 2 ** 20, 'linear kernel tests')
const kernels = linearKernels(arena)

function here<D extends DType>(dtype: D, values: ArrayLike<number>): ArrayOf[D] {
  const array = arena.allocate(dtype, values.length) as ArrayOf[D]
  array.set(values as never)
  return array
}

const value = fc.integer({ min: -40, max: 40 }).map((each) => (each % 3 === 0 ? 0 : each / 8))
const some = fc
  .record({ n: fc.integer({ min: 1, max: 9 }), d: fc.integer({ min: 1, max: 21 }), lanes: fc.constantFrom(1, 2, 4, 6, 10, 12, 16) })
  .chain(({ n, d, lanes }) =>
    fc.record({
      n: fc.constant(n),
      d: fc.constant(d),
      lanes: fc.constant(lanes),
      x: fc.array(value, { minLength: n * d, maxLength: n * d }),
      w: fc.array(value, { minLength: d * lanes, maxLength: d * lanes }),
      r: fc.array(value, { minLength: n * lanes, maxLength: n * lanes }),
    }),
  )

/** The same rows, dense and sparse, in float32 and float64. */
function formsOf(x: readonly number[], n: number, d: number): DesignRows[] {
  const entries = Array.from({ length: n }, (_, i) =>
    x.slice(i * d, (i + 1) * d).flatMap((each, j) => (each === 0 ? [] : [[j, each] as const])),
  )
  const starts = here('int32', [0, ...entries.map((_, i) => entries.slice(0, i + 1).flat().length)])
  const columns = here(
    'int32',
    entries.flat().map(([j]) => j),
  )
  return (['float32', 'float64'] as const).flatMap((dtype) => [
    { values: here(dtype, x), width: d },
    {
      values: here(
        dtype,
        entries.flat().map(([, each]) => each),
      ),
      width: d,
      starts,
      columns,
    },
  ])
}

function near(found: ArrayLike<number>, wanted: ArrayLike<number>): void {
  expect(found.length).toBe(wanted.length)
  const off = Array.from(found, (each, i) => Math.abs(each - wanted[i]) / (1 + Math.abs(wanted[i])))
  expect(Math.max(...off)).toBeLessThanOrEqual(1e-9)
}

test('scores, addSlopes, addSquares and addProducts agree with plain loops', async () => {
  await fc.assert(
    fc.property(some, ({ n, d, lanes, x, w, r }) => {
      const at = (i: number, j: number): number => x[i * d + j]
      const over = (count: number, each: (i: number) => number): number =>
        Array.from({ length: count }, (_, i) => each(i)).reduce((a, b) => a + b, 0)
      const h = here(
        'float64',
        Array.from({ length: n }, (_, i) => 1 + i),
      )
      for (const rows of formsOf(x, n, d)) {
        const scores = here('float64', new Float64Array(n * lanes))
        kernels.scores(rows, 0, n, here('float64', w), lanes, scores)
        near(
          scores,
          scores.map((_, p) => over(d, (j) => at(Math.floor(p / lanes), j) * w[j * lanes + (p % lanes)])),
        )
        const sums = here('float64', new Float64Array(d * lanes).fill(1))
        kernels.addSlopes(rows, 0, n, here('float64', r), lanes, sums)
        near(
          sums,
          sums.map((_, p) => 1 + over(n, (i) => at(i, Math.floor(p / lanes)) * r[i * lanes + (p % lanes)])),
        )
        const [offsets, slopeSums, bent] = [lanes, lanes, d * lanes].map((size) => here('float64', new Float64Array(size).fill(0.5)))
        const slopeOf = (i: number, k: number): number => r[i * lanes + k] * (0.5 + over(d, (j) => at(i, j) * w[j * lanes + k]))
        const scratch = here('float64', new Float64Array(lanes))
        kernels.addBent(rows, 0, n, here('float64', r), here('float64', w), lanes, {
          into: bent,
          offsets: offsets,
          sums: slopeSums,
          scratch,
        })
        near(
          bent,
          bent.map((_, p) => 0.5 + over(n, (i) => at(i, Math.floor(p / lanes)) * slopeOf(i, p % lanes))),
        )
        near(
          slopeSums,
          slopeSums.map((_, k) => 0.5 + over(n, (i) => slopeOf(i, k))),
        )
        const squares = here('float64', new Float64Array(d))
        kernels.addSquares(rows, 0, n, h, squares)
        near(
          squares,
          squares.map((_, j) => over(n, (i) => h[i] * at(i, j) ** 2)),
        )
        if (!rows.starts) continue
        const size = d + 1
        const places = here(
          'int32',
          Array.from({ length: d }, (_, j) => j),
        )
        const products = here('float64', new Float64Array(size * size))
        kernels.addProducts(rows, 0, n, h, places, size, products, here('float64', new Float64Array(2 * size)))
        const one = (i: number, j: number): number => (j === d ? 1 : at(i, j))
        near(
          products,
          products.map((_, p) =>
            p % size < Math.floor(p / size) ? 0 : over(n, (i) => h[i] * one(i, Math.floor(p / size)) * one(i, p % size)),
          ),
        )
      }
    }),
    { numRuns: 60 },
  )
})

test('factor and solve find the solution, and set dependent unknowns to 0', () => {
  for (const lanes of [1, 4, 10]) {
    const n = 7
    const root = Array.from({ length: n * n }, (_, i) => Math.sin(i * i + 1) + (i % (n + 1) === 0 ? 3 : 0))
    const a = Array.from({ length: n * n }, (_, p) =>
      root.slice(0, n).reduce((sum, _, k) => sum + root[k * n + Math.floor(p / n)] * root[k * n + (p % n)], 0),
    )
    const x = Array.from({ length: n * lanes }, (_, i) => Math.cos(i))
    const b = x.map((_, p) => x.slice(0, n).reduce((sum, _, j) => sum + a[Math.floor(p / lanes) * n + j] * x[j * lanes + (p % lanes)], 0))
    const [matrix, solution, scratch] = [here('float64', a), here('float64', b), here('float64', new Float64Array(16))]
    expect(kernels.factor(matrix, n, 1e-12, scratch)).toBe(-1)
    kernels.solve(matrix, n, solution, lanes, scratch)
    near(solution, x)
  }
  const twice = here('float64', [1, 2, 2, 4])
  const scratch = here('float64', [0, 0])
  expect(kernels.factor(twice, 2, 1e-12, scratch)).toBe(1)
  const solution = here('float64', [3, 6])
  kernels.solve(twice, 2, solution, 1, scratch)
  near(solution, [3, 0])
})

test.each(losses)('the slopes and curvatures of %s agree with finite differences', (loss) => {
  const outputs = loss === 'softmax' ? 3 : 1
  const lanes = outputs === 1 ? 1 : 4
  const targets = here('float64', [0, 1, 1, 0])
  const at = (scores: readonly number[]) => {
    const [own, curvatures] = [here('float64', scores), here('float64', new Float64Array(scores.length))]
    const zero = () => here('float64', new Float64Array(lanes))
    const sum = kernels.slopes(
      { loss, epsilon: 0.1, bend: 0.5 },
      { scores: own, offsets: zero(), sums: zero(), targets, weights: here('float64', [1, 2, 1, 1]), curvatures },
      4,
      lanes,
      outputs,
    )
    return { sum, slopes: own, curvatures }
  }
  const scores = Array.from({ length: 4 * lanes }, (_, i) => (i % lanes < outputs ? 0.3 * Math.sin(3 * i + 1) : 0))
  const { slopes, curvatures } = at(scores)
  for (let i = 0; i < scores.length; i++) {
    if (i % lanes >= outputs) continue
    const moved = (by: number) => at(scores.map((each, j) => (i === j ? each + by : each)))
    const [up, down] = [moved(1e-5), moved(-1e-5)]
    expect((up.sum - down.sum) / 2e-5).toBeCloseTo(slopes[i], 5)
    expect((up.slopes[i] - down.slopes[i]) / 2e-5).toBeCloseTo(curvatures[i], 4)
  }
})

test.each([0, 3, 60, 2000])('the logistic loss of many rows keeps its precision at margins near %s', (margin) => {
  const all = Array.from({ length: 3000 }, (_, i) => ({ y: i % 3 ? 1 : -1, m: margin + Math.sin(i) / 10, weight: i < 2900 ? 2 : i % 4 }))
  const column = (of: (row: (typeof all)[number]) => number) => here('float64', all.map(of))
  const rows = { scores: column(({ y, m }) => y * m), targets: column(({ y }) => (y + 1) / 2), weights: column(({ weight }) => weight) }
  const scored = { ...rows, offsets: here('float64', [0]), sums: here('float64', [0]) }
  const loss = kernels.slopes({ loss: 'logistic', epsilon: 0, bend: 1 }, scored, all.length, 1, 1)
  const isClose = (got: number, expected: number): boolean => Math.abs(got - expected) <= 1e-12 * Math.abs(expected)
  const expected = all.reduce((sum, { m, weight }) => sum + weight * Math.log1p(Math.exp(-m)), 0)
  expect(isClose(loss, expected)).toBe(true)
  expect(all.filter(({ y, m, weight }, i) => !isClose(rows.scores[i], (-y * weight) / (1 + Math.exp(m))))).toEqual([])
})

test('adapt takes the step of AdaGrad, and never passes the target of a squared loss', () => {
  const shape = { loss: 'squared', epsilon: 0, bend: 1 } as const
  const stepAt = (rate: number, rows: DesignRows) => {
    const [scores, offsets, sums, targets] = [[0], [0], [0], [5]].map((values) => here('float64', values))
    const learner = { w: here('float64', [0, 0, 0, 0]), squares: here('float64', [4, 1, 1, 1]), rate, curvature: 1, hasIntercept: true }
    const loss = kernels.adapt(shape, rows, 0, 1, { scores, offsets, sums, targets, weights: undefined }, 1, 1, learner)
    return { loss, w: [...learner.w], squares: [...learner.squares] }
  }
  const sparse = { values: here('float32', [2, 3]), width: 3, starts: here('int32', [0, 2]), columns: here('int32', [0, 2]) }
  for (const rows of [{ values: here('float64', [2, 0, 3]), width: 3 }, sparse]) {
    const { loss, w, squares } = stepAt(1e-9, rows)
    expect([loss, squares]).toEqual([12.5, [104, 1, 226, 26]])
    for (const [j, step] of [5, 0, 15, 5].entries()) expect(w[j] / 1e-9).toBeCloseTo(step, 5)
    const far = stepAt(1e9, rows).w
    expect(2 * far[0] + 3 * far[2] + far[3]).toBeCloseTo(5, 12)
  }
})
