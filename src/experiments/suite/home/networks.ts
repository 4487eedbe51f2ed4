/** The home grounds of the systems for networks. */
import { against, type Ground, oneSlowWorker, oneWorker, simulated, twoThreads } from './ground.ts'

const bsp = against('bsp')
const costs = 'measured'

const toTarget = { workload: 'lenet-5/mnist', until: { epochs: 4, metric: 0.97 }, train: { costs, evaluateEvery: 24 } } as const

/** For systems that cannot stop at a score. */
const withoutStop = { until: { epochs: toTarget.until.epochs }, reach: toTarget.until.metric }

/** Enough steps to fill a pipeline. */
const someSteps = (workload: string, globalBatchSize: number) =>
  ({ workload, until: { steps: 16 }, train: { costs, globalBatchSize } }) as const

const inProcesses = (workload: string, workers: number) => ({ workload, fabric: 'mpi', workers, until: { steps: 4 } }) as const

function largeBatch(system: string, workers: number): Ground {
  const globalBatchSize = 128 * workers
  const train = { evaluateEvery: 1000 }
  return {
    id: system,
    systems: [system],
    situation: `${workers} workers with 128 rows each, 6 epochs`,
    setting: { workload: 'lenet-5/mnist', ...simulated(workers, '10gbit'), until: { epochs: 6 }, train },
    own: { [system]: { systemOptions: { warmUp: 2 } } },
    baseline: { ...bsp, title: 'bsp with the same batch', train: { ...train, globalBatchSize } },
    measure: 'error',
  }
}

export const dataParallelGrounds: readonly Ground[] = [
  {
    id: 'second core',
    systems: ['bsp'],
    situation: '2 threads, 2 epochs',
    setting: { workload: 'lenet-5/mnist', ...twoThreads, until: { epochs: 2 } },
    baseline: { ...against('solo'), workers: 1 },
    measure: 'time',
  },
  {
    id: 'slow link',
    systems: ['natc', 'qsgd', 'tern', 'sign', 'topk', 'pwr', 'bidir'],
    situation: '8 workers at 100 Mbit/s',
    setting: { ...toTarget, ...simulated(8, '100mbit') },
    baseline: bsp,
    measure: 'time to target',
  },
  {
    id: 'far apart',
    systems: ['local', 'diloco', 'avg1', 'easgd', 'easgd-async', 'eamsgd', 'detsgrad', 'mosh'],
    situation: '8 workers on a WAN',
    setting: { ...toTarget, ...simulated(8, 'wan') },
    own: { mosh: { ...withoutStop, train: {} }, 'easgd-async': withoutStop, eamsgd: withoutStop },
    baseline: bsp,
    measure: 'time to target',
  },
  {
    id: 'slow worker',
    systems: ['asp', 'ssp', 'downpour', 'dbs', 'backup'],
    situation: '1 of 8 workers is slow, 64 rows each, 10 Gbit/s, 4 epochs',
    setting: {
      ...{ workload: 'lenet-5/mnist', ...simulated(8, '10gbit'), ...oneSlowWorker },
      until: { epochs: 4 },
      train: { costs, globalBatchSize: 512, evaluateEvery: 1000 },
    },
    baseline: bsp,
    measure: 'time',
  },
  {
    id: 'slow worker, small network',
    systems: ['sblast'],
    situation: '1 of 8 workers is slow, 10 Gbit/s, 10 epochs',
    setting: { workload: 'mlp/waveform', rows: 60_000, ...simulated(8, '10gbit'), ...oneSlowWorker, train: { globalBatchSize: 512 } },
    baseline: bsp,
    measure: 'time',
  },
  {
    id: 'overlap',
    systems: ['hvd', 'lee'],
    situation: '8 workers with 32 rows each, 1 Gbit/s',
    setting: { ...someSteps('vgg-a-n/cifar10', 256), ...simulated(8, 'lan') },
    baseline: bsp,
    measure: 'time of a step',
  },
  largeBatch('goyal', 8),
  largeBatch('lars', 32),
  {
    id: 'few labels',
    systems: ['ssl-fixmatch'],
    situation: '2 threads',
    setting: { workload: 'cnn/mnist-few', ...twoThreads, until: { steps: 60 } },
    baseline: oneWorker,
    measure: 'time of a step',
  },
]

export const splitModelGrounds: readonly Ground[] = [
  {
    id: 'large model',
    systems: ['fsdp', 'mpl', 'tp'],
    situation: '4 processes',
    setting: inProcesses('wide-mlp/mnist', 4),
    baseline: bsp,
    measure: 'memory',
  },
  {
    id: 'large tables',
    systems: ['plx', 'drps'],
    situation: 'tables of a million rows, 8 processes',
    setting: inProcesses('wide-ctr-dnn/ctr', 8),
    baseline: bsp,
    measure: 'memory',
  },
  {
    id: 'wide layers',
    systems: ['gpipe', 'pdream', 'spect', 'fdg', 'ddg', 'dgl', 'yadan', 'planned'],
    situation: '4 workers, batches of 32 rows, 1 Gbit/s',
    setting: { ...someSteps('wide-mlp/mnist', 32), ...simulated(4, 'lan') },
    baseline: bsp,
    measure: 'time of a step',
  },
  {
    id: 'convolutions and wide layers',
    systems: ['owt', 'alex2'],
    situation: '2 workers, batches of 16 rows, 1 Gbit/s',
    setting: { ...someSteps('alexnet-n/cifar10', 16), ...simulated(2, 'lan') },
    baseline: bsp,
    measure: 'time of a step',
  },
  {
    id: 'large samples',
    systems: ['oyama'],
    situation: '8 workers, batches of 2 rows, 10 Gbit/s',
    setting: { ...someSteps('cnn-3d/density', 2), rows: 64, ...simulated(8, '10gbit') },
    own: { oyama: { systemOptions: { ranksPerSample: 4 } } },
    baseline: { ...bsp, title: 'bsp on 2 workers', workers: 2 },
    measure: 'time of a step',
  },
  {
    id: 'translation',
    systems: ['ono'],
    situation: '4 workers, batches of 64 rows, 1 Gbit/s',
    setting: { ...someSteps('seq2seq/multi30k', 64), ...simulated(4, 'lan') },
    baseline: bsp,
    measure: 'time of a step',
  },
  {
    id: 'graph',
    systems: ['p3'],
    situation: 'the features are divided among 4 workers, 1 Gbit/s',
    setting: { ...someSteps('sampled-gcn/cora-drawn', 20), ...simulated(4, 'lan') },
    baseline: { system: 'plx', title: 'plx, which fetches them' },
    measure: 'time of a step',
  },
]
