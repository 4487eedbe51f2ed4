import { describe, expect, it } from 'vitest'
import { rng } from '../../../base/rng.ts'
import { ComparedRows } from './kernel.ts'
import { KernelRows } from './kernel-rows.ts'
import type { Points } from './points.ts'
import { type PointsOptions, type Solution, solvePoints } from './solve-points.ts'

/** Runs `solvePoints` on a single worker, where it never waits. */
const smo = (of: Points, options: PointsOptions): Solution => solvePoints(of, options).next().value as Solution

function points(x: readonly (readonly number[])[], y: readonly number[]): Points {
  const width = x[0].length
  return {
    ids: Int32Array.from(y.keys()),
    y: Int32Array.from(y),
    alphas: new Float64Array(y.length),
    x: Float32Array.from(x.flat()),
    width,
  }
}

/** Two overlapping clouds. */
function clouds(n: number, seed: number): Points {
  const random = rng(seed, 1)
  const y = Array.from({ length: n }, (_, i) => (i % 3 === 0 ? 1 : -1))
  return points(
    y.map((side) => [side * 0.7 + random.normal(), random.normal()]),
    y,
  )
}

const gauss = (p: Points, gamma: number, i: number, j: number): number => {
  let square = 0
  for (let c = 0; c < p.width; c++) square += (p.x[i * p.width + c] - p.x[j * p.width + c]) ** 2
  return Math.exp(-gamma * square)
}

describe('smo', () => {
  it('solves two points: α = 1/(1 − K), or C where that is less', () => {
    const two = points([[0], [1]], [1, -1])
    const alpha = 1 / (1 - Math.exp(-0.5))
    const free = smo(two, { C: 10, gamma: 0.5 })
    expect(free.alphas[0]).toBeCloseTo(alpha, 5)
    expect(free.alphas[1]).toBeCloseTo(alpha, 5)
    expect(free.intercept).toBeCloseTo(0, 5)
    expect(free.objective).toBeCloseTo(-alpha, 5)
    expect([...smo(two, { C: 2, gamma: 0.5 }).alphas]).toEqual([2, 2])
  })

  it('solves XOR with equal multipliers for the four corners', () => {
    const corners = [[0, 0], [1, 1], [0, 1], [1, 0]] // biome-ignore format: one line
    const { alphas, intercept } = smo(points(corners, [1, 1, -1, -1]), { C: 100, gamma: 1, tolerance: 1e-6 })
    for (const alpha of alphas) expect(alpha).toBeCloseTo(1 / (1 + Math.exp(-2) - 2 * Math.exp(-1)), 4)
    expect(intercept).toBeCloseTo(0, 4)
  })

  it.each([1, 2, 3])('ends when no pair can improve the objective (seed %i)', (seed) => {
    const [p, C, gamma, tolerance] = [clouds(120, seed), 1.5, 0.7, 1e-4]
    const { alphas, intercept, objective } = smo(p, { C, gamma, tolerance })
    let [value, balance] = [0, 0]
    for (let i = 0; i < 120; i++) {
      let f = intercept
      for (let j = 0; j < 120; j++) f += alphas[j] * p.y[j] * gauss(p, gamma, i, j)
      const margin = p.y[i] * f
      if (alphas[i] > 0) expect(margin).toBeLessThan(1 + 2 * tolerance)
      if (alphas[i] < C) expect(margin).toBeGreaterThan(1 - 2 * tolerance)
      value += 0.5 * alphas[i] * p.y[i] * (f - intercept) - alphas[i]
      balance += alphas[i] * p.y[i]
    }
    expect(balance).toBeCloseTo(0, 9)
    expect(objective).toBeCloseTo(value, 4)
  })

  it('does nothing if it starts from a solution', () => {
    const p = clouds(80, 4)
    const { alphas, turns, objective } = smo(p, { C: 1, gamma: 1 })
    expect(turns).toBeGreaterThan(10)
    const again = smo({ ...p, alphas }, { C: 1, gamma: 1, tolerance: 1.001e-3 })
    expect(again.turns).toBe(0)
    expect(again.objective).toBeCloseTo(objective, 6)
  })

  it('accepts equal points with different classes, and rows of one class', () => {
    const same = smo(points([[1], [1], [2]], [1, -1, 1]), { C: 1, gamma: 1 })
    expect([...same.alphas].every((alpha) => alpha >= 0 && alpha <= 1)).toBe(true)
    const one = smo(points([[1], [2]], [-1, -1]), { C: 1, gamma: 1 })
    expect([...one.alphas]).toEqual([0, 0])
    expect(one.intercept).toBe(-1)
  })
})

describe('KernelRows', () => {
  // A large multiplier needs float64, in which the values are K − 1.
  it.each([
    [1, 0, 4],
    [1e6, 1, 10],
  ])('adds the right rows although its cache evicts them (multipliers up to %i)', (largest, less, digits) => {
    const [n, gamma] = [301, 0.7]
    const p = clouds(n, 5)
    const held = { features: { dtype: 'float32', shape: [n, 2], values: p.x }, rows: n, normalize: { scale: 1, shift: 0 } } as const
    const rows = new KernelRows(new ComparedRows(held, { kernel: 'rbf', gamma, coef0: 0, degree: 0 }), p.ids, { largest, cacheBytes: 0 })
    for (const count of [1, 9, 256, 131, 255, 18]) {
      const some = Array.from({ length: count }, (_, i) => (count + 11 * i) % n)
      const sums = new Float64Array(n)
      rows.addTo(sums, some, some.map(Math.sin)).next()
      for (const t of [0, 63, 64, n - 1]) {
        const plain = some.reduce((sum, point) => sum + Math.sin(point) * (gauss(p, gamma, point, t) - less), 0)
        expect(sums[t]).toBeCloseTo(plain, digits)
      }
    }
    rows.close()
  })
})
