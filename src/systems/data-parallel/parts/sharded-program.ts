import { applyUpdate, type BuildContext, ownAllReduce, sumGradients, trainingProgram } from '../../../engine/program/parts.ts'
import type { Program } from '../../../engine/program/program.ts'
import type { SharedStep } from '../../../engine/sharding/tensor-parallel.ts'

/** A synchronous Program whose step exchanges the sharded parameters. @param bucket - The other parameters, whose gradients are all-reduced */
export function shardedProgram(context: BuildContext, { step, ...spread }: SharedStep, bucket: number): Program {
  const sum = sumGradients(ownAllReduce(context.reproducible), bucket)
  return trainingProgram(context, { evaluates: 'replica', learns: 'serial', ...spread }, { do: 'batch' }, ...step, ...sum, ...applyUpdate())
}
