/** Systems of roles and classical ones take the options of those for networks, or refuse them before the start. */
import { expect, it } from 'vitest'
import { compare, fit as learn, nn, optim } from '../../dist/index.js'
import { runWorkload, type WorkloadOptions } from '../../dist/workloads/run.js'
import gossip from '../../examples/my-roles.ts'
import judged from './judged-system.ts'
import { run, waveform } from './small-run.ts'

const sgd = optim.sgd({ learningRate: 0.1 })
/** `run` asks for evaluations, which are the affair of roles. */
const byRoles: object = { evaluateEvery: undefined }
const federated = { system: 'fl-fedavg', systemOptions: { clients: 4, epochs: 1 }, fabric: 'virtual', until: { steps: 2 } } as const

it.each<[string, WorkloadOptions, string]>([
  [
    'kmeans/blobs-small',
    { until: { epochs: 2 }, train: { globalBatchSize: 8 } },
    'no until.epochs, globalBatchSize — expected until.steps,',
  ],
  ['rl/cart-pole', { train: { keepBest: true } }, 'no keepBest — expected until.steps, until.metric,'],
  ['rl/cart-pole', { rows: 8 }, 'expected no rows, got 8'],
  ['kmeans/blobs-small', { workers: 4, threadsPerProcess: 2 }, 'threads has 4 for 4 workers, got 2 — expected fabric hybrid'],
])('%s refuses %o', async (id, options, message) => {
  await expect(runWorkload(id, { fabric: 'threads', ...options })).rejects.toThrow(message)
})

it('a comparison gives each workload the options that it has, and refuses what none has', async () => {
  const spec = { workers: [1], fabrics: ['virtual'], rows: [200] } as const
  const both = { ...spec, workloads: ['mlp/waveform', 'kmeans/blobs-small'], until: { epochs: 1 }, train: { globalBatchSize: 50 } }
  expect((await compare(both)).records.every(({ summary }) => summary.status === 'done')).toBe(true)
  await expect(compare({ ...spec, workloads: ['kmeans/blobs-small'], until: { epochs: 1 } })).rejects.toThrow('no until.epochs')
})

it('the length is that of the workload, and of the learner where it has one', async () => {
  const lengthOf = async (system: WorkloadOptions['system']) => {
    const { summary, config } = await runWorkload('ols/linear-small', { system, rows: 100, fabric: 'virtual' } as WorkloadOptions)
    return [summary.steps, config.preflight.steps]
  }
  expect(await lengthOf('lin-ols')).toEqual([1, 1])
  expect(await lengthOf(gossip)).toEqual([100, 100])
})

it('a score that is good enough ends steps that all take together', async () => {
  const spec = { system: judged, fabric: 'virtual', workers: 3, until: { steps: 10, metric: 0.4 } } as const
  expect((await run({ ...spec, ...byRoles })).summary).toMatchObject({ steps: 4, status: 'done' })
})

it('clients clip as others do', async () => {
  const clipped = { ...federated, ...byRoles, gradClipValue: 1e-12 }
  const [before, after] = [await run({ ...clipped, until: { steps: 1 } }), await run(clipped)]
  for (const [name, values] of Object.entries(before.model.values))
    for (const [i, value] of values.entries()) expect(after.model.values[name]![i]).toBeCloseTo(value, 6)
})

it('what clients cannot learn is said before what they have not', async () => {
  const normed = nn.model('normed', { x: [21] }, ({ x }) => nn.dense(nn.batchNorm(nn.dense(x, 8)), 3))
  await expect(run({ ...federated, model: normed, optimizer: sgd })).rejects.toThrow('normed: normalises by statistics')
  await expect(run(federated)).rejects.toThrow('fl-fedavg: has no evaluateEvery')
})

it('nobody guesses how long roles take', async () => {
  const { config } = await learn({ system: 'gbt-hist', data: waveform, maxSteps: 1, fabric: 'virtual' })
  expect(config.preflight.expectedSeconds).toBeUndefined()
})
