import { applyUpdate, computeGradients, ownAllReduce, sumCodes, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * PowerSGD: the gradient of a layer is a matrix, and travels as the product of two thin ones. They are found by one step of power iteration, which begins where the
 * last one ended, and add up as gradients do.
 *
 *   Mᵢ = gᵢ + eᵢ;   P = Σᵢ Mᵢ·Q, made orthonormal;   Qᵢ = Mᵢᵀ·P;   Q = Σᵢ Qᵢ
 *   eᵢ ← Mᵢ − P·Qᵢᵀ;   w ← w − η P·Qᵀ
 */
export const pwr = defineSystem({
  id: 'pwr',
  title: 'PowerSGD',
  family: 'data-parallel',
  summary: 'Gradients of layers travel as thin matrices whose product is near them, summed by all-reduce.',
  reference: {
    authors: 'Vogels, Karimireddy, Jaggi',
    title: 'PowerSGD: Practical Low-Rank Gradient Compression for Distributed Optimization',
    venue: 'NeurIPS',
    year: 2019,
    place: 'Algorithms 1 and 2',
    url: 'https://arxiv.org/abs/1905.13727',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the common parameters',
  bytesPerStep: '4r·Σ(rows + columns)·2(p−1)/p',
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: ['A rank remembers what its own factors leave out, not how far it is from the mean of all.'],
  tuning: 'Raise rank where accuracy at the same number of epochs is lower than that of bsp; 2 to 4 are enough for most models.',
  options: {
    rank: option.integer({ default: 2, min: 1, doc: 'r, columns of the thin matrices' }),
  },
  build: (context, { rank }) =>
    trainingProgram(
      context,
      { evaluates: 'replica', arrays: { left: {}, basis: {} } },
      ...computeGradients(),
      ...sumCodes({ kind: 'low-rank', rank, basis: 'basis', error: 'left' }, ownAllReduce(context.reproducible)),
      ...applyUpdate(),
    ),
})
