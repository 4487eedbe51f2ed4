import { optim } from '../../nn/optim.ts'

/** Optimisers by the names that the command line has for them. */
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
