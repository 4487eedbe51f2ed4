import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { describe, expect, it } from 'vitest'
import { KNeighborsClassifier, type KNeighborsOptions, KNeighborsRegressor, OnnxModel } from '../../dist/estimators/index.js'
import { conform } from './conformance.ts'

const apart = { weights: false } as const

conform('neighbours', {
  KNeighborsClassifier: { make: (options) => new KNeighborsClassifier(options) as never, target: 'classes', refuses: 'gbt-hist', apart },
  KNeighborsRegressor: { make: (options) => new KNeighborsRegressor(options) as never, target: 'values', refuses: 'gbt-hist', apart },
})

it.each<KNeighborsOptions>([{}, { metric: 'cosine' }])('predicts the same for one row as for many: %o', async (options) => {
  const rows = Array.from({ length: 90 }, (_, i) => Array.from({ length: 7 }, (_, j) => Math.sin(i * 7 + j) + 2))
  const model = await new KNeighborsRegressor(options).fit(
    rows.slice(0, 60),
    rows.slice(0, 60).map((_, i) => i),
  )
  const asked = rows.slice(55)
  const { places, distances } = await model.kneighbors(asked)
  expect(Array.from(distances.subarray(0, 1))).toEqual([0])
  for (const [i, row] of asked.entries()) {
    const alone = await model.kneighbors([row])
    expect(alone).toEqual({ places: places.slice(5 * i, 5 * i + 5), distances: distances.slice(5 * i, 5 * i + 5) })
  }
})

const ask = async (bytes: Uint8Array, rows: readonly (readonly number[])[], name: string): Promise<readonly number[]> => {
  const session = await InferenceSession.create(bytes)
  const found = await session.run({ x: new Tensor('float32', Float32Array.from(rows.flat()), [rows.length, rows[0]!.length]) })
  return Array.from(found[name]!.data as Float32Array)
}
const expectClose = (found: readonly number[], wanted: ArrayLike<number>): void => {
  expect(found).toHaveLength(wanted.length)
  for (const [i, value] of found.entries()) expect(Math.abs(value - wanted[i]!)).toBeLessThan(1e-5 * Math.max(1, Math.abs(wanted[i]!)))
}

describe('neighbours as ONNX', () => {
  const { x, classes, values } = JSON.parse(readFileSync(new URL('../golden/estimators/rows.json', import.meta.url), 'utf8')) as {
    readonly x: number[][]
    readonly classes: number[]
    readonly values: number[]
  }
  /** Half of the queries are training rows, and the others are midpoints between two. */
  const asked = x.map((row, i) => (i % 2 === 0 ? row : row.map((value, j) => (value + x[(i + 1) % x.length]![j]!) / 2)))

  it.each<KNeighborsOptions>([
    { weights: 'distance' },
    { metric: 'cosine' },
    { metric: 'cosine', weights: 'distance', nNeighbors: 3 },
    { metric: 'euclidean', nNeighbors: x.length },
  ])('predicts the same: %o', async (options) => {
    const classifier = await new KNeighborsClassifier(options).fit(x, classes)
    expectClose(await ask(classifier.toOnnx(), asked, 'probabilities'), await classifier.predictProba(asked))
    const regressor = await new KNeighborsRegressor(options).fit(x, values)
    expectClose(await ask(regressor.toOnnx(), asked, 'value'), await regressor.predict(asked))
  })

  it('keeps the order of tied neighbours, and distinguishes close ones far from 0', async () => {
    const grid = Array.from({ length: 400 }, (_, i) => [20_000 + (i % 20) / 8, (i * 7) % 5])
    const model = await new KNeighborsRegressor({ nNeighbors: 3 }).fit(
      grid,
      grid.map((_, i) => i),
    )
    expectClose(await ask(model.toOnnx(), grid, 'value'), await model.predict(grid))
  })

  it.each<[KNeighborsOptions, string]>([
    [{ p: 1 }, 'KNeighborsRegressor: the distance with p 1 cannot be written as ONNX'],
    [{ metric: 'chebyshev' }, 'KNeighborsRegressor: the distance chebyshev cannot be written as ONNX'],
  ])('explains why it cannot export %o', async (options, message) => {
    const model = await new KNeighborsRegressor(options).fit(x, values)
    expect(() => model.toOnnx()).toThrow(message)
  })
})

describe('neighbours of difficult rows', () => {
  it('has cosine distance 1 between an all-zero row and every other', async () => {
    const x = [
      [0, 0, 0],
      [1, 0, 0],
      [0, 2, 0],
      [0, 0, 0],
    ]
    const model = await new KNeighborsClassifier({ nNeighbors: 4, metric: 'cosine' }).fit(x, [0, 1, 2, 0])
    const { places, distances } = await model.kneighbors([
      [3, 4, 0],
      [0, 0, 0],
      [-1, 0, 0],
    ])
    expect(Array.from(places)).toEqual([2, 1, 0, 3, 0, 1, 2, 3, 0, 2, 3, 1])
    for (const [i, distance] of [0.2, 0.4, 1, 1, 1, 1, 1, 1, 1, 1, 1, 2].entries()) expect(distances[i]).toBeCloseTo(distance, 6)
    const asked = [
      [0, 0, 0],
      [0, 0.5, 0.1],
    ]
    const nearest = await new KNeighborsClassifier({ nNeighbors: 1, metric: 'cosine' }).fit(x, [0, 1, 2, 0])
    expect(Array.from(await nearest.predict(asked))).toEqual([0, 2])
    expectClose(await ask(nearest.toOnnx(), asked, 'probabilities'), [1, 0, 0, 0, 0, 1])
  })

  it('rejects rows with a missing or infinite value', async () => {
    const model = await new KNeighborsRegressor({ nNeighbors: 1 }).fit([[1], [2]], [5, 6])
    for (const value of [Number.NaN, Number.POSITIVE_INFINITY])
      await expect(model.predict([[1], [value]])).rejects.toThrow(`expected finite numbers, got ${value} in row 1, column 0`)
  })

  it('compares numbers beyond the range of float32, in training rows and in queries', async () => {
    const asked = [[1], [1e39], [-1e39]]
    const small = await new KNeighborsRegressor({ nNeighbors: 1 }).fit([[1], [2], [-2]], [5, 6, 7])
    const { distances } = await small.kneighbors(asked)
    for (const [i, distance] of [0, 1, 1].entries()) expect(distances[i]! / 1e39).toBeCloseTo(distance, 6)
    const large = await new KNeighborsRegressor({ nNeighbors: 1 }).fit([[1], [1e39], [-2e38]], [5, 6, 7])
    expect(Array.from(await large.predict(asked))).toEqual([5, 6, 7])
    for (const model of [small, large])
      await expect(model.predict([[1], [1e300]])).rejects.toThrow('expected distances that fit into float64, got larger ones for row 1')
    const directions = await new KNeighborsRegressor({ nNeighbors: 1, metric: 'cosine' }).fit(
      [
        [1, 0],
        [0, 1],
      ],
      [5, 6],
    )
    expect(
      Array.from(
        await directions.predict([
          [1e38, 1e39],
          [1e300, 1e299],
        ]),
      ),
    ).toEqual([6, 5])
  })

  it('distinguishes float64 rows that float32 would round to the same value', async () => {
    // The 0 prevents the column from being shifted by one of its timestamps.
    const stamps = Float64Array.from({ length: 200 }, (_, i) => (i === 0 ? 0 : 1_700_000_000 + i))
    const model = await new KNeighborsRegressor({ nNeighbors: 2 }).fit(
      { values: stamps, rows: 200 },
      stamps.map((_, i) => i),
    )
    const asked = Float64Array.from([1_700_000_007.2, 1_700_000_150.9])
    const { places, distances } = await model.kneighbors({ values: asked, rows: 2 })
    expect(Array.from(places)).toEqual([7, 8, 151, 150])
    for (const [i, distance] of [0.2, 0.8, 0.1, 0.9].entries()) expect(distances[i]).toBeCloseTo(distance, 5)
    const path = join(mkdtempSync(join(tmpdir(), 'tutti-estimator-')), 'model.onnx')
    model.save(path)
    const rows = { values: asked, rows: 2 }
    expectClose(Array.from(await OnnxModel.read(path).predict(rows)), await model.predict(rows))
  })
})
