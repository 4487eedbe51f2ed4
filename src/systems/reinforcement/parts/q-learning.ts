/** The options, defaults and memory that DQN and its distributed forms share. */
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { Model } from '../../../nn/model.ts'
import type { OptimizerSpec } from '../../../nn/optimizer-spec.ts'
import { seesImages } from './agent-form.ts'
import { type EnvironmentInfo, widthOf } from './environment.ts'
import { layOutNetwork, type NetworkMemory } from '../../../engine/roles/network.ts'
import { option } from '../../define.ts'
import { passCosts, stepMs } from './step-ms.ts'

/** The options of `linearEpsilon`. */
export const exploration = {
  firstEpsilon: option.number({ default: 1, min: 0, max: 1, doc: 'probability ε of a random action at the start' }),
  lastEpsilon: option.number({ default: 0.05, min: 0, max: 1, doc: 'ε after explorationSteps' }),
  explorationSteps: option.integer({ default: 10_000, min: 1, doc: 'environment steps over which ε falls linearly' }),
  randomSteps: option.integer({ default: 0, min: 0, doc: 'environment steps at the start in which all actions are random' }),
} as const

/** The options of both rl-dqn and rl-gorila. */
export const dqnOptions = {
  double: option.boolean({ default: true, doc: 'choose the next action with θ and value it with θ⁻ (double Q-learning)' }),
  n: option.integer({ default: 3, min: 1, doc: 'length of the n-step returns' }),
  loss: option.choice(['huber', 'squared'], { default: 'squared', doc: 'loss of the error δ' }),
  environments: option.integer({ default: 1, min: 1, doc: 'environments that share one forward pass' }),
  batch: option.integer({ default: 64, min: 1, doc: 'transitions per update' }),
  capacity: option.integer({ default: 50_000, min: 1, doc: 'size of the replay buffer, in transitions' }),
  start: option.integer({ default: 1000, min: 1, doc: 'transitions to collect before the first update' }),
  trainEvery: option.integer({ default: 8, min: 1, doc: 'environment steps between two updates' }),
  copyEvery: option.integer({ default: 25, min: 1, doc: 'updates between two copies of θ to the target network θ⁻' }),
  gamma: option.number({ default: 0.99, min: 0, max: 1, doc: 'γ, discount factor' }),
  learningRate: option.number({ default: 2e-3, min: 0, doc: 'η, learning rate' }),
  ...exploration,
  stepMs,
  learnerRowMs: passCosts.learnerRowMs,
} as const

/** The defaults for images, which follow the DQN of MinAtar (Young, Tian 2019), with those of the system. Other environments get none. */
export function imageDefaults<Own extends object>(environment: EnvironmentInfo, own: Own): Partial<Own> {
  if (!seesImages(environment)) return {}
  // 25000 transitions of Atari take 1.3 GiB.
  const capacity = widthOf(environment) < 10_000 ? 100_000 : 25_000
  return { batch: 32, capacity, start: 5000, copyEvery: 250, learningRate: 5e-4, ...own }
}

/** The values of {@link dqnOptions} for images. The DQN of MinAtar makes four times as many updates. */
export const dqnOnImages = { trainEvery: 4, explorationSteps: 100_000, loss: 'huber' } as const

/** The memory of a network and of its target network. */
export type WithTarget = { readonly own: NetworkMemory; readonly target: NetworkMemory }

/** Allocates a network and its target network. */
export function layOutWithTarget(model: Model, optimizer: OptimizerSpec, allocate: Allocate): WithTarget {
  return { own: layOutNetwork(model, optimizer, allocate), target: layOutNetwork(model, undefined, allocate) }
}
