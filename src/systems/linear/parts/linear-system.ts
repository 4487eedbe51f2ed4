/** The fields that all linear systems with roles have in common. */
export const linearSystem = {
  family: 'linear',
  learns: 'linear',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  faultOutcome: 2,
  takesWeights: true,
  takesSparse: true,
} as const
