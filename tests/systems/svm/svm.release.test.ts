/** The SVMs that divide their rows: into blocks, into the splits of MapReduce, or by place. */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, type Dataset, fit as learn, type FitRun, type FitSpec, LinearSVC, SVC, SVR, runWorkload } from '../../../dist/index.js'
import { deciderOf, machineFrom } from '../../../dist/systems/svm/parts/kernel-machine.js'
import { plainKe } from '../../without-companion.ts'
import { tempFolder } from '../../temp-folder.ts'
import { resumedFit } from '../resumed-fit.ts'
import { messageBytes, summedBytes } from '../traffic.ts'

const folder = tempFolder('svm')
const two = await data.load('twonorm', { rows: 600, testRows: 200 })
const three = await data.load('waveform-21', { rows: 300, testRows: 0 })
const eight = await data.load('blobs', { rows: 480, testRows: 0, dims: 3, classes: 8, noise: 5 })
const coast = await data.load('bathymetry', { rows: 500, testRows: 300, seed: 2 })

const on = (system: string, rows: Dataset, systemOptions = {}, workers = 3): FitSpec => ({
  system,
  data: rows,
  systemOptions,
  workers,
  fabric: 'virtual',
  maxSteps: 1000,
})
const valuesOf = ({ state }: FitRun, name: string): number[] => Array.from(state[name]!.values)
const scoreOf = ({ summary }: FitRun): number => summary.finalMetric!
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

describe('svm-smo', () => {
  it('divides many small SVMs even among many workers, and learns the same', async () => {
    const [one, many] = [await learn(on('svm-smo', eight, {}, 1)), await learn(on('svm-smo', eight, {}, 16))]
    expect(many.state).toEqual(one.state)
    expect(summedBytes(many)).toBeLessThan(2 * 16 * 8 * 8 * eight.rows)
  })

  it('learns the same from wide rows, for which only a single worker uses the symmetry of K', async () => {
    const wide = await data.load('blobs', { rows: 101, testRows: 0, dims: 49, classes: 2, noise: 9 })
    const [one, three] = [await learn(on('svm-smo', wide, { gamma: 1e-4 }, 1)), await learn(on('svm-smo', wide, { gamma: 1e-4 }))]
    expect(three.state).toEqual(one.state)
  })

  it('resumes in the middle of one of many SVMs', async () => {
    const spec = on('svm-smo', eight, { C: 100 }, 2)
    const whole = await learn(spec)
    expect(whole.summary.steps).toBeGreaterThan(1)
    expect((await resumedFit(spec, 1, folder)).state).toEqual(whole.state)
  })

  it('learns the same if a worker has only equal rows, or none', async () => {
    const n = 41
    const features = Float32Array.from({ length: n }, (_, i) => (i < n / 2 ? 0.001 : Math.sin(i)))
    const rows = data.fromArrays({ features, shape: [n, 1], target: Int32Array.from(features, (_, i) => i % 2) })
    for (const sampleWeight of [features.map(() => 1), features.map((_, i) => Number(i >= n - 2))]) {
      const fitOn = (workers: number) => new SVC().fit(rows, { workers, fabric: 'virtual', sampleWeight })
      expect((await fitOn(3)).dualCoef_).toEqual((await fitOn(1)).dualCoef_)
    }
  })
})

describe('svm-dks', () => {
  it('drops most rows in its first stage, and stays near the optimum of all rows', async () => {
    const [whole, staged] = [await learn(on('svm-smo', two, {}, 1)), await learn(on('svm-dks', two, { blockRows: 200 }))]
    const [kept] = valuesOf(staged, 'keptRows')
    expect(kept).toBeLessThan(0.6 * two.rows)
    expect(scoreOf(staged) / scoreOf(whole)).toBeGreaterThan(0.97)
    expect(scoreOf(staged) / scoreOf(whole)).toBeLessThan(1.001)
  })

  it('sends the bytes of its formula', async () => {
    // Two workers divide the 28 SVMs of the second stage, and solve none together.
    const run = await learn(on('svm-dks', eight, {}, 2))
    const { steps } = run.summary
    const [places, blockSteps] = [7 * eight.rows, 2]
    const perWorker = 8 * blockSteps + 4 * Math.ceil(places / 32) + 16 * (steps - blockSteps) + 8 * places + 8 * 29
    expect(summedBytes(run)).toBe(2 * perWorker)
  })

  it('solves each class against the rest on a shared block', async () => {
    const { features, target, rows } = three
    let separate = 0
    for (const positive of [0, 1, 2]) {
      const labels = Int32Array.from(target!.values, (label) => Number(label === positive))
      const binary = data.fromArrays({ features: features.values, shape: [rows, 21], target: labels, classes: ['rest', 'own'] })
      separate += scoreOf(await learn(on('svm-smo', binary, {}, 1)))
    }
    expect(scoreOf(await learn({ ...on('svm-dks', three, { shareKernel: true }), maxSteps: 1 }))).toBeCloseTo(separate, 3)
  })

  it('stays near the optimum with shared blocks, with any workers, and after resuming', async () => {
    const spec = on('svm-dks', three, { shareKernel: true, blockRows: 150, gamma: 0.01 })
    const shared = await learn(spec)
    expect(sum(valuesOf(shared, 'keptRows'))).toBeLessThan(0.85 * 2 * three.rows)
    expect(scoreOf(shared) / scoreOf(await learn(on('svm-smo', three, { gamma: 0.01 })))).toBeCloseTo(1, 2)
    expect((await resumedFit({ ...spec, workers: 2 }, 1, folder)).state).toEqual(shared.state)
  })

  it('keeps the rows of a block that lacks a class', async () => {
    const labels = two.target!.values
    const first = Array.from(labels.keys()).filter((row) => labels[row] === 0)
    const rare = data.take(two, [...first, labels.indexOf(1)])
    const [whole, staged] = [await learn(on('svm-smo', rare, {}, 1)), await learn(on('svm-dks', rare, { blockRows: 100 }))]
    expect(scoreOf(staged)).toBeCloseTo(scoreOf(whole), 2)
  })

  it.each([1, 2, 3])('resumes after step %i, in either stage', async (steps) => {
    const spec = on('svm-dks', two, { blockRows: 20, C: 100 }, 2)
    const whole = await learn(spec)
    expect(whole.summary.steps).toBeGreaterThan(3)
    expect((await resumedFit(spec, steps, folder)).state).toEqual(whole.state)
  })
})

describe('svm-mrsmo', () => {
  it('joins the SVMs of all splits into their mean', async () => {
    const [whole, joined] = [await learn(on('svm-smo', two, {}, 1)), await learn(on('svm-mrsmo', two))]
    const [exact, own] = [whole, joined].map(({ state }) => deciderOf(machineFrom(state))(Float64Array.from(two.test!.features.values)))
    // A multiplier at its bound C = 1 counts a quarter.
    expect(Math.max(...valuesOf(joined, 'coef'))).toBe(0.25)
    expect(valuesOf(joined, 'support').length).toBeGreaterThan(valuesOf(whole, 'support').length)
    expect(sum(Array.from(own!, (score, row) => Math.abs(score - exact![row]!))) / own!.length).toBeLessThan(0.5)
  })

  it('equals svm-smo with one split', async () => {
    expect((await learn(on('svm-mrsmo', three, { splits: 1 }))).state).toEqual((await learn(on('svm-smo', three, {}, 1))).state)
  })

  it('sends the bytes of its formula', async () => {
    const [splits, w, pairs] = [4, 3, 3]
    const run = await learn(on('svm-mrsmo', three))
    const coefficients = valuesOf(run, 'coef').filter((coef) => coef !== 0).length
    expect(messageBytes(run)).toBe(24 * coefficients + 32 * (splits + 1) * pairs + w * (48 + 12 * splits + 4 * w) + 20 * splits)
  })

  it('learns the same if a mapper is lost', async () => {
    const spec = on('svm-mrsmo', three)
    const lost = await learn({ ...spec, faults: [{ rank: 1, kind: 'crash', afterOperations: 3 }] })
    expect(lost.state).toEqual((await learn(spec)).state)
  })
})

describe('svm-ke', () => {
  it.each(['hinge', 'squaredHinge'])('reaches the optimum of all rows with the loss %s', async (loss) => {
    const options = { loss, l2: 100, tol: 1e-4 }
    const [central, split] = [await learn(on('lin-dual', two, options, 1)), await learn(on('svm-ke', two, options))]
    expect(split.summary.steps).toBeLessThan(200)
    expect(Math.abs(scoreOf(split) / scoreOf(central) - 1)).toBeLessThan(1e-4)
    const exact = valuesOf(central, 'coef')
    for (const [j, weight] of valuesOf(split, 'coef').entries()) expect(Math.abs(weight - exact[j]!)).toBeLessThan(0.01)
  })

  it('sends the bytes of its formula, whatever the number of rows', async () => {
    const [splits, w, classes, weights] = [4, 3, 3, 8 * 22]
    const perStep = classes * (weights * (w + splits + 1) + 24 * (splits + 1)) + w * (60 + 12 * splits + 4 * w) + 20 * splits
    for (const rows of [three, data.take(three, 50)]) {
      const run = await learn({ ...on('svm-ke', rows), maxSteps: 3 })
      expect([messageBytes(run), summedBytes(run)]).toEqual([3 * perStep, 3 * 8 * 2 * w])
    }
  })

  it.each([
    [{ kernel: 'rbf', C: 10, gamma: 0.01 }, 4],
    [{ kernel: 'linear', C: 1e-4 }, 4],
    [{ kernel: 'rbf' }, 50],
  ])('combines local kernel SVMs into that of all rows: %j, %i splits', async (options, splits) => {
    // With 50 splits, some lack a class and some are empty.
    const rows = data.take(three, 120)
    const [central, split] = [await learn(on('svm-smo', rows, options, 1)), await learn(on('svm-ke', rows, { ...options, splits }))]
    expect(scoreOf(split) / scoreOf(central)).toBeCloseTo(1, 4)
    for (const [at, b] of valuesOf(split, 'intercept').entries()) expect(b).toBeCloseTo(valuesOf(central, 'intercept')[at]!, 2)
  })

  it('resumes a checkpoint of a version without companions', async () => {
    const [out, spec] = [join(folder, 'plain'), { ...on('svm-ke', two), maxSteps: 3 }]
    await learn({ ...spec, system: plainKe, maxSteps: 1, out })
    expect((await learn({ ...spec, resume: out })).state).toEqual((await learn(spec)).state)
  })

  it('resumes with its stored options, although its workload has others', async () => {
    const [out, how] = [join(folder, 'own-l2'), { system: 'svm-ke', fabric: 'virtual', rows: 200 } as const]
    await runWorkload('linear-svm/waveform', { ...how, systemOptions: { l2: 5 }, until: { steps: 1 }, out })
    const { config, summary } = await runWorkload('linear-svm/waveform', { ...how, until: { steps: 2 }, resume: out })
    expect([config.systemOptions.l2, summary.steps]).toEqual([5, 2])
  })

  it('separates spirals with a kernel, with any workers, and after resuming', async () => {
    const spirals = await data.load('spirals', { rows: 300, testRows: 200 })
    const how = { system: 'svm-ke', fabric: 'virtual', workers: 1 } as const
    const model = await new SVC({ C: 10, gamma: 5 }).fit(spirals, how)
    expect(model.score(spirals.test!)).toBeGreaterThan(0.97)
    const resumed = await resumedFit(on('svm-ke', spirals, { kernel: 'rbf', C: 10, gamma: 5 }), 1, folder)
    expect(resumed.state['coef']).toEqual(model.run_.state['coef'])
    await expect(new LinearSVC().fit(spirals, { ...how, systemOptions: { kernel: 'rbf' } })).rejects.toThrow('learns kernel-machine')
  })

  it('resumes with the multipliers of its mappers', async () => {
    const spec = { ...on('svm-ke', three), maxSteps: 12 }
    expect((await resumedFit(spec, 5, folder)).state).toEqual((await learn(spec)).state)
  })
})

describe('svm-spatial', () => {
  const local = (options = {}): FitSpec => on('svm-spatial', coast, { C: 10, grid: 5, ...options })
  const fitted = (grid: number): Promise<SVR> =>
    new SVR({ C: 10 }).fit(coast, { system: 'svm-spatial', systemOptions: { grid }, fabric: 'virtual' })

  it('predicts much better than one global SVR', async () => {
    const [ofLocal, ofGlobal] = [await fitted(5), await fitted(1)].map((model) => 1 - model.score(coast.test!))
    expect(ofLocal).toBeLessThan(0.6 * ofGlobal!)
  })

  it('predicts without jumps between cells, and outside the grid', async () => {
    const bands = Array.from(coast.features.values.subarray(2, 6))
    const line = Array.from({ length: 3000 }, (_, i) => [i / 1000 - 1, 0.4, ...bands])
    const depths = Array.from((await fitted(5)).predict(line))
    expect(Math.max(...depths.slice(1).map((depth, i) => Math.abs(depth - depths[i]!)))).toBeLessThan(0.05)
  })

  it('sends the bytes of its formula', async () => {
    const run = await learn(local({ grid: 3 }))
    const sent = valuesOf(run, 'counts').filter((_, cell) => cell % 3 > 0)
    expect(messageBytes(run)).toBe(sent.length * (29 + 16 * 6) + 8 * 5 * sum(sent))
  })

  it('uses more workers than a line has cells', async () => {
    const many = await learn({ ...local({ grid: 3 }), workers: 7 })
    expect(many.state).toEqual((await learn(local({ grid: 3 }))).state)
    expect(new Set(many.traffic.links.filter(({ phase }) => phase === 'post').map(({ from }) => from)).size).toBe(6)
  })

  it('resumes after a line of the grid', async () => {
    expect((await resumedFit(local(), 2, folder)).state).toEqual((await learn(local())).state)
  })

  it('rejects classes, and coordinates that do not exist', async () => {
    await expect(learn(on('svm-spatial', two))).rejects.toThrow(/svm-spatial: the target cannot be learned — expected values, got classes/)
    await expect(learn(local({ yColumn: 6 }))).rejects.toThrow(/expected two different columns from 0 to 5, got 0 and 6/)
  })
})
