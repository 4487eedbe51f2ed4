/** The exported graph predicts like the model for rows that float32 cannot distinguish, such as timestamps one second apart. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import {
  type AnyEstimator,
  GaussianNB,
  KNeighborsRegressor,
  LinearRegression,
  LogisticRegression,
  MinMaxScaler,
  OnnxModel,
  PCA,
  Pipeline,
  Ridge,
  SimpleImputer,
  SVR,
} from '../../dist/estimators/index.js'

const folder = mkdtempSync(join(tmpdir(), 'tutti-estimator-'))
const seconds = Array.from({ length: 300 }, (_, i) => i)
const stamps = seconds.map((i) => [1.7e9 + i, (i * 37) % 11])
const classes = seconds.map((i) => Math.floor(i / 100))
const values = seconds.map((i) => 3 * i + ((i * 37) % 11))

async function exported(model: AnyEstimator, x: number[][], y: number[]): Promise<{ own: number[]; found: number[]; kind: string }> {
  await model.fit(x, y)
  const path = join(folder, `${model.constructor.name}.onnx`)
  model.save(path)
  return { own: Array.from(await model.predict(x)), found: Array.from(await OnnxModel.read(path).predict(x)), kind: model.exportsAs }
}

describe('an exported estimator', () => {
  it.each([new LinearRegression(), new Ridge(), new SVR({ gamma: 1e-4 })])('predicts values from timestamps: %o', async (model) => {
    const { own, found, kind } = await exported(model, stamps, values)
    expect(kind).toBe('float64')
    for (const [i, value] of found.entries()) expect(value).toBeCloseTo(own[i]!, 5)
  })

  it.each([new LogisticRegression(), new GaussianNB()])('predicts classes from timestamps: %o', async (model) => {
    const { own, found, kind } = await exported(model, stamps, classes)
    expect(kind).toBe('float64')
    expect(found).toEqual(own)
    expect(new Set(own).size).toBe(3)
  })

  it('predicts timestamps', async () => {
    const small = stamps.map(([stamp = 0, other = 0]) => [stamp - 1.7e9, other])
    const due = values.map((value) => 1.7e9 + value)
    const { found, kind } = await exported(new LinearRegression(), small, due)
    expect(kind).toBe('float64')
    for (const [i, value] of found.entries()) expect(value).toBeCloseTo(due[i]!, 3)
  })

  it.each([
    ['decimals', Float64Array.from(seconds, (i) => 20 + i / 10), 'float32'],
    ['large amounts of money', Float64Array.from(seconds, (i) => 123_456_789.12 + i * 1e6), 'float64'],
    ['timestamps in seconds', Float64Array.from(seconds, (i) => 1_700_000_000.25 + i), 'float64'],
    ['small differences between large numbers', Float64Array.from(seconds, (i) => 1 + i * 1e-8), 'float64'],
    ['values beyond the range of float32', Float64Array.from(seconds, (i) => i * 1e40), 'float64'],
    ['a constant', new Float64Array(300).fill(0.1), 'float32'],
    ['timestamps as integers', Int32Array.from(seconds, (i) => 1.7e9 + i), 'float64'],
  ] as const)('chooses the right input type for %s', async (_, column, kind) => {
    const model = await new GaussianNB().fit({ values: column, rows: 300 }, classes)
    expect(model.exportsAs).toBe(kind)
  })

  it('predicts like its pipeline', async () => {
    const table = seconds.map((i) => ({ seen: 1.7e9 + i, kind: 'ab'[i % 2]! }))
    for (const steps of [
      [new SimpleImputer(), new KNeighborsRegressor({ nNeighbors: 1 })],
      [new MinMaxScaler(), new PCA(), new Ridge({ alpha: 1e-6 })],
    ] as const) {
      const model = await new Pipeline(steps as never).fit(
        table.map(({ seen }) => ({ seen })),
        values,
      )
      model.save(join(folder, 'pipeline.onnx'))
      const found = await OnnxModel.read(join(folder, 'pipeline.onnx')).predict(table)
      const own = await model.predict(table)
      for (const [i, value] of found.entries()) expect(value).toBeCloseTo(own[i]!, 3)
    }
  })
})
