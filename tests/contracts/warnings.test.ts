/** A call gives each warning once, and the next call gives it again. */
import { expect, it, vi } from 'vitest'
import { crossValidate, data, DummyClassifier, fit as fitSystem, GaussianNB, GridSearchCV, LogisticRegression } from '../../dist/index.js'
import { nn, optim, Pipeline, stream, train } from '../../dist/index.js'

const records = Array.from({ length: 60 }, (_, row) => ({ a: (row % 7) / 7, b: (row % 5) / 5, kind: row % 7 > 4 ? 'yes' : 'no' }))
const rows = data.fromRecords(records, { target: 'kind' })
const unused = { workers: 1, mpirunArgs: ['--quiet'] }
const network = { model: nn.mlp([2, 2]), optimizer: optim.sgd({ learningRate: 0.1 }), globalBatchSize: 10, until: { steps: 1 } }
const search = () => new GridSearchCV({ estimator: new LogisticRegression(), paramGrid: { C: [1, 2] }, cv: 2 })
const emit = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)

it.each<[string, string, () => Promise<unknown>]>([
  ['a pipeline', 'mpirunArgs', () => new Pipeline(['auto', new GaussianNB()]).fit(rows, unused)],
  ['fit', 'mpirunArgs', () => fitSystem({ system: 'nb-sums', data: rows, ...unused })],
  ['fit without hosts', 'ports', () => fitSystem({ system: 'nb-sums', data: rows, ports: '50000-50100' })],
  ['train', 'mpirunArgs', () => train({ ...network, data: rows, ...unused })],
  ['a stream', 'mpirunArgs', () => stream({ source: records, target: 'kind', ...unused })],
  ['a search', 'mpirunArgs', () => search().fit(rows, unused)],
  ['a reused worker', 'k=auto', () => fitSystem({ system: 'fcm-dist', data: rows, systemOptions: { k: 'auto', maxK: 3 }, workers: 1 })],
  ['the fits of folds', 'maxIter', () => crossValidate(new LogisticRegression({ maxIter: 1 }), rows, { cv: 2, workers: 1 })],
  ['the scores of folds', 'never predicted', () => crossValidate(new DummyClassifier(), rows, { cv: 3, scoring: 'precision' })],
])('%s', async (_, words, call) => {
  emit.mockClear()
  for (const calls of [1, 2]) {
    await call()
    expect(emit.mock.calls.filter(([text]) => String(text).includes(words))).toHaveLength(calls)
  }
})
