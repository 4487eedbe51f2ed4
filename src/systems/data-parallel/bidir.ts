import { defineSystem, option } from '../define.ts'
import { compressed, compressedProgram, correctedProgram } from './parts/compressed.ts'

/**
 * Use this system if bandwidth is low and you have many workers, because it compresses the traffic in both directions.
 *
 *   aᵢ = gᵢ + eᵢ;   eᵢ ← aᵢ − C(aᵢ)                        worker i, with compression error eᵢ
 *   A = Σᵢ C(aᵢ) + E;   E ← A − C(A);   w ← w − η C(A)     the server, with compression error E
 */
export const bidir = defineSystem({
  ...compressed,
  id: 'bidir',
  title: 'DoubleSqueeze',
  summary: 'Compresses the gradients and their sum, and adds each compression error to the next gradient.',
  reference: {
    authors: 'Tang, Yu, Lian, Zhang, Liu',
    title: 'DoubleSqueeze: Parallel Stochastic Gradient Descent with Double-Pass Error-Compensated Compression',
    venue: 'ICML',
    year: 2019,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1905.05957',
  },
  bytesPerStep: '2·c·n(p−1)/p, where c is the compressed size as a fraction of the original',
  formulas: {
    bytesPerStep: ({ n, p, options }) => {
      const share = { 'top-k': 2 * (options['share'] as number), signs: 1 / 32, levels: 1 / 4 }[options['codec'] as string]!
      return (2 * share * n * (p - 1)) / p
    },
  },
  recovery: { state: 'survivors' },
  deviations: [
    'Biases, normalisation scales and running statistics are not compressed.',
    'Each worker is also the server of one block. A layer that spans several blocks is compressed separately in each.',
    'You can use any optimiser; it gets the compressed sum. The paper has only plain SGD.',
    'With `top-k`, each worker applies the momentum of SGD itself, as in `topk`.',
  ],
  tuning:
    'The codec `signs` sends the fewest bytes. Use it with SGD without momentum, as in the paper, because momentum amplifies the corrections that arrive late. If accuracy after the same number of epochs falls, use `top-k` with a larger `share`, or `levels`. The default was the best of three settings for LeNet-5 with seed 100: 98.62 %, against 98.50 % without momentum correction, and 98.49 % with twice the share.',
  options: {
    codec: option.choice(['top-k', 'signs', 'levels'], {
      default: 'top-k',
      doc: 'C, the compression: the largest values, 1 bit per value, or 8 bits per value',
    }),
    share: option.number({ default: 0.02, min: 1e-6, max: 1, doc: 'for top-k: fraction of the gradients of each layer to send' }),
  },
  build(context, { codec, share }) {
    // With fewer than 8 bits, the error of a block exceeds its content, so the accumulated error would grow.
    const codecs = {
      'top-k': { kind: 'top-k', share },
      signs: { kind: 'signs' },
      levels: { kind: 'levels', bits: 8, top: 'length' },
    } as const
    const program = codec === 'top-k' ? correctedProgram : compressedProgram
    return program(context, { ...codecs[codec], error: 'left', server: { error: 'left of all' } })
  },
})
