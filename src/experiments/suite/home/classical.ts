/** The home grounds of the classical systems. */
import { against, type Changes, type Ground, oneSlowWorker, oneWorker, simulated, twoThreads } from './ground.ts'

/** A job that keeps one worker busy for seconds. */
function muchWork(systems: readonly string[], workload: string, changes: Changes = {}): Ground {
  const setting = { workload, ...simulated(8, '10gbit'), ...changes }
  return { id: systems[0]!, systems, situation: `${setting.workers} workers at 10 Gbit/s`, setting, baseline: oneWorker, measure: 'time' }
}

/** On `virtual`, the trials of a search have assumed times. So searches run on real threads. */
function onTwoThreads(systems: readonly string[], workload: string, changes: Changes = {}): Ground {
  return { ...muchWork(systems, workload), situation: '2 threads', setting: { workload, ...twoThreads, ...changes } }
}

/** A system that communicates rarely, against the exact one. */
function farApart(system: string, exact: string, workload: string, changes: Changes): Ground {
  return {
    id: system,
    systems: [system],
    situation: '8 workers on a WAN',
    setting: { workload, ...simulated(8, 'wan'), ...changes },
    baseline: against(exact),
    measure: changes.reach === undefined ? 'time' : 'time to target',
  }
}

const steps = (count: number) => ({ until: { steps: count } })
const baskets = { rows: 600_000, systemOptions: { minSupport: 0.002 } }

export const exactGrounds: readonly Ground[] = [
  muchWork(['km-lloyd', 'km-amqp', 'fcm-dist'], 'kmeans/blobs', { rows: 600_000 }),
  muchWork(['gmm-em'], 'gmm/blobs', { rows: 600_000 }),
  muchWork(['cl-consensus'], 'kmeans/blobs-genes', { rows: 20_000 }),
  muchWork(['clf-cluster'], 'classifiers/concepts', { rows: 1_000_000 }),
  muchWork(['dbscan-pds'], 'dbscan/blobs', { rows: 1_000_000 }),
  muchWork(['hac-chain'], 'hac/blobs'),
  muchWork(['lin-ols'], 'ols/linear', { rows: 2_000_000 }),
  muchWork(['lin-lbfgs', 'lin-newton', 'lin-newton-cg'], 'linear/waveform', { rows: 1_000_000 }),
  muchWork(['lin-dual', 'lin-sgd'], 'linear-svm/mnist', { rows: 30_000, ...steps(10) }),
  muchWork(['svm-ke'], 'linear-svm/waveform', { rows: 200_000, ...steps(20), systemOptions: { splits: 8 } }),
  muchWork(['mlp-adam'], 'perceptron/waveform', { rows: 200_000, systemOptions: { batchSize: 2000 } }),
  muchWork(['pca-dist'], 'pca/mnist'),
  muchWork(['nb-sums'], 'bayes/waveform', { rows: 4_000_000 }),
  muchWork(['knn-search'], 'knn/mnist'),
  muchWork(['svm-smo'], 'svm/mnist'),
  muchWork(['svm-spatial'], 'svr/bathymetry', { rows: 16_000 }),
  muchWork(['boost-adaboost'], 'boosting/waveform', { rows: 200_000 }),
  muchWork(['boost-resilient'], 'boosting/thresholds', { rows: 200_000 }),
  muchWork(['boost-mr-grid'], 'boosting/ohsumed'),
  muchWork(['gbt-hist'], 'gbt/friedman', { rows: 1_000_000, ...steps(30) }),
  muchWork(['rf-dist'], 'forest/covtype', steps(200)),
  muchWork(['ad-iforest'], 'anomalies/blobs', { rows: 100_000, ...steps(400), systemOptions: { samples: 16_384 } }),
  muchWork(['mf-als', 'mf-dsgd'], 'mf/movielens', { systemOptions: { factors: 100 } }),
  muchWork(['rec-cosine-mr'], 'similar/profiles', { rows: 50_000 }),
  muchWork(['ar-pfp', 'ar-count'], 'itemsets/quest', baskets),
  muchWork(['fab-mapreduce'], 'word-count/shakespeare'),
  muchWork(['ssl-labelprop'], 'labelprop/waveform', { rows: 30_000 }),
  muchWork(['al-pool'], 'active/waveform', { rows: 200_000 }),
  muchWork(['treeshap', 'ig', 'shapley', 'pdp'], 'explain/waveform'),
  muchWork(['permutation'], 'explain/waveform', { rows: 10_000 }),
  muchWork(['mm-summa', 'mm-cannon'], 'matmul/normal', { rows: 12_288, workers: 16 }),
  muchWork(['mm-25d'], 'matmul/normal', { rows: 12_288, workers: 64 }),
  muchWork(['st-kmeans'], 'kmeans/mnist', { systemOptions: { k: 50, batchRows: 1000 } }),
  muchWork(['st-ogd'], 'hoeffding/mnist', { systemOptions: { batchRows: 256 } }),
  { ...muchWork(['st-vht', 'st-hht'], 'hoeffding/mnist'), baseline: { ...against('st-vfdt'), workers: 1 } },
  muchWork(['ad-hst'], 'anomalies/blobs', { rows: 200_000 }),
]

export const searchGrounds: readonly Ground[] = [
  onTwoThreads(['automl-cv', 'automl-random', 'automl-sha', 'automl-tpe', 'automl-gp'], 'tune/svm', { systemOptions: { folds: 3 } }),
  onTwoThreads(['automl-asha'], 'tune/waveform', { rows: 8000 }),
  onTwoThreads(['automl-autofit'], 'tune/models', { systemOptions: { trials: 4 } }),
]

/** Systems that replace another one in a certain situation. */
export const specialGrounds: readonly Ground[] = [
  { ...onTwoThreads(['la-rsvd'], 'pca/wide'), situation: '5,000 columns, 2 threads', baseline: against('pca-dist') },
  { ...onTwoThreads(['pca-incremental'], 'pca/mnist'), baseline: against('pca-dist'), measure: 'memory' },
  { ...onTwoThreads(['la-tsqr'], 'ols/ill-conditioned'), baseline: against('lin-ols'), measure: 'error' },
  { ...onTwoThreads(['km-minibatch'], 'kmeans/mnist', { reach: 41 }), baseline: against('km-lloyd'), measure: 'time to target' },
  { ...muchWork(['boost-lo-par'], 'boosting/waveform', { rows: 20_000, reach: 0.83 }), measure: 'time to target' },
  { ...muchWork(['ar-data', 'ar-candidate'], 'itemsets/quest', { rows: 200_000 }), baseline: against('ar-count') },
  {
    ...muchWork(['mf-nomad'], 'mf/movielens', { ...oneSlowWorker, systemOptions: { factors: 100 } }),
    situation: '1 of 8 workers is slow, 10 Gbit/s',
    baseline: against('mf-dsgd'),
  },
  farApart('km-distdim', 'km-lloyd', 'kmeans/blobs-wide', {}),
  farApart('sgd-avg', 'lin-lbfgs', 'linear/a9a', { reach: 0.84 }),
  farApart('lin-terascale', 'lin-lbfgs', 'linear/a9a', { reach: 0.849 }),
  farApart('boost-adasampling', 'boost-adaboost', 'boosting/twonorm', { reach: 0.95 }),
  farApart('svm-dks', 'svm-smo', 'svm/ringnorm', { rows: 60_000, ...steps(10_000) }),
  farApart('svm-mrsmo', 'svm-smo', 'svm/waveform', { rows: 24_000 }),
]
