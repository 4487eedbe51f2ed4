import { defineSystem, option } from '../define.ts'
import { codedBytes, compressed, compressedProgram } from './parts/compressed.ts'

/**
 * Use this system if links are very slow, and a small loss of accuracy is acceptable.
 *
 * The rounding is unbiased. Outliers are clipped first, because otherwise a few large values would round almost all others to zero.
 *
 *   s = max |g|, after clipping g at 2.5 σ
 *   T(g)ⱼ = s·sign(gⱼ) with probability |gⱼ|/s, else 0
 *   w ← w − η Σᵢ T(gᵢ)
 */
export const tern = defineSystem({
  ...compressed,
  id: 'tern',
  title: 'TernGrad',
  summary: 'Quantises gradients randomly to −1, 0 or 1 times the largest value: 2 bits per value.',
  reference: {
    authors: 'Wen, Xu, Yan, Wu, Wang, Chen, Li',
    title: 'TernGrad: Ternary Gradients to Reduce Communication in Distributed Deep Learning',
    venue: 'NeurIPS',
    year: 2017,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1705.07878',
  },
  bytesPerStep: '(2 + 4)·n(p−1)/(32p); with two workers n/16',
  formulas: { bytesPerStep: ({ n, p }) => codedBytes(n, p, 2, 4) },
  deviations: [
    'Biases, normalisation scales and running statistics are not compressed.',
    'Each worker takes the largest value of each block of 512 values. The paper takes the largest value of a layer on all workers.',
    'With more than two workers, each is the server of one block, and rounds its sum to 4 bits without bias. A layer that spans several blocks has a σ for each.',
  ],
  tuning: 'Raise `clip` if the loss falls slowly although the links are idle. If 2 bits lose accuracy, use `qsgd` with 4 bits.',
  options: {
    clip: option.number({ default: 2.5, min: 0, doc: 'c, clip values beyond this number of standard deviations; 0: do not clip' }),
  },
  build: (context, { clip }) => compressedProgram(context, { kind: 'levels', bits: 2, top: 'largest', ...(clip > 0 && { clip }) }),
})
