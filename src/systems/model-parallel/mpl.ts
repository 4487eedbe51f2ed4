import { applyUpdate, trainingProgram } from '../../train/program/parts.ts'
import { on } from '../../train/program/program.ts'
import { stagesOf } from '../../train/sharding/stages.ts'
import { defineSystem } from '../define.ts'

/**
 * A model over several ranks, layer by layer, one batch at a time: forward through all of them, back the same way, then every rank updates its part. It takes as long as
 * one rank, and what travels on top; what it spares is memory.
 *
 *   rank k:   receive aₖ₋₁;   aₖ = fₖ(aₖ₋₁);   send aₖ;   receive ∂aₖ;   ∂aₖ₋₁, gₖ;   send ∂aₖ₋₁;   wₖ ← opt(wₖ, gₖ)
 */
export const mpl = defineSystem({
  id: 'mpl',
  title: 'Layers on several ranks',
  family: 'model-parallel',
  summary: 'Each rank has some of the layers; a batch passes through all of them and back before the next begins.',
  reference: {
    authors: 'Dean et al.',
    title: 'Large Scale Distributed Deep Networks',
    venue: 'NeurIPS',
    year: 2012,
    place: 'Section 3',
    url: 'https://papers.nips.cc/paper/4687-large-scale-distributed-deep-networks',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep: 'activations forward and errors back at the boundaries of the stage',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10', 'transformer-lm/shakespeare'],
  deviations: ['Stages are balanced by counted operations and bytes, not by measured time.'],
  tuning: 'For models that no rank can hold. Take gpipe or pdream as soon as time counts.',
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
