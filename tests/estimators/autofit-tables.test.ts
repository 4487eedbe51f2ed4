/** Searches on tables with many categories, texts, dates, counts and weights. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { autofit, crossValidate, data, GridSearchCV, KFold, loadEstimator, OnnxModel, Pipeline, Ridge } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { tutti } from '../cli/run-command.ts'
import { hasMpi } from '../contracts/built.ts'
import { release, slow } from '../slow.ts'

const path = (name: string): string => join(mkdtempSync(join(tmpdir(), 'tutti-tables-')), name)
const long = { ...slow, timeout: 240_000 }
const quick = { trials: 1, workers: 1 }
const closeTo = (values: ArrayLike<number>) => Array.from(values, (value) => expect.closeTo(value, 3))

function generated<Row>(count: number, make: (uniform: () => number, at: number) => Row): Row[] {
  const random = rng(1)
  return Array.from({ length: count }, (_, at) => make(() => random.uniform(), at))
}

/** `level` would be an id, unless it is declared. */
async function orders() {
  const lines = generated(240, (uniform, at) => {
    const [day, size, isGood] = [new Date(Date.UTC(2024, 0, 1 + 300 * uniform())), uniform(), uniform() < 0.5]
    const note = `order ${at} was really ${isGood ? 'great and tasty' : 'cold and slow'}`
    const amount = at / 60 + (isGood ? 2 : 0) + (day.getUTCDay() === 0 ? 2 : 0) + (Math.abs(size - 0.5) < 0.2 ? 2 : 0) + uniform()
    return [at, day.toISOString().slice(0, 10), size, `shop ${Math.floor(70 * uniform())}`, note, amount].join()
  })
  const file = path('orders.csv')
  writeFileSync(file, ['level,day,size,shop,note,amount', ...lines].join('\n'))
  return { file, table: await data.readCsv(file, { target: 'amount', numeric: ['level'] }) }
}

describe('the preprocessing of a search', () => {
  it('learns nothing from the test rows of a fold', long, async () => {
    // Only the alphabetical order of the codes tells the class, and most codes occur once.
    const rows = generated(600, (uniform) => {
      const code = Math.floor(1200 * uniform())
      return { code: String.fromCodePoint(0x4e00 + code), noise: uniform(), side: code < 600 ? 'east' : 'west' }
    })
    const best = await autofit(data.fromRecords(rows, { target: 'side' }), { ...quick, estimators: ['decision-tree'], metric: 'accuracy' })
    expect(best.leaderboard[0]!.score).toBeLessThan(0.75)
    expect(Math.abs(best.leaderboard[0]!.score - best.testScores!['accuracy']!)).toBeLessThan(0.15)
  })

  it('is shared by members with different inputs, also in files and explanations', long, async () => {
    const { table } = await orders()
    const best = await autofit(table, { ...quick, estimators: ['ridge', 'decision-tree', 'hist-gradient-boosting'], set: { maxIter: 30 } })
    expect(best.leaderboard.filter(({ weight }) => weight).length).toBeGreaterThan(1)
    expect(best.testScores!['r2']).toBeGreaterThan(0.6)
    const rows = [{ level: 5, day: '2025-01-05', size: 0.5, shop: 'new', note: 'so great' }]
    const file = path('model.safetensors')
    best.model.save(file)
    expect((loadEstimator(file) as Pipeline).predict(rows)).toEqual(best.model.predict(rows))
    const onnx = path('model.onnx')
    best.model.save(onnx)
    expect(Array.from(await OnnxModel.read(onnx).predict(rows))).toEqual(closeTo(await best.model.predict(rows)))
    // Other rows have other words and categories, so the columns of the members move.
    const { testScore } = await crossValidate(loadEstimator(file) as Pipeline, table, { cv: new KFold({ nSplits: 2, shuffle: true }) })
    expect(Math.min(...testScore)).toBeGreaterThan(0.4)
    const { importances } = await best.explain(rows, { maxEvaluations: 100 })
    expect(importances.map(({ column }) => column).sort()).toEqual(Object.keys(rows[0]!).sort())
  })

  it.for(['threads', 'mpi'] as const)('sees dates and declared kinds on %s', { ...long, ...release }, async (fabric, { skip }) => {
    skip(fabric === 'mpi' && !hasMpi())
    const { table } = await orders()
    const [model, cv] = [new Pipeline(['auto', new Ridge()]), new KFold({ nSplits: 2 })]
    const grid = await new GridSearchCV({ estimator: model, paramGrid: { alpha: [1] }, cv }).fit(table, { fabric, workers: 2 })
    const { testScore } = await crossValidate(model, table, { cv })
    expect(grid.bestScore_).toBeCloseTo((testScore[0]! + testScore[1]!) / 2, 6)
    const options = { ...quick, estimators: ['ridge'], test: 0 }
    const [here, there] = [await autofit(table, options), await autofit(table, { ...options, fabric, workers: 2 })]
    expect(there.leaderboard[0]!.score).toBe(here.leaderboard[0]!.score)
  })
})

describe('a search for counts', () => {
  const rows = generated(120, (uniform) => {
    const size = uniform()
    return { size, count: Math.floor(Math.exp(5 * size) * (0.8 + 0.4 * uniform())) }
  })
  const table = data.fromRecords(rows, { target: 'count' })
  const small = [{ size: -3 }, { size: 0 }, { size: 0.9 }]

  it.for([['ridge'], ['ridge', 'lasso', 'linear-regression']])('predicts no negative value: %#', long, async (estimators) => {
    const { model } = await autofit(table, { ...quick, estimators })
    const predicted = await model.predict(small)
    expect(Array.from(predicted, Math.sign)).toEqual([0, 0, 1])
    const [file, onnx] = [path('model.safetensors'), path('model.onnx')]
    for (const each of [file, onnx]) model.save(each)
    expect((loadEstimator(file) as Pipeline).predict(small)).toEqual(predicted)
    expect(Array.from(await OnnxModel.read(onnx).predict(small))).toEqual(closeTo(predicted))
  })

  it('tries the Poisson loss, unless a target is negative', long, async () => {
    const options = { workers: 1, trials: 2, estimators: ['hist-gradient-boosting'], set: { maxIter: 20 } }
    expect((await autofit(table, options)).leaderboard.map(({ options }) => options)).toContainEqual(
      expect.objectContaining({ loss: 'poisson' }),
    )
    const signed = data.fromRecords([...rows, { size: 0, count: -1 }], { target: 'count' })
    expect((await (await autofit(signed, { ...quick, estimators: ['ridge'] })).model.predict(small))[0]).toBeLessThan(0)
  })
})

it('leaves an early model after an interrupt, and never replaces a model with one', long, async () => {
  const [{ file, table }, out] = [await orders(), path('run')]
  const options = { estimators: ['ridge'], trials: 10_000, workers: 1, out }
  const interrupt = async (more: object, isTime: (progress: { modelPath?: string }) => boolean): Promise<Buffer> => {
    const stop = new AbortController()
    const onProgress = (progress: { modelPath?: string }): void => (isTime(progress) ? stop.abort(new Error('interrupted')) : undefined)
    await expect(autofit(table, { ...options, ...more, signal: stop.signal, onProgress })).rejects.toThrow('interrupted')
    return readFileSync(join(out, 'model.safetensors'))
  }
  const first = await interrupt({}, ({ modelPath }) => modelPath === join(out, 'model.safetensors'))
  expect(JSON.parse((await tutti('predict', out, file, '--json')).stdout).predictions).toHaveLength(table.rows)
  expect((await interrupt({ overwrite: true, seed: 2 }, () => true)).equals(first)).toBe(true)
})

describe('the option weight', () => {
  // The rows without weight contradict the others.
  const rows = generated(200, (uniform, at) => {
    const size = uniform() - 0.5
    return { size, trust: at % 2 ? 500 : 0, amount: (at % 2 ? 10 : -10) * size }
  })
  const table = data.fromRecords(rows, { target: 'amount' })

  it('weights the fits and scores of a search, and is no feature', long, async () => {
    const best = await autofit(table, { ...quick, estimators: ['ridge', 'k-neighbors'], weight: 'trust' })
    expect(best.leaderboard[0]!.score).toBeLessThan(0.1)
    expect(best.testScores!['r2']).toBeGreaterThan(0.99)
    expect((await best.model.predict([{ size: 0.3 }]))[0]).toBeCloseTo(3, 1)
    expect(best.skipped).toEqual([{ name: 'k-neighbors', reason: 'it takes no row weights' }])
  })

  it('weights one estimator', async () => {
    const { model } = await autofit(table, { estimator: 'linear-regression', weight: 'trust' })
    expect((await model.predict([{ size: 0.3 }]))[0]).toBeCloseTo(3, 4)
    await expect(autofit(table, { estimator: 'k-neighbors', weight: 'trust' })).rejects.toThrow('weight: k-neighbors takes no row weights')
  })

  it.each([
    [-1, 'trust', 'got -1 in row 201'],
    [null, 'trust', 'got a missing value in row 201'],
    [1, 'trsut', 'did you mean trust?'],
    [1, 'amount', 'weight: amount is the target'],
  ])('rejects %j in %s', async (trust, weight, message) => {
    await expect(autofit(data.fromRecords([...rows, { size: 0, trust, amount: 0 }], { target: 'amount' }), { weight })).rejects.toThrow(
      message,
    )
  })
})
