/** The fields that all decompositions have in common. */
export const decompositionSystem = {
  family: 'decomposition',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-9',
  maxStaleness: '0',
  faultOutcome: 2,
  replicated: true,
  takesWeights: true,
  takesPasses: 'ordered',
} as const

/** The systems that learn only principal components. */
export const componentsSystem = {
  ...decompositionSystem,
  learns: 'components',
  workloads: ['pca/mnist', 'pca/waveform'],
  takesSparse: true,
  metric: { name: 'explained variance', better: 'higher' },
} as const
