/** The optimiser, options and agent that A3C and the systems with V-trace share. */
import { actorCritic } from '../../../nn/models/actor-critic.ts'
import type { StateBody } from '../../../nn/models/state-body.ts'
import { optim } from '../../../nn/optim.ts'
import { policyAgent, seesImages } from './agent-form.ts'
import type { EnvironmentInfo } from './environment.ts'
import { option } from '../../define.ts'

export const rmsprop = optim.rmsprop({ learningRate: 1e-3, decay: 0.99, epsilon: 1e-5, epsilonPlacement: 'inside' })

export const actorCriticOptions = {
  gamma: option.number({ default: 0.99, min: 0, max: 1, doc: 'γ, discount factor' }),
  entropyCost: option.number({ default: 0.01, min: 0, doc: 'β, entropy bonus; higher values keep the policy exploring' }),
  valueCost: option.number({ default: 0.5, min: 0, doc: 'c_v, weight of the critic in the loss' }),
  clip: option.number({ default: 0.5, min: 0, doc: 'maximum L2 norm of the gradient' }),
  learningRate: option.number({ default: 5e-3, min: 0, doc: 'η, learning rate' }),
} as const

export const shareBody = option.boolean({ default: true, doc: 'for images, the policy and the critic share one body, as in the paper' })

/** The agent of `rl-impala` and `rl-a3c`. */
export const actorCriticAgent = {
  ...policyAgent,
  model: (environment: EnvironmentInfo, options: { readonly shareBody?: unknown }, body: StateBody = {}) =>
    actorCritic({
      state: environment.observation,
      actions: environment.actions,
      body,
      shared: seesImages(environment) && options.shareBody === true,
    }),
  defaults: (environment: EnvironmentInfo) => (seesImages(environment) ? { environments: 16, unroll: 10, learningRate: 3e-3 } : {}),
}
