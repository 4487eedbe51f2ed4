import { ConfigError } from '../../base/errors.ts'
import { defineSystem, option } from '../define.ts'
import { easgdAsync } from './easgd-async.ts'
import { withServer } from './parts/server-program.ts'

/**
 * Use this system instead of `easgd-async` if your model trains better with momentum.
 *
 *   every τ local steps:   d = α(xᵢ − x̃);   xᵢ ← xᵢ − d;   x̃ ← x̃ + d        α = β/p; the centre x̃ has no momentum
 *   every step:            vᵢ ← δ·vᵢ − η g(xᵢ + δ·vᵢ);   xᵢ ← xᵢ + vᵢ
 */
export const eamsgd = defineSystem({
  ...withServer,
  stepsAlone: true,
  id: 'eamsgd',
  title: 'Elastic averaging SGD with momentum',
  summary: 'Like easgd-async, with Nesterov momentum on each worker.',
  reference: { ...easgdAsync.reference, place: 'Algorithm 2' },
  repeats: 'no, because workers reach the parameter server in any order',
  maxStaleness: easgdAsync.maxStaleness,
  evaluates: easgdAsync.evaluates,
  bytesPerStep: easgdAsync.bytesPerStep,
  formulas: easgdAsync.formulas!,
  deviations: ['Workers exchange xᵢ + δ·vᵢ, the point of the next gradient, instead of xᵢ.', ...easgdAsync.deviations],
  tuning:
    'If you raise `momentum`, lower the learning rate, because momentum multiplies the step size by 1/(1 − δ). Raise `period` as long as accuracy after the same number of epochs does not fall.',
  options: {
    momentum: option.number({
      default: 0.9,
      min: 0.01,
      max: 0.999,
      doc: 'δ, momentum of the local steps; used only if the optimiser has none',
    }),
    ...easgdAsync.options,
  },
  recipe({ optimizer }, { momentum }) {
    if (optimizer.kind !== 'sgd')
      throw new ConfigError(
        `eamsgd: unsupported optimiser — expected optimizer sgd, got ${optimizer.kind} (use easgd, which accepts any optimiser)`,
      )
    return { optimizer: { ...optimizer, momentum: optimizer.momentum || momentum, nesterov: true } }
  },
  build: (context, options) => easgdAsync.build(context, options),
})
