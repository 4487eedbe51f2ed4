import fs from 'node:fs'
import { join } from 'node:path'
import { MessagePort } from 'node:worker_threads'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { columnMoments } from '../../dist/data/standardise.js'
import * as tutti from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'

const { data, Pipeline, Ridge } = tutti
const file = join(tempFolder('passes'), 'table.csv')
const numRows = 6000
afterEach(() => vi.unstubAllEnvs())

/** The rows are sorted by class, and only row 5000 has a gap. */
beforeAll(() => {
  const lines = Array.from({ length: numRows }, (_, row) => {
    const size = 1 + row / 1000 + Math.sin(row)
    return [
      size.toFixed(3),
      row % 7,
      5,
      row === 5000 ? '' : row % 3,
      row < 2500 ? 'b' : 'a',
      (900 + size + Math.cos(row)).toFixed(2),
    ].join()
  })
  fs.writeFileSync(file, `size,day,five,gap,kind,price\n${lines.join('\n')}\n`)
})

const columns = {
  classes: { target: 'kind', ignore: ['gap'] },
  values: { target: 'price', ignore: ['gap', 'kind'] },
  'classes with a gap': { target: 'kind' },
  'values with a gap': { target: 'price', ignore: ['kind'] },
  'no target': { ignore: ['gap', 'kind'] },
}
type Columns = keyof typeof columns

function readLarge(kind: Columns, workers = 2) {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '10000')
  return data.readFile(file, { ...columns[kind], workers })
}

/** On one host, the driver reads the rows at their positions in the scratch files. The package takes `readSync` when it is loaded. */
const driver = await vi.hoisted(async () => {
  const [{ default: files }, { syncBuiltinESMExports }] = [await import('node:fs'), await import('node:module')]
  const read = { bytes: 0 }
  files.readSync = new Proxy(files.readSync, {
    apply(original, _, given) {
      const bytes = Reflect.apply(original, files, given)
      if (typeof given[4] === 'number') read.bytes += bytes
      return bytes
    },
  })
  syncBuiltinESMExports()
  return read
})

async function withDriverBytes(work: () => unknown) {
  driver.bytes = 0
  return { result: await work(), bytes: driver.bytes }
}

const rounded = (value: unknown): string => JSON.stringify(value, (_, each) => (typeof each === 'number' ? each.toPrecision(8) : each))

/** Expects the result of a table in memory, with any number of workers. */
async function expectOnWorkers(kind: Columns, work: (rows: tutti.Dataset) => unknown, mostBytes = numRows) {
  const inMemory = await work(await data.readFile(file, columns[kind]))
  const [ofOne, ofTwo] = [await readLarge(kind, 1), await readLarge(kind, 2)]
  const [alone, shared] = [await withDriverBytes(() => work(ofOne)), await withDriverBytes(() => work(ofTwo))]
  expect(rounded(shared.result)).toBe(rounded(inMemory))
  expect(shared.result).toEqual(alone.result)
  expect(alone.bytes).toBeGreaterThan(mostBytes)
  expect(shared.bytes).toBeLessThanOrEqual(mostBytes)
}

it.each([
  ['classes', new tutti.DecisionTreeClassifier({ maxDepth: 2 })],
  ['classes with a gap', new Pipeline(['auto', new tutti.LogisticRegression()])],
  ['values', new Ridge()],
  ['no target', new tutti.KMeans({ nClusters: 2 })],
  ['values', new tutti.GaussianMixture()],
] as const)('scores on the workers: %s (%#)', async (kind, model) => {
  await model.fit(await data.readFile(file, columns[kind]))
  // Preprocessing looks at the first 1024 rows, which have 20 bytes each.
  await expectOnWorkers(kind, (rows) => model.score(rows), model instanceof Pipeline ? 1024 * 20 : 0)
})

it.each(['rocAuc', 'f1Macro'] as const)('reads only the target for %s', async (scoring) => {
  const search = new tutti.GridSearchCV({ estimator: new tutti.GaussianNB(), paramGrid: { varSmoothing: [1e-9] }, cv: 2, scoring })
  await search.fit(await data.readFile(file, columns.classes))
  await expectOnWorkers('classes', (rows) => search.score(rows), 4 * numRows)
})

it('names the row of the table that cannot be scored', async () => {
  const table = await readLarge('values with a gap')
  const model = await new Ridge().fit(data.take(table, 100))
  expect(() => model.score(table)).toThrow('in row 5000,')
})

it('fits a baseline for classes on the workers', async () => {
  await expectOnWorkers('classes', async (rows) => (await new tutti.DummyClassifier().fit(rows)).score(rows))
  const table = await readLarge('classes')
  const drawing = await new tutti.DummyClassifier({ strategy: 'uniform' }).fit(table)
  expect(drawing.score(table)).toBe(tutti.metrics.accuracyScore(table, drawing.predict(table)))
})

it('fits a baseline for values on the workers', async () => {
  await expectOnWorkers('values', async (rows) => (await new tutti.DummyRegressor().fit(rows)).constant_)
})

it.each([
  ['fClassif', 'classes with a gap'],
  ['chi2', 'classes with a gap'],
  ['fRegression', 'values with a gap'],
] as const)('selects columns on the workers: %s', async (scoreFunc, kind) => {
  await expectOnWorkers(kind, (rows) => new tutti.SelectKBest({ scoreFunc, k: 2 }).fit(rows).scores_)
})

it('standardises on the workers, to the last digit', async () => {
  const kind = 'values with a gap'
  const expected = data.standardise(await data.readFile(file, columns[kind]))
  await expectOnWorkers(kind, (rows) => columnMoments(data.standardise(rows)))
  const { scaled, features } = data.standardise(await readLarge(kind))
  expect([scaled, features.values]).toEqual([expected.scaled, expected.features.values])
})

it('uses no more workers of the table than a fit allows', async () => {
  const table = await readLarge('values')
  async function numBusy(work: () => unknown): Promise<number> {
    using send = vi.spyOn(MessagePort.prototype, 'postMessage')
    await work()
    return new Set(send.mock.contexts.filter((_, at) => send.mock.calls[at]![0]?.type === 'items')).size
  }
  const model = new Pipeline(['auto', new Ridge()])
  expect(await numBusy(() => model.fit(table, { workers: 1 }))).toBe(1)
  expect(await numBusy(() => tutti.crossValidate(model, table, { cv: 2, workers: 1 }))).toBe(1)
  expect(await numBusy(() => model.score(table))).toBe(2)
})

it('says that the hosts of a fit do not have the table', async () => {
  using warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  // A baseline starts no run, so it contacts no host.
  await new tutti.DummyRegressor().fit(await readLarge('values'), { fabric: 'mpi', hosts: ['localhost:1', 'localhost:1'] })
  expect(warned).toHaveBeenCalledWith(expect.stringContaining('give fabric and hosts to readFile'), 'TuttiWarning')
})

it('keeps a subclass of Pipeline in folds and searches', async () => {
  class Shifted extends Pipeline<tutti.Ridge> {
    shift = 0
    override predict(x: tutti.Dataset) {
      return super.predict(x).map((value) => value + this.shift)
    }
  }
  const estimator = Object.assign(new Shifted([new Ridge()]), { shift: 100 })
  const [table, folds] = [await readLarge('values'), { cv: 2, scoring: 'negMeanAbsoluteError' } as const]
  expect((await tutti.crossValScore(estimator, table, folds))[0]).toBeCloseTo(-100, 0)
  const search = await new tutti.GridSearchCV({ estimator, paramGrid: { alpha: [2] }, ...folds }).fit(table)
  expect([search.bestScore_, search.bestEstimator_.estimator_.options.alpha]).toEqual([expect.closeTo(-100, 0), 2])
})
