import { greedyStagesOf } from '../../train/sharding/greedy-stages.ts'
import { streamingProgram } from '../../train/program/parts.ts'
import { oneForwardOneBackward, withReplays } from '../../train/sharding/stream.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Decoupled greedy learning: every module but the last has an auxiliary classifier and learns by its loss. Nothing flows back between modules, so all work
 * at once, each on the batch that the one before has just finished.
 *
 *   module k, tick t:   xₖ = fₖ(xₖ₋₁) of batch t − k;   step of fₖ and aₖ by ℓ(aₖ(xₖ), y);   xₖ to module k + 1
 *
 * What a module learns does not depend on when the others work: ranks have the bits of one process that trains one module after the other on every batch.
 * With a buffer it does: whoever is slower leaves some out, and whoever is faster may learn from the last ones again.
 */
export const dgl = defineSystem({
  id: 'dgl',
  title: 'Decoupled greedy learning',
  family: 'pipeline',
  summary: 'Every stage learns by a classifier of its own; activations go forward, and nothing comes back.',
  reference: {
    authors: 'Belilovsky, Eickenberg, Oyallon',
    title: 'Decoupled Greedy Learning of CNNs',
    venue: 'ICML',
    year: 2020,
    place: 'Algorithms 1 and 2',
    url: 'https://arxiv.org/abs/1901.08164',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: 'metric',
  maxStaleness: '0: gradients are of the latest weights of a module',
  evaluates: 'the whole model, of which ranks gather a few layers at a time, without the auxiliary classifiers',
  bytesPerStep: 'activations forward at the boundaries of the module',
  faultOutcome: 2,
  workloads: ['mlp/waveform', 'lenet-5/mnist', 'mlp/mnist', 'resnet-20/cifar10', 'transformer-lm/shakespeare'],
  deviations: [
    'Modules are balanced without their auxiliary classifiers.',
    'An auxiliary classifier reads means over the quarters of an image and has one hidden layer, without batch norm.',
    'The pipeline is emptied for every evaluation.',
  ],
  tuning:
    'Use fewer workers where more modules learn worse than one. Lower hiddenUnits where the last rank waits for the others; set buffer to 30 where ranks differ in speed, and train for more epochs. More uses keep fast modules busy, on what is older.',
  options: {
    hiddenUnits: option.integer({ default: 128, min: 0, doc: 'width of the hidden layer of each auxiliary classifier; 0 for none' }),
    buffer: option.integer({
      default: 0,
      min: 0,
      max: 10_000,
      doc: 'batches of the module before that a module keeps, to learn from instead of waiting for the next one (DGL-A); 0: it waits',
    }),
    uses: option.integer({
      default: 1,
      min: 1,
      doc: 'with a buffer: how often a module learns from a batch at most, while nothing new comes',
    }),
  },
  build(context, { hiddenUnits, buffer, uses }) {
    const K = context.worldSize
    const { ownParameters, ...modules } = greedyStagesOf(context, K, hiddenUnits)
    return streamingProgram(context, { evaluates: 'replica', pieces: modules.pieces, ownParameters }, (steps) =>
      buffer > 0
        ? withReplays(modules, K, steps, { entries: buffer, uses })
        : oneForwardOneBackward(modules, K, steps, { inFlight: () => 1 }),
    )
  },
})
