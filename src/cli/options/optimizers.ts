import { optim } from '../../nn/optim.ts'

/** The optimisers, by their names on the command line. */
export const optimizers = {
  sgd: optim.sgd,
  adam: optim.adam,
  adamw: optim.adamW,
  adagrad: optim.adagrad,
  rmsprop: optim.rmsprop,
  lars: optim.lars,
  lamb: optim.lamb,
  lbfgs: optim.lbfgs,
} as const

export type OptimizerName = keyof typeof optimizers
export const optimizerNames = Object.keys(optimizers) as readonly OptimizerName[]
