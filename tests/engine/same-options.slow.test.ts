/** Classical systems and systems with roles accept the options of systems for networks, or reject them before the start. */
import { expect, it } from 'vitest'
import { compare, fit as learn, nn, optim } from '../../dist/index.js'
import { runWorkload, type WorkloadOptions } from '../../dist/experiments/workloads/run.js'
import gossip from '../../examples/my-roles.ts'
import judged from './judged-system.ts'
import { run, waveform } from '../systems/small-run.ts'

const sgd = optim.sgd({ learningRate: 0.1 })
/** Removes the `evaluateEvery` that `run` sets, because roles decide themselves when to evaluate. */
const byRoles: object = { evaluateEvery: undefined }
const federated = { system: 'fl-fedavg', systemOptions: { clients: 4, epochs: 1 }, fabric: 'virtual', until: { steps: 2 } } as const

it.each<[string, WorkloadOptions, string]>([
  [
    'kmeans/blobs-small',
    { until: { epochs: 2 }, train: { globalBatchSize: 8 } },
    'not accept until.epochs, globalBatchSize — expected only until.steps,',
  ],
  ['rl/cart-pole', { train: { keepBest: true } }, 'not accept keepBest — expected only until.steps, until.metric,'],
  ['rl/cart-pole', { rows: 8 }, 'expected no rows, got 8'],
  ['kmeans/blobs-small', { workers: 4, threadsPerProcess: 2 }, 'threads has 4 for 4 workers, got 2 — expected fabric hybrid'],
])('%s rejects %o', async (id, options, message) => {
  await expect(runWorkload(id, { fabric: 'threads', ...options })).rejects.toThrow(message)
})

it('a comparison gives each workload the options that it supports, and rejects those that none supports', async () => {
  const spec = { workers: [1], fabrics: ['virtual'], rows: [200] } as const
  const both = { ...spec, workloads: ['mlp/waveform', 'kmeans/blobs-small'], until: { epochs: 1 }, train: { globalBatchSize: 50 } }
  expect((await compare(both)).records.every(({ summary }) => summary.status === 'done')).toBe(true)
  await expect(compare({ ...spec, workloads: ['kmeans/blobs-small'], until: { epochs: 1 } })).rejects.toThrow('not accept until.epochs')
})

it('the number of steps comes from the workload, or from the learner if it has one', async () => {
  const lengthOf = async (system: WorkloadOptions['system']) => {
    const { summary, config } = await runWorkload('ols/linear-small', { system, rows: 100, fabric: 'virtual' } as WorkloadOptions)
    return [summary.steps, config.preflight.steps]
  }
  expect(await lengthOf('lin-ols')).toEqual([1, 1])
  expect(await lengthOf(gossip)).toEqual([100, 100])
})

it('a target score ends a system whose workers step together', async () => {
  const spec = { system: judged, fabric: 'virtual', workers: 3, until: { steps: 10, metric: 0.4 } } as const
  expect((await run({ ...spec, ...byRoles })).summary).toMatchObject({ steps: 4, status: 'done' })
})

it('federated clients clip gradients like other workers', async () => {
  const clipped = { ...federated, ...byRoles, gradClipValue: 1e-12 }
  const [before, after] = [await run({ ...clipped, until: { steps: 1 } }), await run(clipped)]
  for (const [name, values] of Object.entries(before.model.values))
    for (const [i, value] of values.entries()) expect(after.model.values[name]![i]).toBeCloseTo(value, 6)
})

it('an unsupported model is reported before an unsupported option', async () => {
  const normed = nn.model('normed', { x: [21] }, ({ x }) => nn.dense(nn.batchNorm(nn.dense(x, 8)), 3))
  await expect(run({ ...federated, model: normed, optimizer: sgd })).rejects.toThrow('normed: normalises by statistics')
  await expect(run(federated)).rejects.toThrow('fl-fedavg: does not support evaluateEvery')
})

it('the preflight has no expected time for systems with roles', async () => {
  const { config } = await learn({ system: 'gbt-hist', data: waveform, maxSteps: 1, fabric: 'virtual' })
  expect(config.preflight.expectedSeconds).toBeUndefined()
})
