import { combine, streamingProgram } from '../../train/program/parts.ts'
import { stagesOf } from '../../train/sharding/stages.ts'
import { oneForwardOneBackward } from '../../train/sharding/stream.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Decoupled parallel backpropagation: all modules go back at once, each with the batch whose error has just reached it. Module k learns from gradients that are
 * D = K − 1 − k batches old, at the weights that it went forward with.
 *
 *   module k, iteration t:   F(t);   B(t − D);   wₖ ← wₖ − η g(batch t − D; wₖ of t − D)
 */
export const ddg = defineSystem({
  id: 'ddg',
  title: 'Decoupled parallel backpropagation',
  family: 'pipeline',
  summary: 'Modules go back at the same time, each with the error of an older batch.',
  reference: {
    authors: 'Huo, Gu, Yang, Huang',
    title: 'Decoupled Parallel Backpropagation with Convergence Guarantee',
    venue: 'ICML',
    year: 2018,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1804.10574',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: 'metric',
  maxStaleness: 'K − 1 − k updates at module k of 0 … K − 1',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep: 'activations forward and errors back at the boundaries of the module',
  faultOutcome: 2,
  workloads: ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10', 'transformer-lm/shakespeare'],
  deviations: [
    'A module goes forward with the next batch as soon as it can; in the paper all modules pass one batch on before they go back.',
    'The pipeline is emptied for every evaluation.',
  ],
  tuning: 'Lower the learning rate or the momentum where more modules learn worse than one.',
  options: {
    weights: option.choice(['stash', 'latest'], {
      default: 'stash',
      doc: 'which weights a batch goes back with: those of its way forward, as the paper proves it, or the latest, as its authors run it',
    }),
  },
  build(context, { weights }) {
    const K = context.worldSize
    const stages = stagesOf(context, K)
    const stash = weights === 'stash' && { weights: 'stash', beforeForward: () => [combine('stash', [1, 'parameters'])] }
    const arrays = stash && { arrays: { stash: { inFrames: true } } }
    return streamingProgram(context, { evaluates: 'replica', pieces: stages.pieces, ...arrays }, (steps) =>
      oneForwardOneBackward(stages, K, steps, { inFlight: (k) => K - k, ...stash }),
    )
  },
})
