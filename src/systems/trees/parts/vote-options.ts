/** Options and metadata that the systems for a vote of trees share. `AdaBoostClassifier` sets the options by these names. */
import { option } from '../../define.ts'

export const depth = option.integer({ default: 3, min: 1, max: 30, doc: 'maximum depth of a tree' })

export const learningRate = option.number({
  default: 1,
  min: 1e-9,
  max: 10,
  doc: 'η, scales the vote of each round and its change of the row weights',
})

export const localRounds = option.integer({ default: 50, min: 1, doc: 'number of rounds that each worker first boosts on its own rows' })

/** The fields that all systems which boost a committee have in common. */
export const committeeSystem = {
  family: 'boosting',
  learns: 'committee',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  maxStaleness: '0',
  faultOutcome: 2,
  takesMissing: true,
} as const
