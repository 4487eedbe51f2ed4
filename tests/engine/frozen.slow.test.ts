/** Frozen parameters are never updated and never sent. */
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { loadModel, nn, optim, summarizeRun, type TrainRun, type TrainSpec } from '../../dist/index.js'
import { distance, perceptron, run, sameBits } from '../systems/small-run.ts'

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-frozen-'))
const deep = nn.mlp([21, 64, 64, 3])
const frozen = nn.freeze(deep, ['d1.*', 'd2.*'])
/** The bytes of the training steps, without evaluations and checkpoints. */
const bytesOf = (result: TrainRun) => {
  const ofSteps = summarizeRun(result).phases.filter(({ phase }) => ['gradients', 'parameters', 'push', 'pull'].includes(phase))
  return ofSteps.reduce((sum, { bytes }) => sum + bytes, 0)
}

const systems = [
  ['bsp', {}],
  ['bsp', { aggregate: 'parameter-server', servers: 2 }],
  ['hvd', { bucketBytes: 1024 }],
  ['local', { localSteps: 3 }],
  ['asp', {}],
] as const

describe.each(systems)('%s %o', (system, systemOptions) => {
  const spec = { system, systemOptions, workers: 2, optimizer: optim.adam({ learningRate: 0.01 }) } satisfies Partial<TrainSpec>

  it('sends only the trainable parameters', async () => {
    const virtual = { ...spec, fabric: 'virtual' } as const
    const [all, part] = [await run({ ...virtual, model: deep }), await run({ ...virtual, model: frozen })]
    // Of 5763 parameters, 21·64 + 64 + 64·64 + 64 are frozen. A step sends the other 195, plus padding and statistics.
    expect(bytesOf(part)).toBeLessThan(0.1 * bytesOf(all))
    expect(part.config.preflight.bytesPerStep).toBeGreaterThan(0.8 * bytesOf(part))
    expect(part.config.preflight.bytesPerStep).toBeLessThan(1.2 * bytesOf(part))
  })

  it('keeps the frozen parameters, in the result and in its file', async () => {
    const out = folder()
    const start = (await run({ model: deep, until: { steps: 12 } })).model
    const tuned = await run({ ...spec, model: start.freeze(['d1.*', 'd2.*']), out, keepBest: system !== 'asp' })
    const saved = loadModel(join(out, 'model.onnx'))
    for (const [name, values] of Object.entries(start.values)) {
      if (name.startsWith('d3')) expect(tuned.model.values[name]).not.toEqual(values)
      else for (const held of [tuned.model, saved, ...(tuned.best ? [tuned.best.model] : [])]) expect(held.values[name]).toEqual(values)
    }
    expect(saved.values).toEqual(tuned.model.values)
  })
})

it('a checkpoint has all parameters, and optimiser states only for the trainable ones', async () => {
  const out = folder()
  const spec = { model: nn.freeze(perceptron, 'd1.*'), system: 'bsp', workers: 2, reproducible: true } as const
  const whole = await run({ ...spec, optimizer: optim.adam() })
  await run({ ...spec, optimizer: optim.adam(), until: { steps: 12 }, out })
  const { files } = JSON.parse(readFileSync(join(out, 'checkpoint', 'latest.json'), 'utf8'))
  const file = readFileSync(join(out, 'checkpoint', files[0]))
  const { __metadata__, ...held } = JSON.parse(file.subarray(8, 8 + Number(file.readBigUInt64LE(0))).toString())
  expect(Object.keys(held).sort()).toEqual(
    ['d1.bias', 'd1.weight', ...['', 'slot0/', 'slot1/'].flatMap((slot) => [`${slot}d2.bias`, `${slot}d2.weight`])].sort(),
  )
  expect(sameBits(await run({ ...spec, optimizer: optim.adam(), out, resume: out }), whole)).toBe(true)
})

it('a pipeline resumes from a checkpoint of solo, and the other way round', async () => {
  const spec = { model: frozen, optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }) }
  const whole = await run({ ...spec, system: 'solo' })
  const staged = { system: 'gpipe', workers: 2, fabric: 'virtual' } as const
  for (const [first, second] of [
    [{ system: 'solo' }, staged],
    [staged, { system: 'solo' }],
  ]) {
    const out = folder()
    await run({ ...spec, ...first, until: { steps: 12 }, out })
    expect(distance(await run({ ...spec, ...second, out, resume: out }), whole)).toBeLessThan(1e-6)
  }
})

it('fsdp shards large frozen parameters, and learns the same as one worker', async () => {
  const model = nn.freeze(nn.mlp([21, 1025, 1025, 3]), ['d1.*', 'd2.*'])
  const spec = { model, optimizer: optim.sgd({ learningRate: 0.01 }), until: { steps: 2 } }
  const [alone, split] = [await run({ ...spec, system: 'solo', workers: 1 }), await run({ ...spec, system: 'fsdp', workers: 3 })]
  // In each step, a worker sends its third of the layer to the two others.
  expect(bytesOf(split)).toBeGreaterThan((2 / 3) * 4 * 1025 ** 2)
  expect(distance(split, alone)).toBeLessThan(1e-5)
})
