import { describe, expect, it } from 'vitest'
import {
  ColumnTransformer,
  crossValidate,
  crossValScore,
  data,
  GradientBoostingClassifier,
  GroupKFold,
  IsolationForest,
  KFold,
  KMeans,
  LinearRegression,
  LinearSVC,
  OneHotEncoder,
  Pipeline,
  SimpleImputer,
  StandardScaler,
  StratifiedKFold,
  trainTestSplit,
} from '../../dist/index.js'
import prepared from '../golden/preparation.json' with { type: 'json' }
import golden from '../golden/selection.json' with { type: 'json' }
import { readFileSync } from 'node:fs'

const { labels, groups, folds } = golden
const rows = labels.map((label) => [label])
const numbers = JSON.parse(readFileSync(new URL('../golden/estimators/rows.json', import.meta.url), 'utf8')) as {
  readonly x: number[][]
  readonly classes: number[]
  readonly values: number[]
}

describe('folds', () => {
  it('are those of scikit-learn', () => {
    const made = {
      KFold: new KFold().split(rows),
      StratifiedKFold: new StratifiedKFold({ nSplits: 4 }).split(rows, labels),
      GroupKFold: new GroupKFold({ nSplits: 3 }).split(rows, labels, groups),
    }
    for (const [name, cut] of Object.entries(made)) {
      expect(cut.map(([, test]) => [...test])).toEqual(folds[name as keyof typeof folds])
      for (const [train, test] of cut) expect([...train, ...test].sort((a, b) => a - b)).toEqual(rows.map((_, row) => row))
    }
  })

  it('stay valid when shuffled, and repeat with the same seed', () => {
    const shuffled = { nSplits: 3, shuffle: true, seed: 4 }
    expect(new KFold(shuffled).split(rows)).toEqual(new KFold(shuffled).split(rows))
    expect(new KFold(shuffled).split(rows)).not.toEqual(new KFold({ ...shuffled, seed: 5 }).split(rows))
    for (const [, test] of new StratifiedKFold(shuffled).split(rows, labels))
      for (const label of [0, 1, 2, 3]) {
        const all = labels.filter((each) => each === label).length
        expect(Math.abs([...test].filter((row) => labels[row] === label).length - all / 3)).toBeLessThan(1)
      }
    for (const [train, test] of new GroupKFold(shuffled).split(rows, labels, groups))
      expect([...train].filter((row) => [...test].some((other) => groups[other] === groups[row]))).toEqual([])
  })

  it('with invalid options are rejected with one line', () => {
    expect(() => new KFold({ nSplits: 1 })).toThrow('KFold: nSplits is too small — expected at least 2, got 1')
    expect(() => new KFold({ nSplits: 50 }).split(rows)).toThrow('KFold: 37 rows are too few for 50 folds — expected a smaller nSplits')
    expect(() => new GroupKFold().split(rows)).toThrow('GroupKFold: invalid groups — expected 37 values, one per row')
    expect(() => new KFold({ splits: 3 } as object)).toThrow('did you mean nSplits?')
  })
})

describe('trainTestSplit', () => {
  it('splits datasets, and arrays together with their targets', () => {
    const [xTrain, xTest, yTrain, yTest] = trainTestSplit(rows, labels, { testSize: 8, stratify: true })
    expect([xTrain.length, xTest.length]).toEqual([29, 8])
    expect(xTrain.flat()).toEqual(yTrain)
    expect(xTest.flat()).toEqual(yTest)
    const set = data.fromArrays({ features: rows, target: Int32Array.from(labels) })
    const [train, test] = trainTestSplit(set, { testSize: 8, stratify: true })
    expect([Array.from(train.target!.values), Array.from(test.target!.values)]).toEqual([yTrain, yTest])
  })
})

describe('a pipeline', () => {
  const { table } = prepared
  const people = table.age.map((age, row) => ({ age, year: table.year[row], job: table.job[row] }))
  const { value, predict, scores } = golden.pipeline
  const make = () =>
    new Pipeline([
      new ColumnTransformer([
        ['numbers', [new SimpleImputer(), new StandardScaler()], ['age', 'year']],
        ['words', new OneHotEncoder(), ['job']],
      ]),
      new LinearRegression({ alpha: 1 }),
    ])
  const expectClose = (found: ArrayLike<number>, wanted: readonly number[]): void => {
    expect(found.length).toBe(wanted.length)
    for (const [i, each] of wanted.entries()) expect(found[i]).toBeCloseTo(each, 6)
  }

  it('has the predictions and fold scores of scikit-learn, on any number of workers', async () => {
    expectClose((await make().fit(people, value)).predict(people), predict)
    for (const workers of [1, 2, 6]) {
      const done: number[] = []
      const { testScore, testScores, trainScores, estimators } = await crossValidate(make(), people, value, {
        cv: 3,
        workers,
        scoring: ['r2', 'negMeanAbsoluteError'],
        returnTrainScore: true,
        onFold: (_, count, all) => done.push(count, all),
      })
      expect(done).toEqual([1, 3, 2, 3, 3, 3])
      expectClose(testScore, scores.test_r2)
      expectClose(testScores['negMeanAbsoluteError']!, scores.test_neg_mean_absolute_error)
      expectClose(trainScores!['r2']!, scores.train_r2)
      expectClose(trainScores!['negMeanAbsoluteError']!, scores.train_neg_mean_absolute_error)
      expect(estimators).toHaveLength(3)
    }
  })
})

describe('cross-validation', () => {
  const { x, classes, values } = numbers
  const words = classes.map((label) => ['ant', 'bee', 'cow'][label]!)

  it('scores by name, by function and by model.score, with numeric labels, text labels and datasets', async () => {
    const model = new GradientBoostingClassifier({ nEstimators: 3 })
    const set = data.fromArrays({ features: x, target: words })
    const scoring = ['accuracy', 'f1Macro', 'rocAuc', 'negLogLoss'] as const
    const [ofNumbers, ofWords, ofSet] = [
      await crossValidate(model, x, classes, { scoring }),
      await crossValidate(model, x, words, { scoring }),
      await crossValidate(model, set, { scoring }),
    ]
    expect(ofWords.testScores).toEqual(ofNumbers.testScores)
    expect(ofSet.testScores).toEqual(ofNumbers.testScores)
    expect(Math.min(...ofNumbers.testScores['rocAuc']!)).toBeGreaterThan(0.8)
    expect(await crossValScore(model, x, words)).toEqual(ofNumbers.testScore)
    expect(
      await crossValScore(new KMeans({ k: 3 }), x, { cv: 2, scoring: (fitted) => (fitted as unknown as KMeans).clusterCenters_.length }),
    ).toEqual(Float64Array.of(12, 12))
  })

  it('stops on a signal, and rejects invalid input with one line', async () => {
    const model = new LinearRegression()
    const stop = new AbortController()
    const stopped = crossValScore(model, x, values, { signal: stop.signal, onFold: () => stop.abort(new Error('enough')) })
    await expect(stopped).rejects.toThrow('enough')
    await expect(crossValScore(model, x, values, { scoring: 'r3' as never })).rejects.toThrow(
      "scoring: unknown metric 'r3' — expected one of accuracy",
    )
    await expect(crossValScore(model, x, values, { scoring: 'rocAuc' })).rejects.toThrow(
      'scoring: LinearRegression predicts values — expected one of r2, negMeanSquaredError, negRootMeanSquaredError, negMeanAbsoluteError, got rocAuc',
    )
    const classifier = new Pipeline([new StandardScaler(), new LinearSVC()])
    await expect(crossValScore(classifier, x, classes, { scoring: ['accuracy', 'r2'] })).rejects.toThrow(
      'scoring: LinearSVC predicts classes — expected one of accuracy, balancedAccuracy',
    )
    await expect(crossValScore(classifier, x, classes, { scoring: 'negLogLoss' })).rejects.toThrow(
      'scoring: LinearSVC has no predictProba — expected a metric that uses only its predictions',
    )
    await expect(crossValScore(new IsolationForest(), x)).rejects.toThrow(
      'scoring: IsolationForest has no method score — expected the option scoring',
    )
    await expect(crossValScore(new GradientBoostingClassifier(), x)).rejects.toThrow('expected classes as y, one per row')
  })
})

it('does not take an own estimator with a member named steps for a pipeline', async () => {
  class Mine extends LinearRegression {
    steps = 10
  }
  const x = Array.from({ length: 8 }, (_, row) => [row])
  expect([...(await crossValScore(new Mine(), x, x.flat(), { cv: 2 }))]).toEqual([expect.closeTo(1), expect.closeTo(1)])
})
