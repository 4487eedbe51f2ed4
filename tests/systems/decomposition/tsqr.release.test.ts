/** The QR decomposition of tall matrices, and the estimators that solve from it. */
import { describe, expect, it } from 'vitest'
import { data, fit as fitSystem, IncrementalPCA, Lasso, LinearRegression, PCA, Ridge, TruncatedSVD } from '../../../dist/index.js'
import { rng } from '../../../dist/base/rng.js'

const tsqr = { system: 'la-tsqr', workers: 5, fabric: 'virtual' } as const
const usual = { fabric: 'virtual' } as const

const largestError = (found: ArrayLike<number>, expected: ArrayLike<number>): number =>
  found.length === expected.length ? Math.max(...Array.from(found, (value, at) => Math.abs(value - expected[at]!))) : Number.NaN

/** Rows in float64 whose columns differ in mean and scale, with a noisy target and weights from 0 to 2. */
function table(rows: number, columns: (normal: () => number) => number[]) {
  const random = rng(3)
  const x = Array.from({ length: rows }, () => columns(() => random.normal()))
  const y = Float64Array.from(x, (row) => 2 * row[0]! - row[1]! + random.normal())
  return { x: { values: Float64Array.from(x.flat()), rows }, y, sampleWeight: x.map((_, row) => row % 3) }
}
const plain = table(1500, (normal) => [normal(), 5 + 3 * normal(), 0.1 * normal() - 2, 7 * normal()])

it('finds R with RᵀR = XᵀX, and sends one triangle up each edge of a binary tree', async () => {
  const rows = data.fromArrays({ features: plain.x.values, shape: [1500, 4] })
  const { state, traffic } = await fitSystem({ ...tsqr, data: rows, systemOptions: { result: 'components', center: false } })
  const products = (values: ArrayLike<number>): number[] =>
    Array.from({ length: 16 }, (_, at) => {
      let sum = 0
      for (let row = 0; row < values.length; row += 4) sum += values[row + (at >> 2)]! * values[row + (at % 4)]!
      return sum
    })
  const r = state['r']!.values
  expect(largestError(products(r), products(plain.x.values))).toBeLessThan(1e-8)
  expect(Array.from(r, Math.sign).filter((_, at) => at % 4 <= at >> 2)).toEqual([1, 0, 1, 0, 0, 1, 0, 0, 0, 1])
  const bytes = 8 + (8 * 5 * 6) / 2
  const sent = traffic.links.filter(({ phase }) => phase === 'post').map((link) => `${link.from} → ${link.to}: ${link.bytes}`)
  expect(sent.sort()).toEqual([`1 → 0: ${bytes}`, `2 → 0: ${bytes}`, `3 → 2: ${bytes}`, `4 → 0: ${bytes}`])
})

describe('on nearly dependent columns', () => {
  it('finds coefficients that the normal equations lose', async () => {
    const rows = await data.load('ill-conditioned', { rows: 1000, testRows: 0 })
    const errorOf = async (how: object) => largestError((await new LinearRegression().fit(rows, how)).coef_, Array(22).fill(1))
    expect(await errorOf(tsqr)).toBeLessThan(1e-7)
    expect(await errorOf(usual)).toBeGreaterThan(1e-5)
  })

  it('finds singular values that the covariance matrix loses', async () => {
    // Läuchli's matrix, a row of ones above ε·I, has the singular values √(3 + ε²), ε and ε.
    const x = { values: Float64Array.of(1, 1, 1, 1e-9, 0, 0, 0, 1e-9, 0, 0, 0, 1e-9), rows: 4 }
    const errorOf = async (how: object) =>
      largestError((await new TruncatedSVD({ nComponents: 3 }).fit(x, how)).singularValues_, [Math.sqrt(3), 1e-9, 1e-9])
    expect(await errorOf({ ...tsqr, workers: 2 })).toBeLessThan(1e-15)
    expect(await errorOf(usual)).toBeGreaterThan(1e-10)
  })
})

describe('gives the model of the usual system', () => {
  const dependent = table(700, (normal) => {
    const [a, b] = [normal(), normal()]
    return [a, b, 100 * (a + b), 0.1, Number(a > 0), Number(a <= 0)]
  })
  const wide = table(5, (normal) => Array.from({ length: 8 }, normal))
  const timestamps = table(700, (normal) => [normal(), normal(), 1.7e12 + 1000 * normal()])

  it.each([
    ['Ridge', new Ridge({ alpha: 300 }), plain],
    ['Ridge without an intercept', new Ridge({ alpha: 300, fitIntercept: false }), plain],
    ['LinearRegression', new LinearRegression(), plain],
    ['dependent and constant columns', new LinearRegression(), dependent],
    ['more columns than rows', new LinearRegression(), wide],
    ['timestamps', new LinearRegression(), timestamps],
  ] as const)('%s', async (_, estimator, { x, y, sampleWeight }) => {
    const own = await estimator.clone().fit(x, y, { ...tsqr, sampleWeight })
    const other = await estimator.clone().fit(x, y, { ...usual, sampleWeight })
    expect(largestError(own.coef_, other.coef_)).toBeLessThan(1e-7)
    expect(largestError(estimator.clone().fromBytes(own.toBytes(), 'bytes').predict(x), other.predict(x))).toBeLessThan(1e-6)
    expect(own.toOnnx().length).toBe(other.toOnnx().length)
  })

  it.each([
    ['PCA', new PCA({ nComponents: 3, whiten: true }), plain],
    ['PCA for a fraction of the variance', new PCA({ nComponents: 0.95 }), plain],
    ['PCA of dependent columns', new PCA({ nComponents: 3 }), dependent],
    ['TruncatedSVD', new TruncatedSVD({ nComponents: 3 }), plain],
  ] as const)('%s', async (_, estimator, { x, sampleWeight }) => {
    const own = await estimator.clone().fit(x, { ...tsqr, sampleWeight })
    const other = await estimator.clone().fit(x, { ...usual, sampleWeight })
    expect(largestError(own.components_, other.components_)).toBeLessThan(1e-9)
    expect(largestError(own.explainedVarianceRatio_, other.explainedVarianceRatio_)).toBeLessThan(1e-9)
    const loaded = estimator.clone().fromBytes(own.toBytes(), 'bytes')
    expect(largestError(loaded.transform(x).features.values, other.transform(x).features.values)).toBeLessThan(1e-4)
  })

  it('with as many components as rows, if there are more columns', async () => {
    const [own, other] = [await new PCA().fit(wide.x, tsqr), await new PCA().fit(wide.x, usual)]
    expect(largestError(own.explainedVariance_, other.explainedVariance_)).toBeLessThan(1e-9)
  })

  it('for rows on the disk', async () => {
    const { x, y, sampleWeight } = plain
    const coefOf = async (passes: boolean) => (await new Ridge().fit(x, y, { ...tsqr, workers: 2, sampleWeight, passes })).coef_
    expect(await coefOf(true)).toEqual(await coefOf(false))
  })
})

it('rejects estimators and options that R cannot serve', async () => {
  const { x, y } = plain
  await expect(new Lasso().fit(x, y, tsqr)).rejects.toThrow('Lasso: la-tsqr learns triangle')
  await expect(new IncrementalPCA().fit(x, tsqr)).rejects.toThrow('IncrementalPCA: la-tsqr learns triangle')
  await expect(new PCA({ svdSolver: 'randomized' }).fit(x, tsqr)).rejects.toThrow(
    "PCA: la-tsqr is exact — expected svdSolver 'auto' or 'full'",
  )
  await expect(fitSystem({ ...tsqr, data: await data.load('blobs', { rows: 20, testRows: 0 }) })).rejects.toThrow('got a class')
})
