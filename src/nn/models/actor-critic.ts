import { kinds, requireOptions, required } from '../../option-checks.ts'
import { concat, dense } from '../layers/index.ts'
import { model, type Model } from '../model.ts'
import type { StateInputs } from './dqn.ts'
import { type StateBody, stateFeatures } from './state-body.ts'

/** Options of {@link actorCritic}. */
export interface ActorCriticOptions {
  /** Shape of a state: `[values]`, or `[channels, height, width]`. */
  readonly state: readonly number[]
  /** Number of discrete actions, or the dimension of a continuous action. */
  readonly actions: number
  readonly body?: StateBody
  /** Whether the policy head and the value head share one body (default: true). */
  readonly shared?: boolean
}

/**
 * Actor-critic network with output `[batch, actions + 1]`. The first columns are the policy's logits, or the means of a continuous action.
 * The last column is the value of the state.
 * @see Mnih et al., Asynchronous methods for deep reinforcement learning, ICML 2016 (`shared`)
 * @see Schulman et al., Proximal policy optimization algorithms, arXiv 1707.06347, 2017 (separate networks)
 */
export function actorCritic(options: ActorCriticOptions): Model<StateInputs> {
  requireOptions('actorCritic', options, {
    actions: required(kinds.count),
    state: required(kinds.array),
    body: kinds.object,
    shared: kinds.flag,
  })
  const { state, actions, body, shared = true } = options
  return model('actor-critic', { state }, ({ state: x }) => {
    const forPolicy = stateFeatures(x, body, shared ? '' : 'actor.')
    const forValue = shared ? forPolicy : stateFeatures(x, body, 'critic.')
    return concat([dense(forPolicy, actions, { name: 'policy' }), dense(forValue, 1, { name: 'value' })], 1)
  })
}
