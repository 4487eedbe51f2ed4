import type { CodecSpec, GatheredSpec } from '../../../engine/compression/table.ts'
import type { AllReduceAlgorithm } from '../../../fabric/communicator.ts'
import { applyUpdate, type BuildContext, computeGradients, sumCodes, trainingProgram } from '../../../engine/program/parts.ts'
import { learningHash } from '../../../engine/program/learning-hash.ts'
import type { Program } from '../../../engine/program/program.ts'
import { oneModel } from './metadata.ts'

/** The metadata that all systems with compressed gradients have in common. */
export const compressed = { ...oneModel, rung: 'metric', recovery: { state: 'replicas' } } as const

/** The bytes that a worker sends per step, if it sends `bits` per value, and the sums of the blocks have `sumBits`. */
export function codedBytes(n: number, p: number, bits: number, sumBits: number): number {
  return p <= 2 ? (bits * n * (p - 1)) / 32 : ((bits + sumBits) * n * (p - 1)) / (32 * p)
}

/**
 * A {@link compressedProgram} with momentum correction, where that applies. Clipping needs the sum without the momentum. A run that began
 * without the correction also ends without it, because its saved velocity and errors have another meaning.
 */
export function correctedProgram(context: BuildContext, codec: GatheredSpec): Program {
  const { optimizer, clipsGradients, resumedHash } = context
  const plain = compressedProgram(context, codec)
  const applies = optimizer?.kind === 'sgd' && optimizer.momentum > 0 && codec.error !== undefined && !clipsGradients
  return applies && resumedHash !== learningHash(plain) ? compressedProgram(context, { ...codec, correctsMomentum: true }) : plain
}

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
