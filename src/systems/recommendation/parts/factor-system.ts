/** The fields that all matrix factorisations have in common. */
export const factorSystem = {
  family: 'recommendation',
  learns: 'factors',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  workloads: ['mf/movielens'],
  metric: { name: 'rmse', better: 'lower' },
  takesCodes: true,
  takesWeights: true,
} as const
