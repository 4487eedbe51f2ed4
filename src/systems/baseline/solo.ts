import { applyUpdate, computeGradients, trainingProgram } from '../../engine/program/parts.ts'
import { defineSystem } from '../define.ts'

/**
 * Use this system to train on one worker, or as the baseline for other systems.
 *
 * With `microBatches: N`, it matches N workers that add their gradients in rank order, bit for bit.
 */
export const solo = defineSystem({
  id: 'solo',
  title: 'Serial SGD',
  family: 'baseline',
  summary: 'One worker, without communication.',
  reference: {
    authors: 'Robbins, Monro',
    title: 'A Stochastic Approximation Method',
    venue: 'Annals of Mathematical Statistics',
    year: 1951,
  },
  fabrics: ['virtual', 'threads'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the model',
  bytesPerStep: '0',
  formulas: { bytesPerStep: () => 0, maxStaleness: () => 0 },
  isSerial: true,
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  recovery: { fixedWorkers: 'it has only one worker' },
  deviations: [],
  tuning: 'The system has no options. Tune the optimiser instead.',
  options: {},
  build: (context) =>
    trainingProgram(context, { evaluates: 'replica' }, ...computeGradients(), { do: 'agree', by: 'alone' }, ...applyUpdate()),
})
