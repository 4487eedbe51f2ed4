/** Each option of the searches, splitters, metrics and ensembles changes the result, or is rejected. */
import { describe, it } from 'vitest'
import { slow } from '../slow.ts'
import { withWarnings } from '../estimators/with-warnings.ts'
import { acceptedOptions, expectOptionsMatter, type Options, type Result, type Subject } from './option-contract.ts'

const tutti = await import('../../dist/index.js')
const { data, DummyClassifier, DummyRegressor, GaussianNB, GroupKFold, LinearSVC, metrics, Ridge } = tutti
type Cases = Subject['cases']

const times = <Value>(length: number, make: (row: number) => Value): Value[] => Array.from({ length }, (_, row) => make(row))
const x = times(60, (row) => [Math.sin(row), Math.cos(7 * row)] as [number, number])
const values = x.map(([a, b], row) => a + b / 2 + Math.sin(row * row))
const y = values.map((value) => Number(value > 0.4))
const groups = times(60, (row) => row % 7)
const sampleWeight = times(60, (row) => 1 + (row % 5))
const table = data.fromArrays({ features: x, shape: [60, 2], target: y.map(String) })
const long = { ...slow, timeout: 240_000 }

/** One plain case for each option. */
const tried = (options: Options): Cases => Object.fromEntries(Object.entries(options).map(([name, value]) => [name, { value }]))

/** Released calls must not start to throw, so these reject an option with a warning. */
const strict =
  (call: Result): Result =>
  async (options) => {
    const { result, warnings } = await withWarnings(() => call(options))
    if (/no option|no effect|ignores|returns only/.test(warnings.join())) throw new Error(warnings.join())
    return result
  }

/** Counts the calls of a callback. */
const callback = (name: string, call: Result): Cases => ({
  [name]: {
    value: true,
    async result(options) {
      let calls = 0
      await call(options[name] ? { [name]: () => calls++ } : {})
      return calls
    },
  },
})

describe('splitters', () => {
  it.each(['KFold', 'StratifiedKFold', 'GroupKFold'] as const)('%s', (name) =>
    expectOptionsMatter({
      result: strict((options) => new tutti[name](options).split(x, y, groups)),
      cases: {
        ...tried({ nSplits: 3, shuffle: true }),
        seed: [
          { value: 2, with: { shuffle: true } },
          { value: 2, rejected: 'without shuffle' },
        ],
      },
    }),
  )

  it('TimeSeriesSplit', () =>
    expectOptionsMatter({
      result: (options) => new tutti.TimeSeriesSplit(options).split(x),
      cases: tried({ nSplits: 3, maxTrainSize: 9, testSize: 4, gap: 1 }),
    }))

  it('trainTestSplit', () =>
    expectOptionsMatter({
      result: (options) => tutti.trainTestSplit(x, y, options),
      cases: tried({ testSize: 9, stratify: true, seed: 2, randomState: 2 }),
    }))

  it('holdOut', () =>
    expectOptionsMatter({
      result: (options) => tutti.holdOut(table, options).test!.features.values,
      cases: tried({ split: 'last', test: 0.5, seed: 2 }),
    }))
})

describe('metrics', () => {
  const predicted = x.map(([a]) => Number(a > 0))
  const shares = x.map(([a]) => 0.5 + a / 3)
  const named = { ...tried({ sampleWeight }), classes: { value: [1, 0], same: 'only names and orders classes' } }
  const ordered = tried({ sampleWeight, classes: [1, 0] })
  const perClass = { ...ordered, labels: { value: [1] }, zeroDivision: { value: 1, with: { labels: [1, 2] } } }
  const averaged: Cases = {
    ...named,
    average: [{ value: 'macro' }, { value: 'micro' }, { value: 'weighted' }, { value: 'samples', rejected: 'average cannot be used' }],
    posLabel: [{ value: 0 }, { value: 0, with: { average: 'macro' }, rejected: 'no effect' }],
    labels: [
      { value: [0], with: { average: 'macro' } },
      { value: [0], rejected: 'no effect' },
    ],
    zeroDivision: { value: 1, with: { average: 'macro', labels: [1, 2] } },
  }
  const ranking = (metric: typeof metrics.rocAucScore): Cases => {
    const result: Result = (options) => metric(groups, times(420, Math.sin), options)
    return {
      ...ordered,
      posLabel: { value: 0 },
      average: [
        { value: 'weighted', result },
        { value: 'micro', result, rejected: 'average cannot be used' },
      ],
    }
  }
  const subjects = [
    ['accuracyScore', predicted, named],
    ['balancedAccuracyScore', predicted, named],
    ['precisionScore', predicted, averaged],
    ['recallScore', predicted, averaged],
    ['f1Score', predicted, averaged],
    ['precisionRecallFscoreSupport', predicted, perClass],
    [
      'classificationReport',
      predicted,
      { ...perClass, digits: { value: 3 }, targetNames: [{ value: ['a', 'b'] }, { value: ['a'], rejected: 'wrong length' }] },
    ],
    [
      'confusionMatrix',
      predicted,
      { ...ordered, labels: { value: [1] }, normalize: [{ value: 'all' }, { value: 'rows', rejected: 'cannot be used' }] },
    ],
    ['logLoss', shares, ordered],
    ['rocAucScore', shares, ranking(metrics.rocAucScore)],
    ['averagePrecisionScore', shares, ranking(metrics.averagePrecisionScore)],
    ['rocCurve', shares, { ...named, posLabel: { value: 0 } }],
    ['precisionRecallCurve', shares, { ...named, posLabel: { value: 0 } }],
    ['r2Score', shares, named],
    ['meanSquaredError', shares, named],
    ['rootMeanSquaredError', shares, named],
    ['meanAbsoluteError', shares, named],
  ] as const

  it.each(subjects)('%s', (name, given, cases) =>
    expectOptionsMatter({ result: strict((options) => metrics[name](y, given, options)), cases }),
  )

  it('silhouetteScore', () =>
    expectOptionsMatter({
      result: strict((options) => metrics.silhouetteScore(x, y, options)),
      cases: { sampleSize: { value: 20 }, seed: { value: 2, with: { sampleSize: 20 } } },
    }))
})

const grouped: Cases = {
  groups: [
    { value: groups, with: { cv: new tutti.KFold() }, rejected: 'ignores groups' },
    { value: groups, with: { cv: new GroupKFold(), groups: sampleWeight } },
  ],
}
const aborted: Cases = { signal: { value: AbortSignal.abort(), rejected: /abort|interrupt/i } }

it.each(['crossValidate', 'crossValScore'] as const)('%s', (name) => {
  const result = strict(async (options) => {
    const found = await tutti[name](new DummyRegressor(), x, values, options)
    return 'testScore' in found ? [found.testScore, found.trainScores] : found
  })
  const cases = {
    ...tried({ cv: 3, scoring: 'negMeanAbsoluteError', sampleWeight }),
    ...callback('onFold', result),
    ...aborted,
    ...grouped,
    returnTrainScore: { value: true, ...(name === 'crossValScore' && { rejected: 'returns only' }) },
    unknownOption: { value: 1, rejected: 'no option' },
  }
  return expectOptionsMatter({ result, cases, names: Object.keys(cases) })
})

it('permutationImportance', long, async () => {
  const model = await new GaussianNB().fit(table)
  const result = strict(async (options) =>
    (await tutti.permutationImportance(model, table, options)).map(({ importance }) => importance.toFixed(9)),
  )
  const same = 'only changes where the work runs'
  await expectOptionsMatter({
    result,
    cases: {
      ...tried({ maxSamples: 20, seed: 2 }),
      ...callback('onProgress', result),
      ...aborted,
      nRepeats: [{ value: 1 }, { value: 0, rejected: 'nRepeats cannot be used' }],
      workers: { value: 2, same },
      fabric: { value: 'virtual', same },
      timeoutMs: { value: 100_000, same: 'only limits waits' },
      threadsPerProcess: { value: 2, rejected: 'no effect' },
      hosts: { value: ['localhost:2'], with: { fabric: 'virtual' }, rejected: 'this machine only' },
      mpirunArgs: { value: ['--oversubscribe'], rejected: 'no effect' },
      hostsFrom: { value: 'hosts.txt', rejected: 'cannot use hosts.txt' },
      ports: { value: '50000-50100', rejected: 'no effect' },
      kit: { value: false, rejected: 'no effect' },
      trustedNetwork: { value: true, rejected: 'no effect' },
      minWorkers: { value: 1, rejected: 'no effect' },
      restarts: { value: 1, same: 'only matters after a loss' },
    },
  })
})

/** Tries the options of a class, and the options `sampleWeight` and `groups` of its `fit`. */
async function expectOfModel(name: keyof typeof tutti, base: Options, cases: Cases, read: (model: never) => unknown): Promise<void> {
  const Model = tutti[name] as unknown as new (options: Options) => { fit(...given: unknown[]): Promise<never> }
  const result = strict(async ({ sampleWeight: weights, groups: own, ...options }) => {
    const how = { ...(weights !== undefined && { sampleWeight: weights }), ...(own !== undefined && { groups: own }) }
    return read(await new Model({ ...base, ...options }).fit(x, name.includes('Classifier') ? y : values, how))
  })
  const names = [...(await acceptedOptions(result)), 'sampleWeight', 'groups']
  await expectOptionsMatter({ result, names, cases: { ...tried({ sampleWeight }), ...grouped, ...cases } })
}

describe('searches', () => {
  const space = { quantile: times(9, (at) => (at + 1) / 10) }
  const other = { quantile: [0.25, 0.75] }
  const seeds = tried({ seed: 2, randomState: 2 })
  const halving = {
    ...seeds,
    ...tried({ factor: 2, minResources: 15, maxResources: 30, returnTrainScore: false }),
    resource: { value: 'constant', with: { maxResources: 30 } },
    aggressiveElimination: { value: true, with: { minResources: 30 } },
  }
  const subjects = [
    ['GridSearchCV', 'paramGrid', {}],
    [
      'RandomizedSearchCV',
      'paramDistributions',
      { nIter: { value: 3 }, seed: { value: 2, with: { nIter: 3 } }, randomState: { value: 2, with: { nIter: 3 } } },
    ],
    ['HalvingGridSearchCV', 'paramGrid', halving],
    [
      'HalvingRandomSearchCV',
      'paramDistributions',
      { ...halving, nCandidates: { value: 3 }, aggressiveElimination: { value: true, with: { minResources: 30, nCandidates: 9 } } },
    ],
  ] as const

  it.each(subjects)('%s', long, (name, spaceName, own) => {
    const cases = {
      ...tried({ estimator: new DummyRegressor(), [spaceName]: other, scoring: 'negMeanAbsoluteError', cv: 3, returnTrainScore: true }),
      refit: { value: () => 0 },
      errorScore: { value: -9, with: { [spaceName]: { quantile: [0.5, 7] } } },
      ...own,
    }
    const base = { estimator: new DummyRegressor({ strategy: 'quantile' }), [spaceName]: space, cv: 2 }
    return expectOfModel(name, base, cases, ({ cvResults_, bestIndex_ }: InstanceType<typeof tutti.GridSearchCV>) => [
      bestIndex_,
      Object.entries(cvResults_).filter(([column]) => column.includes('Score') && !/Time|Seconds/.test(column)),
    ])
  })
})

describe('ensembles', () => {
  const [bayes, prior, ridge, mean] = [new GaussianNB(), new DummyClassifier(), new Ridge(), new DummyRegressor()]
  const named = (...models: object[]) => models.map((model, at) => [`member${at}`, model])
  const voting = { weights: { value: [3, 1] }, groups: { value: groups, rejected: 'groups cannot be used' } }
  const stacking = { cv: 3, passthrough: true }
  const subjects = [
    [
      'CalibratedClassifierCV',
      { estimator: bayes, cv: 2 },
      tried({ estimator: new LinearSVC(), method: 'isotonic', cv: 3, ensemble: false }),
    ],
    [
      'StackingClassifier',
      { estimators: named(bayes), cv: 2 },
      tried({ ...stacking, estimators: named(prior), finalEstimator: bayes, stackMethod: 'predict' }),
    ],
    ['StackingRegressor', { estimators: named(ridge), cv: 2 }, tried({ ...stacking, estimators: named(mean), finalEstimator: mean })],
    [
      'VotingClassifier',
      { estimators: named(bayes, prior), voting: 'soft' },
      { ...voting, ...tried({ estimators: named(bayes) }), voting: { value: 'hard', rejected: 'no probabilities' } },
    ],
    ['VotingRegressor', { estimators: named(ridge, mean) }, { ...voting, ...tried({ estimators: named(ridge) }) }],
  ] as const

  it.each(subjects)('%s', long, (name, base, cases) =>
    expectOfModel(name, base, cases, (model: typeof bayes | typeof ridge) =>
      'predictProba' in model ? model.predictProba(x) : model.predict(x),
    ),
  )
})

it('autofit', long, async () => {
  const result = strict(async (options) => {
    const best = await tutti.autofit(table, { estimators: ['gaussian-nb'], trials: 1, workers: 1, ...options })
    return [best.leaderboard.map(({ score }) => score), best.tried, best.testScores, best.threshold, await best.model.predictProba(x)]
  })
  const tuned = { estimators: ['logistic-regression'] }
  const cases: Cases = {
    ...tried({ ...tuned, set: { varSmoothing: 1 }, metric: 'f1', positive: 0, refit: false, split: 'last', test: 0.4, seed: 2 }),
    ...callback('onProgress', result),
    ...aborted,
    threshold: { value: 0.1 },
    trials: { value: 2, with: tuned },
    minutes: { value: 1e-9, with: { ...tuned, trials: 3 } },
    ensemble: { value: false, with: { estimators: ['gaussian-nb', 'logistic-regression', 'multinomial-nb'] } },
    estimator: { value: 'svm', rejected: 'needs a search' },
    embed: { value: './encoder', rejected: /text/ },
    embedColumns: { value: ['x0'], rejected: 'no encoder' },
    device: { value: 'gpu', rejected: 'cannot use a GPU' },
    precision: { value: 'tf32', rejected: 'only to a GPU' },
    task: { value: 'links', rejected: /edges/ },
    within: { value: 'x0', rejected: /ranking/ },
    better: { value: 'lower', rejected: /ranking/ },
    weight: { value: 'trust', rejected: 'weight: unknown column' },
    system: { value: 'bsp', rejected: 'no effect' },
  }
  // The options that every run has are tested with the runs.
  const ofRuns = await acceptedOptions((options) => new DummyRegressor().fit(x, values, options))
  const names = (await acceptedOptions(result)).filter((name) => name in cases || !ofRuns.includes(name))
  await expectOptionsMatter({ result, names, cases })
})
