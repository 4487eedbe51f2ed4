/** Recommenders. No library finds the same factors, so the tests check that each factor is optimal given the others. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { describe, expect, it } from 'vitest'
import { ALS, loadEstimator, MatrixFactorization } from '../../dist/estimators/index.js'
import { rng } from '../../dist/base/rng.js'

const random = rng(5, 1)
const [users, items] = [40, 30]
const taste = Array.from({ length: users + items }, () => random.normal())
const x = Array.from({ length: users * items }, (_, at) => [Math.floor(at / items), at % items]).filter(() => random.uniform() < 0.4)
const y = Float64Array.from(x, ([user, item]) => 3 + taste[user!]! * taste[users + item!]! + 0.1 * random.normal())
const on = { fabric: 'virtual' } as const

describe.each([
  ['ALS', () => new ALS({ factors: 2, regularization: 0.01 }), 0.15],
  [
    'MatrixFactorization',
    () => new MatrixFactorization({ factors: 2, learningRate: 0.1, slowing: 0, maxIter: 150, regularization: 0.01 }),
    0.3,
  ],
] as const)('%s', (name, make, reaches) => {
  it('learns ratings, and predicts the same after save and load, and as ONNX', async () => {
    const model = await make().fit(x, y, on)
    const answers = model.predict(x)
    expect(model.score(x, y)).toBeLessThan(reaches)
    expect(model.score(x, y)).toBeCloseTo(Math.sqrt(answers.reduce((sum, rating, i) => sum + (rating - y[i]!) ** 2, 0) / y.length), 9)
    const path = join(mkdtempSync(join(tmpdir(), 'tutti-factors-')), 'model.safetensors')
    model.save(path)
    const loaded = loadEstimator(path)
    expect(loaded.constructor.name).toBe(name)
    expect(loaded.predict(x)).toEqual(answers)
    const session = await InferenceSession.create(model.toOnnx())
    const { value } = await session.run({ x: new Tensor('float32', Float32Array.from(x.flat()), [x.length, 2]) })
    for (const [i, rating] of (value!.data as Float32Array).entries()) expect(rating).toBeCloseTo(answers[i]!, 4)
  })

  it('recommends unrated items, the best first', async () => {
    const model = await make().fit(x, y, on)
    const { items: best, ratings } = model.recommend(3, 5)
    const rated = new Set(x.filter(([user]) => user === 3).map(([, item]) => item))
    const others = Array.from({ length: items }, (_, item) => item).filter((item) => !rated.has(item))
    const all = model.predict(others.map((item) => [3, item]))
    expect(ratings[0]).toBe(Math.max(...all))
    expect([...ratings]).toEqual([...all].sort((a, b) => b - a).slice(0, 5))
    expect([...best].every((item) => !rated.has(item))).toBe(true)
    expect(() => model.recommend(users)).toThrow(`${name}: unknown user ${users} — expected a number from 0 to ${users - 1}`)
  })

  it('rejects invalid input with one line', async () => {
    await expect(make().fit([[1, 2, 3]], [1], on)).rejects.toThrow(/expected rows of a user and an item with one rating, got 3 columns/)
    await expect(make().fit([[1, -2]], [1], on)).rejects.toThrow(/invalid user or item number — expected integers .* got -2 in row 0/)
    await expect(make().fit(x, undefined, on)).rejects.toThrow(/the target is missing — expected .+ as y/)
    await expect(make().fit(x, y, { ...on, signal: AbortSignal.abort() })).rejects.toThrow(/aborted/)
  })
})

describe('MatrixFactorization', () => {
  const learn = (rows: readonly (readonly number[])[], ratings: ArrayLike<number>, sampleWeight?: Float64Array) =>
    new MatrixFactorization({ factors: 2, learningRate: 0.1, maxIter: 30 }).fit(rows as number[][], Float64Array.from(ratings), {
      ...on,
      ...(sampleWeight && { sampleWeight }),
    })

  it('ignores ratings of weight 0, and uses the relative weights of the others', async () => {
    const plain = await learn(x, y)
    const wrong = x.map(([user, item]) => [user!, (item! * 7) % items])
    const both = await learn(
      [...x, ...wrong],
      [...y, ...y.map(() => 100)],
      Float64Array.from({ length: 2 * x.length }, (_, row) => (row < x.length ? 3 : 0)),
    )
    expect(both.itemFactors_).toEqual(plain.itemFactors_)
    expect(both.mean_).toBeCloseTo(plain.mean_, 12)
  })

  it.each([1, 3])('predicts a pair with two ratings nearer to the one with more weight (%i workers)', async (workers) => {
    const twice = [...x, ...x]
    const ratings = twice.map((_, row) => (row < x.length ? 1 : 5))
    const sampleWeight = Float64Array.from(ratings, (rating) => (rating === 1 ? 30 : 10))
    const model = await new MatrixFactorization({ factors: 2 }).fit(twice, ratings, { ...on, workers, sampleWeight })
    const answers = model.predict(x)
    expect(answers.reduce((sum, answer) => sum + answer, 0) / answers.length).toBeCloseTo(2, 0)
    expect(Math.max(...answers)).toBeLessThan(3)
  })
})

describe('ALS', () => {
  it('learns the same with three workers', async () => {
    const [one, three] = [await new ALS().fit(x, y, on), await new ALS().fit(x, y, { ...on, workers: 3 })]
    expect(three.itemFactors_).toEqual(one.itemFactors_)
  })

  it.each([false, true])('counts a rating of weight 2 twice (implicit: %s)', async (implicit) => {
    const sampleWeight = Float64Array.from(y, (_, row) => row % 3)
    const repeated = Array.from(y.keys()).flatMap((row) => Array<number>(row % 3).fill(row))
    const options = { factors: 2, maxIter: 5, implicit }
    const weighted = await new ALS(options).fit(x, y, { ...on, sampleWeight })
    const other = await new ALS(options).fit(
      repeated.map((row) => x[row]!),
      repeated.map((row) => y[row]!),
      on,
    )
    const [a, b] = [weighted.predict(x), other.predict(x)]
    expect(Math.max(...a.map((rating, i) => Math.abs(rating - b[i]!)))).toBeLessThan(1e-4)
  })

  it('learns the same from one row per purchase as from one row with their count', async () => {
    const counts = x.map((_, row) => 1 + (row % 4))
    const log = x.flatMap((pair, row) => Array<readonly number[]>(counts[row]!).fill(pair)) as number[][]
    // A returned purchase counts −1, and the rows of a pair need not be adjacent.
    const rows = [...log.toReversed(), ...x, ...x]
    const ratings = rows.map((_, row) => (row < log.length + x.length ? 1 : -1))
    for (const workers of [1, 3]) {
      const options = { implicit: true, factors: 2, maxIter: 8 }
      const summed = (await new ALS(options).fit(x, counts, on)).predict(x)
      const logged = (await new ALS(options).fit(rows, ratings, { ...on, workers })).predict(x)
      expect(Math.max(...summed.map((rating, i) => Math.abs(rating - logged[i]!)))).toBeLessThan(1e-3)
      expect(Math.max(...logged)).toBeLessThan(1.5)
    }
  })

  it('gives unused items zero factors, and works without regularization', async () => {
    const taken = x.filter(([, item]) => item !== 7)
    const ones = new Float64Array(taken.length).fill(1)
    for (const regularization of [0.1, 1e-9, 0]) {
      const model = await new ALS({ implicit: true, regularization, factors: 12 }).fit(taken, ones, on)
      expect(model.itemFactors_.every(Number.isFinite)).toBe(true)
      expect([...model.itemFactors_.subarray(7 * 13, 8 * 13)]).toEqual(new Array(13).fill(0))
      expect(model.score(taken, ones)).toBeLessThan(0.3)
    }
  })

  // Items are solved last, so the gradient of the objective with respect to their factors is 0.
  it.each([
    { implicit: false, factors: 3, maxIter: 4 },
    { implicit: true, factors: 3, maxIter: 4 },
    // More factors than the solver takes steps in one pass.
    { implicit: true, factors: 7, maxIter: 200 },
  ])('ends with optimal item factors: %o', async ({ implicit, factors, maxIter }) => {
    const [regularization, confidence] = [0.2, 2]
    const model = await new ALS({ factors, regularization, implicit, confidence, maxIter }).fit(x, y, on)
    const [U, V, n] = [model.userFactors_, model.itemFactors_, factors + 1]
    const rating = new Map(x.map(([user, item], i) => [`${user} ${item}`, y[i]!]))
    for (let item = 0; item < items; item++) {
      const slopes = new Float64Array(n)
      for (let user = 0; user < users; user++) {
        const r = rating.get(`${user} ${item}`)
        if (r === undefined && !implicit) continue
        const counts = implicit ? 1 + confidence * Math.max(0, r ?? 0) : 1
        const off = model.predict([[user, item]])[0]! - (implicit ? Number((r ?? 0) > 0) : r!)
        for (let j = 0; j < n; j++) slopes[j]! += counts * off * (j < factors ? U[user * n + j]! : implicit ? 0 : 1)
        if (!implicit) for (let j = 0; j < n; j++) slopes[j]! += regularization * V[item * n + j]!
      }
      if (implicit) for (let j = 0; j < n; j++) slopes[j]! += regularization * V[item * n + j]!
      for (const slope of slopes) expect(Math.abs(slope)).toBeLessThan(1e-3)
    }
  })
})
