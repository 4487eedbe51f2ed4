/** Weights, groups and classes in the folds of cross-validation, searches, calibration and stacking. */
import { describe, expect, it } from 'vitest'
import { slow } from '../slow.ts'
import { withWarnings } from '../estimators/with-warnings.ts'
import {
  CalibratedClassifierCV,
  crossValidate,
  crossValScore,
  DummyClassifier,
  DummyRegressor,
  GaussianNB,
  GridSearchCV,
  GroupKFold,
  KFold,
  LogisticRegression,
  metrics,
  PCA,
  Pipeline,
  StackingClassifier,
  VotingClassifier,
} from '../../dist/index.js'

const times = <Value>(length: number, make: (row: number) => Value): Value[] => Array.from({ length }, (_, row) => make(row))
const sorted = times(60, (row) => Math.floor(row / 20))
const x = times(60, (row) => [4 * sorted[row]! + Math.sin(row)])
const thirds = times(60, (row) => Number(row % 3 === 0))

describe('sampleWeight', () => {
  it('weights the test and training scores', async () => {
    const sampleWeight = thirds.map((label) => (label === 1 ? 6 : 1))
    const { testScore, trainScores } = await crossValidate(new DummyClassifier(), x, thirds, {
      cv: 2,
      sampleWeight,
      returnTrainScore: true,
    })
    expect([...testScore, ...trainScores!['score']!]).toEqual([0.75, 0.75, 0.75, 0.75])
    const errors = await crossValScore(new DummyRegressor(), x, thirds, { cv: 2, sampleWeight, scoring: 'negMeanAbsoluteError' })
    expect([...errors]).toEqual([-0.375, -0.375])
  })

  it('decides a search, which leaves out a fold without weight', async () => {
    const sampleWeight = thirds.map((label, row) => (row < 12 ? 0 : label))
    const search = new GridSearchCV({ estimator: new DummyClassifier({ strategy: 'constant' }), paramGrid: { constant: [0, 1] } })
    const { warnings } = await withWarnings(() => search.fit(x, thirds, { sampleWeight }))
    expect([search.bestParams_, search.bestScore_, search.score(x, thirds, { sampleWeight })]).toEqual([{ constant: 1 }, 1, 1])
    expect(warnings.join()).toContain('that fold has no score')
  })

  it('warns of a function that cannot take it, and keeps anonymous functions apart', async () => {
    const { result, warnings } = await withWarnings(() =>
      crossValidate(new DummyRegressor(), x, thirds, { cv: 2, sampleWeight: thirds, scoring: [() => 1, () => 2] }),
    )
    expect(result.testScores).toEqual({ score: Float64Array.of(1, 1), score2: Float64Array.of(2, 2) })
    expect(warnings.join()).toContain('score2 ignores sampleWeight')
  })
})

describe('groups', () => {
  const groups = times(60, (row) => row % 4)

  it('decide a number of folds', async () => {
    const scoresWith = (cv: number | GroupKFold) => crossValScore(new DummyClassifier(), x, thirds, { groups, cv })
    expect(await scoresWith(3)).toEqual(await scoresWith(new GroupKFold({ nSplits: 3 })))
  })

  it.each(['search', 'calibration', 'stacking', 'pipeline'] as const)('reach the splitter of a nested %s', slow, async (kind) => {
    const seen: unknown[] = []
    const outer = new GroupKFold({ nSplits: 2 })
    const split: typeof outer.split = (rows, y, own) => {
      seen.push([...new Set(Array.from(own!))])
      return outer.split(rows, y, own)
    }
    const [estimator, cv] = [new DummyClassifier(), { split }]
    const calibration = new CalibratedClassifierCV({ estimator, cv })
    const models = {
      calibration,
      search: new GridSearchCV({ estimator, paramGrid: { seed: [1] }, cv }),
      stacking: new StackingClassifier({ estimators: [['one', estimator]], finalEstimator: estimator, cv }),
      pipeline: new Pipeline([
        new PCA(),
        new VotingClassifier({
          estimators: [
            ['one', calibration],
            ['two', estimator],
          ],
        }),
      ]),
    }
    await crossValScore(models[kind], x, thirds, { cv: outer, groups })
    expect(seen).toEqual([
      [0, 2],
      [1, 3],
    ])
  })
})

describe('folds that lack a class', () => {
  const estimator = new GaussianNB()

  it('are replaced by stratified folds if KFold separates the classes', async () => {
    const cv = new KFold({ nSplits: 3 })
    for (const model of [new CalibratedClassifierCV({ estimator, cv }), new StackingClassifier({ estimators: [['one', estimator]], cv })]) {
      const { warnings } = await withWarnings(async () => void (await model.fit(x, sorted)))
      expect(warnings.join()).toContain('stratified folds are used instead')
      expect(model.score(x, sorted)).toBe(1)
    }
  })

  it('are kept with a warning if they separate groups', async () => {
    const model = new CalibratedClassifierCV({ estimator, cv: new GroupKFold({ nSplits: 3 }) })
    const { warnings } = await withWarnings(() => model.fit(x, sorted, { groups: sorted }))
    expect(warnings.join()).toContain('so 60 of 60 test rows cannot be predicted')
  })

  it('give a warning for a class with one row', async () => {
    const { result, warnings } = await withWarnings(() =>
      new CalibratedClassifierCV({ cv: 2, estimator }).fit([...x, [40]], [...sorted, 3]),
    )
    expect(warnings.join()).toContain("lack the class '3', so 1 of 61 test rows")
    expect(result.score(x, sorted)).toBe(1)
  })

  it.each(['sigmoid', 'isotonic'] as const)('are calibrated together if only their test rows lack it (%s)', async (method) => {
    const model = await new CalibratedClassifierCV({ estimator, method, cv: new KFold({ nSplits: 6 }) }).fit(x, sorted)
    expect(model.predictProba([[4]])[1]).toBeGreaterThan(0.9)
  })
})

describe('the positive class', () => {
  it('is 1 of the classes 1 and 2 for all scorers', async () => {
    const y = times(60, (row) => (row < 20 && row % 4 > 0 ? 1 : 2))
    const flags = y.map((label) => Number(label === 1))
    for (const estimator of [new GaussianNB(), new LogisticRegression()]) {
      const scoresOf = async (target: number[]) =>
        (await crossValidate(estimator, x, target, { cv: 2, scoring: ['f1', 'recall', 'averagePrecision'] })).testScores
      expect(await scoresOf(y)).toEqual(await scoresOf(flags))
    }
  })

  it('stays the same for rows that lack it', () => {
    expect(metrics.f1Score(['no', 'no'], [0, 0], { classes: ['no', 'yes'], zeroDivision: 0 })).toBe(0)
  })

  it('is named if it is the frequent one', async () => {
    const y = times(60, (row) => (row % 10 === 0 ? 'fraud' : 'ok'))
    const { warnings } = await withWarnings(() => crossValScore(new DummyClassifier(), x, y, { scoring: 'f1' }))
    expect(warnings.join()).toContain("f1 scores the class 'ok', which has 90")
  })
})

it('leaves classes without a score out of a mean with zeroDivision NaN', () => {
  expect(metrics.precisionScore([0, 1, 2], [0, 1, 1], { average: 'macro', zeroDivision: Number.NaN })).toBe(0.75)
})
