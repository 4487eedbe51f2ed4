import { ConfigError } from '../../base/errors.ts'
import { kinds, requireOptions, required } from '../../base/option-checks.ts'
import { add, concat, dense, mean, mul, relu, reshape, softmax, sub } from '../layers/index.ts'
import { Model, model } from '../model.ts'
import { fans, init, type ParameterSpec } from '../parameter.ts'
import type { Tensor } from '../trace.ts'
import { type StateBody, stateFeatures } from './state-body.ts'

/** Options of {@link dqn}. */
export interface DqnOptions {
  /** Shape of a state: `[values]`, or `[channels, height, width]`. */
  readonly state: readonly number[]
  readonly actions: number
  readonly body?: StateBody
  /** Whether to use separate heads for value and advantage (default: false). */
  readonly duelling?: boolean
  /** Predicts a distribution of returns for each action, on `atoms` evenly spaced values from `low` to `high` (default: only its mean). */
  readonly support?: Support | undefined
}

/** `atoms` evenly spaced returns from `low` to `high`. */
export interface Support {
  readonly atoms: number
  readonly low: number
  readonly high: number
}

/** Input of an agent's network: `state`. */
export type StateInputs = { readonly state: readonly number[] }

/**
 * Deep Q-network. The output is the value of every action in a state, `[batch, actions]`. It has 1,686,180 parameters for 84 × 84 × 4
 * pixels and four actions. With `duelling`, the output is V + A − mean A, and each head has a hidden layer as wide as the body's last
 * layer. With `support`, the values are the means of the distributions, and are followed by their `actions · atoms` logits.
 * Weights and biases start uniformly within ±1/√fanIn, as in PyTorch.
 * @see Mnih et al., Human-level control through deep reinforcement learning, Nature 518, 2015
 * @see Wang et al., Dueling network architectures for deep reinforcement learning, ICML 2016 (`duelling`)
 * @see Bellemare, Dabney, Munos, A distributional perspective on reinforcement learning, ICML 2017 (`support`)
 */
export function dqn(options: DqnOptions): Model<StateInputs> {
  const { count, array, object, flag } = kinds
  requireOptions('dqn', options, { actions: required(count), state: required(array), body: object, duelling: flag, support: object })
  const { state, actions, body, duelling = false, support } = options
  if (support !== undefined) requireSupport(support)
  const network = model('dqn', { state }, ({ state: x }) => {
    const features = stateFeatures(x, body)
    const atoms = support?.atoms ?? 1
    const heads = duelling ? duellingHeads(features, actions, atoms) : dense(features, actions * atoms, { name: 'out' })
    return support === undefined ? heads : concat([meanReturns(heads, actions, support), heads], 1)
  })
  return new Model({ ...network.toJSON(), inputs: network.inputs, parameters: network.parameters.map(asInPyTorch) })
}

/** With the defaults of the layers, Q-learning with the Huber loss scores far lower. A bias follows the weight of its layer. */
function asInPyTorch(spec: ParameterSpec, at: number, all: readonly ParameterSpec[]): ParameterSpec {
  const weight = spec.shape.length === 1 ? all[at - 1]! : spec
  return { ...spec, init: init.uniform(1 / Math.sqrt(fans(weight).fanIn)) }
}

function requireSupport(support: Support): void {
  requireOptions('dqn: support', support, { atoms: required(kinds.count), low: required(kinds.number), high: required(kinds.number) })
  const { atoms, low, high } = support
  if (atoms < 2 || low >= high)
    throw new ConfigError(`dqn: the support is empty — expected at least 2 atoms from low to high, got ${atoms} from ${low} to ${high}`)
}

/** V + A − mean A, as `[batch, actions · atoms]`. */
function duellingHeads(features: Tensor, actions: number, atoms: number): Tensor {
  const units = Number(features.shape[1])
  const value = dense(relu(dense(features, units, { name: 'value.hidden' })), atoms, { name: 'value' })
  const advantage = dense(relu(dense(features, units, { name: 'advantage.hidden' })), actions * atoms, { name: 'advantage' })
  if (atoms === 1) return add(value, sub(advantage, reshape(mean(advantage, [1]), [1])))
  const byAction = reshape(advantage, [actions, atoms])
  return reshape(add(byAction, reshape(sub(value, mean(byAction, [1])), [1, atoms])), [actions * atoms])
}

function meanReturns(logits: Tensor, actions: number, { atoms, low, high }: Support): Tensor {
  const { builder } = logits
  // The factor `atoms` turns the mean over the atoms into their sum.
  const values = Array.from({ length: atoms }, (_, j) => atoms * (low + (j * (high - low)) / (atoms - 1)))
  const returns = builder.add('constant', [], { values, shape: [atoms], dtype: 'float32' })
  return mean(mul(softmax(reshape(logits, [actions, atoms])), returns), [2])
}
