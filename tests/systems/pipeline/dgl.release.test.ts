/** Greedy modules learn what the paper describes, regardless of the worker that trains them and of its timing. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { nn, optim } from '../../../dist/index.js'
import { distance, run, sameBits } from '../small-run.ts'
import { applyUpdate, defineSystem, trainingProgram } from 'tutti/systems'
import { greedyStagesOf } from '../../../src/engine/sharding/greedy-stages.ts'

const spec = {
  system: 'dgl',
  fabric: 'virtual',
  driver: 'onnxruntime',
  model: nn.mlp([21, 32, 24, 3]),
  optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
} as const

it('has the bits of one worker that trains the modules in turn on every batch', async () => {
  const inTurn = defineSystem({
    id: 'in-turn',
    build(context) {
      const { pieces, ownParameters } = greedyStagesOf(context, 3, 128)
      const modules = Object.keys(pieces).map((piece) => ({ do: 'run', piece }) as const)
      return trainingProgram(context, { evaluates: 'replica', pieces, ownParameters }, { do: 'batch' }, ...modules, ...applyUpdate())
    },
  })
  const ranks = await run({ ...spec, workers: 3 })
  expect(sameBits(ranks, await run({ ...spec, system: inTurn, workers: 1 }))).toBe(true)
  expect(Object.keys(ranks.model.values).sort()).toEqual(spec.model.parameters.map(({ name }) => name).sort())
  expect(distance(ranks, await run({ ...spec, system: 'solo' })), 'backpropagation learns something else').toBeGreaterThan(1e-2)
  const ways = ranks.traffic.links.flatMap(({ phase, from, to }) => (phase === 'edges' ? [`${from} → ${to}`] : []))
  expect(ways.sort()).toEqual(['0 → 1', '1 → 2'])
})

it('resumes with its own auxiliary classifiers, and rejects others', async () => {
  const out = mkdtempSync(join(tmpdir(), 'tutti-dgl-'))
  await run({ ...spec, workers: 2, until: { steps: 12 }, out })
  const resumed = await run({ ...spec, workers: 2, out, resume: out })
  expect(sameBits(resumed, await run({ ...spec, workers: 2 }))).toBe(true)
  const other = run({ ...spec, workers: 2, systemOptions: { hiddenUnits: 64 }, out, resume: out })
  await expect(other).rejects.toThrow(/was written by a Program that learns differently/)
})

it.each(['virtual', 'threads'] as const)('with a buffer, no worker waits for a slow module: %s', async (fabric) => {
  const slow = { ...spec, fabric, workers: 3, faults: [{ rank: 1, kind: 'slow', afterOperations: 0, factor: 8 }] } as const
  const buffered = await run({ ...slow, systemOptions: { buffer: 5 } })
  const messages = (from: number) =>
    buffered.traffic.links.find(({ phase, ...link }) => phase === 'post' && link.from === from)?.messages ?? 0
  expect(messages(1)).toBeGreaterThan(0)
  expect(buffered.ranks.map(({ steps }) => steps)).toEqual(Array(3).fill(buffered.summary.steps))
  if (fabric === 'threads') return
  expect(messages(1), 'the slow worker takes fewer steps and writes less').toBeLessThan(messages(0))
  expect(buffered.summary.trainSeconds).toBeLessThan((await run(slow)).summary.trainSeconds / 2)
})
