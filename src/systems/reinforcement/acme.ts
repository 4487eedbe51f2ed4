import { ConfigError } from '../../base/errors.ts'
import { optim } from '../../nn/optim.ts'
import { ActorLines, LearnerLine } from './parts/acting/exchange.ts'
import { linearEpsilon, ValueActor } from './parts/acting/value-actor.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { acceptsEnvironment, valueAgent } from './parts/agent-form.ts'
import type { EnvironmentInfo } from './parts/environment.ts'
import { Exam } from './parts/exam.ts'
import { QLearner } from './parts/learning/q-learner.ts'
import { transitionFields } from './parts/replay/n-step.ts'
import { RowMessage } from './parts/replay/rows.ts'
import { Table } from './parts/replay/table.ts'
import type { AgentMemory, ReplayAgent } from './parts/replay-agent.ts'
import { learned } from '../../engine/roles/learned.ts'
import { Network } from '../../engine/roles/network.ts'
import { defineRoleSystem, type OptionValues, option } from '../define.ts'
import { dqn } from './dqn.ts'
import { exploration, imageDefaults, layOutWithTarget, type WithTarget } from './parts/q-learning.ts'
import { sacAgent, sacOptions } from './sac.ts'

const optimizer = optim.adam({ learningRate: 1e-3 })

const { n, batch, capacity, start, learningRate, priority, correction, copyEvery, loss } = dqn.options
const dqnOptions = { n, batch, capacity, start, learningRate, priority, correction, copyEvery, loss, ...exploration }

const acmeOptions = {
  agent: option.choice(['dqn', 'sac'], {
    default: 'dqn',
    doc: 'dqn for discrete actions; sac for continuous ones, where it is the default',
  }),
  samplesPerInsert: option.number({ default: 8, min: 0.001, doc: 'mean number of times that each transition is sampled' }),
  tolerance: option.number({ default: 0.1, min: 0, doc: 'how far actors or the learner may be ahead, as a fraction of start' }),
  refreshEvery: option.integer({ default: 16, min: 1, doc: 'environment steps that an actor takes with the same parameters' }),
  ...sacOptions,
  ...dqnOptions,
} as const

type Options = OptionValues<typeof acmeOptions>

/** Double Q-learning with ε-greedy actors, as in `rl-dqn`. */
const dqnAgent: ReplayAgent<WithTarget, Options> = {
  form: valueAgent,
  layOut: (model, _, allocate) => layOutWithTarget(model, optimizer, allocate),
  actor(site, policy, environment, random) {
    // ε follows the steps of all actors together. The replacement of an actor estimates them from the updates so far.
    const { options, worldSize, life, firstStep } = site
    const before = life === 0 ? firstStep : (policy.updates * options.batch) / options.samplesPerInsert
    const [schedule, actors] = [linearEpsilon(options), Math.max(1, worldSize - 1)]
    const epsilon = (steps: number): number => schedule(before + actors * steps)
    return ValueActor.open(site, policy, environment, { ...options, epsilon }, random)
  },
  *learner(site, policy, environment, random) {
    const { options, memory, kernels, seed } = site
    const target = new Network(policy.model, memory.target, kernels, seed)
    const learner = yield* QLearner.open(site, policy, target, environment, { ...options, double: true })
    return {
      *learn(replay) {
        replay.sample(learner.sample, random, options.correction)
        yield* learner.gradient()
        policy.update(optimizer, options.learningRate)
        replay.prioritise(learner.sample.keys, learner.errors)
        if (policy.updates % options.copyEvery === 0) learner.copyToTarget()
      },
      state: () => learned(policy),
    }
  },
}

/** The type cannot express that each agent gets the memory from its `layOut`. */
const agents = { dqn: dqnAgent, sac: sacAgent } as unknown as Readonly<Record<Options['agent'], ReplayAgent<AgentMemory, Options>>>

/**
 * Use this system to develop an agent on one worker and then run it unchanged with many actors, if environments are slow.
 *
 *   one worker   actor.act              take `refreshEvery` steps, and store their transitions
 *                learner.learn          update the policy as long as the rate limiter allows a sample
 *   actor i      actor.act, line.tell   take `refreshEvery` steps, send their transitions, and receive the newest θ
 *   learner      replay.insertMessage   store transitions and reply with θ, as long as the rate limiter allows an insertion
 *                learner.learn          otherwise update the policy
 *
 * The rate limiter keeps the updates per environment step constant, so more actors change the time of a run but hardly its result.
 * The options of the agents have the meanings and defaults that they have in `rl-dqn` and `rl-sac`.
 */
export const acme = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-acme',
  title: 'One agent on one or many workers (Acme)',
  module: import.meta.url,
  summary: 'The same actor, table and learner run in one loop or on many workers, coupled only by a rate limiter.',
  reference: {
    authors: 'Hoffman, Shahriari, Aslanides et al.',
    title: 'Acme: a research framework for distributed reinforcement learning',
    venue: 'arXiv 2006.00979',
    year: 2020,
    url: 'https://arxiv.org/abs/2006.00979',
  },
  repeats: 'not with several workers, because the learner does not wait for each message',
  maxStaleness: 'up to the age of the replay buffer, which holds `capacity` transitions',
  evaluates: 'the policy of the learner, by the mean return of new episodes without exploration',
  bytesPerStep:
    'an actor sends 4(2w + a + 3) per transition, where a state has w numbers and an action has a; each message adds 8, and its reply has n + 8',
  faultOutcome: 3,
  workloads: ['rl/cart-pole', 'rl/pendulum'],
  deviations: [
    'The learner stores the replay buffer and evaluates. Acme has separate processes for these.',
    'There are two agents, DQN and SAC. Acme has many more.',
    'A resumed run starts new episodes with an empty replay buffer. The target network of DQN is then a copy of the network.',
  ],
  tuning:
    'Add actors until the run no longer gets faster; the learner is then the limit. Lower `samplesPerInsert` to trade environment steps for time. If the policy lag is large, lower `refreshEvery`.',
  options: acmeOptions,
  learns: 'replay-agent',
  agent: {
    accepts: ['discrete', 'continuous'],
    worksAlone: true,
    evaluateEvery: 4000,
    model: (environment, options, body) => formOf(environment, options).model(environment, options, body),
    outputs: (environment, options) => formOf(environment, options).outputs(environment, options),
    defaults: (environment) =>
      environment.bounds === undefined ? imageDefaults(environment, { explorationSteps: 100_000, loss: 'huber' as const }) : sacDefaults,
  },
  layOut: ({ options, input }, allocate) => agents[options.agent].layOut(modelOf(input), options, allocate),
  roleOf: (rank) => (rank === 0 ? 'learner' : 'actor'),
  replaces: ['actor'],
  roles: {
    *learner(site) {
      const { options, rng, firstStep, maxSteps, worldSize } = site
      const { batch, refreshEvery } = options
      const [agent, environment, policy] = [agents[options.agent], yield* environmentOf(site.input), networkOf(site, site.memory.own)]
      const replay = new Table({ ...options, fields: transitionFields(environment), limit: rateLimit(options) })
      const learner = yield* agent.learner(site, policy, environment, rng(2, firstStep))
      const exam = yield* Exam.open(site, environment, policy, learner.state)
      if (worldSize === 1) {
        const actor = yield* agent.actor(site, policy, environment, rng(1, firstStep))
        while (yield* exam.goesOn(firstStep + actor.steps)) {
          yield* actor.act(Math.min(actor.steps + refreshEvery, maxSteps - firstStep), replay, exam)
          while (replay.canSample(batch)) yield* learner.learn(replay)
        }
        return { state: learner.state() }
      }
      const actors = new ActorLines(site, policy)
      while (yield* exam.goesOn(firstStep + replay.inserted)) {
        const message = replay.canInsert() ? yield* replay.canSample(batch) ? actors.poll() : actors.receive() : undefined
        if (message === undefined) yield* learner.learn(replay)
        else {
          replay.insertMessage(message.bytes)
          exam.noteLag(policy.updates - message.version)
          yield* actors.answer(message)
        }
      }
      yield* actors.dismiss()
      return { state: learner.state() }
    },

    *actor(site) {
      const { options, rng, firstStep } = site
      const [environment, policy] = [yield* environmentOf(site.input), networkOf(site, site.memory.own)]
      const line = yield* LearnerLine.open(site, policy)
      const actor = yield* agents[options.agent].actor(site, policy, environment, rng(1, firstStep))
      const message = new RowMessage(transitionFields(environment))
      do yield* actor.act(actor.steps + options.refreshEvery, message)
      while (yield* line.tell(message.take()))
    },
  },
})

/** SAC takes one batch per environment step. */
const sacDefaults: Partial<Options> = {
  ...Object.fromEntries(Object.entries(sacOptions).map(([name, spec]) => [name, spec.default])),
  agent: 'sac',
  samplesPerInsert: sacOptions.batch.default,
}

/** The tolerance is at least one batch and one insertion, because actors and learner could otherwise wait for each other. */
function rateLimit({ samplesPerInsert, tolerance, start, batch }: Options) {
  return { samplesPerInsert, errorBuffer: Math.max(tolerance * start * samplesPerInsert, batch + samplesPerInsert) }
}

function formOf(environment: EnvironmentInfo, { agent }: Options) {
  const { form } = agents[agent]
  if (acceptsEnvironment(form, environment)) return form
  throw new ConfigError(
    `rl-acme: the agent ${agent} does not fit ${environment.id} — expected ${form.accepts[0]} actions (leave out the option agent)`,
  )
}
