import { applyUpdate, computeGradients, sumCodes, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * SignSGD by majority vote: every rank says the sign of each gradient, rank 0 answers with that of their sum, one bit both ways. With feedback, what a sign leaves
 * out is remembered and added to the next gradient, so that few large gradients are not outvoted for ever.
 *
 *   aᵢ = gᵢ + eᵢ;   Dᵢ = mean|aᵢ|·sign(aᵢ);   eᵢ ← aᵢ − Dᵢ
 *   A = Σᵢ Dᵢ + E;  D = mean|A|·sign(A);      E ← A − D;      w ← w − η D
 */
export const sign = defineSystem({
  id: 'sign',
  title: 'SignSGD with majority vote',
  family: 'data-parallel',
  summary: 'One bit for each gradient, both ways: its sign, decided by the votes of all ranks.',
  reference: {
    authors: 'Bernstein, Wang, Azizzadenesheli, Anandkumar; Karimireddy, Rebjock, Stich, Jaggi',
    title: 'signSGD: Compressed Optimisation for Non-Convex Problems; Error Feedback Fixes SignSGD and other Gradient Compression Schemes',
    venue: 'ICML',
    year: 2018,
    place: 'Algorithm 3; Algorithm 2 of the second',
    url: 'https://arxiv.org/abs/1802.04434',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the common parameters',
  bytesPerStep: '2·n(p−1)/(32p)',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / 32 / p },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'Biases, scales of norms and running statistics travel as they are.',
    'A vote is worth the mean magnitude of its layer, so that the learning rate of other systems fits.',
    'With an even number of ranks the larger magnitudes decide a tie.',
  ],
  tuning:
    'With feedback take little momentum, or a lower rate: what is remembered comes late, and momentum adds to it. Rank 0 takes in what all ranks say, so with many of them topk or pwr may take less time.',
  options: {
    feedback: option.boolean({ default: false, doc: 'remember what signs leave out' }),
  },
  build(context, { feedback }) {
    const [own, all] = feedback ? [{ error: 'left' }, { error: 'left of all' }] : [{}, {}]
    return trainingProgram(
      context,
      { evaluates: 'replica', ...(feedback && { arrays: { left: {}, 'left of all': {} } }) },
      ...computeGradients(),
      ...sumCodes({ kind: 'signs', ...own, server: all }),
      ...applyUpdate(),
    )
  },
})
