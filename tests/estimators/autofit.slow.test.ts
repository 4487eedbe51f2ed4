import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { type AutofitOptions, type AutofitResult, autofit, data, loadEstimator, OnnxModel } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { hasMpi } from '../contracts/built.ts'
import { release, slowSample } from '../slow.ts'

const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-autofit-'))
const long = { timeout: 240_000 }

/** The amount has a linear part and a step, so that a linear model and trees each miss something. `noise` has no effect. */
function customers(count: number, seed = 1) {
  const random = rng(seed)
  return Array.from({ length: count }, (_, at) => {
    const [age, calls, plan] = [20 + 50 * random.uniform(), 10 * random.uniform(), ['basic', 'family', 'pro'][at % 3]!]
    const amount = age / 10 + (calls > 5 && plan === 'pro' ? 3 : 0) + random.uniform()
    return {
      id: `C${at}`,
      age: at % 17 === 0 ? null : age,
      calls,
      plan,
      noise: random.uniform(),
      amount,
      left: amount > 5.5 ? 'yes' : 'no',
    }
  })
}
const ofClasses = (count = 200) =>
  data.fromRecords(
    customers(count).map(({ amount: _, ...row }) => row),
    { target: 'left' },
  )
const ofValues = (count = 200) =>
  data.fromRecords(
    customers(count).map(({ left: _, ...row }) => row),
    { target: 'amount' },
  )
const fresh = [...customers(20, 2), { id: 'new', age: null, calls: 3, plan: 'unseen', noise: 0.5 }].map(
  ({ id, age, calls, plan, noise }) => {
    return { id, age, calls, plan, noise }
  },
)
const few: AutofitOptions = { estimators: ['ridge', 'decision-tree'], trials: 4, workers: 1 }
const scores = ({ leaderboard }: AutofitResult) => leaderboard.map(({ name, options, score, weight }) => ({ name, options, score, weight }))

const unbroken: Record<number, Promise<AutofitResult>> = {}
/** The search of one worker, which other searches must equal. */
const alone = (trials: number) => (unbroken[trials] ??= autofit(ofValues(), { ...few, trials }))

describe('autofit', () => {
  it('ranks the models above a baseline, and averages them if that is better', { timeout: 60_000 }, async () => {
    const seen: (number | undefined)[] = []
    const best = await autofit(ofValues(), { ...few, onProgress: ({ best }) => seen.push(best) })
    expect(seen).not.toContain(best.leaderboard.find(({ kind }) => kind === 'baseline')!.score)
    const { leaderboard } = best
    expect(best.metric).toEqual({ name: 'RMSE', better: 'lower' })
    expect(leaderboard[0]).toMatchObject({ kind: 'ensemble', isChosen: true })
    expect(leaderboard.at(-1)).toMatchObject({ name: 'baseline', isChosen: false, scores: { 'R²': expect.closeTo(-0.05, 0.7) } })
    expect(leaderboard.map(({ score }) => score)).toEqual(leaderboard.map(({ score }) => score).sort((a, b) => a - b))
    expect(leaderboard.reduce((sum, { weight = 0 }) => sum + weight, 0)).toBeCloseTo(1)
    expect(leaderboard.every(({ std, fitSeconds, predictSeconds }) => std > 0 && fitSeconds > 0 && predictSeconds > 0)).toBe(true)
    expect(seen.at(-1)).toBe(leaderboard[1]!.score)
    expect(best.tried).toBe(4)
    expect(best.testScores!['r2']).toBeGreaterThan(0.7)
    const { rows, importances } = await best.explain(fresh.slice(0, 5), { maxEvaluations: 400 })
    const predicted = await best.model.predict(fresh)
    for (const [at, { base, contributions }] of rows.entries())
      expect(contributions.reduce((sum, { contribution }) => sum + contribution, base)).toBeCloseTo(predicted[at]!, 4)
    expect(importances[0]!.column).toBe('age')
  })

  it('tries every default estimator, and its files predict like the model', long, async () => {
    const best = await autofit(ofClasses(300), { trials: 9, workers: 2 })
    expect(best.skipped).toEqual([])
    expect(new Set(best.leaderboard.map(({ name }) => name)).size).toBeGreaterThanOrEqual(6)
    expect(best.leaderboard.map(({ name }) => name).join()).not.toMatch(/svm|neighbors/)
    expect(best.testScores!['accuracy']).toBeGreaterThan(0.85)
    const dir = folder()
    for (const name of ['model.safetensors', 'model.onnx']) best.model.save(join(dir, name))
    const shares = Array.from(await best.model.predictProba(fresh))
    const loaded = loadEstimator(join(dir, 'model.safetensors')) as typeof best.model
    expect(Array.from(await loaded.predictProba(fresh))).toEqual(shares)
    const exported = OnnxModel.read(join(dir, 'model.onnx'))
    expect(Array.from(await exported.predictProba(fresh))).toEqual(shares.map((share) => expect.closeTo(share, 3)))
  })

  it('is repeatable with a number of trials, and tuning beats the default', { ...long, ...release }, async () => {
    const options = { estimators: ['svm'], trials: 12, workers: 1, ensemble: false }
    const [one, other] = [await autofit(ofValues(100), options), await autofit(ofValues(100), options)]
    expect(scores(one)).toEqual(scores(other))
    expect(one.leaderboard[0]).toMatchObject({ kind: 'tuned', isChosen: true })
    // Successive halving stops most models before the last fold.
    expect(one.leaderboard.length - 1).toBeLessThan(one.tried)
  })

  it.for(['virtual', 'threads', 'mpi', 'hybrid'] as const)(
    'gives each model the same score on %s',
    { ...long, ...slowSample(0) },
    async (fabric, { skip }) => {
      skip((fabric === 'mpi' || fabric === 'hybrid') && !hasMpi())
      const options = { ...few, trials: 2 }
      expect(scores(await autofit(ofValues(), { ...options, fabric, workers: fabric === 'mpi' || fabric === 'hybrid' ? 2 : 4 }))).toEqual(
        scores(await alone(2)),
      )
    },
  )

  it('gives each of the three best kinds a fifth of the weight on few rows, but not on more', { ...long, ...release }, async () => {
    const options = { estimators: ['ridge', 'lasso', 'elastic-net', 'linear-regression', 'sgd'], trials: 5, workers: 1 }
    const heavy = async (rows: number): Promise<number> =>
      (await autofit(ofValues(rows), options)).leaderboard.filter(({ weight = 0 }) => weight >= 0.2).length
    expect(await heavy(200)).toBeGreaterThanOrEqual(3)
    expect(await heavy(1000)).toBeLessThan(3)
  })

  it('repeats the trial of a lost worker', long, async () => {
    const options = { ...few, trials: 2 }
    const best = await autofit(ofValues(), { ...options, workers: 2, faults: [{ rank: 1, kind: 'crash', afterOperations: 6 }] })
    expect(best.run.ranks.filter(({ error }) => error).map(({ rank }) => rank)).toEqual([1])
    expect(scores(best)).toEqual(scores(await alone(2)))
  })

  it.each([{ trials: 8 }, { trials: 8, minutes: 100 }])(
    'resumes after an abort, also with other workers: %j',
    { ...long, ...slowSample(0) },
    async (limits) => {
      const [out, stop] = [folder(), new AbortController()]
      const options = { ...few, ...limits, out }
      let before = 0
      const onProgress = ({ fits }: { fits: number }): void => {
        before = fits
        if (fits >= 25) stop.abort(new Error('enough'))
      }
      await expect(autofit(ofValues(), { ...options, signal: stop.signal, onProgress })).rejects.toThrow('enough')
      const best = await autofit(ofValues(), { ...options, resume: out, workers: 2 })
      expect(best.tried).toBe(8)
      expect(best.run.summary.steps).toBeGreaterThan(before)
      expect(best.leaderboard.find(({ name, kind }) => name === 'decision-tree' && kind === 'default')!.score).toBe(
        (await alone(4)).leaderboard.find(({ name }) => name === 'decision-tree')!.score,
      )
    },
  )

  it('gives the same result after several resumes with one worker', { ...long, ...release }, async () => {
    const out = folder()
    const options = { ...few, trials: 5, out }
    for (const last of [12, 25]) {
      const stop = new AbortController()
      const onProgress = ({ fits }: { fits: number }): void => (fits >= last ? stop.abort(new Error('enough')) : undefined)
      const part = autofit(ofValues(), { ...options, ...(last > 12 && { resume: out }), signal: stop.signal, onProgress })
      await expect(part).rejects.toThrow(/enough|interrupted/)
    }
    expect(scores(await autofit(ofValues(), { ...options, resume: out }))).toEqual(scores(await alone(5)))
  })

  it('resumes with one worker after a worker was lost', long, async () => {
    const [out, stop] = [folder(), new AbortController()]
    const onProgress = ({ fits }: { fits: number }): void => (fits >= 15 ? stop.abort(new Error('enough')) : undefined)
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 6 }] as const
    await expect(autofit(ofValues(), { ...few, out, workers: 2, faults, signal: stop.signal, onProgress })).rejects.toThrow(
      /enough|interrupted/,
    )
    expect((await autofit(ofValues(), { ...few, out, resume: out })).tried).toBe(4)
  })

  it('ends with the cause if every model fails on a late fold', long, async () => {
    // The earliest fold has too few rows for this many neighbours, and it is scored last.
    const options = { estimators: ['k-neighbors'], set: { nNeighbors: 600 }, split: 'last:20%', minutes: 0.01, workers: 1 } as const
    await expect(autofit(ofValues(3000), options)).rejects.toThrow(/no estimator could be fitted — k-neighbors: .*nNeighbors/)
  })

  it('scores float64 targets without rounding the predictions', long, async () => {
    const features = Float64Array.from({ length: 60 }, (_, at) => (at * 7.5) % 61)
    const table = data.fromArrays({ features, shape: [60, 1], target: features.map((at) => 1.7e9 + at) })
    expect((await autofit(table, { estimators: ['ridge'], trials: 1, workers: 1 })).leaderboard[0]!.score).toBeLessThan(2)
  })

  it('advises class weights for a rare class, unless they are set', long, async () => {
    const random = rng(4)
    const rows = Array.from({ length: 600 }, (_, at) => ({ noise: random.uniform(), label: at % 12 === 0 ? 'rare' : 'usual' }))
    const adviceFor = async (set: object): Promise<string | undefined> => {
      const options = { estimators: ['random-forest'], trials: 1, workers: 1, set: { nEstimators: 20, ...set } }
      const best = await autofit(data.fromRecords(rows, { target: 'label' }), options)
      return best.warnings.find(({ code }) => code === 'rare-class')?.message
    }
    expect(await adviceFor({})).toMatch(/use --threshold f1, .* or --set class-weight=balanced\.$/)
    expect(await adviceFor({ classWeight: 'balanced' })).toBeUndefined()
  })

  it('sees the signal of a class that the earliest rows lack', long, async () => {
    const random = rng(5)
    const rows = Array.from({ length: 1000 }, (_, at) => {
      const size = random.uniform()
      return { size, label: at > 200 && size > 0.7 ? 'yes' : 'no' }
    })
    const options = { estimators: ['hist-gradient-boosting'], trials: 1, workers: 1, split: 'last:20%' } as const
    const { warnings } = await autofit(data.fromRecords(rows, { target: 'label' }), options)
    expect(warnings.map(({ code }) => code)).not.toContain('no-signal')
  })

  it('scores one model even if the time is over at once', long, async () => {
    const best = await autofit(ofClasses(), { minutes: 1e-6, workers: 1 })
    expect(best.leaderboard.map(({ name }) => name)).toContain('hist-gradient-boosting')
    expect(best.skipped).toContainEqual({ name: 'random-forest', reason: 'the search ended before its turn' })
  })

  it('ranks by another metric, and sets an option wherever it exists', long, async () => {
    const best = await autofit(ofClasses(), { estimators: ['logistic-regression', 'gaussian-nb'], trials: 2, metric: 'balancedAccuracy' })
    expect(best.metric).toEqual({ name: 'balanced accuracy', better: 'higher' })
    expect(best.leaderboard.find(({ name }) => name === 'logistic-regression')!.options).toMatchObject({ classWeight: 'balanced' })
    expect(best.leaderboard.at(-1)).toMatchObject({ name: 'baseline', score: 0.5 })
  })

  it('explains calibrated boosting exactly', long, async () => {
    const best = await autofit(ofClasses(), { estimators: ['hist-gradient-boosting'], trials: 1, workers: 1 })
    const { method, rows } = await best.explain(fresh)
    expect(method).toBe('treeshap')
    for (const { base, contributions, probability } of rows) {
      const logOdds = contributions.reduce((sum, { contribution }) => sum + contribution, base)
      expect(1 / (1 + Math.exp(-logOdds))).toBeCloseTo(probability!, 5)
    }
  })

  it('scales the kernel of an SVM to the pixels of images', long, async () => {
    const random = rng(6)
    const target = Int32Array.from({ length: 80 }, (_, at) => at % 2)
    const pixels = Uint8Array.from({ length: 80 * 256 }, (_, at) => 200 * random.uniform() + 50 * target[at >> 8]!)
    const images = data.fromArrays({ features: pixels, rowShape: [1, 16, 16], target, normalize: { scale: 1 / 64, shift: -2 } })
    expect((await autofit(images, { estimators: ['svm'], trials: 1, workers: 1 })).testScores!['accuracy']).toBeGreaterThan(0.9)
  })

  it('learns from free text', long, async () => {
    const rows = Array.from({ length: 90 }, (_, at) => ({
      review: `visit ${at} was really ${at % 2 ? 'great and tasty' : 'cold and slow'} on day d${at}`,
      liked: at % 2 ? 'yes' : 'no',
    }))
    const best = await autofit(data.fromRecords(rows, { target: 'liked' }), { estimators: ['logistic-regression'], trials: 1, workers: 1 })
    expect(await best.model.predictNames([{ review: 'so great' }, { review: 'too slow' }])).toEqual(['yes', 'no'])
  })

  it('does not learn from the group, and warns if nothing predicts the target', long, async () => {
    const random = rng(3)
    const labels = Array.from({ length: 60 }, () => (random.uniform() < 0.5 ? 'a' : 'b'))
    const rows = Array.from({ length: 300 }, (_, at) => ({ branch: at % 60, noise: random.uniform(), label: labels[at % 60]! }))
    const [table, options] = [
      data.fromRecords(rows, { target: 'label' }),
      { estimators: ['hist-gradient-boosting'], trials: 1, workers: 1 },
    ]
    expect((await autofit(table, { ...options, split: 'random' })).testScores!['accuracy']).toBeGreaterThan(0.7)
    expect((await autofit(table, { ...options, split: 'by:branch' })).warnings.map(({ code }) => code)).toContain('no-signal')
  })

  it.each([
    [{ minutes: 0 }, 'autofit: minutes'],
    [{ minute: 1 }, 'did you mean minutes'],
    [{ estimators: ['rige'] }, "unknown estimator 'rige' — did you mean ridge?"],
    [{ estimators: ['gaussian-nb'] }, 'gaussian-nb does not learn values'],
    [{ metric: 'accuracy' }, 'accuracy does not score values — expected one of rmse, mae, r2'],
    [{ set: { maxDept: 3 } }, 'none of the estimators has the option maxDept — did you mean maxDepth?'],
    [{ set: { alpha: 'much' }, estimators: ['ridge'] }, 'Ridge: alpha'],
  ])('rejects %j', async (options, message) => {
    await expect(autofit(ofValues(30), options as AutofitOptions)).rejects.toThrow(message)
  })

  it('rejects tables that cannot be learned', async () => {
    await expect(autofit([{ a: 1 }] as never)).rejects.toThrow('a dataset or a path')
    await expect(autofit(ofValues(8))).rejects.toThrow('expected at least 10 training rows, got 6')
    await expect(autofit(data.fromArrays({ features: new Float32Array(40), shape: [20, 2] }))).rejects.toThrow('has no target to predict')
  })
})
