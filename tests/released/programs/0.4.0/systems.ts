/** Runs written for 0.4.0, of systems that now divide their work or their state differently. */
import { data, type Dataset, fit, optim, type RunRecord, train } from 'tutti'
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

function ofRows(system: string, rows: () => Dataset | Promise<Dataset>, systemOptions = {}): [string, Run] {
  return [system, async (where) => fit({ ...spread, system, systemOptions, data: await rows(), maxSteps: where.resume ? 5 : 3, ...where })]
}

const classes = () => data.load('twonorm', { rows: 200, testRows: 0, dims: 4 })

function ratings(): Dataset {
  const pairs = Array.from({ length: 200 }, (_, row) => [row % 19, row % 13] as const)
  const target = Float32Array.from(pairs, ([user, item]) => 1 + (user % 3) * (item % 2) + item / 6)
  return data.fromArrays({ features: Int32Array.from(pairs.flat()), shape: [pairs.length, 2], target })
}

export const systemRuns: readonly [string, Run][] = [
  ...['bidir', 'sign', 'tern', 'backup', 'ssp', 'downpour', 'easgd-async', 'fsdp'].map((system) => ofNetwork(system)),
  ofNetwork('diloco', { innerSteps: 4 }),
  ...['mf-nomad', 'mf-als'].map((system) => ofRows(system, ratings, { factors: 2 })),
  ...['km-amqp', 'km-usp2p', 'km-minibatch', 'fcm-dist'].map((system) => ofRows(system, classes, { k: 5 })),
  ...['boost-lo-par', 'rf-dist', 'svm-ke'].map((system) => ofRows(system, classes)),
  ofRows('boost-adasampling', classes, { depth: 1, share: 0.3, localRounds: 5 }),
]
