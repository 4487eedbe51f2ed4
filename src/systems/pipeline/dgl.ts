import { greedyStagesOf } from '../../engine/sharding/greedy-stages.ts'
import { streamingProgram } from '../../engine/program/parts.ts'
import { oneForwardOneBackward, withReplays } from '../../engine/sharding/stream.ts'
import { defineSystem, option } from '../define.ts'
import { pipelined } from './parts/pipeline-program.ts'

/**
 * Use this system if stages must not wait for gradients from later stages, and some loss of accuracy is acceptable.
 *
 *   stage k, tick t:   xₖ = fₖ(xₖ₋₁) for batch t − k;   update fₖ and its classifier aₖ by ℓ(aₖ(xₖ), y);   send xₖ
 *
 * Without a buffer, timing has no effect: the result equals that of one process that trains the stages in order on every batch, bit for
 * bit. With a buffer, a slow stage skips batches, and a fast stage may reuse them.
 */
export const dgl = defineSystem({
  ...pipelined,
  id: 'dgl',
  title: 'Decoupled greedy learning',
  summary: 'Each stage learns with its own auxiliary classifier, so no gradients pass between stages.',
  reference: {
    authors: 'Belilovsky, Eickenberg, Oyallon',
    title: 'Decoupled Greedy Learning of CNNs',
    venue: 'ICML',
    year: 2020,
    place: 'Algorithms 1 and 2',
    url: 'https://arxiv.org/abs/1901.08164',
  },
  repeats: 'yes, except with `buffer`',
  maxStaleness: '0: each stage computes gradients with its latest weights',
  evaluates: 'the whole model without the auxiliary classifiers, gathered a few layers at a time',
  splitsModel: true,
  bytesPerStep: 'the activations at the boundaries of its stage',
  deviations: [
    'Stages are balanced without their auxiliary classifiers.',
    'An auxiliary classifier averages each quarter of an image, and has one hidden layer without batch norm.',
    'The pipeline is drained for every evaluation.',
  ],
  tuning:
    'If several stages learn worse than one, use fewer workers. Lower `hiddenUnits` if the last worker waits for the others. If workers differ in speed, set `buffer` to 30 and train for more epochs. Raise `uses` to keep fast stages busy with older batches.',
  options: {
    hiddenUnits: option.integer({
      default: 128,
      min: 0,
      doc: 'width of the hidden layer of each auxiliary classifier; 0: no hidden layer',
    }),
    buffer: option.integer({
      default: 0,
      min: 0,
      max: 10_000,
      doc: 'size of the replay buffer of each stage, in batches (DGL-A); 0: wait for the previous stage',
    }),
    uses: option.integer({
      default: 1,
      min: 1,
      doc: 'with a buffer: maximum number of times that a stage learns from one batch while no new batch arrives',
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
