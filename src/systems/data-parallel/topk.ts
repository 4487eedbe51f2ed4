import { applyUpdate, computeGradients, sumCodes, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Sparsified SGD with memory: of every layer the largest gradients are sent, with their places. The others are remembered, and sent once they have grown.
 *
 *   aᵢ = gᵢ + eᵢ;   Dᵢ = aᵢ where it is among the k largest, else 0;   eᵢ ← aᵢ − Dᵢ
 *   w ← w − η Σᵢ Dᵢ
 */
export const topk = defineSystem({
  id: 'topk',
  title: 'Top-k SGD with memory',
  family: 'data-parallel',
  summary: 'Only the largest gradients of each layer are sent; the rest waits until it has grown.',
  reference: {
    authors: 'Stich, Cordonnier, Jaggi; Lin, Han, Mao, Wang, Dally',
    title: 'Sparsified SGD with Memory; Deep Gradient Compression',
    venue: 'NeurIPS; ICLR',
    year: 2018,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1809.07599',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the common parameters',
  bytesPerStep: '2·share·n(p−1)',
  formulas: { bytesPerStep: ({ n, p, options }) => 2 * (options['share'] as number) * n * (p - 1) },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'The share is that of each layer; biases and norms go whole.',
    'Momentum is that of the summed gradient; Lin et al. correct it on each rank.',
  ],
  tuning:
    'Lower share while accuracy at the same number of epochs holds. Its bytes grow with the number of ranks: from 1/share ranks on, plain sums send less.',
  options: {
    share: option.number({ default: 0.01, min: 1e-6, max: 1, doc: 'of the gradients of a layer, those that are sent' }),
    feedback: option.boolean({ default: true, doc: 'remember the others' }),
  },
  build: (context, { share, feedback }) =>
    trainingProgram(
      context,
      { evaluates: 'replica', ...(feedback && { arrays: { left: {} } }) },
      ...computeGradients(),
      ...sumCodes({ kind: 'top-k', share, ...(feedback && { error: 'left' }) }),
      ...applyUpdate(),
    ),
})
