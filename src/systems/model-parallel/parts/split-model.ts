/** The metadata of the systems whose workers each hold a part of one model. */
export const splitModel = {
  family: 'model-parallel',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  evaluates: 'the whole model, gathered a few layers at a time',
  splitsModel: true,
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
} as const
