/** Small models and datasets under the names that the examples of the manual use. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import * as estimators from '../../dist/estimators/index.js'
import * as tutti from '../../dist/index.js'
import * as systems from 'tutti/systems'
import { formClinics, RunningSites } from '../sites/clinics.ts'

const { data, HistGradientBoostingClassifier, nn, optim, Pipeline } = tutti

/** Makes these names and all exports of the package global, for examples without imports. */
export async function giveNames(): Promise<void> {
  const adult = await data.readCsv('adult.csv', { target: 'income' })
  const [train, test] = data.split(adult, { test: 0.2, seed: 1 })
  const features = Float32Array.from({ length: 64 * 8 }, (_, i) => Math.sin(i * i))
  const digits = data.fromArrays({ features, shape: [64, 8], target: Int32Array.from({ length: 64 }, (_, i) => i % 3) })
  const prices = data.fromArrays({ features, shape: [64, 8], target: Float32Array.from({ length: 64 }, (_, i) => i % 7) })
  const optimizer = optim.sgd({ learningRate: 0.01 })
  const model = nn.mlp([8, 4, 3])
  const spec = { model, data: digits, optimizer, until: { steps: 4 }, globalBatchSize: 16 }
  const names = {
    ...estimators,
    ...systems,
    ...tutti,
    execFileSync,
    runningClinics: async () => new RunningSites(await formClinics(resolve('clinics'))),
    mkdirSync,
    writeFileSync,
    signal: new AbortController().signal,
    spec,
    given: spec,
    optimizer,
    adult,
    test,
    rows: [{ seen: 1 }, { seen: 3 }],
  }
  const rows = { images: digits, digits, more: digits, table: digits, prices, deliveries: prices, trainingRows: train, otherRows: test }
  const fitted = await new Pipeline(['auto', new HistGradientBoostingClassifier({ maxIter: 5 })]).fit(train)
  Object.assign(globalThis, names, rows, { model: fitted })
}
