import { ConfigError } from '../../base/errors.ts'
import { dqn as dqnModel } from '../../nn/models/dqn.ts'
import { optim } from '../../nn/optim.ts'
import { linearEpsilon, ValueActor } from './parts/acting/value-actor.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { valueAgent } from './parts/agent-form.ts'
import { Exam } from './parts/exam.ts'
import { QLearner } from './parts/learning/q-learner.ts'
import { transitionFields } from './parts/replay/n-step.ts'
import { Table } from './parts/replay/table.ts'
import { learned } from '../../engine/roles/learned.ts'
import { Network } from '../../engine/roles/network.ts'
import { defineRoleSystem, option } from '../define.ts'
import { dqnOnImages, dqnOptions, imageDefaults, layOutWithTarget } from './parts/q-learning.ts'

const optimizer = optim.adam({ learningRate: 1e-3 })

/**
 * Use this system for discrete actions on one worker, if environment steps are expensive, because it learns from each step several times.
 *
 *   exam.goesOn             evaluate the policy, and decide when to stop
 *   actor.act               take trainEvery ε-greedy steps, and store their n-step transitions
 *   `updates` times:
 *     replay.sample         draw a batch, uniformly or by priority
 *     learner.gradient      ∇L of δ = R + Γ max Q(x′, ·; θ⁻) − Q(x, a; θ)
 *     network.update        θ ← Adam(θ, ∇L)
 *     replay.prioritise     store the new |δ|
 *     learner.copyToTarget  θ⁻ ← θ, every copyEvery updates
 *
 * You can combine `double`, `duelling`, `n`, `priority` and `categorical` freely. For the original DQN, set `double=false` and `n=1`.
 */
export const dqn = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-dqn',
  title: 'Deep Q-network (DQN)',
  module: import.meta.url,
  summary: 'One worker stores its experience in a replay buffer, and learns action values from it with a target network.',
  reference: {
    authors: 'Mnih, Kavukcuoglu, Silver et al.',
    title: 'Human-level control through deep reinforcement learning',
    venue: 'Nature 518',
    year: 2015,
    place: 'Algorithm 1',
    url: 'https://doi.org/10.1038/nature14236',
  },
  maxStaleness: 'up to the age of the replay buffer, which holds `capacity` transitions',
  evaluates: 'the network, by the mean return of new episodes with greedy actions',
  bytesPerStep: '0, because there is one worker',
  faultOutcome: 2,
  workloads: ['rl/cart-pole'],
  exampleWorkers: 1,
  deviations: [
    'The optimiser is Adam. The paper uses RMSProp.',
    'By default, the targets are double and use three steps (Hessel et al. 2018). The paper has plain targets of one step.',
    'The exponent of the importance weights is constant. Schaul et al. 2016 raise it to 1 during the run.',
    'A resumed run starts new episodes with an empty replay buffer, and its target network is a copy of the network.',
  ],
  tuning:
    'If the return falls after it has risen, lower `learningRate` or raise `copyEvery`. If rewards are rare, raise `explorationSteps` or `n`, or set `priority` to 0.6. The replay buffer may take 4 GiB; a pixel takes one bit if all are 0 or 1, and otherwise one byte.',
  options: {
    ...dqnOptions,
    duelling: option.boolean({ default: false, doc: 'give the default model separate heads for value and advantage' }),
    priority: option.number({ default: 0, min: 0, doc: 'α, exponent of the priorities; 0: uniform sampling' }),
    correction: option.number({ default: 0.4, min: 0, doc: 'β, exponent of the importance weights' }),
    categorical: option.boolean({ default: false, doc: 'learn distributions of returns instead of their means (C51)' }),
    atoms: option.integer({ default: 51, min: 2, doc: 'with categorical: number of values in a distribution' }),
    minReturn: option.number({ default: -100, doc: 'with categorical: lowest discounted return' }),
    maxReturn: option.number({ default: 100, doc: 'with categorical: highest discounted return' }),
    updates: option.integer({ default: 1, min: 1, doc: 'updates after every trainEvery steps' }),
    clip: option.number({ default: 0, min: 0, doc: 'maximum L2 norm of the gradient; 0: no limit' }),
  },
  learns: 'action-values',
  agent: {
    accepts: valueAgent.accepts,
    model: ({ observation, actions }, options, body = {}) =>
      dqnModel({ state: observation, actions, body, duelling: options.duelling, support: supportOf(options) }),
    outputs: (environment, { categorical, atoms }) =>
      categorical
        ? { count: environment.actions * (1 + atoms), meaning: `a value for each action, then ${atoms} logits each (nn.dqn with support)` }
        : valueAgent.outputs(environment),
    defaults: (environment) => imageDefaults(environment, { ...dqnOnImages, minReturn: -10, maxReturn: 10 }),
  },
  layOut: ({ input }, allocate) => layOutWithTarget(modelOf(input), optimizer, allocate),
  roleOf(_, { worldSize }) {
    if (worldSize === 1) return 'agent'
    throw new ConfigError(`rl-dqn: too many workers — expected 1, got ${worldSize} (for more, use rl-apex or rl-gorila)`, {
      unfitWorkers: worldSize,
    })
  },
  roles: {
    *agent(site) {
      const { options, memory, kernels, seed, rng, firstStep } = site
      const { batch, trainEvery, updates, copyEvery, correction, learningRate, clip } = options
      const environment = yield* environmentOf(site.input)
      const replay = new Table({ ...options, fields: transitionFields(environment) })
      const network = networkOf(site, memory.own)
      const target = new Network(network.model, memory.target, kernels, seed)
      const learner = yield* QLearner.open(site, network, target, environment, { ...options, support: supportOf(options) })
      const actor = yield* ValueActor.open(site, network, environment, { ...options, epsilon: linearEpsilon(options) }, rng(1, firstStep))
      const exam = yield* Exam.open(site, environment, network)
      const [random, limits] = [rng(2, firstStep), clip > 0 ? { gradClipNorm: clip } : {}]
      actor.steps = firstStep
      for (let due = firstStep + trainEvery; yield* exam.goesOn(actor.steps); due += trainEvery) {
        yield* actor.act(Math.min(due, site.maxSteps), replay, exam)
        for (let u = 0; u < updates && replay.canSample(batch); u++) {
          replay.sample(learner.sample, random, correction)
          yield* learner.gradient()
          network.update(optimizer, learningRate, limits)
          replay.prioritise(learner.sample.keys, learner.errors)
          if (network.updates % copyEvery === 0) learner.copyToTarget()
        }
      }
      return { state: learned(network) }
    },
  },
})

function supportOf(options: { categorical: boolean; atoms: number; minReturn: number; maxReturn: number }) {
  const { categorical, atoms, minReturn: low, maxReturn: high } = options
  if (!categorical) return undefined
  if (low < high) return { atoms, low, high }
  throw new ConfigError(`rl-dqn: minReturn — expected less than maxReturn ${high}, got ${low}`)
}
