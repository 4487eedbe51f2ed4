/** A call waits for the promises of its callbacks, also for objects that only have `then`, and rejects if one of them does. */
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, onTestFinished } from 'vitest'
import {
  autofit,
  crossValidate,
  data,
  fit as learn,
  load,
  LogisticRegression,
  nn,
  optim,
  permutationImportance,
  stream,
  train,
} from '../../dist/index.js'
import { slow, slowUnless } from '../slow.ts'

const records = Array.from({ length: 60 }, (_, i) => ({ age: 20 + (i % 9), length: i % 7, stays: i % 9 > 4 ? 'yes' : 'no' }))
const table = data.fromRecords(records, { target: 'stays' })
const how = { fabric: 'virtual', workers: 1 } as const
const learning = { optimizer: optim.sgd({ learningRate: 0.01 }), until: { steps: 2 }, globalBatchSize: 8 }

const calls: Readonly<Record<string, (callback: () => unknown) => Promise<unknown>>> = {
  stream: (onEvent) => stream({ source: records, ...how, onEvent }),
  'data.generate': (onProgress) => data.generate('blobs', { rows: 10, onProgress }),
  'data.readFile': (onProgress) => data.readFile('examples/reviews.csv', {}, { onProgress }),
  fit: (onEvent) => learn({ system: 'km-lloyd', data: table, ...how }, { onEvent }),
  train: (onEvent) => train({ data: table, model: nn.mlp([2, 2]), ...learning, ...how }, { onEvent }),
  'an estimator': (onEvent) => new LogisticRegression().fit(table, { ...how, onEvent }),
  'an explanation': async (onProgress) => permutationImportance(await new LogisticRegression().fit(table, how), table, { onProgress }),
  crossValidate: (onFold) => crossValidate(new LogisticRegression(), table, { ...how, cv: 2, onFold }),
  autofit: (onProgress) => autofit(table, { ...how, trials: 1, ensemble: false, onProgress }),
  async generation(onText) {
    await using model = await load('tests/golden/pretrained/gpt2')
    return await model.predictRows('the', { tokens: 4, onText })
  },
}

it.each(['stream', 'fit', 'generation'])('%s ends if a callback awaits the call, and reports its late error', slow, async (name) => {
  const warnings: string[] = []
  const onWarning = ({ message }: Error) => warnings.push(message)
  process.on('warning', onWarning)
  onTestFinished(() => void process.off('warning', onWarning))
  const call: Promise<unknown> = calls[name]!(async () => {
    await setImmediate()
    await call
    throw new Error('the database is down')
  })
  await call
  await setImmediate()
  expect(warnings).toEqual([expect.stringContaining('still pending'), expect.stringContaining('the database is down')])
})

describe.each(Object.entries(calls))('%s', (name, call) => {
  const mark = slowUnless(['stream', 'data.generate', 'fit'].includes(name))

  it('starts and awaits each thenable', mark, async () => {
    let [returned, finished] = [0, 0]
    await call(() => {
      returned++
      return { then: (done: (count: number) => void) => setImmediate().then(() => done(finished++)) }
    })
    expect([returned > 0, finished]).toEqual([true, returned])
  })

  it('rejects with the error of a promise', mark, async () => {
    await expect(call(() => Promise.reject(new Error('the database is down')))).rejects.toThrow('the database is down')
  })
})
