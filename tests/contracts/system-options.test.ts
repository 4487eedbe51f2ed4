/** The options that switch on a part of a system change its model or its messages, or are rejected. So do `costs` and the options of BLEU. */
import { it } from 'vitest'
import { data, fit as runSystem, metrics, nn, optim, train } from '../../dist/index.js'
import { slow, slowExcept } from '../slow.ts'
import { expectOptionsMatter, type Options, type Result, type Subject } from './option-contract.ts'

type Cases = Subject['cases']

const size = { rows: 300, testRows: 0 }
const waves = await data.load('waveform-21', size)
const how = { fabric: 'virtual', workers: 3 } as const
const check = (result: Result, cases: Cases) => expectOptionsMatter({ result, cases, names: Object.keys(cases) })
const withKernel = (value: number) => ({ value, with: { kernel: 'poly' } })

it.each<[string, Options, Cases]>([
  ['svm-mrsmo', {}, { sameSplits: { value: true } }],
  ['svm-dks', { blockRows: 50 }, { shareKernel: { value: true } }],
  [
    'svm-ke',
    {},
    {
      kernel: { value: 'rbf' },
      C: withKernel(0.01),
      gamma: withKernel(0.001),
      coef0: withKernel(1),
      degree: withKernel(2),
      tolerance: withKernel(0.5),
    },
  ],
  [
    'fcm-dist',
    {},
    {
      k: { value: 'auto' },
      maxK: [
        { value: 2, with: { k: 'auto' } },
        { value: 2, rejected: 'has no effect' },
      ],
    },
  ],
  [
    'st-vht',
    {},
    {
      buffer: [
        { value: 20, with: { delay: 20 } },
        { value: 20, rejected: 'has no effect' },
      ],
    },
  ],
])('the model of %s', slowExcept(0), (system, base, cases) =>
  check(
    async (options) => (await runSystem({ ...how, system, data: waves, maxSteps: 3, systemOptions: { ...base, ...options } })).state,
    cases,
  ),
)

const words = data.fromArrays({ features: new TextEncoder().encode('one two a '.repeat(30)), shape: [30, 10] })

it.each<[string, data.Dataset, Options, Cases]>([
  ['boost-mr-grid', waves, { rounds: 2 }, { parallel: { value: 'terms' } }],
  ['svm-mrsmo', waves, {}, {}],
  ['fab-mapreduce', words, {}, {}],
  ['ar-pfp', await data.load('quest', size), { minSupport: 0.03 }, {}],
  ['rec-cosine-mr', await data.load('profiles', size), { jobs: 20 }, {}],
])('the messages of %s', slowExcept(0), (system, rows, base, cases) => {
  const on = (workers: number) => async (options: Options) =>
    (await runSystem({ ...how, workers, system, data: rows, systemOptions: { ...base, ...options } })).traffic.links
  return check(on(2), { ...cases, backups: [{ value: true }, { value: true, result: on(1), rejected: 'too few workers' }] })
})

it.each<[string, Options, Cases]>([
  [
    'rl-gorila',
    { start: 20 },
    {
      replay: { value: 'global' },
      learners: [
        { value: 2, with: { replay: 'global' } },
        { value: 2, rejected: 'set replay=global' },
      ],
    },
  ],
  ['rl-impala', {}, { learners: { value: 2 } }],
  ['rl-seed', {}, { servers: { value: 1 } }],
  ['rl-apex', { start: 20 }, { loss: { value: 'squared' } }],
])('the policy of %s', slow, (system, base, cases) => {
  const spec = {
    ...how,
    system,
    workers: 5,
    environment: 'cart-pole',
    model: { hidden: [4] },
    until: { steps: 300 },
    evaluationEpisodes: 1,
  }
  return check(async (options) => (await train({ ...spec, systemOptions: { ...base, ...options } })).learned, cases)
})

it('the messages of planned, and the clock with costs', slow, async () => {
  const spec = {
    ...how,
    workers: 2,
    data: waves,
    model: nn.mlp([21, 4, 3]),
    optimizer: optim.sgd({ learningRate: 0.1 }),
    until: { steps: 2 },
  }
  await check(
    async (systemOptions) => (await train({ ...spec, system: 'planned', systemOptions: { plan: '0/1', ...systemOptions } })).traffic.links,
    {
      plan: { value: '0-1/0-1' },
      microBatches: { value: 2 },
    },
  )
  await check(async (options) => (await train({ ...spec, ...options })).summary.trainSeconds, {
    costs: [
      { value: 'measured' },
      { value: {}, rejected: 'no valid entry' },
      { value: 'fixed', with: { fabric: 'threads' }, rejected: 'expected fabric virtual' },
    ],
  })
})

it('bleuScore', () =>
  expectOptionsMatter({
    result: (options) => metrics.bleuScore(['A dog runs home.'], ['a dog walks home.'], options),
    cases: {
      lowercase: { value: true },
      tokenize: { value: 'none' },
      smoothMethod: { value: 'floor' },
      smoothValue: [
        { value: 2, with: { smoothMethod: 'add-k' } },
        { value: 2, rejected: 'has no effect' },
      ],
      effectiveOrder: { value: true, result: (options) => metrics.bleuScore(['a dog'], ['a dog'], options) },
    },
  }))
