import { ConfigError } from '../../errors.ts'
import { defineSystem, option } from '../define.ts'
import { easgdAsync } from './easgd-async.ts'

/**
 * Elastic averaging with momentum: ranks take Nesterov's steps between two exchanges; the centre has no momentum.
 *
 *   every τ own steps:   d = α(xᵢ − x̃);   xᵢ ← xᵢ − d;   x̃ ← x̃ + d        α = β/p
 *   every step:          vᵢ ← δ·vᵢ − η g(xᵢ + δ·vᵢ);   xᵢ ← xᵢ + vᵢ
 */
export const eamsgd = defineSystem({
  id: 'eamsgd',
  title: 'Elastic averaging SGD with momentum',
  family: 'data-parallel',
  summary: 'Each rank explores with momentum of its own, and exchanges with the centre every τ steps; nobody waits for anybody.',
  reference: { ...easgdAsync.reference, place: 'Algorithm 2' },
  fabrics: easgdAsync.fabrics,
  rung: 'statistical',
  maxStaleness: easgdAsync.maxStaleness,
  evaluates: easgdAsync.evaluates,
  bytesPerStep: easgdAsync.bytesPerStep,
  formulas: easgdAsync.formulas!,
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
  deviations: ['Ranks exchange xᵢ + δ·vᵢ, where the next gradient is taken, in place of xᵢ.', ...easgdAsync.deviations],
  tuning:
    'Lower the learning rate with more momentum: a step is as long as 1/(1 − δ) of them. Raise period while accuracy at the same number of epochs holds.',
  options: {
    momentum: option.number({ default: 0.9, min: 0.01, max: 0.999, doc: 'δ, of every rank’s own steps, where the optimiser has none' }),
    ...easgdAsync.options,
  },
  recipe({ optimizer }, { momentum }) {
    if (optimizer.kind !== 'sgd')
      throw new ConfigError(`eamsgd: the momentum is that of sgd — expected optimizer sgd, got ${optimizer.kind} (easgd takes any)`)
    return { optimizer: { ...optimizer, momentum: optimizer.momentum || momentum, nesterov: true } }
  },
  build: (context, options) => easgdAsync.build(context, options),
})
