import { defineSystem, option } from '../define.ts'
import { codedBytes, compressed, compressedProgram } from './parts/compressed.ts'

/**
 * Use this system if links are slow, and you want to choose how strongly gradients are compressed.
 *
 * The levels are fractions of the norm of a block v of gradients. The rounding is unbiased, so no error feedback is needed.
 *
 *   Q(v)ⱼ = ‖v‖·sign(vⱼ)·ξⱼ,   ξⱼ = (l+1)/s with probability s|vⱼ|/‖v‖ − l, else l/s,   l = ⌊s|vⱼ|/‖v‖⌋
 *   w ← w − η Σᵢ Q(gᵢ)
 */
export const qsgd = defineSystem({
  ...compressed,
  id: 'qsgd',
  title: 'Quantised SGD',
  summary: 'Quantises gradients randomly to a few levels: 2, 4 or 8 bits per value.',
  reference: {
    authors: 'Alistarh, Grubic, Li, Tomioka, Vojnovic',
    title: 'QSGD: Communication-Efficient SGD via Gradient Quantization and Encoding',
    venue: 'NeurIPS',
    year: 2017,
    place: 'Section 3.1',
    url: 'https://arxiv.org/abs/1610.02132',
  },
  bytesPerStep: '(b + min(2b, 8))·n(p−1)/(32p); with two workers b·n/32',
  formulas: { bytesPerStep: ({ n, p, options }) => codedBytes(n, p, Number(options['bits']), options['bits'] === '2' ? 4 : 8) },
  deviations: [
    'Biases, normalisation scales and running statistics are not compressed.',
    'All levels take the same number of bits. The paper uses Elias codes.',
    'With more than two workers, each sums one block, and rounds the sum to twice the bits, at most 8. In the paper, every worker receives all gradients.',
  ],
  tuning:
    'With 8 bits, there is no visible loss. Lower `bits` to 4 or 2 as long as accuracy after the same number of epochs does not fall.',
  options: {
    bits: option.choice(['2', '4', '8'], { default: '4', doc: 'b, bits per value: a sign and one of 1, 7 or 127 levels' }),
  },
  build: (context, { bits }) => compressedProgram(context, { kind: 'levels', bits: Number(bits) as 2 | 4 | 8, top: 'length' }),
})
