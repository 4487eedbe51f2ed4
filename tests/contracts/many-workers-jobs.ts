/** For each system, a short job with enough rows, layers, columns or tasks for 32 workers. */
import type { WorkloadOptions } from '../../dist/experiments/workloads/run.js'
import { type Dataset, optim } from '../../dist/index.js'
import type { AnySystem } from 'tutti/systems'

export interface Job extends WorkloadOptions {
  readonly workload: string
  readonly dataOptions?: Readonly<Record<string, number>>
  readonly keepsRow?: (features: ArrayLike<number>, row: number) => boolean
  /** Replaces the network of the workload. */
  readonly model?: (nn: typeof import('../../dist/index.js').nn, data: Dataset) => unknown
  /** If the system or the job cannot have 8 and 32 workers. */
  readonly counts?: readonly [few: number, many: number]
}

const job = (workload: string, rows: number, steps: number, systemOptions = {}): Job => ({
  workload,
  rows,
  until: { steps },
  systemOptions,
})

const network = (hidden: readonly number[], globalBatchSize: number, systemOptions = {}): Job => ({
  ...job('mlp/waveform', 2048, 2, systemOptions),
  model: (nn) => nn.mlp([21, ...hidden, 3]),
  train: { globalBatchSize },
})

const replicas = (systemOptions = {}): Job => network([128, 128], 1024, systemOptions)
const stages = network(new Array<number>(31).fill(64), 256)
const growingBatch = { ...network([128, 128], 32), until: { epochs: 1 } }
const convolutions = { ...job('lenet-5/mnist', 512, 1), train: { globalBatchSize: 160 } }
const embeddings = { ...job('ctr-dnn/ctr', 4096, 2), train: { globalBatchSize: 2048 } }
const clusters = (systemOptions = {}): Job => job('kmeans/blobs-small', 32_000, 3, systemOptions)
const gossip = job('kmeans/blobs-small', 32_000, 1, { k: 2, epsilon: 0.01 })
const wideStream = (systemOptions = {}): Job => ({ ...job('dbscan/blobs', 6400, 2, systemOptions), dataOptions: { dims: 64, classes: 10 } })
const search = (systemOptions: object): Job => job('tune/svm', 100, 1000, { folds: 2, ...systemOptions })
const agent = (workload: string, steps: number, systemOptions = {}): Job => ({
  ...{ workload, until: { steps, metric: 1e9 }, systemOptions: { stepMs: 1, ...systemOptions } },
  train: { evaluateEvery: steps, evaluationEpisodes: 1 },
})
/** At the end, each actor has an unfinished unroll. In a short run, these would be most of the traffic. */
const longerAgent = agent('rl/cart-pole', 4096, { environments: 1 })
const tables = (workload: string): Job => agent(workload, 12_800, { exchangeEvery: 100 })

const ofFamilies: Readonly<Record<string, Job>> = {
  'data-parallel': replicas(),
  pipeline: stages,
  'model-parallel': network([256, 256, 256], 256),
  clustering: clusters(),
  linear: job('linear/waveform', 16_000, 3),
  decomposition: job('pca/waveform', 32_000, 4),
  'matrix-products': { ...job('matmul/normal', 768, 100), dataOptions: { dims: 384 } },
  bayes: job('bayes/waveform', 32_000, 4),
  neighbours: job('knn/waveform', 3200, 4),
  svm: job('svm/mnist', 640, 100),
  boosting: job('boosting/waveform', 6400, 3),
  ensembles: job('forest/waveform', 2000, 64),
  recommendation: job('mf/movielens', 80_000, 2),
  streams: wideStream(),
  association: job('itemsets/quest', 32_000, 30, { minSupport: 0.01 }),
  'map-reduce': job('word-count/shakespeare', 8000, 10, { splits: 64 }),
  federated: job('mlp/waveform-clients', 3200, 1, { clients: 32, epochs: 5 }),
  automl: search({ candidates: 32 }),
  explain: job('explain/waveform', 320, 4),
  reinforcement: agent('rl/cart-pole', 2048, { environments: 1 }),
}

const ofSystems: Readonly<Record<string, Job>> = {
  local: replicas({ localSteps: 2 }),
  mosh: replicas({ localSteps: 2 }),
  easgd: replicas({ period: 2 }),
  'easgd-async': replicas({ period: 2 }),
  eamsgd: replicas({ period: 2 }),
  diloco: replicas({ innerSteps: 2 }),
  downpour: replicas({ fetchEvery: 2, pushEvery: 2 }),
  detsgrad: replicas({ threshold: 0 }),
  // The usual learning rate, times 32 workers, would make the loss explode within the two steps.
  goyal: { ...growingBatch, train: { ...growingBatch.train, optimizer: optim.sgd({ learningRate: 0.001, momentum: 0.9 }) } },
  lars: growingBatch,
  plx: embeddings,
  drps: { ...embeddings, systemOptions: { batches: 2 } },
  'mlp-adam': job('boosting/wide', 6400, 2, { batchSize: 3200, units: 8 }),
  mpl: stages,
  planned: stages,
  owt: { ...convolutions, counts: [10, 40] },
  oyama: convolutions,
  ono: {
    ...job('seq2seq/multi30k', 64, 1),
    dataOptions: { length: 3 },
    train: { globalBatchSize: 64 },
    model: (nn, { vocabulary, classes }) =>
      nn.seq2seq({ sourceVocabulary: vocabulary!.length, targetVocabulary: classes!.length, sourceSteps: 4, targetSteps: 4, width: 16 }),
  },
  p3: { ...job('sampled-gcn/cora-drawn', 128, 1), train: { globalBatchSize: 64 } },
  'km-private': job('kmeans/blobs-small', 32_000, 1, { k: 2, proofRounds: 1 }),
  'km-oliva': gossip,
  'km-wsn-consensus': gossip,
  'mf-nomad': { ...job('mf/movielens', 80_000, 1), keepsRow: (values, row) => values[2 * row + 1]! < 100 },
  'km-minibatch': clusters({ batchRows: 16_000 }),
  'km-amqp': clusters({ chunks: 64 }),
  'km-distdim': job('kmeans/blobs-wide', 2000, 5),
  'gmm-em': job('gmm/blobs', 16_000, 3),
  'cl-consensus': job('kmeans/blobs-genes', 200, 100, { samples: 64 }),
  'clf-cluster': { ...job('classifiers/concepts', 16_000, 5), dataOptions: { values: 32 } },
  'dbscan-pds': job('dbscan/blobs', 50_000, 5),
  'hac-chain': job('hac/blobs', 2100, 5),
  'lin-sgd': job('linear/waveform', 6400, 2, { parallel: 'rows' }),
  'lin-dual': job('linear/waveform', 6400, 2, { parallel: 'rows' }),
  'lin-ols': { ...job('ols/linear-small', 64_000, 4), dataOptions: { dims: 20 } },
  'la-tsqr': job('ols/linear-small', 32_000, 4),
  'pca-incremental': job('pca/waveform', 32_000, 4, { batchRows: 16_000 }),
  'mm-cannon': { ...ofFamilies['matrix-products']!, counts: [9, 36] },
  'svm-ke': job('linear-svm/waveform', 16_000, 2, { splits: 64 }),
  'svm-mrsmo': job('svm/waveform', 6400, 20, { splits: 64 }),
  'svm-dpsvm': job('svm/ringnorm', 3200, 3),
  'svm-spatial': job('svr/bathymetry', 1500, 100),
  'boost-adaboost': job('boosting/wide', 3200, 10),
  'boost-lo-par': job('boosting/waveform', 640, 2),
  'boost-preweak': job('boosting/waveform', 6400, 3, { localRounds: 3 }),
  'boost-adasampling': job('boosting/waveform', 6400, 3, { localRounds: 10 }),
  'boost-resilient': job('boosting/thresholds', 32_000, 1, { rounds: 8, sample: 20 }),
  'boost-mr-grid': job('boosting/ohsumed', 1000, 100, { rounds: 5 }),
  'gbt-hist': job('gbt/friedman', 20_000, 2),
  'rec-cosine-mr': job('similar/profiles', 3000, 10),
  'st-kmeans': { ...wideStream({ batchRows: 640 }), rows: 19_200 },
  'st-hht': wideStream({ exchangeRows: 3200 }),
  'st-ogd': wideStream({ batchRows: 640 }),
  'ad-hst': job('anomalies/blobs', 4000, 2, { nTrees: 64, height: 8 }),
  'ssl-labelprop': job('labelprop/waveform', 3200, 3),
  'al-pool': job('active/waveform', 16_000, 2),
  'ssl-fixmatch': { ...job('cnn/mnist-few', 1280, 1), train: { globalBatchSize: 192 } },
  treeshap: job('explain/waveform', 640, 1, { rowsPerStep: 640, background: 10 }),
  'automl-cv': search({ points: 6 }),
  'automl-sha': search({ candidates: 36 }),
  'automl-asha': job('tune/waveform', 200, 1000, { trials: 96, rungs: 2 }),
  'automl-autofit': job('tune/models', 60, 1000, { trials: 2 }),
  'rl-seed': longerAgent,
  'rl-dppo': longerAgent,
  'par-learn': agent('rl/maze', 400),
  'rl-q': tables('rl/cliff-walking'),
  'rl-iql': tables('rl/swap'),
  'rl-vdn': tables('rl/swap'),
  'rl-mappo': agent('rl/two-step', 2048, { environments: 1 }),
}

export const jobOf = ({ id, family }: AnySystem): Job => ofSystems[id] ?? ofFamilies[family]!
