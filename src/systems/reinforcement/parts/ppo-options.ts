/** The options that `rl-ppo` and `rl-dppo` share. */
import { optim } from '../../../nn/optim.ts'
import type { OptimizerSpec } from '../../../nn/optimizer-spec.ts'
import { seesImages } from './agent-form.ts'
import type { EnvironmentInfo } from './environment.ts'
import { type OptionValues, option } from '../../define.ts'
import { stepMs } from './step-ms.ts'

export const ppoOptions = {
  environments: option.integer({ default: 8, min: 1, doc: 'E, environments per worker' }),
  unroll: option.integer({ default: 32, min: 1, doc: 'T, steps per unroll' }),
  epochs: option.integer({ default: 8, min: 1, doc: 'K, passes over each unroll' }),
  minibatches: option.integer({ default: 1, min: 1, doc: 'M, updates per pass' }),
  objective: option.choice(['clip', 'penalty', 'none'], {
    default: 'clip',
    doc: 'what keeps the policy near the one that acted: a clipped ratio, an adaptive penalty on the KL divergence, or nothing',
  }),
  clipRange: option.number({ default: 0.2, min: 0, doc: 'ε of the objective clip; a ratio gains nothing beyond 1 ± ε' }),
  klTarget: option.number({ default: 0.01, min: 0, doc: 'KL divergence per unroll that the objective penalty aims at' }),
  valueClipRange: option.number({ default: 0, min: 0, doc: 'a value gains nothing by moving further than this per unroll; 0: no limit' }),
  gamma: option.number({ default: 0.99, min: 0, max: 1, doc: 'γ, discount factor' }),
  lambda: option.number({ default: 0.95, min: 0, max: 1, doc: 'λ of the advantages; lower values trust the critic more' }),
  normaliseAdvantages: option.boolean({ default: true, doc: 'standardise the advantages of each minibatch' }),
  normaliseRewards: option.boolean({ default: true, doc: 'divide rewards by the standard deviation of the discounted returns' }),
  entropyCost: option.number({ default: 0.01, min: 0, doc: 'β, entropy bonus; higher values keep the policy exploring' }),
  valueCost: option.number({ default: 0.5, min: 0, doc: 'c_v, weight of half the squared error of the critic' }),
  clip: option.number({ default: 0.5, min: 0, doc: 'maximum L2 norm of the gradient' }),
  learningRate: option.number({ default: 2e-3, min: 0, doc: 'η, learning rate' }),
  anneal: option.boolean({ default: false, doc: 'lower the learning rate linearly, to 0 at the last step of the run' }),
  adamEpsilon: option.number({ default: 1e-5, min: 1e-12, doc: 'ε of Adam' }),
  stepMs,
}

export type PpoOptions = OptionValues<typeof ppoOptions>

/** Other defaults for images and for continuous actions. */
export function ppoDefaults(environment: EnvironmentInfo) {
  if (seesImages(environment)) return { environments: 16, unroll: 64, epochs: 3, minibatches: 4, learningRate: 1e-3 }
  if (environment.bounds === undefined) return {}
  return { unroll: 128, minibatches: 4, gamma: 0.95, entropyCost: 0 }
}

/** Like {@link ppoDefaults}, but the workers divide the environments, because a larger batch needs more steps for the same return. */
export function dividedDefaults(environment: EnvironmentInfo, _set: unknown, workers: number) {
  const defaults = ppoDefaults(environment)
  const all = defaults.environments ?? ppoOptions.environments.default
  // A worker standardises its advantages, which needs more than one episode.
  return { ...defaults, environments: Math.max(2, Math.ceil(all / workers)) }
}

export function ppoOptimizer({ adamEpsilon }: PpoOptions): OptimizerSpec {
  return optim.adam({ learningRate: 1e-3, epsilon: adamEpsilon })
}

/** The learning rate after `steps` of `maxSteps` environment steps. */
export function rateAt({ learningRate, anneal }: PpoOptions, steps: number, maxSteps: number): number {
  return anneal ? learningRate * Math.max(0, 1 - steps / maxSteps) : learningRate
}
