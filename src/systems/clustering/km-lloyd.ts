import { allReduceOption, chooseAllReduce } from '../data-parallel/parts/all-reduce-option.ts'
import { defineStatisticSystem, option } from '../define.ts'
import { statisticProgram } from '../statistic-program.ts'
import { lloydLearner } from './parts/lloyd-learner.ts'
import { clusteringSystem, meansOptions } from './parts/clustering-system.ts'

/**
 * Use this system first for k-means. It runs the standard algorithm with k-means++ seeding.
 *
 *   assign   c(x) = argmin_c |x − m_c|²                  each worker for its rows; the lowest index wins a tie
 *   merge    (Σ_c x, count_c, inertia)                   one all-reduce of k(d+1)+2 numbers
 *   move     m_c = Σ_c x / count_c                       on every worker; an empty cluster takes the farthest row
 */
export const kmLloyd = defineStatisticSystem({
  ...clusteringSystem,
  id: 'km-lloyd',
  title: 'Data-parallel Lloyd’s k-means',
  learns: 'centres',
  module: import.meta.url,
  summary: 'Workers assign their rows to the nearest centre. One all-reduce of sums and counts moves the centres.',
  reference: {
    authors: 'Lloyd; Arthur, Vassilvitskii',
    title: 'Least squares quantization in PCM; k-means++: The Advantages of Careful Seeding',
    venue: 'IEEE Transactions on Information Theory; SODA',
    year: 1982,
  },
  rung: '1e-9',
  evaluates: 'the centres',
  bytesPerStep: '(k(d+1)+2)·8·2(p−1)/p',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  workloads: ['kmeans/mnist', 'kmeans/blobs'],
  deviations: [
    'k-means++ draws one candidate per centre (scikit-learn tries 2 + ln k and keeps the best).',
    'Scalable k-means++ (Bahmani et al. 2012), also called k-means||, draws about k candidates in each of five rounds. Greedy k-means++ chooses among them.',
    'A row is reassigned only if the centres have moved by more than its margin (Hamerly 2010). This does not change the result.',
  ],
  tuning:
    'More workers help as long as rows per worker × k × d is much larger than the k(d+1) numbers of the all-reduce. Raise `tol` to stop earlier. ' +
    'k-means++ synchronises the workers for every centre. With many clusters on a slow network, set `init` to `scalable-k-means++`, which computes five times as many distances in a few rounds.',
  options: {
    ...meansOptions,
    untilMaxSteps: option.boolean({ default: false, doc: 'run all iterations, even if no row changes its cluster' }),
    init: option.choice(['k-means++', 'scalable-k-means++', 'given'], { default: 'k-means++', doc: 'how the initial centres are chosen' }),
    allReduce: allReduceOption,
  },
  build: ({ maxSteps, reproducible }, { allReduce }) =>
    statisticProgram(chooseAllReduce(allReduce, reproducible), { maxSteps, lastLook: true }),
  learner: lloydLearner,
})
