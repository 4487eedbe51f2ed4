import { applyUpdate, computeGradients, sumCodes, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * QSGD: BSP whose gradients travel in a few bits. Each is rounded by chance to one of its two neighbouring levels of the length of its block, without bias, so
 * nothing need be remembered.
 *
 *   Q(v)ⱼ = ‖v‖·sign(vⱼ)·ξⱼ,   ξⱼ = (l+1)/s with probability s|vⱼ|/‖v‖ − l, else l/s,   l = ⌊s|vⱼ|/‖v‖⌋
 *   w ← w − η Σᵢ Q(gᵢ)
 */
export const qsgd = defineSystem({
  id: 'qsgd',
  title: 'Quantised SGD',
  family: 'data-parallel',
  summary: 'Gradients are rounded by chance to a few levels: two, four or eight bits for each number.',
  reference: {
    authors: 'Alistarh, Grubic, Li, Tomioka, Vojnovic',
    title: 'QSGD: Communication-Efficient SGD via Gradient Quantization and Encoding',
    venue: 'NeurIPS',
    year: 2017,
    place: 'Section 3.1',
    url: 'https://arxiv.org/abs/1610.02132',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the common parameters',
  bytesPerStep: 'b·n(p−1)/32',
  formulas: { bytesPerStep: ({ n, p, options }) => (Number(options['bits']) * n * (p - 1)) / 32 },
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: [
    'Biases, scales of norms and running statistics travel as they are.',
    'Levels take the same number of bits each, in place of Elias codes.',
    'Ranks gather each other’s codes instead of rounding again at every hop of a ring.',
  ],
  tuning: 'Eight bits lose nothing that can be seen; go to four or two while accuracy at the same number of epochs holds.',
  options: {
    bits: option.choice(['2', '4', '8'], { default: '4', doc: 'of each number: its sign, and which of 1, 7 or 127 levels' }),
  },
  build: (context, { bits }) =>
    trainingProgram(
      context,
      { evaluates: 'replica' },
      ...computeGradients(),
      ...sumCodes({ kind: 'levels', bits: Number(bits) as 2 | 4 | 8, top: 'length' }),
      ...applyUpdate(),
    ),
})
