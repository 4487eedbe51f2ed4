import { type BuildContext, combine, streamingProgram, type TrainingOptions } from '../../../engine/program/parts.ts'
import type { Program } from '../../../engine/program/program.ts'
import type { Stages } from '../../../engine/sharding/stages.ts'
import { type Flow, oneForwardOneBackward } from '../../../engine/sharding/stream.ts'

const workloads = ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10']

/** The metadata that most pipelines have in common. */
export const pipelined = {
  family: 'pipeline',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  evaluates: 'the whole model, gathered a few layers at a time',
  splitsModel: true,
  bytesPerStep: 'the activations and their gradients at the boundaries of its stage',
  faultOutcome: 2,
  workloads: [...workloads, 'transformer-lm/shakespeare'],
} as const

/** The workloads of `gpipe` and `pdream`. */
export const allWorkloads = [...workloads, 'unet/shapes', 'transformer-lm/shakespeare', 'albert/imdb']

/** The part of a flow that keeps the weights of each forward pass for the backward pass of the same batch. */
export const stashing = { weights: 'stash', beforeForward: () => [combine('stash', [1, 'parameters'])] }

/** A Program whose K stages alternate between forward and backward passes. Each batch in flight has its own copy of `flow.weights`. */
export function pipelineProgram(context: BuildContext, stages: Stages, K: number, flow: Flow, more?: Partial<TrainingOptions>): Program {
  const arrays = flow.weights !== undefined && { arrays: { [flow.weights]: { inFrames: true } } }
  const options = { evaluates: 'replica', pieces: stages.pieces, ...arrays, ...more }
  return streamingProgram(context, options, (steps) => oneForwardOneBackward(stages, K, steps, flow))
}
