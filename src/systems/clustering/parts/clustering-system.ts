/** The options and the metadata that the systems for clustering share. */
import { option } from '../../define.ts'

/** The options that `KMeans` sets in a system. */
export const meansOptions = {
  k: option.integer({ default: 8, min: 1, doc: 'k, number of clusters' }),
  tol: option.number({
    default: 1e-4,
    min: 0,
    doc: 'stop when the squared movement of the centres is below tol × the mean variance of the columns',
  }),
} as const

/** The options of a system whose steps are whole runs of k-means. */
export const wholeMeansOptions = {
  ...meansOptions,
  iterations: option.integer({ default: 300, min: 1, doc: 'maximum number of iterations in each run of k-means' }),
} as const

/** The option of the systems whose workers reach only their neighbours. */
export const links = option.choice(['scale-free', 'ring', 'full'], { default: 'scale-free', doc: 'topology of the network' })

/** The fields that the systems for clustering have in common. */
export const clusteringSystem = {
  family: 'clustering',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  faultOutcome: 2,
} as const

/** The variants of k-means with roles. */
export const meansSystem = {
  ...clusteringSystem,
  learns: 'centres',
  metric: { name: 'inertia', better: 'lower' },
} as const

/** The variants of k-means whose workers reach only their neighbours. */
export const peerSystem = {
  ...meansSystem,
  workloads: ['kmeans/blobs-small', 'kmeans/mnist'],
  stateFrom: 'rank 0',
} as const
