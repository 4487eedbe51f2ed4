import { ConfigError } from '../../base/errors.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import type { Model } from '../../nn/model.ts'
import { optim } from '../../nn/optim.ts'
import { SoftActor } from './parts/acting/soft-actor.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { Exam } from './parts/exam.ts'
import { softPolicy, twinCritics } from './parts/learning/soft-graphs.ts'
import { SoftLearner } from './parts/learning/soft-learner.ts'
import { transitionFields } from './parts/replay/n-step.ts'
import { Table } from './parts/replay/table.ts'
import type { ReplayAgent } from './parts/replay-agent.ts'
import { layOutNetwork, Network, type NetworkMemory } from '../../engine/roles/network.ts'
import { defineRoleSystem, type OptionValues, option } from '../define.ts'
import { stepMs } from './parts/step-ms.ts'

const optimizer = optim.adam({ learningRate: 1e-3 })

/** The options of {@link sacAgent}. */
export const sacOptions = {
  environments: option.integer({ default: 1, min: 1, doc: 'environments that share one forward pass' }),
  n: option.integer({ default: 1, min: 1, doc: 'length of the n-step returns' }),
  batch: option.integer({ default: 128, min: 1, doc: 'transitions per update' }),
  capacity: option.integer({ default: 100_000, min: 1, doc: 'size of the replay buffer, in transitions' }),
  start: option.integer({ default: 500, min: 1, doc: 'transitions to collect before the first update' }),
  gamma: option.number({ default: 0.99, min: 0, max: 1, doc: 'γ, discount factor' }),
  learningRate: option.number({ default: 2e-3, min: 0, doc: 'η, learning rate of the policy' }),
  criticLearningRate: option.number({ default: 2e-3, min: 0, doc: 'learning rate of the critics and of log α' }),
  tau: option.number({ default: 0.02, min: 0, max: 1, doc: 'τ, how far the target critics move towards the critics in each update' }),
  temperature: option.number({ default: 1, min: 1e-9, doc: 'α, weight of the entropy at the start' }),
  learnTemperature: option.boolean({ default: true, doc: 'adjust α until the policy has the target entropy' }),
  entropy: option.number({ default: -1, doc: 'target entropy per value of an action, for actions from −1 to 1' }),
  policyEvery: option.integer({ default: 1, min: 1, doc: 'after this many updates of the critics, the policy gets as many on one batch' }),
  units: option.integer({ default: 64, min: 1, doc: 'units in each of the two hidden layers of the critics and of the default policy' }),
  logStd: option.choice(['clip', 'tanh'], { default: 'clip', doc: 'how the default policy limits log σ (see nn.squashedGaussian)' }),
  stepMs,
} as const

interface SacMemory {
  readonly own: NetworkMemory
  readonly criticModel: Model
  readonly critics: NetworkMemory
  readonly targets: F32
}

/** Soft actor-critic, which `rl-acme` can also run with many actors. */
export const sacAgent: ReplayAgent<SacMemory, OptionValues<typeof sacOptions>> = {
  form: {
    accepts: ['continuous'],
    model: ({ observation, bounds = { low: [], high: [] } }, { units, logStd }, body) =>
      softPolicy(observation, { hidden: [units, units], ...body }, { ...bounds, logStd }),
    outputs: ({ actions }) => ({ count: 3 * actions, meaning: 'the action, μ and log σ (end the model with nn.squashedGaussian)' }),
    evaluateEvery: 1000,
  },
  layOut(model, { units, temperature }, allocate) {
    const criticModel = twinCritics(model, units, temperature)
    const critics = layOutNetwork(criticModel, optimizer, allocate)
    const targets = allocate('float32', critics.layout.wholeLength, 'target critics')
    return { own: layOutNetwork(model, optimizer, allocate), criticModel, critics, targets }
  },
  actor: (site, policy, environment, random) => SoftActor.open(site, policy, environment, site.options, random),
  *learner(site, policy, environment, random) {
    const { memory, kernels, seed, options } = site
    const { batch, learningRate, criticLearningRate, tau, policyEvery } = options
    const critics = new Network(memory.criticModel, memory.critics, kernels, seed + 1)
    const entropy = options.learnTemperature ? options.entropy * environment.actions : undefined
    const learner = yield* SoftLearner.open(site, { policy, critics, targets: memory.targets }, environment, { batch, entropy })
    learner.restore(site.resumed)
    return {
      *learn(replay) {
        replay.sample(learner.sample, random)
        yield* learner.criticGradient(random)
        critics.update(optimizer, criticLearningRate)
        for (let u = 0; u < policyEvery && critics.updates % policyEvery === 0; u++) {
          yield* learner.policyGradient(random)
          policy.update(optimizer, learningRate)
        }
        learner.moveTargets(tau)
      },
      state: () => learner.state(),
    }
  },
}

/**
 * Use this system for continuous actions on one worker, if environment steps are expensive, because it learns from each step many times.
 *
 *   exam.goesOn               evaluate the policy, and decide when to stop
 *   actor.act                 take trainEvery steps with a = tanh(μ + σ ε), and store their transitions
 *   `updates` times:
 *     replay.sample           draw a batch
 *     learner.criticGradient  fit Q₁ and Q₂ to R + Γ (min Q⁻(x′, a′) − α log π(a′|x′)), and α to the target entropy
 *     learner.policyGradient  raise min Q(x, a) − α log π(a|x)
 *     learner.moveTargets     Q⁻ ← (1 − τ) Q⁻ + τ Q
 */
export const sac = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-sac',
  title: 'Soft actor-critic (SAC)',
  module: import.meta.url,
  summary: 'One worker learns two critics from a replay buffer, and a policy that maximises their value plus its own entropy.',
  reference: {
    authors: 'Haarnoja, Zhou, Hartikainen et al.',
    title: 'Soft actor-critic algorithms and applications',
    venue: 'arXiv 1812.05905',
    year: 2018,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1812.05905',
  },
  maxStaleness: 'up to the age of the replay buffer, which holds `capacity` transitions',
  evaluates: 'the policy, by the mean return of new episodes with the action tanh(μ)',
  bytesPerStep: '0, because there is one worker',
  faultOutcome: 2,
  workloads: ['rl/pendulum'],
  exampleWorkers: 1,
  deviations: [
    'The defaults suit small tasks. The paper has 256 units, batches of 256, learning rates of 0.0003, τ = 0.005 and a buffer of 1000000.',
    'The gradient of log α uses the actions for the next states of a batch, so that it is part of the update of the critics.',
    'A resumed run starts new episodes with an empty replay buffer.',
  ],
  tuning:
    'For harder tasks, use the settings of the paper. Stable-Baselines3 uses them with `start=100`. CleanRL uses them with `start=5000`, `criticLearningRate=0.001`, `policyEvery=2` and `logStd=tanh`. If rewards are rare, raise `entropy` or `n`.',
  options: {
    ...sacOptions,
    trainEvery: option.integer({ default: 1, min: 1, doc: 'environment steps between two rounds of updates' }),
    updates: option.integer({ default: 1, min: 1, doc: 'updates per round' }),
  },
  learns: 'soft-policy',
  agent: sacAgent.form,
  layOut: ({ options, input }, allocate) => sacAgent.layOut(modelOf(input), options, allocate),
  roleOf(_, { worldSize }) {
    if (worldSize === 1) return 'agent'
    throw new ConfigError(`rl-sac: too many workers — expected 1, got ${worldSize} (for more, use rl-acme)`, { unfitWorkers: worldSize })
  },
  roles: {
    *agent(site) {
      const { options, memory, rng, firstStep } = site
      const { batch, capacity, start, trainEvery, updates } = options
      const environment = yield* environmentOf(site.input)
      const replay = new Table({ fields: transitionFields(environment), capacity, start })
      const policy = networkOf(site, memory.own)
      const actor = yield* sacAgent.actor(site, policy, environment, rng(1, firstStep))
      const learner = yield* sacAgent.learner(site, policy, environment, rng(2, firstStep))
      const exam = yield* Exam.open(site, environment, policy, learner.state)
      actor.steps = firstStep
      for (let due = firstStep + trainEvery; yield* exam.goesOn(actor.steps); due += trainEvery) {
        yield* actor.act(Math.min(due, site.maxSteps), replay, exam)
        for (let u = 0; u < updates && replay.canSample(batch); u++) yield* learner.learn(replay)
      }
      return { state: learner.state() }
    },
  },
})
