import type { CodecSpec } from '../../../engine/compression/table.ts'
import type { AllReduceAlgorithm } from '../../../fabric/communicator.ts'
import { applyUpdate, type BuildContext, computeGradients, sumCodes, trainingProgram } from '../../../engine/program/parts.ts'
import type { Program } from '../../../engine/program/program.ts'
import { oneModel } from './metadata.ts'

/** The metadata that all systems with compressed gradients have in common. */
export const compressed = { ...oneModel, rung: 'metric', recovery: { state: 'replicas' } } as const

/** A synchronous Program that sums compressed gradients. It declares the arrays that the codec names. */
export function compressedProgram(context: BuildContext, codec: CodecSpec, algorithm?: AllReduceAlgorithm): Program {
  const names = [codec.error, codec.kind === 'low-rank' ? codec.basis : codec.server?.error].filter((name) => name !== undefined)
  const arrays = names.length > 0 && { arrays: Object.fromEntries(names.map((name) => [name, {}])) }
  return trainingProgram(
    context,
    { evaluates: 'replica', ...arrays },
    ...computeGradients(),
    ...sumCodes(codec, algorithm),
    ...applyUpdate(),
  )
}
