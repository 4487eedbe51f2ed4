/** The plans of all planners learn the same as one worker. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { data, nn, optim, type TrainRun, type TrainSpec } from '../../../dist/index.js'
import { distance, run } from '../small-run.ts'
import { plannerNames } from '../../../src/nn/planners/table.ts'

const images = data.fromArrays({
  features: Float32Array.from({ length: 100 * 36 }, (_, i) => Math.sin(i * i)),
  rowShape: [1, 6, 6],
  target: Int32Array.from({ length: 100 }, (_, i) => i % 3),
  classes: ['a', 'b', 'c'],
})
/** It has groups, a skip connection, dropout, and sizes that the workers do not divide. */
const network = (between = (x: nn.Tensor) => x) =>
  nn.model('odd', { image: [1, 6, 6] }, ({ image }) => {
    const first = nn.tanh(between(nn.conv2d(image, 12, 3, { name: 'c1' })))
    const grouped = nn.tanh(nn.conv2d(first, 12, 3, { name: 'c2', groups: 2, padding: 1 }))
    const hidden = nn.dense(nn.flatten(nn.add(first, grouped)), 37, { name: 'd1' })
    return nn.dense(nn.dropout(nn.tanh(hidden), 0.3), 3, { name: 'd2' })
  })
const spec = {
  model: network(),
  data: images,
  optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9 }),
  globalBatchSize: 14,
  gradClipNorm: 1,
  until: { steps: 6 },
  fabric: 'virtual',
  driver: 'onnxruntime',
} as const
const serial = await run({ ...spec, system: 'solo' })
const planned = (plan: string, more: Partial<TrainSpec> = {}) =>
  run({ ...spec, system: 'planned', workers: 4, ...more, systemOptions: { plan, ...more.systemOptions } })

it.each([
  ['0-3/0-3:inputs2/0-3:units2:inputs2/1-3', 1],
  ['0-3:inputs4/0-3:units4/0-2:inputs3/0-3:units4', 1],
  ['0-1/2-3:units2/1-2/0-2', 3],
  ['3/1/3/1', 2],
])('%s with %i micro-batches', async (plan, microBatches) => {
  const losses: number[] = []
  const onEvent = (event: { type: string; loss?: number }) => void (event.type === 'step' && losses.push(event.loss!))
  const result = await run({ ...spec, system: 'planned', workers: 4, systemOptions: { plan, microBatches } }, { onEvent })
  expect(distance(result, serial)).toBeLessThan(1e-5)
  const last = losses.at(-1)
  await run({ ...spec, system: 'solo' }, { onEvent })
  expect(last).toBeCloseTo(losses.at(-1)!, 4)
})

it.each(plannerNames)('the plan of %s', async (planner) => {
  expect(distance(await planned(planner), serial)).toBeLessThan(1e-5)
})

it('sends the partial sums of a split layer instead of its gradient', async () => {
  const { traffic }: TrainRun = await run({ system: 'planned', fabric: 'virtual', workers: 2, systemOptions: { plan: '0-1:inputs2/0-1' } })
  const floats = (name: string) => traffic.links.reduce((sum, { phase, bytes }) => sum + (phase === name ? bytes : 0), 0) / 4 / 24
  expect(floats('edges')).toBe(2 * 48 * 16)
  // Two padded biases, the second weight and the tail.
  expect(floats('gradients')).toBe(2 * (16 + 16 + 48 + 16))
})

it('resumes with another plan', async () => {
  const out = mkdtempSync(join(tmpdir(), 'tutti-planned-'))
  await planned('0/1/0-3:units2:inputs2/2', { out, until: { steps: 3 } })
  expect(distance(await planned('0-1/0-3:units2:inputs2/3/3', { out, resume: out }), serial)).toBeLessThan(1e-5)
})

it('batch norm uses the rows of the workers of its layer', async () => {
  const model = network((x) => nn.batchNorm(x))
  expect(distance(await planned('0-1:units2/2/0-3/1-3', { model }), await run({ ...spec, model, microBatches: 2 }))).toBeLessThan(1e-5)
})

it.each([
  ['hyper', /did you mean hypar/],
  ['0/1', /expected 4, one per layer, got 2/],
  ['0/1/2/4', /d2 — expected ranks below 4/],
  ['0/1/2-1/3', /d1 — expected one such as/],
  ['0/1/0-3:units0/3', /product divides 4/],
  ['0/0-2:units3/2/3', /c2 cannot be split into 3 parts/],
])('rejects the plan %s', (plan, message) => expect(planned(plan)).rejects.toThrow(message))
