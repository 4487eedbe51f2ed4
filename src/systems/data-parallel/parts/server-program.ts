import { type BuildContext, computeGradients, pushAndPull, trainingProgram } from '../../../engine/program/parts.ts'
import { isAsynchronous, type Program, type StoreSpec } from '../../../engine/program/program.ts'

/** A Program that pushes the gradients to a parameter server and pulls the parameters, in every step. */
export function serverProgram(context: BuildContext, store: StoreSpec): Program {
  const step = [...computeGradients(), ...pushAndPull()]
  if (!isAsynchronous({ store })) return trainingProgram(context, { evaluates: 'replica', store }, ...step, { do: 'agree', by: 'tail' })
  const finish = [{ do: 'retire' }, { do: 'barrier' }, { do: 'pull' }] as const
  return trainingProgram(context, { evaluates: 'snapshot', store, finish }, ...step, { do: 'agree', by: 'alone' })
}
