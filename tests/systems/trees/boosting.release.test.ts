/** Boosting: trees that do not depend on the partition, and workers that exchange trees instead of rows. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { boostedTreesFrom, scoresOf } from '../../../dist/systems/trees/parts/boosted-trees.js'
import { committeeFrom, committeeShares } from '../../../dist/systems/trees/parts/committee.js'
import { data, type Dataset, fit as fitted, type FitRun, type FitSpec } from '../../../dist/index.js'
import { bytesExcept } from '../traffic.ts'

const waveforms = await data.load('waveform-21', { rows: 600, testRows: 1000 })
const rings = await data.load('ringnorm', { rows: 400, testRows: 400 })
const friedman = await data.load('friedman', { rows: 400, testRows: 400 })

type Spec = Partial<FitSpec> & Pick<FitSpec, 'system' | 'data'>

const learn = (spec: Spec): Promise<FitRun> => fitted({ fabric: 'virtual', maxSteps: 5, ...spec })

/** A table of 3 columns whose values come from `cell`. */
function table(cell: (row: number, column: number) => number, target: Int32Array | Float32Array): Dataset {
  const features = Float32Array.from({ length: 3 * target.length }, (_, i) => cell(Math.floor(i / 3), i % 3))
  return data.fromArrays({ features, shape: [target.length, 3], target })
}

/** The test accuracy. The prediction is the class with the highest score, or the sign of a single score. */
function accuracy({ test, classes = [] }: Dataset, scores: Float64Array): number {
  const { target, rows } = test!
  const outputs = scores.length / rows
  const answers = Array.from({ length: rows }, (_, row) => {
    const own = scores.subarray(row * outputs, (row + 1) * outputs)
    return outputs === 1 && classes.length === 2 ? Number(own[0]! > 0) : own.indexOf(Math.max(...own))
  })
  return answers.filter((answer, row) => answer === target!.values[row]).length / rows
}

describe('gbt-hist', () => {
  it('learns ringnorm, which no single split separates', async () => {
    const run = await learn({ system: 'gbt-hist', data: rings, maxSteps: 30 })
    expect(accuracy(rings, scoresOf(boostedTreesFrom(run.state), rings.test!.features.values, 20))).toBeGreaterThan(0.9)
  })

  it.each([
    ['two classes', rings],
    ['three classes', waveforms],
    ['values', friedman],
  ])('grows the same trees of %s on 1, 2 and 3 workers, bit for bit', async (_, rows) => {
    const [alone, ...spread] = await Promise.all([1, 2, 3].map((workers) => learn({ system: 'gbt-hist', data: rows, workers })))
    for (const run of spread) expect(run.state).toEqual(alone!.state)
  })

  it('sends each worker only the histograms of the features that it searches', async () => {
    const spec = { system: 'gbt-hist', data: rings, workers: 4, systemOptions: { depth: 2, minRows: 1, copies: false } }
    const bytesUpTo = async (maxSteps: number) => bytesExcept(await learn({ ...spec, maxSteps }), 'agree')
    const sums = (await bytesUpTo(2)) - (await bytesUpTo(1))
    // Each of 20 columns of 2 histograms comes from 3 other workers, and so does one column of counts for each of 3 splits.
    const histograms = 3 * (2 * 20 + 3) * 256 * 8
    expect(sums).toBeGreaterThan(0.9 * histograms)
    expect(sums).toBeLessThan(1.1 * histograms)
  })

  it('learns from the pattern of missing values', async () => {
    const y = Int32Array.from({ length: 300 }, (_, row) => (row % 5 < 2 ? 1 : 0))
    const gaps = table((row, column) => (column === 1 && y[row] === 1 ? Number.NaN : (row * 7) % 11), y)
    const run = await learn({ system: 'gbt-hist', data: gaps, workers: 2, maxSteps: 20 })
    const scores = scoresOf(boostedTreesFrom(run.state), gaps.features.values, 3)
    expect(Int32Array.from(scores, (score) => Number(score > 0))).toEqual(y)
  })

  it('predicts the mean, or the only class, if there is nothing to learn', async () => {
    const constant = await learn({
      system: 'gbt-hist',
      data: table(
        () => 4,
        Float32Array.from({ length: 300 }, (_, row) => row % 3),
      ),
      workers: 2,
    })
    expect(boostedTreesFrom(constant.state)).toMatchObject({ prior: Float64Array.of(1), trees: [{ leaves: new Float32Array(1) }] })
    const only = await learn({ system: 'gbt-hist', data: table((row) => row, new Int32Array(300)), workers: 2 })
    expect(scoresOf(boostedTreesFrom(only.state), Float32Array.of(1, 2, 3), 3)[0]).toBeLessThan(-10)
  })

  it('stops when the loss of the held-out rows stops falling', async () => {
    const noise = table(
      (row, column) => (row * (column + 3)) % 17,
      Float32Array.from({ length: 300 }, (_, row) => (row * 37) % 101),
    )
    const systemOptions = { patience: 3, heldOut: 0.3 }
    const runs = await Promise.all(
      [1, 3].map((workers) => learn({ system: 'gbt-hist', data: noise, maxSteps: 200, workers, systemOptions })),
    )
    expect(runs[0]!.summary.steps).toBeLessThan(100)
    expect(runs[1]!.state).toEqual(runs[0]!.state)
  })
})

describe('boost-lo-dist', () => {
  const test = waveforms.test!.features.values
  const accuracyOf = async (spec: Partial<FitSpec>): Promise<number> => {
    const run = await learn({ system: 'boost-lo-dist', data: waveforms, maxSteps: 30, ...spec })
    return accuracy(waveforms, committeeShares(committeeFrom(run.state), test, 21))
  }

  it('is as accurate on four workers as on one', async () => {
    const [central, spread] = [await accuracyOf({}), await accuracyOf({ workers: 4 })]
    expect(central).toBeGreaterThan(0.78)
    expect(spread).toBeGreaterThan(central - 0.02)
  })

  it('adds one tree per worker in every round', async () => {
    const { state } = await learn({ system: 'boost-lo-dist', data: waveforms, workers: 3 })
    const { groups } = committeeFrom(state)
    expect(groups.map((group) => group.length)).toEqual([3, 3, 3, 3, 3])
    const [first, second] = groups[0]!
    expect(first).not.toEqual(second)
  })
})

it.each(['gbt-hist', 'boost-lo-dist'])('%s resumes with the same bits', async (system) => {
  const spec = { system, data: waveforms, workers: 2, maxSteps: 8 }
  const out = mkdtempSync(join(tmpdir(), 'tutti-boosting-'))
  await learn({ ...spec, out, maxSteps: 3 })
  expect((await learn({ ...spec, out, resume: out })).state).toEqual((await learn(spec)).state)
})
