import { optim } from '../../nn/optim.ts'
import { linearEpsilon, ValueActor } from './parts/acting/value-actor.ts'
import { environmentOf, modelOf, networkOf } from './parts/agent.ts'
import { valueAgent } from './parts/agent-form.ts'
import { Exam } from './parts/exam.ts'
import { Shard, ShardLines } from './parts/learning/parameter-shards.ts'
import { QLearner } from './parts/learning/q-learner.ts'
import { transitionFields } from './parts/replay/n-step.ts'
import { Table } from './parts/replay/table.ts'
import { learned } from '../../engine/roles/learned.ts'
import { Network } from '../../engine/roles/network.ts'
import type { State } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { dqnOnImages, dqnOptions, imageDefaults, layOutWithTarget } from './parts/q-learning.ts'

const optimizers = { adam: optim.adam({ learningRate: 1e-3 }), adagrad: optim.adagrad() }

/**
 * Use this system to run DQN on many workers that each act, store and compute gradients, around a parameter server.
 *
 *   bundle   actor.act              take trainEvery ε-greedy steps, into its own replay buffer
 *            replay.sample          draw a batch
 *            learner.gradient       ∇L of Q-learning, with its own target network θ⁻
 *            errors.isOutlier       withhold the gradient if its error is unusually large
 *            servers.exchange       send ∇L to the shards, and receive θ
 *            learner.copyToTarget   θ⁻ ← θ, every copyEvery updates of the server
 *   server   shard.receive          wait for any bundle
 *            shard.apply            update its part of θ, unless the gradient is too stale
 *            shard.answer           reply with that part
 *
 * The first server also calls `shard.gather` and `exam.goesOn`, which evaluates the policy and decides when to stop. The learned array
 * `dropped:` counts the stale gradients at the first server, and the outliers.
 */
export const gorila = defineRoleSystem({
  id: 'rl-gorila',
  title: 'General reinforcement learning architecture (GORILA)',
  family: 'reinforcement',
  module: import.meta.url,
  summary: 'Bundles of an actor, a replay buffer and a learner send gradients to a sharded parameter server.',
  reference: {
    authors: 'Nair, Srinivasan, Blackwell et al.',
    title: 'Massively parallel methods for deep reinforcement learning',
    venue: 'ICML Deep Learning Workshop',
    year: 2015,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1507.04296',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'statistical',
  repeats: 'not with several bundles, because their gradients arrive in any order',
  maxStaleness: '`maxStaleness` updates; about the number of bundles minus 1 if they are equally fast',
  evaluates: 'the parameters of the servers, by the mean return of new episodes with greedy actions',
  bytesPerStep: 'a bundle sends n + 24K and receives n + 8K for every `trainEvery` environment steps, with K servers',
  faultOutcome: 3,
  workloads: ['rl/cart-pole'],
  deviations: [
    'Each bundle has its own replay buffer, as in the experiments of the paper. For one global buffer, use rl-apex.',
    'The defaults are those of rl-dqn: Adam, and double targets of three steps. For the paper, set optimizer=adagrad, double=false and n=1.',
    'ε falls with the steps of each bundle. In the paper, it falls with the updates of the server.',
    'The paper gives no limits for stale gradients and outliers, so `maxStaleness` and `outlier` are our choices.',
    'A resumed run, and a bundle that replaces a lost one, start with an empty replay buffer and a new target network. A replacement also explores again. All workers restart if the server is lost.',
  ],
  tuning:
    'Add servers if the report shows that the bundles wait. With many bundles, lower `learningRate` and raise `copyEvery`, because the gradients are staler and the updates more frequent.',
  options: {
    servers: option.integer({ default: 1, min: 1, doc: 'K, workers that each hold a shard of the parameters; the others are bundles' }),
    maxStaleness: option.integer({ default: 20, min: 0, doc: 'a server drops a gradient that is older than this many updates' }),
    outlier: option.number({
      default: 3,
      min: 0,
      doc: 'a bundle drops a gradient whose error is this many standard deviations above the mean; 0: never',
    }),
    optimizer: option.choice(['adam', 'adagrad'], { default: 'adam', doc: 'optimiser of the servers' }),
    ...dqnOptions,
  },
  learns: 'action-values',
  agent: { ...valueAgent, defaults: (environment) => imageDefaults(environment, dqnOnImages) },
  metric: { name: 'return', better: 'higher' },
  outboxBytes: 2 ** 21,
  layOut: ({ options, input }, allocate) => layOutWithTarget(modelOf(input), optimizers[options.optimizer], allocate),
  roleOf: (rank, { options }) => (rank < options.servers ? 'server' : 'bundle'),
  replaces: ['bundle'],
  rows: 'none',
  roles: {
    *server(site) {
      const { rank, options, memory, resumed } = site
      const network = networkOf(site, memory.own)
      const shard = yield* Shard.open(site, network, options.servers, site.ranksOf('bundle'))
      const dropped = Int32Array.from(resumed?.['dropped:']?.values ?? [0, 0])
      const state = (): State => ({ ...learned(network), 'dropped:': { shape: [2], values: dropped } })
      const exam = rank === 0 ? yield* Exam.open(site, yield* environmentOf(site.input), network, state) : undefined
      for (let steps = site.firstStep; ; ) {
        if (exam?.isDue(steps)) {
          yield* shard.gather()
          if (!(yield* exam.goesOn(steps))) break
        }
        const push = yield* shard.receive()
        if (push === undefined) break
        if (push.staleness !== undefined) {
          if (push.staleness > options.maxStaleness) dropped[0]++
          else shard.apply(push, optimizers[options.optimizer], options.learningRate)
          exam?.noteLag(push.staleness)
        }
        yield* shard.answer(push)
        steps += push.steps
        dropped[1] += push.withheld
        exam?.noteEpisodes(push.returns, push.episodes)
      }
      yield* shard.dismiss()
      return { state: state() }
    },

    *bundle(site) {
      const { options, memory, kernels, seed, rng, firstStep } = site
      const { batch, trainEvery, copyEvery } = options
      const environment = yield* environmentOf(site.input)
      const replay = new Table({ ...options, fields: transitionFields(environment) })
      const network = networkOf(site, memory.own)
      const target = new Network(network.model, memory.target, kernels, seed)
      const servers = yield* ShardLines.open(site, network, options.servers)
      const learner = yield* QLearner.open(site, network, target, environment, options)
      const actor = yield* ValueActor.open(site, network, environment, { ...options, epsilon: linearEpsilon(options) }, rng(1, firstStep))
      const [random, errors] = [rng(2, firstStep), new RunningErrors(options.outlier)]
      actor.steps = Math.floor(firstStep / site.ranksOf('bundle').length)
      for (let due = actor.steps + trainEvery; ; due += trainEvery) {
        const [before, version] = [actor.steps, network.updates]
        yield* actor.act(due, replay, servers)
        servers.activity.steps = actor.steps - before
        let pushes = replay.canSample(batch)
        if (pushes) {
          replay.sample(learner.sample, random)
          pushes = !errors.isOutlier(yield* learner.gradient())
          if (!pushes) servers.activity.withheld++
        }
        if (!(yield* servers.exchange(pushes))) return
        if (Math.floor(network.updates / copyEvery) > Math.floor(version / copyEvery)) learner.copyToTarget()
      }
    },
  },
})

/** The running mean and variance of about the last 100 errors of a learner. */
class RunningErrors {
  readonly #deviations: number
  #count = 0
  #mean = 0
  #variance = 0

  constructor(deviations: number) {
    this.#deviations = deviations
  }

  /** Adds an error. Outliers count too, because otherwise a lasting rise of the error would stop all learning. */
  isOutlier(error: number): boolean {
    const off = error - this.#mean
    const isOutlier = this.#deviations > 0 && this.#count >= 10 && off > this.#deviations * Math.sqrt(this.#variance)
    const rate = 1 / Math.min(100, ++this.#count)
    this.#mean += rate * off
    this.#variance = (1 - rate) * (this.#variance + rate * off * off)
    return isOutlier
  }
}
