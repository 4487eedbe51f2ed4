import { applyUpdate, type BuildContext, trainingProgram } from '../../train/program/parts.ts'
import type { Instruction, Program } from '../../train/program/program.ts'
import { chooseAllReduce } from './all-reduce-option.ts'

/** For the `deviations` of systems that do so. */
export const sumsAloneWhenCrowded =
  'On `threads` that fill the cores, ranks sum their gradients themselves when they have computed, unless links are limited: a thread beside them would only take their time.'

/** Gradients of a bucket are summed by the thread beside the rank while backward goes on to the next one; the update waits for all. */
export function sumWhileBackward(context: BuildContext, buckets: readonly (readonly string[])[], allReduce: string): Program {
  const algorithm = chooseAllReduce(allReduce, context.reproducible)
  const backward = buckets.flatMap((_, bucket): Instruction[] => [
    { do: 'gradients', segment: bucket },
    { do: 'allReduce', buffer: 'gradients', bucket, algorithm, overlap: true },
  ])
  return trainingProgram(
    context,
    { evaluates: 'replica', buckets },
    { do: 'batch' },
    ...backward,
    { do: 'join' },
    { do: 'agree', by: 'tail' },
    ...applyUpdate(),
  )
}
