import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import * as e from '../../dist/estimators/index.js'
import { KFold, StratifiedKFold } from '../../dist/index.js'
import { conform } from './conformance.ts'
import { slowSample } from '../slow.ts'

const read = (name: string) => JSON.parse(readFileSync(new URL(`../golden/estimators/${name}.json`, import.meta.url), 'utf8'))
const rows = read('rows') as { x: number[][]; classes: number[]; two: number[]; values: number[] }
const how = { fabric: 'virtual' } as const
const path = join(mkdtempSync(join(tmpdir(), 'tutti-ensemble-')), 'model.onnx')

/** The golden file writes members as `{ kind, options }`. */
const built = (options: object = {}): object =>
  JSON.parse(JSON.stringify(options), (_, value) =>
    value?.kind ? new (e as unknown as Record<string, new (options?: object) => object>)[value.kind]!(value.options) : value,
  )

const logistic = new e.LogisticRegression({ tol: 1e-10, maxIter: 10_000 })
const bayes = new e.GaussianNB()
const classifiers = Object.entries({ linear: logistic, bayes, near: new e.KNeighborsClassifier() })
const regressors = Object.entries({ ridge: new e.Ridge({ alpha: 30 }), near: new e.KNeighborsRegressor() })
// Neighbours accept neither weights nor sparse rows, so the common tests use other members.
const ofClasses = {
  estimators: [
    ['linear', { kind: 'LogisticRegression' }],
    ['bayes', { kind: 'GaussianNB' }],
  ],
}
const ofValues = {
  estimators: [
    ['ridge', { kind: 'Ridge' }],
    ['line', { kind: 'LinearRegression' }],
  ],
}
// The folds depend on the order and the number of the rows.
const folded = { order: 0.03, weights: 0.05 }

conform('ensembles', {
  VotingClassifier: {
    make: (given) => new e.VotingClassifier({ estimators: classifiers, ...built(given) }) as never,
    options: ofClasses,
    target: 'classes',
  },
  VotingRegressor: {
    make: (given) => new e.VotingRegressor({ estimators: regressors, ...built(given) }) as never,
    options: ofValues,
    target: 'values',
  },
  CalibratedClassifierCV: {
    make: (given) => new e.CalibratedClassifierCV({ estimator: new e.SVC({ tol: 1e-7 }), ...built(given) }) as never,
    target: 'classes',
    apart: { ...folded, golden: 1e-4 },
  },
  StackingClassifier: {
    make: (given) => new e.StackingClassifier({ estimators: classifiers, finalEstimator: logistic, ...built(given) }) as never,
    options: ofClasses,
    target: 'classes',
    apart: { ...folded, golden: 1e-4 },
  },
  StackingRegressor: {
    make: (given) => new e.StackingRegressor({ estimators: regressors, ...built(given) }) as never,
    options: ofValues,
    target: 'values',
    apart: { order: 0.2, weights: 0.2 },
  },
  DummyClassifier: { make: (given) => new e.DummyClassifier(given) as never, target: 'classes' },
  DummyRegressor: { make: (given) => new e.DummyRegressor(given) as never, target: 'values' },
})

const apart = (a: ArrayLike<number>, b: ArrayLike<number>): number[] => {
  expect(a.length).toBe(b.length)
  return Array.from(a, (value, i) => Math.abs(value - b[i]!))
}

describe.each(['two', 'classes'] as const)('with the target %s', (target) => {
  const svc = new e.SVC({ probability: true })
  const members = Object.entries({ svc, plain: new e.SVC(), sgd: new e.SGDClassifier({ loss: 'logLoss' }), bayes })
  const models = {
    'SVC with probabilities': svc,
    sigmoid: new e.CalibratedClassifierCV(),
    isotonic: new e.CalibratedClassifierCV({ estimator: logistic, method: 'isotonic', cv: new StratifiedKFold({ shuffle: true }) }),
    temperature: new e.CalibratedClassifierCV({ estimator: bayes, method: 'temperature', ensemble: false }),
    stacking: new e.StackingClassifier({ estimators: members, passthrough: true, cv: 2 }),
    nested: new e.StackingClassifier({ estimators: [['vote', new e.VotingClassifier({ estimators: members })]], cv: 2 }),
  }

  it.each(Object.entries(models))('%s has the same probabilities and classes in both kinds of file', slowSample(0), async (_, given) => {
    const model = await (given.clone() as e.SVC).fit(rows.x, rows[target], how)
    model.save(path)
    const graph = e.OnnxModel.read(path)
    expect(Math.max(...apart(await graph.predictProba(rows.x), model.predictProba(rows.x)))).toBeLessThan(1e-4)
    expect(await graph.predictNames(rows.x)).toEqual(model.predictNames(rows.x))
    model.save(`${path}.safetensors`)
    expect((e.loadEstimator(`${path}.safetensors`) as unknown as e.SVC).predictProba(rows.x)).toEqual(model.predictProba(rows.x))
  })

  it('SVC has about the probabilities of LIBSVM, and keeps its predictions', async () => {
    const { answers } = read('ensembles').estimators.SVC.find((each: { target: string }) => each.target === target)
    const [model, plain] = [await svc.clone().fit(rows.x, rows[target], how), await new e.SVC().fit(rows.x, rows[target], how)]
    const errors = apart(model.predictProba(rows.x), answers)
    expect(errors.reduce((a, b) => a + b) / errors.length).toBeLessThan(0.02)
    expect(model.predict(rows.x)).toEqual(plain.predict(rows.x))
    expect(() => plain.predictProba(rows.x)).toThrow('expected the option probability: true')
  })

  it('a class with a single row gives finite probabilities', async () => {
    const y = rows[target].map((label, row) => (row === 0 ? 9 : target === 'two' ? 0 : label))
    for (const given of [svc, models.sigmoid, models.temperature, models.stacking]) {
      const shares = (await (given.clone() as e.SVC).fit(rows.x, y, how)).predictProba(rows.x)
      expect(shares.reduce((a, b) => a + b)).toBeCloseTo(150, 6)
    }
  })
})

it('DummyClassifier draws classes with the frequencies of its strategy', async () => {
  const x = Array.from({ length: 2000 }, () => [0])
  const y = x.map((_, row) => Number(row % 10 === 0))
  for (const [strategy, share] of [
    ['stratified', 0.1],
    ['uniform', 0.5],
  ] as const) {
    const model = await new e.DummyClassifier({ strategy }).fit(x, y)
    expect(Math.abs(model.predict(x).reduce((a, b) => a + b) / 2000 - share)).toBeLessThan(0.03)
    expect(() => model.toOnnx()).toThrow('random classes cannot be written as ONNX')
  }
})

it('ensembles reject invalid members and folds with one line', async () => {
  const { x, classes } = rows
  const split = () => new KFold().split(x).slice(1)
  const refusals: [() => unknown, string][] = [
    [() => new e.VotingClassifier(undefined as never), 'estimators cannot be used'],
    [() => new e.VotingClassifier({ estimators: [bayes] as never }), 'estimators cannot be used'],
    [() => new e.VotingClassifier({ estimators: regressors }), 'Ridge does not predict classes'],
    [() => new e.VotingRegressor({ estimators: regressors, weights: [1] }), 'weights has the wrong length'],
    [() => new e.VotingRegressor({ estimators: regressors, weights: [0, 0] }), 'weights cannot be used'],
    [() => new e.VotingClassifier({ estimators: [['a', new e.LinearSVC()]], voting: 'soft' }).fit(x, classes, how), 'has no predictProba'],
    [() => new e.CalibratedClassifierCV({ cv: 100 }).fit(x, classes, how), 'too few for 100 folds'],
    [() => new e.CalibratedClassifierCV({ estimator: new e.SVC({ decisionFunctionShape: 'ovo' }) }).fit(x, classes, how), "'ovr'"],
    [() => new e.StackingClassifier({ estimators: [['a', bayes]], cv: { split } }).fit(x, classes, how), 'each row exactly once'],
    [() => new e.DummyClassifier({ strategy: 'constant', constant: 7 }).fit(x, classes), 'constant is not a class'],
  ]
  for (const [refused, message] of refusals) await expect((async () => refused())()).rejects.toThrow(message)
})

it('takes an array after the target of score for the weights', async () => {
  const model = await new e.VotingRegressor({ estimators: regressors }).fit(rows.x, rows.values, how)
  const sampleWeight = rows.x.map((_, row) => 1 + (row % 4) ** 2)
  const weighted = await model.score(rows.x, rows.values, { sampleWeight })
  expect(weighted).not.toBe(await model.score(rows.x, rows.values))
  expect(await model.score(rows.x, rows.values, sampleWeight as never)).toBe(weighted)
})
