import { expect, it } from 'vitest'
import { IncrementalPCA, PCA, TruncatedSVD } from '../../dist/estimators/index.js'
import { conform } from './conformance.ts'

const exact = 'exact with four columns'

conform('decomposition', {
  PCA: {
    make: (options) => new PCA(options) as never,
    target: null,
    method: 'transform',
    refuses: 'km-lloyd',
    alike: { iteratedPower: exact, nOversamples: exact },
  },
  IncrementalPCA: { make: (options) => new IncrementalPCA(options) as never, target: null, method: 'transform', refuses: 'km-lloyd' },
  TruncatedSVD: {
    make: (options) => new TruncatedSVD(options) as never,
    target: null,
    method: 'transform',
    refuses: 'km-lloyd',
    alike: { nIter: exact, nOversamples: exact },
  },
})

const rows = Array.from({ length: 40 }, (_, i) => Array.from({ length: 6 }, (_, j) => Math.sin(i * (j + 1)) * (6 - j)))
const wide = rows.slice(0, 5)

it('keeps the precision of columns far from 0', async () => {
  const far = rows.map((row) => row.map((value, j) => value + (j % 2) * 1.7e9))
  for (const make of [
    () => new PCA(),
    () => new PCA({ nComponents: 3, svdSolver: 'randomized' }),
    () => new IncrementalPCA({ batchSize: 10 }),
  ]) {
    const [near, other] = [await make().fit(rows), await make().fit(far, { workers: 2 })]
    for (const [i, variance] of near.explainedVariance_.entries()) expect(other.explainedVariance_[i]).toBeCloseTo(variance, 4)
    const [z, same] = [near.transform(rows).features.values, other.transform(far).features.values]
    for (const [i, value] of z.entries()) expect(same[i]).toBeCloseTo(value, 3)
  }
})

it('PCA is exact with fewer rows than columns, and inverseTransform restores them', async () => {
  const pca = await new PCA().fit(wide)
  expect(pca.components_.length).toBe(5 * 6)
  const back = pca.inverseTransform(pca.transform(wide)).features.values
  for (const [at, value] of wide.flat().entries()) expect(back[at]).toBeCloseTo(value, 5)
})

it('IncrementalPCA continues with later rows', async () => {
  const whole = await new IncrementalPCA({ batchSize: 20 }).fit(rows)
  const parts = new IncrementalPCA()
  for (const first of [0, 20]) await parts.partialFit(rows.slice(first, first + 20))
  expect(parts.nSamplesSeen_).toBe(40)
  for (const [i, variance] of whole.explainedVariance_.entries()) expect(parts.explainedVariance_[i]).toBeCloseTo(variance, 9)
})

it('TruncatedSVD finds the variance of timestamps that differ by seconds', async () => {
  const x = Array.from({ length: 50 }, (_, i) => [1.7e9 + ((7 * i) % 61), 5 * Math.sin(i * i), 5 * Math.cos(3 * i * i)])
  const variances = [0, 1, 2].map((j) => {
    const mean = x.reduce((sum, row) => sum + row[j]!, 0) / 50
    return x.reduce((sum, row) => sum + (row[j]! - mean) ** 2, 0) / 50
  })
  for (const algorithm of ['randomized', 'arpack'] as const) {
    const model = await new TruncatedSVD({ nComponents: 3, algorithm }).fit(x, { fabric: 'virtual' })
    // The first component is the time. The other two share the variance of the two small columns.
    expect(model.explainedVariance_[0]).toBeCloseTo(variances[0]!, 4)
    expect(model.explainedVariance_[1]! + model.explainedVariance_[2]!).toBeCloseTo(variances[1]! + variances[2]!, 4)
    expect(model.explainedVarianceRatio_.reduce((a, b) => a + b, 0)).toBeCloseTo(1, 6)
  }
})

it.each([
  ['fewer rows than columns', Array.from({ length: 4 }, (_, i) => Array.from({ length: 7 }, (_, j) => Math.sin(i * j + j)))],
  ['two constant columns', Array.from({ length: 30 }, (_, i) => [Math.sin(i), 3, Math.cos(i * i), 5])],
  ['equal rows', Array.from({ length: 5 }, () => [1, 2, 3])],
])('components are orthonormal, even if the rows have no variance: %s', async (_, x) => {
  const { components_, nComponents_, nFeaturesIn_: d } = await new PCA().fit(x, { fabric: 'virtual' })
  expect(nComponents_).toBe(Math.min(x.length, d))
  for (let a = 0; a < nComponents_; a++) {
    for (let b = 0; b <= a; b++) {
      const product = components_.subarray(a * d, (a + 1) * d).reduce((sum, value, j) => sum + value * components_[b * d + j]!, 0)
      expect(product).toBeCloseTo(Number(a === b), 12)
    }
  }
})
