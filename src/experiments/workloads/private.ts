/** Workloads for federated and private learning. */
import { dense, slice } from '../../nn/layers/index.ts'
import { model } from '../../nn/model.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { optim } from '../../nn/optim.ts'
import { init } from '../../nn/parameter.ts'
import { schedule } from '../../nn/schedule.ts'
import { classesOf, deepWorkloads, type Workload } from './workload.ts'

const sgd = (learningRate: number, globalBatchSize: number) =>
  ({ optimizer: optim.sgd({ learningRate }), schedule: schedule.constant(), globalBatchSize }) as const

const networks = deepWorkloads([
  {
    id: 'softmax/synthetic-devices',
    title: 'multinomial logistic regression on Synthetic(1, 1), 30 devices that differ in their rows and their labels',
    data: 'synthetic-devices',
    dataOptions: { rows: 3000, testRows: 1000 },
    // Column 0 is the number of the device, which only the partition reads.
    model: (data) => model('softmax', { x: [61] }, ({ x }) => dense(slice(x, 1, 1, 61), classesOf(data), { init: init.zeros() })),
    recipe: { ...sgd(0.01, 10), partition: { kind: 'byGroup', column: 0 } },
    defaultSystems: ['fl-fedprox', 'fl-fedprox'],
    systemOptions: { clients: 30, share: 0.33, epochs: 20 },
    epochs: 400,
    quickTest: { rows: 600, steps: 10, score: 0.4, systemOptions: { epochs: 2, share: 0.5 } },
    source: 'Li et al. 2020',
  },
  {
    id: 'mlp/waveform-clients',
    title: 'a 21-64-3 perceptron on generated waveforms, for a few large clients',
    data: 'waveform-21',
    dataOptions: { rows: 6000, testRows: 1000 },
    model: () => mlp([21, 64, 3]),
    recipe: sgd(0.05, 32),
    defaultSystems: ['fl-secagg', 'fl-secagg'],
    systemOptions: { clients: 10, share: 1, epochs: 1 },
    epochs: 20,
    quickTest: { rows: 600, steps: 6, score: 0.7, systemOptions: { clients: 4, epochs: 3 } },
    source: 'Breiman et al. 1984',
  },
  {
    id: 'fed/mnist',
    title: 'a 784-200-10 perceptron on 6,000 handwritten digits, for 20 clients with uneven classes',
    data: 'mnist',
    dataOptions: { rows: 6000 },
    model: () => mlp([784, 200, 10]),
    recipe: { ...sgd(0.05, 32), partition: { kind: 'dirichlet', alpha: 0.3 } },
    defaultSystems: ['fl-fedavg', 'fl-fedavg'],
    systemOptions: { clients: 20, share: 0.5, epochs: 5 },
    // These are 60 rounds, in each of which half of the clients make five passes.
    epochs: 150,
    scoreModel: async (...given) => (await import('./score-clients.ts')).scoreClients(...given),
    source: 'McMahan et al. 2017',
  },
  {
    id: 'softmax/waveform-users',
    title: 'multinomial logistic regression on generated waveforms, for 2000 clients with five rows each',
    data: 'waveform-21',
    dataOptions: { rows: 10_000, testRows: 2000 },
    model: () => mlp([21, 3]),
    recipe: { ...sgd(0.1, 5), schedule: schedule.cosine() },
    defaultSystems: ['fl-dp', 'fl-dp'],
    systemOptions: { clients: 2000, share: 0.05, epochs: 1 },
    epochs: 5,
    quickTest: { rows: 600, steps: 20, score: 0.6, systemOptions: { clients: 60, share: 0.5 } },
    source: 'Breiman et al. 1984',
  },
])

export const privateWorkloads: readonly Workload[] = [
  ...networks,
  {
    kind: 'statistic',
    id: 'kmeans/water-treatment',
    title: 'k-means, 13 states of a waste water plant',
    data: 'water-treatment',
    dataOptions: {},
    defaultSystems: ['km-lloyd', 'km-private'],
    maxSteps: 100,
    systemOptions: { k: 13 },
    scoring: { metric: 'inertiaPerRow', on: 'training' },
    source: 'Patel, Patel, Jinwala 2013',
  },
]
