/** Two options mean the same in every call: `target` names the column to predict, and `signal` stops long work. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as tutti from 'tutti'
import { beforeAll, describe, expect, it } from 'vitest'
import { resolveSource } from '../../src/data/registry/resolve-source.ts'
import { network, records as customers, table } from '../released/programs/runs.ts'
import { tempFolder } from '../temp-folder.ts'
import { planLayers } from '../../dist/run/plan/plan-layers.js'

const { data, GaussianNB, LogisticRegression } = tutti
const folder = tempFolder('options')
const at = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const put = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

describe('target', () => {
  const records = [
    { a: 1, b: 5, c: 0.5 },
    { a: 2, b: 6, c: 1.5 },
  ]
  const csv = (): string => put('rows.csv', 'a,b,c\n1,5,0.5\n2,6,1.5\n')
  const calls: Readonly<Record<string, (options: tutti.data.TableOptions) => Promise<tutti.data.Dataset>>> = {
    readCsv: (options) => data.readCsv(csv(), options),
    'readFile of CSV': (options) => data.readFile(csv(), options),
    'readFile of JSON': (options) => data.readFile(put('rows.json', JSON.stringify(records)), options),
    fromRecords: async (options) => data.fromRecords(records, options),
  }

  describe.each(Object.entries(calls))('%s', (_, read) => {
    it.each([
      ['b', ['a', 'c']],
      ['first', ['b', 'c']],
      ['last', ['a', 'b']],
      ['none', ['a', 'b', 'c']],
      [0, ['b', 'c']],
      [-2, ['a', 'c']],
    ])('%s leaves the features %j', async (target, features) => {
      const dataset = await read({ target })
      expect(dataset.featureNames).toEqual(features)
    })
  })

  it("'none' leaves out the labels of LIBSVM text", async () => {
    const dataset = await data.readLibsvm(at('../released/0.3.0/rows.libsvm'), { target: 'none' })
    expect(dataset.target).toBeUndefined()
  })

  it('is kept in the source, from which workers read the file again', async () => {
    const { source } = await data.readCsv(csv(), { target: 'b', header: true })
    expect((await resolveSource(source!)).targetName).toBe('b')
  })
})

describe('signal', () => {
  type Last = { readonly signal: AbortSignal }
  const released = (name: string): string => at(`../released/0.3.0/${name}`)
  const training = () => ({ model: network(), data: table(), optimizer: tutti.optim.sgd({ learningRate: 0.1 }), until: { steps: 2 } })
  const square = [
    [1, 2],
    [3, 4],
  ]
  let fitted: InstanceType<typeof LogisticRegression>
  let neighbours: tutti.KNeighborsClassifier
  let bert: tutti.TrainedModel
  let gpt2: tutti.TrainedModel
  let predictor: tutti.nn.Predictor
  let policy: Awaited<ReturnType<typeof tutti.loadPolicy<number>>>
  beforeAll(async () => {
    fitted = await new LogisticRegression().fit(table())
    neighbours = await new tutti.KNeighborsClassifier({ nNeighbors: 1 }).fit(square, [0, 1])
    bert = await tutti.loadPretrained(at('../golden/pretrained/bert'))
    gpt2 = await tutti.loadPretrained(at('../golden/pretrained/gpt2'))
    predictor = await bert.predictor()
    policy = await tutti.loadPolicy(released('policy'))
    return () => Promise.all([bert, gpt2, predictor, policy].map((each) => each.close()))
  })

  const calls: Readonly<Record<string, (last: Last) => Promise<unknown>>> = {
    train: (last) => tutti.train(training(), last),
    fit: (last) => tutti.fit({ system: 'km-lloyd', data: table() }, last),
    runWorkload: (last) => tutti.runWorkload('ols/linear-small', last),
    plan: (last) => tutti.plan({ ...training(), workers: 2 }, last),
    planLayers: (last) => planLayers({ ...training(), planner: 'hypar', workers: 2 }, last),
    compare: (last) => tutti.compare({ workloads: ['ols/linear-small'], systems: ['lin-ols'], fabrics: ['threads'] }, last),
    stream: (last) => tutti.stream({ source: released('rows.csv') }, last),
    autofit: (last) => tutti.autofit(table(), last),
    'Estimator.fit': (last) => new GaussianNB().fit(table(), last),
    'Estimator.fit with y': (last) => new GaussianNB().fit(square, [0, 1], last),
    partialFit: (last) => new GaussianNB().partialFit(table(), last),
    fitPredict: (last) => new tutti.KMeans({ k: 2 }).fitPredict(square, last),
    'Pipeline.fit': (last) => new tutti.Pipeline(['auto', new GaussianNB()]).fit(table(), last),
    'GridSearchCV.fit': (last) => new tutti.GridSearchCV({ estimator: fitted, paramGrid: { C: [1, 2] } }).fit(table(), last),
    'KNeighborsClassifier.predict': (last) => neighbours.predict(square, last),
    'KNeighborsClassifier.score': (last) => neighbours.score(square, [0, 1], last),
    crossValidate: (last) => tutti.crossValidate(new GaussianNB(), table(), last),
    rowsToLabel: (last) => tutti.rowsToLabel(fitted, [...square, [5, 6]], { y: [0, 1, -1], ...last }),
    explain: (last) => tutti.explain(fitted, table(), { background: table(), ...last }),
    partialDependence: (last) => tutti.partialDependence(fitted, table(), last),
    permutationImportance: (last) => tutti.permutationImportance(fitted, table(), last),
    matmul: (last) => tutti.matmul(square, square, last),
    countWords: (last) => tutti.countWords('one two two', last),
    recommendTexts: (last) => tutti.recommendTexts(['red apple', 'green apple'], last),
    loadPretrained: (last) => tutti.loadPretrained(at('../golden/pretrained/bert'), last),
    'TrainedModel.predict': (last) => bert.predict(['a film'], last),
    'TrainedModel.predict of a language model': (last) => gpt2.predict(['once'], last),
    load: (last) => tutti.load(released('searched'), last),
    predictRows: (last) => fitted.predictRows(table(), last),
    'TrainedModel.predictRows': (last) => bert.predictRows(['a film'], last),
    'Predictor.predict': (last) => predictor.predict(['a film'], last),
    'Policy.evaluate': (last) => policy.evaluate(last),
    'Policy.animate': (last) => policy.animate(last),
    'data.load': (last) => data.load('blobs', last),
    'data.generate': (last) => data.generate('blobs', last),
    'data.readCsv': (last) => data.readCsv(released('rows.csv'), last),
    'data.readFile': (last) => data.readFile(released('rows.csv'), last),
    'data.readLibsvm': (last) => data.readLibsvm(released('rows.libsvm'), last),
    'data.readIdx': (last) => data.readIdx(released('rows.idx'), last),
    'data.readBaskets': (last) => data.readBaskets(released('rows.csv'), last),
    'data.fromAsyncIterable': (last) => data.fromAsyncIterable([{ features: square }], last),
  }
  const aborted = { name: 'AbortError', code: 'ABORT' }

  describe.each(Object.entries(calls))('%s', (_, call) => {
    it('rejects if it is already aborted', async () => {
      await expect(call({ signal: AbortSignal.abort() })).rejects.toMatchObject(aborted)
    })

    it('rejects if it is aborted after the call', async () => {
      const stop = new AbortController()
      const work = call({ signal: stop.signal })
      stop.abort()
      await expect(work).rejects.toMatchObject(aborted)
    })

    it('rejects a controller in the place of its signal', async () => {
      await expect(call({ signal: new AbortController() as never })).rejects.toThrow(/signal cannot be used — expected an AbortSignal/)
    })
  })

  it('stops a reader in the middle, and is not stored in the source', async () => {
    const stop = new AbortController()
    const { source } = await data.readCsv(released('rows.csv'), { signal: stop.signal, onProgress: () => undefined })
    expect(source).toStrictEqual((await data.readCsv(released('rows.csv'))).source)
    const path = put('long.csv', '1,2\n'.repeat(1_000_000))
    await expect(data.readCsv(path, { signal: stop.signal, onProgress: () => stop.abort() })).rejects.toMatchObject(aborted)
  })

  it('ends an endless stream', async () => {
    const stop = new AbortController()
    function* endless() {
      while (true) yield* customers
    }
    const run = await tutti.stream({ source: endless(), onPrediction: () => stop.abort() }, { signal: stop.signal })
    expect(run.endedBy).toBe('signal')
  })

  it.each<[string, (first: Last, second: Last) => Promise<unknown>]>([
    ['readCsv', (first, second) => data.readCsv(released('rows.csv'), first, second)],
    ['stream', (first, second) => tutti.stream({ source: customers, ...first }, second)],
    ['fit', (first, second) => tutti.fit({ system: 'km-lloyd', data: table(), ...first }, second)],
    ['runWorkload', (first, second) => tutti.runWorkload('ols/linear-small', first, second)],
  ])('either of two signals stops %s', async (_, call) => {
    const [open, closed] = [{ signal: new AbortController().signal }, { signal: AbortSignal.abort() }]
    await expect(call(open, closed)).rejects.toMatchObject(aborted)
    await expect(call(closed, open)).rejects.toMatchObject(aborted)
  })

  it.each<[string, (last: Last) => unknown]>([
    ['the spec of train', (last) => tutti.train({ ...training(), ...last })],
    ['the spec of plan', (last) => tutti.plan({ ...training(), workers: 2, ...last })],
    ['the spec of compare', (last) => tutti.compare({ workloads: ['ols/linear-small'], ...last })],
    ['a constructor', (last) => new LogisticRegression(last as never)],
  ])('in %s is an error that names its place', async (_, call) => {
    const misplaced = async () => await call({ signal: new AbortController().signal })
    await expect(misplaced()).rejects.toThrow(/^\w+: no option signal here — expected it in the last argument of the call/)
  })

  it.each(['train', 'Estimator.fit', 'data.readCsv', 'stream'])('%s rejects a signal without braces', async (name) => {
    await expect(calls[name]!(new AbortController().signal as never)).rejects.toThrow('expected { signal }, got the signal itself')
  })

  it("keeps the caller's own reason", async () => {
    const plain = AbortSignal.abort(new DOMException('too late', 'TimeoutError'))
    await expect(new GaussianNB().fit(table(), { signal: plain })).rejects.toMatchObject({
      name: 'TimeoutError',
      code: 'ABORT',
      cause: plain.reason,
    })
    const reason = new Error('enough')
    const signal = AbortSignal.abort(reason)
    await expect(new GaussianNB().fit(table(), { signal })).rejects.toBe(reason)
    await expect(data.readCsv(released('rows.csv'), { signal })).rejects.toMatchObject({ ...aborted, cause: reason })
  })
})
