/** Systems that split a model learn what their papers describe, which differs from data parallelism. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, nn, optim, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { distance, run, sameBits } from '../small-run.ts'
import { type Recursion, stalePerceptron } from './stale-perceptron.ts'

const momentum = optim.sgd({ learningRate: 0.05, momentum: 0.9 })
const virtual = { fabric: 'virtual', driver: 'onnxruntime', optimizer: momentum } as const

/** A small language model: embedding, attention, norms, and a dropout with new masks in every batch. */
const letters = { vocabulary: 12, steps: 8 }
const text = data.fromArrays({
  name: 'letters',
  features: Int32Array.from({ length: 96 * 8 }, (_, i) => (i * i + (i >> 3)) % 12),
  rowShape: [8],
  target: Int32Array.from({ length: 96 * 8 }, (_, i) => ((i + 1) * (i + 1) + (i >> 3)) % 12),
  targetWidth: 8,
  classes: [...'abcdefghijkl'],
})
const languageModel = nn.transformerLm({ ...letters, width: 16, layers: 2, heads: 2, dropout: 0.1 })
const onText = { ...virtual, model: languageModel, data: text, globalBatchSize: 24, until: { steps: 8 }, evaluateEvery: 4 } as const

describe('stages read the weight versions that the papers describe', () => {
  type Flow = Pick<Recursion, 'forward' | 'backward'>
  const sizes = [21, 32, 24, 16, 3]
  const [K, round, steps] = [4, 12, 24]
  const spec = { ...virtual, model: nn.mlp(sizes), until: { steps }, evaluateEvery: round }
  /** The version of a stage when it begins batch t with `inFlight` batches in flight. The pipeline is empty after every evaluation. */
  const begun = (t: number, inFlight: number) => ({ version: Math.max(t - (t % round), t - inFlight + 1) })
  const latest: Flow['backward'] = (_, t) => ({ version: t })
  const delayed: Flow['forward'] = (k, t) => begun(t, Math.max(1, 2 * (K - 1 - k)))
  const stashed: Flow['forward'] = (k, t) => begun(t, K - k)
  const serial = { forward: latest, backward: latest }
  const flows: Record<string, Flow> = {
    ...{ gpipe: serial, bsp: serial, tp: serial },
    pdream: { forward: stashed, backward: stashed },
    spect: {
      forward: (k, t) => ({ ...stashed(k, t), ahead: Math.floor(k / 2) + K - k - 1 }),
      backward: (k, t) => ({ version: t, ahead: Math.floor(k / 2) }),
    },
    fdg: { forward: delayed, backward: latest },
  }
  const byHand = (flow: Flow & Pick<Recursion, 'shrink'>): TrainRun => {
    const common = { sizes, stages: [0, 1, 2, 3], steps, rows: 48, rate: 0.05, momentum: 0.9, seed: 3 }
    return { model: { values: stalePerceptron({ ...common, ...flow }) } } as unknown as TrainRun
  }

  it.each([
    ['pdream', {}, flows['pdream']!],
    ['spect', {}, flows['spect']!],
    ['fdg', { shrink: 0.5 }, { ...flows['fdg']!, shrink: 0.5 }],
    ['fdg', { shrink: 1, weights: 'stash' }, { forward: delayed, backward: delayed }],
  ] as const)('%s %o', async (system, systemOptions, flow) => {
    const expected = byHand(flow)
    expect(distance(await run({ ...spec, system, systemOptions, workers: K }), expected)).toBeLessThan(1e-5)
    expect(distance(byHand(serial), expected)).toBeGreaterThan(1e-3)
  })

  it.each([
    ['pdream', 4, 'gpipe', 3],
    ['spect', 4, 'bsp', 2],
    ['gpipe', 2, 'pdream', 4],
    ['tp', 2, 'fdg', 4],
  ] as const)('a checkpoint of %s on %i workers resumes as %s on %i', async (first, ranks, second, workers) => {
    const out = mkdtempSync(join(tmpdir(), 'tutti-stages-'))
    const options = { systemOptions: second === 'fdg' ? { shrink: 1 } : {} }
    await run({ ...spec, system: first, workers: ranks, until: { steps: round }, out })
    const on = await run({ ...spec, ...options, system: second, workers, out, resume: out })
    const flowAt = (t: number) => flows[t < round ? first : second]!
    const expected = byHand({ forward: (k, t) => flowAt(t).forward(k, t), backward: (k, t) => flowAt(t).backward(k, t) })
    expect(distance(on, expected)).toBeLessThan(1e-5)
  })
})

it.each(['fdg', 'gpipe'])('%s resumes between two evaluations, and takes the requested steps', async (system) => {
  const out = mkdtempSync(join(tmpdir(), 'tutti-stages-'))
  const spec = { system, workers: 2, fabric: 'virtual', evaluateEvery: 4, out } as const
  await run({ ...spec, until: { steps: 6 } })
  const { metrics, summary } = await run({ ...spec, until: { steps: 17 }, resume: out })
  expect(summary.steps).toBe(17)
  expect(metrics.filter(({ kind, step }) => kind === 'evaluation' && step > 6).map(({ step }) => step)).toEqual([8, 12, 16, 17])
})

it('gpipe has the bits of solo with as many micro-batches, and sends no gradients', async () => {
  const tied = nn.model('tied', { tokens: { shape: [8], dtype: 'int32' } }, ({ tokens }) => {
    const weight = nn.parameter(tokens, 'letters', [12, 16], { init: nn.init.normal(0.1) })
    const hidden = nn.dropout(nn.tanh(nn.dense(nn.embedding(tokens, 12, 16, { weight }), 16)), 0.1)
    return nn.dense(nn.rows(nn.tanh(nn.dense(hidden, 16))), 12, { weight })
  })
  for (const [model, workers] of [
    [languageModel, 3],
    [tied, 2],
  ] as const) {
    const serial = await run({ ...onText, model, system: 'solo', microBatches: 4 })
    const cut = await run({ ...onText, model, system: 'gpipe', workers })
    expect(sameBits(cut, serial)).toBe(true)
    expect(cut.traffic.links.some(({ phase }) => phase === 'gradients')).toBe(false)
    // The trace names the direction, the stage and the micro-batch.
    expect(cut.trace.map(({ name }) => name)).toEqual(expect.arrayContaining(['forward 0 #0', 'forward 1 #3', 'backward 0 #3']))
  }
})

it('tp equals solo to 1e-5 after 100 steps with momentum, with two sums per pair of layers', async () => {
  const steps = 100
  const long = { ...onText, until: { steps }, evaluateEvery: steps }
  const shared = await run({ ...long, system: 'tp', workers: 2 })
  expect(distance(shared, await run({ ...long, system: 'solo' }))).toBeLessThan(1e-5)
  // Two blocks with two pairs each (attention and feed-forward). Each pair needs one sum forward and one backward.
  const sums = Object.entries(shared.traffic.phases).filter(([phase]) => phase.startsWith('edge:'))
  expect(sums.reduce((all, [, { operations }]) => all + operations, 0) / (2 * steps)).toBe(2 * 2 * 2)
})

it('a frozen stage skips the backward pass', async () => {
  const frozen = nn.freeze(nn.mlp([21, 32, 24, 3]), ['d1.*', 'd2.*'])
  const spec = { ...virtual, model: frozen }
  expect(sameBits(await run({ ...spec, system: 'pdream', workers: 3 }), await run({ ...spec, system: 'solo' }))).toBe(true)
})

describe('a model that a system cannot split is rejected with one line', () => {
  const normed = nn.model('normed', { x: [21] }, ({ x }) => nn.dense(nn.batchNorm(nn.dense(x, 8)), 3))
  const lstm = { model: nn.lstmLm({ ...letters, width: 8 }), data: text, globalBatchSize: 24 }
  const cases: readonly [string, number, Partial<TrainSpec>, RegExp][] = [
    ['gpipe', 4, {}, /^stages: the model has 2 layers that compute with weights — expected at most as many stages, got 4/],
    ['gpipe', 3, { systemOptions: { replicas: 2 } }, /^gpipe: pipelines have the same length — expected a multiple of 2 replicas, got 3/],
    ['gpipe', 2, { globalBatchSize: 3 }, /^gpipe: a batch of 3 rows cannot be split into 4 parts/],
    ['gpipe', 2, { model: normed, globalBatchSize: 50 }, /^gpipe: batch norm needs parts of the same size — .* that 4 divides, got 50/],
    [
      'pdream',
      2,
      lstm,
      /^pdream: lstm-lm carries a state for each row from batch to batch — expected a system in which each worker has its own rows/,
    ],
    ['gpipe', 2, { partition: { kind: 'byLabel' } }, /^gpipe: workers read the same batches — expected partition shared, got byLabel/],
    ['spect', 2, { optimizer: optim.adam({ learningRate: 0.01 }) }, /^spect: weights are predicted by the momentum of SGD — .* got adam$/],
    [
      'yadan',
      3,
      { systemOptions: { modelRanks: 2 } },
      /^yadan: groups have the same size — expected a multiple of 2 modelRanks, got 3 workers$/,
    ],
    [
      'owt',
      2,
      { model: languageModel, data: text, globalBatchSize: 24 },
      /^layers: .* reads both a worker's own rows and the rows of all workers/,
    ],
    ['tp', 3, {}, /^layers: mlp-21-16-3 has no two layers in a row that workers can share — .* a multiple of 3 units$/],
  ]
  it.each(cases)('%s ×%i %#', async (system, workers, spec, expected) => {
    await expect(run({ ...virtual, system, workers, ...spec })).rejects.toThrow(expected)
  })
})
