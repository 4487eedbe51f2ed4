import { type BuildContext, computeGradients, pushAndPull, type TrainingOptions, trainingProgram } from '../../../engine/program/parts.ts'
import { type Instruction, isAsynchronous, type Program, type StoreSpec } from '../../../engine/program/program.ts'
import { usesBatchStatistics } from '../../../nn/batch-norm-form.ts'
import { dataParallel } from './metadata.ts'

/** The metadata of the systems whose results depend on the order in which workers reach a parameter server. */
export const withServer = { ...dataParallel, rung: 'statistical' } as const

/** How the systems with {@link freeAdmission} divide the work, for their pages. */
export const unequalShares =
  'The server assigns the batches, so faster workers compute more of them, and p batches count as one step. The run ends when each worker has finished the steps up to its next exchange. With a `partition` or a recurrent state, each worker keeps its own rows, so those of a slow worker are visited less often.'

/** Lets no worker wait for another, and gives faster workers more batches. @param period - The steps between two replies of the server */
export function freeAdmission({ worldSize, globalBatchSize = 0, model }: BuildContext, period = 1): Pick<StoreSpec, 'admission' | 'turns'> {
  // A recurrent state belongs to the rows of one part. Batch norm would count the padding of a smaller part.
  const needsOwnPart = model && (model.carried.length > 0 || (globalBatchSize % worldSize !== 0 && usesBatchStatistics(model)))
  return { admission: { kind: 'asp' }, ...(worldSize > 1 && { turns: { steps: period, anyPart: !needsOwnPart } }) }
}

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
