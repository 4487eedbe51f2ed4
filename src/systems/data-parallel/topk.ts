import { defineSystem, option } from '../define.ts'
import { compressed, correctedProgram } from './parts/compressed.ts'

/**
 * Use this system if bandwidth is very low and there are few workers.
 *
 * Each value is sent with its index. The other values accumulate in e until they are among the largest.
 * Each worker applies the momentum m itself, because momentum on the sum would delay the late values further.
 *
 *   uᵢ ← m·uᵢ + gᵢ;   aᵢ = uᵢ + eᵢ;   Dᵢ = aᵢ where it is among the k largest, else 0
 *   eᵢ ← aᵢ − Dᵢ;   uᵢ ← 0 where Dᵢ was sent
 *   w ← w − η Σᵢ Dᵢ
 */
export const topk = defineSystem({
  ...compressed,
  id: 'topk',
  title: 'Top-k SGD with memory',
  summary: 'Sends only the largest gradients of each layer, and adds the others to the next gradient.',
  reference: {
    authors: 'Stich, Cordonnier, Jaggi; Lin, Han, Mao, Wang, Dally',
    title: 'Sparsified SGD with Memory; Deep Gradient Compression',
    venue: 'NeurIPS; ICLR',
    year: 2018,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1809.07599',
  },
  bytesPerStep: '2·share·n(p−1)',
  formulas: { bytesPerStep: ({ n, p, options }) => 2 * (options['share'] as number) * n * (p - 1) },
  recovery: { state: 'survivors' },
  deviations: [
    '`share` applies to each layer separately. Biases and normalisation parameters are not compressed.',
    'Only SGD with `feedback` and without clipping gets the momentum correction. Otherwise the optimiser gets the sum of the sparse gradients.',
    '`share` is constant. Lin et al. lower it during the first epochs.',
  ],
  tuning:
    'Lower `share` as long as accuracy after the same number of epochs does not fall. The traffic grows with the number of workers. With 1/share or more workers, uncompressed all-reduce sends less.',
  options: {
    share: option.number({ default: 0.01, min: 1e-6, max: 1, doc: 'fraction of the gradients of each layer to send' }),
    feedback: option.boolean({ default: true, doc: 'add the unsent values to the next gradient (error feedback)' }),
  },
  build: (context, { share, feedback }) => correctedProgram(context, { kind: 'top-k', share, ...(feedback && { error: 'left' }) }),
})
