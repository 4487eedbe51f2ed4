import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import {
  crossValScore,
  type CvResults,
  data,
  DecisionTreeClassifier,
  GaussianNB,
  GridSearchCV,
  GroupKFold,
  HalvingGridSearchCV,
  HalvingRandomSearchCV,
  KMeans,
  KNeighborsClassifier,
  LogisticRegression,
  loadEstimator,
  loguniform,
  Pipeline,
  RandomizedSearchCV,
  Ridge,
  randint,
  StandardScaler,
  SVC,
  uniform,
} from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import golden from '../golden/estimators/search.json' with { type: 'json' }
import { release, slow } from '../slow.ts'

const { x, classes, values } = JSON.parse(readFileSync(new URL('../golden/estimators/rows.json', import.meta.url), 'utf8')) as {
  readonly x: number[][]
  readonly classes: number[]
  readonly values: number[]
}
const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-search-'))
const closeTo = (numbers: readonly number[]): unknown[] => numbers.map((number) => expect.closeTo(number, 4) as unknown)
const alphas = { estimator: new Ridge(), paramGrid: { alpha: [300, 0.1, 30] }, cv: 2 }
const drawn = { estimator: new Ridge(), paramDistributions: { alpha: loguniform(0.1, 100) }, cv: 2 }

/** The text of the next warning of this process. */
const nextWarning = (): Promise<string> => new Promise((resolve) => process.once('warning', ({ message }) => resolve(message)))

describe('GridSearchCV gives the results of scikit-learn', () => {
  interface Fitted {
    readonly cvResults_: CvResults
    readonly bestIndex_: number
    readonly bestScore_: number
    predict(rows: number[][]): ArrayLike<number> | Promise<ArrayLike<number>>
  }
  async function expectResults(search: Fitted, expected: (typeof golden)['svc' | 'ridge' | 'neighbours']): Promise<void> {
    const scores = Object.entries(search.cvResults_).filter(([name]) => /Test|Train/.test(name))
    expect(Object.fromEntries(scores.map(([name, column]) => [name, Array.from(column as Float64Array)]))).toEqual(
      Object.fromEntries(Object.entries<number[]>(expected.columns).map(([name, column]) => [name, closeTo(column)])),
    )
    expect([search.bestIndex_, search.bestScore_]).toEqual(closeTo([expected.bestIndex, expected.bestScore]))
    expect(Array.from(await search.predict(x.slice(0, 10)))).toEqual(closeTo(expected.predictions))
  }

  it('for a pipeline and a list of grids, on two workers', slow, async () => {
    const paramGrid = [
      { svc__kernel: ['linear'], svc__C: [0.01, 1] },
      { svc__gamma: [0.05, 1], svc__C: [0.3, 10] },
    ]
    const estimator = new Pipeline([new StandardScaler(), new SVC({ tol: 1e-6 })])
    const search = await new GridSearchCV({ estimator, paramGrid, cv: 3 }).fit(x, classes, { workers: 2 })
    await expectResults(search, golden.svc)
    expect(search.cvResults_['paramSvc__gamma']).toEqual([undefined, undefined, 0.05, 1, 0.05, 1])
    expect(search.run_.ranks).toHaveLength(2)
  })

  it('with groups, several metrics and training scores', async () => {
    const search = new GridSearchCV({
      estimator: new Ridge(),
      paramGrid: { fitIntercept: [true, false], alpha: [0.1, 30] },
      scoring: ['r2', 'negMeanAbsoluteError'],
      refit: 'negMeanAbsoluteError',
      returnTrainScore: true,
      cv: new GroupKFold({ nSplits: 3 }),
    })
    await expectResults(await search.fit(x, values, { groups: x.map((_, row) => row % 7) }), golden.ridge)
    expect(await search.score(x, values)).toBeLessThan(0)
  })

  it('with errorScore for an invalid candidate', slow, async () => {
    const warning = nextWarning()
    const options = { estimator: new KNeighborsClassifier(), paramGrid: { nNeighbors: [1, 0, 7] }, errorScore: 0.25, cv: 3 }
    const labels = classes.map((label) => 10 * label + 5)
    await expectResults(await new GridSearchCV({ ...options, scoring: 'f1Macro' }).fit(x, labels), golden.neighbours)
    expect(await warning).toMatch(/^GridSearchCV: 3 of 9 trials failed — KNeighborsClassifier: nNeighbors/)
  })
})

describe('successive halving', slow, () => {
  it.each(
    [
      new HalvingRandomSearchCV(drawn),
      new HalvingRandomSearchCV({ ...drawn, nCandidates: 10, minResources: 'exhaust', factor: 2 }),
      new HalvingRandomSearchCV({ ...drawn, nCandidates: 12, minResources: 30, maxResources: 70, factor: 2, aggressiveElimination: true }),
      new HalvingGridSearchCV({ ...alphas, paramGrid: { alpha: Array.from({ length: 20 }, (_, at) => 1 + at) } }),
      new HalvingGridSearchCV({ ...alphas, paramGrid: { fitIntercept: [true, false] }, resource: 'alpha', maxResources: 9, factor: 1.5 }),
    ].map((search, at) => [at, search] as const),
  )('has the rounds of scikit-learn, case %i', async (at, search) => {
    await search.fit(x, values)
    expect({ resources: search.nResources_, candidates: search.nCandidates_ }).toEqual(golden.rounds[at])
    expect(search.cvResults_.iter?.[search.bestIndex_]).toBe(search.nIterations_ - 1)
    if (search.options.resource === 'alpha') expect(search.bestEstimator_.options.alpha).toBe(search.nResources_.at(-1))
  })
})

describe('a search', slow, () => {
  it('draws the same candidates for the same seed, within their distributions', async () => {
    const paramDistributions = { maxDepth: randint(1, 3), minImpurityDecrease: uniform(0.01, 0.02) }
    const paramsOf = async (randomState: number, workers: number) => {
      const search = new RandomizedSearchCV({ estimator: new DecisionTreeClassifier(), paramDistributions, randomState, cv: 2 })
      return (await search.fit(x, classes, { workers })).cvResults_.params
    }
    const params = await paramsOf(3, 1)
    expect(params).toHaveLength(10)
    expect(new Set(params.map(({ maxDepth }) => maxDepth))).toEqual(new Set([1, 2]))
    for (const { minImpurityDecrease } of params) expect(Math.abs((minImpurityDecrease as number) - 0.02)).toBeLessThanOrEqual(0.01)
    expect(await paramsOf(3, 2)).toEqual(params)
    expect(await paramsOf(4, 1)).not.toEqual(params)
  })

  it('takes a raw table with categories and missing values, and saves its best pipeline', async () => {
    const table = x.map(([size, other], row) => ({ size: row % 9 === 0 ? null : size, colour: other! > 0 ? 'red' : 'blue' }))
    const y = x.map(([size, other]) => (size! + other! > 0 ? 'yes' : 'no'))
    const modelWith = (C: number) => new Pipeline(['auto', new LogisticRegression({ C })])
    const how = { scoring: 'rocAuc', cv: 3 } as const
    const search = await new GridSearchCV({ estimator: modelWith(1), paramGrid: { C: [1e-3, 10] }, ...how }).fit(table, y, { workers: 2 })
    expect(search.run_.config.system).toBe('automl-cv')
    const scores = [0, 1, 2].map((fold) => search.cvResults_[`split${fold}TestScore`]![1]!)
    expect([...(await crossValScore(modelWith(10), table, y, how))]).toEqual(closeTo(scores))
    expect(search.classes_).toEqual(['no', 'yes'])
    const path = join(folder(), 'best.safetensors')
    search.save(path)
    expect(await loadEstimator(path).predict(table)).toEqual(search.predict(table))
    expect(search.clone().load(path).predictProba(table)).toEqual(search.predictProba(table))
    expect(search.toOnnx()).toEqual(search.bestEstimator_.toOnnx())
  })

  it('scores labels other than 0 and 1 as cross-validation does', async () => {
    const y = classes.map((label) => (label === 0 ? 1 : 2))
    const how = { scoring: 'f1', cv: 2 } as const
    const { bestScore_ } = await new GridSearchCV({ estimator: new GaussianNB(), paramGrid: {}, ...how }).fit(x, y)
    const [first, second] = await crossValScore(new GaussianNB(), x, y, how)
    expect(bestScore_).toBeCloseTo((first! + second!) / 2, 12)
  })

  it('takes sparse rows, and rows without a target', async () => {
    const width = x[0]!.length
    const sparse = data.fromSparse({
      starts: Int32Array.from({ length: x.length + 1 }, (_, row) => row * width),
      columns: Int32Array.from(x.flat(), (_, at) => at % width),
      values: Float32Array.from(x.flat()),
      width,
    })
    const [few, dense] = [await new GridSearchCV(alphas).fit(sparse, values), await new GridSearchCV(alphas).fit(x, values)]
    expect([...few.cvResults_['meanTestScore']!]).toEqual(closeTo([...dense.cvResults_['meanTestScore']!]))
    expect((await new GridSearchCV({ estimator: new KMeans(), paramGrid: { k: [1, 4] }, cv: 2 }).fit(x)).bestParams_).toEqual({ k: 4 })
  })

  it('tunes whole steps, can be cross-validated, and can end a pipeline', async () => {
    const paramGrid = { svc: [new SVC({ C: 1e-4 }), new GaussianNB()] }
    const search = new GridSearchCV({ estimator: new Pipeline([new StandardScaler(), new SVC()]), paramGrid, cv: 2 })
    expect((await search.fit(x, classes)).bestParams_['svc']).toBeInstanceOf(GaussianNB)
    const how = { cv: 2, scoring: 'negLogLoss' } as const
    const expected = await crossValScore(new Pipeline([new StandardScaler(), new GaussianNB()]), x, classes, how)
    expect(await crossValScore(search, x, classes, how)).toEqual(expected)
    const outer = await new Pipeline([new StandardScaler(), new GridSearchCV(alphas)]).fit(x, values)
    const path = join(folder(), 'outer.safetensors')
    outer.save(path)
    expect(await loadEstimator(path).predict(x)).toEqual(outer.predict(x))
  })

  it.each(['automl-random', 'automl-tpe'])("gives the same results for the user's own class and scorer, with %s", async (system) => {
    class OwnRidge extends Ridge {}
    const how = { system, systemOptions: system === 'automl-tpe' ? { startup: 3 } : {} }
    const sent = await new RandomizedSearchCV({ ...drawn, nIter: 6 }).fit(x, values, how)
    const scoring = (model: object, rows: unknown, y: unknown): number => (model as Ridge).score(rows as typeof x, y as typeof values)
    for (const own of [{ estimator: new OwnRidge() }, { scoring }]) {
      const search = new RandomizedSearchCV({ ...drawn, nIter: 6, ...own })
      expect((await search.fit(x, values, how)).cvResults_.params).toEqual(sent.cvResults_.params)
      expect(search.bestScore_).toBeCloseTo(sent.bestScore_, 9)
      await expect(search.fit(x, values, { out: folder() })).rejects.toThrow('out and resume need a search that workers can run')
    }
  })

  it('halves with sample weights, on two workers', async () => {
    const search = new HalvingRandomSearchCV({ ...drawn, nCandidates: 9, minResources: 'exhaust' })
    const scores = [...(await search.fit(x, values)).cvResults_['meanTestScore']!]
    await search.fit(x, values, { workers: 2, sampleWeight: x.map(() => 1) })
    expect([...search.cvResults_['meanTestScore']!]).toEqual(closeTo(scores))
  })

  it.for(['threads', 'mpi'] as const)('can be aborted and resumed, on %s', { ...release, timeout: 120_000 }, async (fabric, { skip }) => {
    skip(fabric === 'mpi' && !hasMpi())
    const search = new RandomizedSearchCV({ ...drawn, nIter: 40 })
    const [out, stop] = [folder(), new AbortController()]
    const how = { out, fabric, workers: 2 }
    const onEvent = ({ type }: { readonly type: string }): void => void (type === 'step' && stop.abort(new Error('enough')))
    await expect(search.fit(x, values, { ...how, signal: stop.signal, onEvent })).rejects.toThrow('enough')
    expect(search.isFitted).toBe(false)
    const resumed = (await search.fit(x, values, { ...how, resume: out })).cvResults_['meanTestScore']
    expect(resumed).toEqual((await search.fit(x, values)).cvResults_['meanTestScore'])
  })

  it('chooses by a function, or does not refit', async () => {
    expect((await new GridSearchCV({ ...alphas, refit: () => 2 }).fit(x, values)).bestEstimator_.options.alpha).toBe(30)
    const search = await new GridSearchCV({ ...alphas, refit: false }).fit(x, values)
    expect(search.bestParams_).toEqual({ alpha: 0.1 })
    expect(() => search.predict(x)).toThrow('has no best estimator')
  })

  it('fails if all trials fail, or if one fails with errorScore raise', async () => {
    const gaps = x.map((row) => [Number.NaN, ...row])
    await expect(new GridSearchCV(alphas).fit(gaps, values)).rejects.toThrow(/search: all 6 trials failed — .*(NaN|missing)/)
    for (const how of [{}, { workers: 2 }, { sampleWeight: x.map(() => 1) }]) {
      const search = new GridSearchCV({ ...alphas, paramGrid: { alpha: [1, -1] }, errorScore: 'raise' })
      await expect(search.fit(x, values, how)).rejects.toThrow('Ridge: alpha cannot be used')
    }
  })
})

it.each<readonly [string, () => Promise<unknown>]>([
  ['expected one object, { estimator, paramGrid }', () => new GridSearchCV(new Ridge() as never).fit(x, values)],
  ['estimator cannot be used', () => new GridSearchCV({ paramGrid: {} } as never).fit(x, values)],
  ['paramGrid: the space cannot be read', () => new GridSearchCV({ ...alphas, paramGrid: [] }).fit(x, values)],
  ['did you mean alpha?', () => new GridSearchCV({ ...alphas, paramGrid: [{ alpha: [1] }, { alpah: [1] }] }).fit(x, values)],
  ['alpha has no list of values', () => new GridSearchCV({ ...alphas, paramGrid: drawn.paramDistributions as never }).fit(x, values)],
  ['refit is not a metric of scoring', () => new GridSearchCV({ ...alphas, refit: 'r2' }).fit(x, values)],
  ['the target is missing', () => new GridSearchCV(alphas).fit(x)],
  ['did you mean workers?', () => new GridSearchCV(alphas).fit(x, values, { nJobs: 2 } as never)],
  ['cannot search with "automl-tpe"', () => new GridSearchCV(alphas).fit(x, values, { system: 'automl-tpe' })],
  ['are both "exhaust"', () => new HalvingRandomSearchCV({ ...drawn, minResources: 'exhaust' }).fit(x, values)],
])('a search rejects bad input: %s', async (message, start) => {
  await expect(async () => start()).rejects.toThrow(message)
})
