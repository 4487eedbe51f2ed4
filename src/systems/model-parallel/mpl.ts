import { applyUpdate, trainingProgram } from '../../engine/program/parts.ts'
import { on } from '../../engine/program/program.ts'
import { stagesOf } from '../../engine/sharding/stages.ts'
import { defineSystem } from '../define.ts'
import { splitModel } from './parts/split-model.ts'

/**
 * Use this system as the simplest way to split a model that does not fit into one worker. It saves memory, but is slower than one worker.
 *
 *   worker k:   receive aₖ₋₁;   aₖ = fₖ(aₖ₋₁);   send aₖ;   receive ∂aₖ;   ∂aₖ₋₁, gₖ;   send ∂aₖ₋₁;   wₖ ← opt(wₖ, gₖ)
 */
export const mpl = defineSystem({
  ...splitModel,
  id: 'mpl',
  title: 'Layer-wise model parallelism',
  summary: 'Each worker has some of the layers. A batch passes forward and backward through all workers before the next one starts.',
  reference: {
    authors: 'Dean et al.',
    title: 'Large Scale Distributed Deep Networks',
    venue: 'NeurIPS',
    year: 2012,
    place: 'Section 3',
    url: 'https://papers.nips.cc/paper/4687-large-scale-distributed-deep-networks',
  },
  rung: 'bit',
  bytesPerStep: 'the activations and their gradients at the boundaries of its stage',
  workloads: ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10', 'transformer-lm/shakespeare'],
  deviations: ['Stages are balanced by counted operations and bytes, not by measured time.'],
  tuning: 'There is nothing to tune. If speed matters, use `gpipe` or `pdream`.',
  build(context) {
    const { pieces, forward, backward } = stagesOf(context, context.worldSize)
    const stages = Array.from({ length: context.worldSize }, (_, k) =>
      on(k, { do: 'batch', part: 0, of: 1 }, ...forward(k), ...backward(k)),
    )
    return trainingProgram(
      context,
      { evaluates: 'replica', pieces, learns: 'serial' },
      ...stages,
      { do: 'agree', by: 'exchange' },
      ...applyUpdate(),
    )
  },
})
