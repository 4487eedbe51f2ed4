import { defineSystem, option } from '../define.ts'
import { compressed, compressedProgram } from './parts/compressed.ts'

/**
 * Use this system if bandwidth is extremely low, and you can accept some loss of accuracy.
 *
 * Each worker counts the votes for one block, and returns the signs of the sum. With `feedback`, the compression errors e and E are added
 * to the next gradient, so that a few large gradients are not always outvoted.
 *
 *   aᵢ = gᵢ + eᵢ;   Dᵢ = mean|aᵢ|·sign(aᵢ);   eᵢ ← aᵢ − Dᵢ
 *   A = Σᵢ Dᵢ + E;  D = mean|A|·sign(A);      E ← A − D;      w ← w − η D
 */
export const sign = defineSystem({
  ...compressed,
  id: 'sign',
  title: 'SignSGD with majority vote',
  summary: 'Workers send only the signs of their gradients, and the majority decides: 1 bit per value.',
  reference: {
    authors: 'Bernstein, Wang, Azizzadenesheli, Anandkumar; Karimireddy, Rebjock, Stich, Jaggi',
    title: 'signSGD: Compressed Optimisation for Non-Convex Problems; Error Feedback Fixes SignSGD and other Gradient Compression Schemes',
    venue: 'ICML',
    year: 2018,
    place: 'Algorithm 3 of the first paper; Algorithm 2 of the second',
    url: 'https://arxiv.org/abs/1802.04434',
  },
  bytesPerStep: '2·n(p−1)/(32p)',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / 32 / p },
  recovery: { state: 'survivors' },
  deviations: [
    'Biases, normalisation scales and running statistics are not compressed.',
    'A sign is scaled by the mean magnitude of its layer within the block, so that you can keep the learning rate of other systems.',
    'With an even number of workers, the larger magnitudes decide a tie.',
  ],
  tuning: 'With `feedback`, lower the momentum or the learning rate, because errors are applied late and momentum amplifies them.',
  options: {
    feedback: option.boolean({ default: false, doc: 'add the compression error to the next gradient (error feedback)' }),
  },
  build(context, { feedback }) {
    const [own, all] = feedback ? [{ error: 'left' }, { error: 'left of all' }] : [{}, {}]
    return compressedProgram(context, { kind: 'signs', ...own, server: all })
  },
})
