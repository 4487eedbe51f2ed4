/** Runs written for 0.5.0: one for each way in which a system saves its state, with options that earlier releases lack. */
import { data, fit, optim, type RunRecord, train } from 'tutti'
import { network, table } from '../runs.ts'

/** Without `resume`, it takes only its first steps. */
type Run = (where: { readonly out: string; readonly resume?: string }) => Promise<Pick<RunRecord, 'summary'>>

const spread = { fabric: 'virtual', workers: 4 } as const

function ofNetwork(system: string, systemOptions = {}): [string, Run] {
  const optimizer = optim.sgd({ learningRate: 0.05, momentum: 0.5 })
  const spec = { ...spread, system, systemOptions, optimizer, globalBatchSize: 48, driver: 'onnxruntime', metric: 'loss' } as const
  const task = () => ({ model: network(), data: table(), validation: table() })
  return [system, (where) => train({ ...spec, ...task(), until: { steps: where.resume ? 48 : 40 }, ...where })]
}

function ofRows(system: string, systemOptions = {}): [string, Run] {
  const rows = () => data.load('twonorm', { rows: 200, testRows: 0, dims: 4 })
  return [system, async (where) => fit({ ...spread, system, systemOptions, data: await rows(), maxSteps: where.resume ? 5 : 3, ...where })]
}

function ofAgent(system: string, systemOptions = {}): [string, Run] {
  const spec = { ...spread, system, systemOptions, environment: 'cart-pole', model: { hidden: [4] }, evaluationEpisodes: 2 }
  return [system, (where) => train({ ...spec, until: { steps: where.resume ? 600 : 300 }, ...where })]
}

export const systemRuns: readonly [string, Run][] = [
  ...['topk', 'ssp', 'downpour', 'local', 'fsdp'].map((system) => ofNetwork(system)),
  ofRows('gbt-hist', { features: 0.5 }),
  ofRows('fcm-dist', { k: 3 }),
  ...['rf-dist', 'svm-ke', 'boost-lo-par'].map((system) => ofRows(system)),
  ofAgent('rl-gorila', { capacity: 200, start: 50, batch: 8 }),
  ofAgent('rl-apex', { capacity: 200, start: 50, batch: 8, duelling: true }),
  ofAgent('rl-a3c'),
]
