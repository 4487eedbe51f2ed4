import { applyUpdate, computeGradients, sumCodes, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * TernGrad: BSP whose gradients travel as −1, 0 and 1, two bits of 32, by chance and without bias. What lies far out is cut off first, so that few large numbers do
 * not make zeros of all others.
 *
 *   s = max |g|, g cut off at 2.5 σ
 *   T(g)ⱼ = s·sign(gⱼ) with probability |gⱼ|/s, else 0
 *   w ← w − η Σᵢ T(gᵢ)
 */
export const tern = defineSystem({
  id: 'tern',
  title: 'TernGrad',
  family: 'data-parallel',
  summary: 'Gradients are rounded by chance to −1, 0 or 1 times the largest: two bits for each number.',
  reference: {
    authors: 'Wen, Xu, Yan, Wu, Wang, Chen, Li',
    title: 'TernGrad: Ternary Gradients to Reduce Communication in Distributed Deep Learning',
    venue: 'NeurIPS',
    year: 2017,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1705.07878',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the common parameters',
  bytesPerStep: 'n(p−1)/16',
  formulas: { bytesPerStep: ({ n, p }) => (n * (p - 1)) / 16 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'Biases, scales of norms and running statistics travel as they are.',
    'The largest number is that of 512, and each rank’s own; in the paper that of a layer on all ranks.',
    'Ranks gather each other’s codes; there is no server.',
  ],
  tuning:
    'Raise clip where the loss falls slowly though links are idle; 0 cuts off nothing. Use qsgd with four bits where two lose accuracy.',
  options: {
    clip: option.number({ default: 2.5, min: 0, doc: 'c, standard deviations beyond which numbers are cut off; 0: none are' }),
  },
  build: (context, { clip }) =>
    trainingProgram(
      context,
      { evaluates: 'replica' },
      ...computeGradients(),
      ...sumCodes({ kind: 'levels', bits: 2, top: 'largest', ...(clip > 0 && { clip }) }),
      ...applyUpdate(),
    ),
})
