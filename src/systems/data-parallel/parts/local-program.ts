import { type BuildContext, type TrainingOptions, trainingProgram } from '../../../engine/program/parts.ts'
import type { Instruction, Program } from '../../../engine/program/program.ts'
import { dataParallel } from './metadata.ts'

/** The metadata of the systems whose workers train their own replicas between exchanges. */
export const ownReplicas = { ...dataParallel, rung: 'metric', evaluates: 'the average of the replicas', stepsAlone: true } as const

/** A Program in which each worker learns from the mean gradient of its own rows. By default, it evaluates the average of the replicas. */
export function localProgram(context: BuildContext, options: Partial<TrainingOptions>, ...step: Instruction[]): Program {
  return trainingProgram(context, { evaluates: 'average', replicasDiffer: true, divisor: 'local', ...options }, ...step)
}
