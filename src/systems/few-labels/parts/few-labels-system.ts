/** The fields that all systems for few labels have in common. */
export const fewLabelsSystem = {
  family: 'few-labels',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  faultOutcome: 2,
  rows: 'all',
  replicated: true,
  takesUnlabelled: true,
} as const
