import { applyUpdate, computeGradients, sumCodes, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * DoubleSqueeze: gradients are compressed on their way to rank 0 and the sum on its way back, each with a memory of what was lost.
 *
 *   aᵢ = gᵢ + eᵢ;   eᵢ ← aᵢ − C(aᵢ)
 *   A = Σᵢ C(aᵢ) + E;   E ← A − C(A);   w ← w − η C(A)
 */
export const bidir = defineSystem({
  id: 'bidir',
  title: 'DoubleSqueeze',
  family: 'data-parallel',
  summary: 'Gradients and their sum are both compressed, and what either loses is added to the next.',
  reference: {
    authors: 'Tang, Yu, Lian, Zhang, Liu',
    title: 'DoubleSqueeze: Parallel Stochastic Gradient Descent with Double-Pass Error-Compensated Compression',
    venue: 'ICML',
    year: 2019,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1905.05957',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the common parameters',
  bytesPerStep: '2·c·n(p−1)/p, c the share of the bytes that is left',
  formulas: {
    bytesPerStep: ({ n, p, options }) => {
      const share = { 'top-k': 2 * (options['share'] as number), signs: 1 / 32, levels: 1 / 4 }[options['codec'] as string]!
      return (2 * share * n * (p - 1)) / p
    },
  },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: ['Biases, scales of norms and running statistics travel as they are.', 'Rank 0 is the server, beside its own work.'],
  tuning: 'signs send least; top-k with a larger share, or levels, where accuracy at the same number of epochs falls.',
  options: {
    codec: option.choice(['top-k', 'signs', 'levels'], { default: 'top-k', doc: 'C: the largest, one bit, or eight bits for each' }),
    share: option.number({ default: 0.02, min: 1e-6, max: 1, doc: 'with top-k: of the gradients of a layer, those that are sent' }),
  },
  build(context, { codec, share }) {
    // Fewer bits lose more than they keep of a block, and what is remembered would grow.
    const codecs = {
      'top-k': { kind: 'top-k', share },
      signs: { kind: 'signs' },
      levels: { kind: 'levels', bits: 8, top: 'length' },
    } as const
    return trainingProgram(
      context,
      { evaluates: 'replica', arrays: { left: {}, 'left of all': {} } },
      ...computeGradients(),
      ...sumCodes({ ...codecs[codec], error: 'left', server: { error: 'left of all' } }),
      ...applyUpdate(),
    )
  },
})
