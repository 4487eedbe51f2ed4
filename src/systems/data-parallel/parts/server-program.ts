import { type BuildContext, computeGradients, pushAndPull, type TrainingOptions, trainingProgram } from '../../../engine/program/parts.ts'
import { type Instruction, isAsynchronous, type Program, type StoreSpec } from '../../../engine/program/program.ts'
import { dataParallel } from './metadata.ts'

/** The metadata of the systems whose results depend on the order in which workers reach a parameter server. */
export const withServer = { ...dataParallel, rung: 'statistical' } as const

/** A Program that pushes the gradients to a parameter server and pulls the parameters, in every step. */
export function serverProgram(context: BuildContext, store: StoreSpec): Program {
  const step = [...computeGradients(), ...pushAndPull()]
  if (isAsynchronous({ store })) return asynchronousProgram(context, { store }, ...step)
  return trainingProgram(context, { evaluates: 'replica', store }, ...step, { do: 'agree', by: 'tail' })
}

/** A Program whose workers take their steps at their own pace. At the end, all of them pull the final parameters. */
export function asynchronousProgram(context: BuildContext, options: Partial<TrainingOptions>, ...step: Instruction[]): Program {
  const finish = [{ do: 'retire' }, { do: 'barrier' }, { do: 'pull' }] as const
  return trainingProgram(context, { evaluates: 'snapshot', finish, ...options }, ...step, { do: 'agree', by: 'alone' })
}
