import { ownAllReduce } from '../../engine/program/parts.ts'
import { defineSystem, option } from '../define.ts'
import { compressed, compressedProgram } from './parts/compressed.ts'

/**
 * Use this system if bandwidth is low and the layers are large. It works with all-reduce, so it scales to many workers.
 *
 * One step of power iteration finds the two matrices P and Q. It starts from the Q of the previous step.
 *
 *   Mᵢ = gᵢ + eᵢ;   P = Σᵢ Mᵢ·Q, made orthonormal;   Qᵢ = Mᵢᵀ·P;   Q = Σᵢ Qᵢ
 *   eᵢ ← Mᵢ − P·Qᵢᵀ;   w ← w − η P·Qᵀ
 */
export const pwr = defineSystem({
  ...compressed,
  id: 'pwr',
  title: 'PowerSGD',
  summary: 'Compresses the gradient of each layer to a product of two thin matrices (low-rank compression).',
  reference: {
    authors: 'Vogels, Karimireddy, Jaggi',
    title: 'PowerSGD: Practical Low-Rank Gradient Compression for Distributed Optimization',
    venue: 'NeurIPS',
    year: 2019,
    place: 'Algorithms 1 and 2',
    url: 'https://arxiv.org/abs/1905.13727',
  },
  bytesPerStep: '4r·Σ(rows + columns)·2(p−1)/p',
  recovery: { state: 'survivors' },
  deviations: ['The error feedback of a worker is relative to its own factors, not to the mean of all workers.'],
  tuning:
    'Raise `rank` if accuracy after the same number of epochs is lower than with `bsp`. Values from 2 to 4 are enough for most models.',
  options: {
    rank: option.integer({ default: 2, min: 1, doc: 'r, number of columns of the thin matrices' }),
  },
  build: (context, { rank }) =>
    compressedProgram(context, { kind: 'low-rank', rank, basis: 'basis', error: 'left' }, ownAllReduce(context.reproducible)),
})
