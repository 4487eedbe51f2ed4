import type { Rng } from '../../base/rng.ts'
import { recurrentDqn } from '../../nn/models/recurrent-dqn.ts'
import { optim } from '../../nn/optim.ts'
import { EpsilonGreedy } from './parts/acting/epsilon-greedy.ts'
import { hostOf } from './parts/acting/exchange.ts'
import { memoryWidthOf } from './parts/acting/greedy-play.ts'
import { type Inference, PolicyServer, type PolicyServerOptions } from './parts/acting/policy-server.ts'
import { ServedActor } from './parts/acting/served-actor.ts'
import { StochasticPolicy } from './parts/acting/stochastic-policy.ts'
import { fillQueue, UnrollQueue } from './parts/acting/unroll-queue.ts'
import { ladderEpsilon } from './parts/acting/value-actor.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { policyAgent, seesImages, valueAgent } from './parts/agent-form.ts'
import { type EnvironmentInfo, widthOf } from './parts/environment.ts'
import { Exam } from './parts/exam.ts'
import { ActorCritic } from './parts/learning/actor-critic.ts'
import { RecurrentQ } from './parts/learning/recurrent-q.ts'
import { vTrace } from './parts/learning/returns.ts'
import { Sequences } from './parts/replay/sequences.ts'
import { Table } from './parts/replay/table.ts'
import { Unrolls } from './parts/replay/unrolls.ts'
import { learned } from '../../engine/roles/learned.ts'
import { Network } from '../../engine/roles/network.ts'
import type { Site, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, type OptionValues, option } from '../define.ts'
import { actorCriticOptions, rmsprop } from './parts/actor-critic-agent.ts'
import { layOutWithTarget } from './parts/q-learning.ts'
import { passCosts, stepMs } from './parts/step-ms.ts'

/** The optimiser of each learner. */
const optimizers = {
  'v-trace': rmsprop,
  r2d2: optim.adam({ learningRate: 1e-3 }),
} as const

/** The options of {@link learnByVTrace} and of its actors. */
export const vTraceOptions = {
  environments: option.integer({ default: 8, min: 1, doc: 'E, environments per actor' }),
  unroll: option.integer({ default: 32, min: 1, doc: 'T, steps per unroll' }),
  batch: option.integer({ default: 1, min: 1, doc: 'B, unrolls per update with V-trace' }),
  ...actorCriticOptions,
  entropyCost: { ...actorCriticOptions.entropyCost, doc: 'β, entropy bonus of V-trace; higher values keep the policy exploring' },
  valueCost: { ...actorCriticOptions.valueCost, doc: 'c_v, weight of the critic in the loss of V-trace' },
  stepMs,
  ...passCosts,
} as const

/** The options of V-trace that differ for images. */
export function vTraceDefaults(environment: EnvironmentInfo): { readonly unroll?: number; readonly learningRate?: number } {
  return seesImages(environment) ? { unroll: 16, learningRate: 2e-3 } : {}
}

const seedOptions = {
  learner: option.choice(['v-trace', 'r2d2'], {
    default: 'v-trace',
    doc: 'r2d2: recurrent Q-learning from a replay buffer, for tasks that need memory; it has its own defaults for unroll, clip and learningRate',
  }),
  servers: option.integer({ default: 0, min: 0, doc: 'workers that choose actions during updates; 0: the learner chooses' }),
  ...vTraceOptions,
  memory: option.integer({ default: 32, min: 0, doc: 'r2d2: recurrent units of the default model; 0: a feed-forward network' }),
  burnIn: option.integer({ default: 4, min: 0, doc: 'r2d2: steps before an unroll that only refresh its stored memory' }),
  n: option.integer({ default: 5, min: 1, doc: 'r2d2: length of the n-step returns' }),
  sequences: option.integer({ default: 32, min: 1, doc: 'r2d2: sequences per update; a sequence is the unroll of one environment' }),
  capacity: option.integer({ default: 4000, min: 1, doc: 'r2d2: size of the replay buffer, in sequences' }),
  start: option.integer({ default: 100, min: 1, doc: 'r2d2: sequences to collect before the first update' }),
  samplesPerInsert: option.number({ default: 4, min: 0, doc: 'r2d2: mean number of times that each sequence is sampled' }),
  priority: option.number({ default: 0.9, min: 0, doc: 'r2d2: α, exponent of the priorities; 0: uniform sampling' }),
  correction: option.number({ default: 0.6, min: 0, doc: 'r2d2: exponent of the importance weights' }),
  copyEvery: option.integer({ default: 25, min: 1, doc: 'r2d2: updates between two copies of θ to the target network θ⁻' }),
} as const

/**
 * Use this system if the network is too slow on the actors, or if the task needs memory (`learner: 'r2d2'`).
 *
 *   actor     actor.step         send observations, receive actions, and step E environments; it has no network
 *   learner   exam.goesOn        evaluate the policy, and decide when to stop
 *             server.unroll      choose the actions of all waiting actors in one pass, until an unroll is complete
 *    v-trace  learner.judge      compute the values and importance ratios of B unrolls
 *             vTrace             compute the corrected targets and advantages
 *             learner.learn      θ ← θ − η ∇L
 *    r2d2     batch.insert       store the sequences with the memory that they began with
 *             batch.draw         draw sequences by priority
 *             learner.learn      burn-in, then n-step double Q-learning through time
 *             replay.prioritise  store 0.9 max |δ| + 0.1 mean |δ|
 *   server    fillQueue          choose the actions of its actors, send their unrolls ahead, and receive θ
 *
 * With `servers`, inference, prefetching and training overlap, and `server.unroll` only takes the next unroll from the queue.
 */
export const seedRl = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-seed',
  title: 'Central inference (SEED RL)',
  module: import.meta.url,
  summary: 'Actors only step their environments, and the learner chooses all their actions in batches.',
  reference: {
    authors: 'Espeholt, Marinier, Stanczyk, Wang, Michalski',
    title: 'SEED RL: scalable and efficient deep-RL with accelerated central inference',
    venue: 'ICLR',
    year: 2020,
    url: 'https://arxiv.org/abs/1910.06591',
  },
  repeats: 'not with several actors, because their requests arrive in any order',
  maxStaleness:
    'none when an action is chosen; about actors / batch updates when an unroll is learned, or the age of the replay buffer; `servers` about double it',
  evaluates: 'the network of the learner, by the mean return of new episodes with greedy actions',
  bytesPerStep:
    'an actor sends 4E(w+3) + 8 and receives 4E + 8 for every E environment steps, where a state has w numbers; a server also sends each unroll, and receives at most n + 8 for it',
  faultOutcome: 3,
  workloads: ['rl/cart-pole', 'rl/memory-chain'],
  deviations: [
    'By default, one worker alternates between inference and learning, so the actors wait during an update. For the paper, set servers=1.',
    'A server has its own copy of θ, and the learner samples the replay buffer itself. In the paper, threads of one machine do these jobs.',
    'An inference batch has all requests that have arrived. The paper waits for a fixed number.',
    'Only `r2d2` accepts a recurrent model. The default model has a GRU, and does not see the last action and reward.',
    'A new sequence gets the highest priority so far. The paper computes its priority while acting.',
    'A resumed run starts with an empty replay buffer and without the unfinished unrolls, and its target network is a copy of θ.',
  ],
  tuning:
    'Every step costs two messages, so raise `environments` until the learner no longer waits. If both steps and updates are slow, and a core is free, set servers=1. With `r2d2`, make `unroll` at least as long as the agent must remember.',
  options: seedOptions,
  learns: 'policy',
  agent: {
    accepts: ['discrete'],
    model(environment, options, body) {
      const { learner, memory } = options
      if (learner === 'r2d2' && memory > 0) return recurrentDqn(environment.observation, environment.actions, memory, body)
      return (learner === 'r2d2' ? valueAgent : policyAgent).model(environment, options, body)
    },
    outputs: (environment, { learner }) => (learner === 'r2d2' ? valueAgent : policyAgent).outputs(environment),
    needs: ({ servers }) => ({ learner: 1, server: servers, actor: Math.max(1, servers) }),
    takesMemory: ({ learner }) => learner === 'r2d2',
    defaults(environment, { learner }) {
      if (learner !== 'r2d2') return vTraceDefaults(environment)
      return { unroll: 12, clip: 10, learningRate: 3e-3, ...(seesImages(environment) && { memory: 128, learningRate: 1e-3 }) }
    },
  },
  layOut: ({ options, input }, allocate) => layOutWithTarget(modelOf(input), optimizers[options.learner], allocate),
  roleOf: (rank, { options }) => (rank === 0 ? 'learner' : rank <= options.servers ? 'server' : 'actor'),
  replaces: ['actor'],
  roles: {
    *learner(site) {
      const { options, memory, kernels, seed } = site
      const network = networkOf(site, memory.own)
      if (options.learner === 'v-trace') yield* learnByVTrace(site, network)
      else yield* learnByReplay(site, network, new Network(network.model, memory.target, kernels, seed))
      return { state: learned(network) }
    },

    *server(site) {
      const { options, memory, rng, firstStep } = site
      const environment = yield* environmentOf(site.input)
      const serving = (options.learner === 'v-trace' ? servingByPolicy : servingByValues)(site, environment, rng(1, firstStep))
      yield* fillQueue(site, environment, networkOf(site, memory.own), serving, options.batch)
    },

    *actor(site) {
      const to = hostOf(site, site.options.servers > 0 ? 'server' : 'learner')
      const actor = yield* ServedActor.open(site, yield* environmentOf(site.input), site.options, site.rng(1, site.firstStep), { to })
      while ((yield* actor.step()) !== undefined);
    },
  },
})

type VTraceSite = Site<unknown, OptionValues<typeof vTraceOptions>>
type SeedSite = Site<unknown, OptionValues<typeof seedOptions>>

/** The class that gives the learner its unrolls. */
const sourceOf = ({ ranksOf }: Site) => (ranksOf('server').length > 0 ? UnrollQueue : PolicyServer)

/** Draws the actions from the policy. */
function servingByPolicy(
  { options: { environments, unroll } }: VTraceSite,
  environment: EnvironmentInfo,
  random: Rng,
): PolicyServerOptions {
  const policy = new StochasticPolicy(environment, random)
  return { environments, unroll, behaviourOf: () => policy }
}

/** Takes the best actions, with a different ε in each environment. */
function servingByValues({ options, ranksOf }: SeedSite, { actions }: EnvironmentInfo, random: Rng): PolicyServerOptions {
  const { environments, unroll, burnIn: overlap } = options
  const all = ranksOf('actor').length * environments
  const epsilons = Array.from({ length: all }, (_, e) => ladderEpsilon(e, all))
  return { environments, unroll, overlap, behaviourOf: (actor) => new EpsilonGreedy(actions, epsilons.slice(actor * environments), random) }
}

/** Serves the actors, and learns from each of their unrolls once. @param inference - Default: the learner computes the whole network */
export function* learnByVTrace(site: VTraceSite, network: Network, inference?: Inference): Task {
  const { options, kernels, rng } = site
  const { environments, unroll: steps, batch: count, gamma, learningRate, clip } = options
  const environment = yield* environmentOf(site.input)
  const unrolls = new Unrolls({ count, steps, environments, width: widthOf(environment) })
  const learner = yield* ActorCritic.open(site, kernels, network, unrolls, options)
  const exam = yield* Exam.open(site, environment, network)
  const serving = { ...servingByPolicy(site, environment, rng(1, site.firstStep)), inference }
  const server = new (sourceOf(site))(site, environment, network, exam, serving)
  for (let taken = site.firstStep; yield* exam.goesOn(taken); taken += unrolls.taken) {
    for (let b = 0; b < count; b++) unrolls.set(b, (yield* server.unroll()).unroll.toBytes())
    yield* learner.judge()
    vTrace(unrolls, learner.values, learner.ratios, gamma, learner.targets)
    yield* learner.learn(optimizers['v-trace'], learningRate, clip)
  }
  yield* server.dismiss()
}

/** Serves the actors, and learns from a replay buffer of sequences. */
function* learnByReplay(site: SeedSite, network: Network, target: Network): Task {
  const { options, rng } = site
  const { unroll, burnIn, sequences: count, samplesPerInsert, correction, copyEvery, learningRate, clip } = options
  const environment = yield* environmentOf(site.input)
  const { actions } = environment
  const batch = new Sequences({ count, steps: burnIn + unroll, width: widthOf(environment), memoryWidth: memoryWidthOf(network.model) })
  const replay = new Table({ ...options, fields: batch.fields })
  const learner = yield* RecurrentQ.open(site, network, target, batch, { ...options, actions })
  const exam = yield* Exam.open(site, environment, network)
  const random = rng(1, site.firstStep)
  const server = new (sourceOf(site))(site, environment, network, exam, servingByValues(site, environment, random))
  learner.copyToTarget()
  for (let taken = site.firstStep; yield* exam.goesOn(taken);) {
    const recording = yield* server.unroll()
    batch.insert(replay, recording.unroll, recording.memory)
    taken += recording.taken
    while (replay.sampled + count <= (replay.inserted - options.start) * samplesPerInsert) {
      batch.draw(replay, random, correction)
      yield* learner.learn(optimizers.r2d2, learningRate, clip)
      replay.prioritise(batch.sample.keys, learner.priorities)
      if (network.updates % copyEvery === 0) learner.copyToTarget()
    }
  }
  yield* server.dismiss()
}
