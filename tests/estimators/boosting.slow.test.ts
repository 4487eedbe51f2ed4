import {
  AdaBoostClassifier,
  AdaBoostRegressor,
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  HistGradientBoostingClassifier,
  HistGradientBoostingRegressor,
  loadEstimator,
  OnnxModel,
} from '../../dist/estimators/index.js'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data } from '../../dist/index.js'
import { rng } from '../../dist/base/rng.js'
import { conform } from './conformance.ts'
import { withWarnings } from './with-warnings.ts'

const alike = {
  subsample: 'scikit-learn samples other rows',
  l2Regularization: 'scikit-learn has none here',
  maxBins: 'the test data has fewer distinct values than there are bins',
  nIterNoChange: 'scikit-learn holds out other rows',
  validationFraction: 'as above',
}

/** scikit-learn ignores weights when it counts the rows of a leaf, so a weight of 2 equals two rows only with `minSamplesLeaf: 1`. */
const everyLeaf = { maxIter: 20, minSamplesLeaf: 1 }

const hist = {
  maxFeatures: 'scikit-learn samples other columns',
  maxBins: 'the test data has fewer distinct values than there are bins',
  earlyStopping: 'scikit-learn holds out other rows',
  nIterNoChange: 'as above',
  tol: 'as above',
  validationFraction: 'as above',
}

conform('boosting', {
  HistGradientBoostingClassifier: {
    make: (options) => new HistGradientBoostingClassifier(options) as never,
    options: everyLeaf,
    target: 'classes',
    refuses: 'rf-dist',
    // Gradients are rounded to integers, scaled so that their sums fit into 31 bits.
    apart: { weights: 0.02, golden: 1e-3 },
    alike: { ...hist, categoricalFeatures: 'tested for the regressor; here the Hessians give weight to only a few rows' },
  },
  HistGradientBoostingRegressor: {
    make: (options) => new HistGradientBoostingRegressor(options) as never,
    options: everyLeaf,
    target: 'values',
    refuses: 'rf-dist',
    alike: hist,
  },
  GradientBoostingClassifier: {
    make: (options) => new GradientBoostingClassifier(options) as never,
    options: { nEstimators: 20 },
    target: 'classes',
    refuses: 'boost-lo-dist',
    alike,
  },
  GradientBoostingRegressor: {
    make: (options) => new GradientBoostingRegressor(options) as never,
    options: { nEstimators: 20 },
    target: 'values',
    alike: {
      ...alike,
      loss: 'compared with scikit-learn in the differential tests',
      alpha: 'as above',
    },
  },
  AdaBoostClassifier: {
    make: (options) => new AdaBoostClassifier(options) as never,
    options: { nEstimators: 12 },
    target: 'classes',
    refuses: 'gbt-hist',
  },
  AdaBoostRegressor: {
    make: (options) => new AdaBoostRegressor(options) as never,
    options: { nEstimators: 12 },
    target: 'values',
    refuses: 'gbt-hist',
    // Each tree learns from a random sample of the rows.
    apart: { order: 2.5, weights: 2.5, golden: 2.5 },
  },
})

describe('subsampled and held-out rows', () => {
  const x = Array.from({ length: 12 }, (_, i) => [i])
  const y = x.map(([a = 0]) => a)

  it('continues after a round whose sample has no split', async () => {
    const model = new GradientBoostingRegressor({ nEstimators: 60, subsample: 0.4, minSamplesLeaf: 3 })
    expect((await model.fit(x, y)).trainScore_).toHaveLength(60)
  })

  it('rejects a validationFraction that leaves no rows', async () => {
    const model = new HistGradientBoostingRegressor({ earlyStopping: true, validationFraction: 0.9, seed: 1 })
    await expect(model.fit([[1]], [1])).rejects.toThrow(
      /no rows are left to learn from — expected fewer held-out rows, got a fraction of 0.9/,
    )
    expect(() => new GradientBoostingRegressor({ validationFraction: 0.95 })).toThrow('expected a fraction from 0 to 0.9, got 0.95')
  })
})

it('treats an unseen category as a missing value, as scikit-learn does', async () => {
  const x = Array.from({ length: 200 }, (_, i) => [[0, 0, 1, 2, 3][i % 5]!, ((i * 13) % 17) / 17])
  const y = x.map(([category, more]) => [3, -1, 5, 0][category!]! + more!)
  const options = { categoricalFeatures: [0], maxIter: 10, earlyStopping: false }
  for (const workers of [1, 3]) {
    const model = await new HistGradientBoostingRegressor(options).fit(x, y, { fabric: 'virtual', workers })
    const [unseen, missing, least] = model.predict([
      [9, 0.5],
      [Number.NaN, 0.5],
      [1, 0.5],
    ])
    expect(unseen).toBe(missing)
    expect(unseen).toBeGreaterThan(least! + 1)
  }
})

describe('regression losses', () => {
  const rows = 2000
  const x = Array.from({ length: rows }, (_, i) => [(i * 0.618034) % 1, (i * 0.414214) % 1])
  const noise = (i: number): number => ((i * 0.7320508) % 1) - 0.5
  const truth = x.map(([a = 0, b = 0]) => 3 * a + (b > 0.5 ? 2 : 0))
  const y = truth.map((value, i) => value + noise(i))
  const apart = (answers: Float64Array, from = truth): number =>
    answers.reduce((sum, answer, i) => sum + Math.abs(answer - from[i]!), 0) / rows

  it.each([0.1, 0.5, 0.9])('learn the quantile %s, on any number of workers', async (q) => {
    const models = [
      new GradientBoostingRegressor({ loss: 'quantile', alpha: q, nEstimators: 30, learningRate: 0.3 }),
      new HistGradientBoostingRegressor({ loss: 'quantile', quantile: q, maxIter: 30, learningRate: 0.3 }),
    ]
    for (const model of models) {
      const answers = (await model.fit(x, y)).predict(x)
      expect(y.filter((value, i) => value <= answers[i]!).length / rows).toBeCloseTo(q, 1)
      expect((await model.fit(x, y, { workers: 3, fabric: 'virtual' })).predict(x)).toEqual(answers)
    }
  })

  // Gradients of equal size give equally good splits, and all workers must choose the same one.
  it('break ties between splits in the same way on any number of workers', async () => {
    const [random, other] = [rng(5, 1), rng(9, 1)]
    const table = Array.from({ length: 3000 }, () => [4 * random.uniform(), random.uniform(), 10 * random.uniform()])
    const values = table.map(([a = 0, b = 0]) => Math.exp(0.5 * a - 1 + b) * other.uniform())
    const options = { loss: 'quantile', quantile: 0.9, maxIter: 60 } as const
    const answers = async (workers: number): Promise<Float64Array> =>
      (await new HistGradientBoostingRegressor(options).fit(table, values, { workers, fabric: 'virtual' })).predict(table)
    expect(await answers(2)).toEqual(await answers(1))
  })

  it('are robust to outliers, except for squared error', async () => {
    const spoiled = y.map((value, i) => (i % 20 === 0 ? value + 200 : value))
    const off = async (loss: 'squaredError' | 'absoluteError' | 'huber'): Promise<number> =>
      apart((await new GradientBoostingRegressor({ loss, alpha: 0.9 }).fit(x, spoiled)).predict(x))
    const squared = await off('squaredError')
    expect(await off('absoluteError')).toBeLessThan(0.05 * squared)
    expect(await off('huber')).toBeLessThan(0.2 * squared)
  })

  it('take steps that ignore the scale of the weights, and use only the sampled rows', async () => {
    const one = { nEstimators: 1, learningRate: 1 }
    const even = { sampleWeight: new Float64Array(rows).fill(0.01) }
    for (const loss of ['absoluteError', 'huber', 'quantile'] as const) {
      const whole = (await new GradientBoostingRegressor({ ...one, loss }).fit(x, y)).predict(x)
      expect(apart((await new GradientBoostingRegressor({ ...one, loss }).fit(x, y, even)).predict(x), [...whole])).toBeLessThan(0.05)
      expect((await new GradientBoostingRegressor({ ...one, loss, subsample: 0.2 }).fit(x, y)).predict(x)).not.toEqual(whole)
    }
    const sizeOf = async (subsample: number): Promise<number> => {
      const model = new GradientBoostingClassifier({ ...one, loss: 'exponential', subsample })
      const classes = Int32Array.from(y, (value) => (value > 2 ? 1 : 0))
      return (await model.fit(x, classes)).decisionFunction(x).reduce((sum, score) => sum + Math.abs(score), 0) / rows
    }
    expect((await sizeOf(0.3)) / (await sizeOf(1))).toBeGreaterThan(0.8)
  })

  it('poisson learns weighted counts, and rejects invalid ones', async () => {
    const counts = truth.map((value, i) => Math.round(Math.exp(value / 2) * (1 + noise(i))))
    const model = await new HistGradientBoostingRegressor({ loss: 'poisson' }).fit(x, counts)
    const answers = model.predict(x)
    expect(answers.every((answer) => answer > 0)).toBe(true)
    const folder = mkdtempSync(join(tmpdir(), 'tutti-boosting-'))
    const [own, onnx] = ['counts', 'counts.onnx'].map((name) => join(folder, name)) as [string, string]
    for (const file of [own, onnx]) model.save(file)
    for (const loaded of [loadEstimator(own) as typeof model, OnnxModel.read(onnx)]) {
      const again = await Promise.resolve(loaded.predict(x))
      expect(Math.max(...again.map((answer, i) => Math.abs(answer / answers[i]! - 1)))).toBeLessThan(1e-5)
    }
    rmSync(folder, { recursive: true })
    expect(
      apart(
        answers,
        truth.map((value) => Math.exp(value / 2)),
      ),
    ).toBeLessThan(0.5)
    const table = data.fromArrays({ features: x, target: counts.map((count) => count - 5), task: 'regression' })
    await expect(new HistGradientBoostingRegressor({ loss: 'poisson' }).fit(table)).rejects.toThrow(
      /the target does not fit the loss poisson — expected counts, 0 or more, got -/,
    )
    await expect(
      new HistGradientBoostingRegressor({ loss: 'gamma' }).fit(
        x,
        counts.map(() => 0),
      ),
    ).rejects.toThrow('expected amounts above 0, got 0')
    const bound = new HistGradientBoostingRegressor({ loss: 'quantile', monotonicCst: [1, 0] })
    await expect(bound.fit(x, y)).rejects.toThrow('monotonicCst does not support the loss quantile')
  })
})

it('warns that maxLeafNodes: 0 does not mean no limit', async () => {
  const model = new GradientBoostingRegressor({ maxLeafNodes: 0, nEstimators: 1 })
  const { warnings } = await withWarnings(() => model.fit([[1], [2], [3]], [1, 2, 3], { fabric: 'virtual' }))
  expect(warnings).toEqual([expect.stringMatching(/maxLeafNodes is raised to 2.*got 0 \(use Infinity/)])
})
