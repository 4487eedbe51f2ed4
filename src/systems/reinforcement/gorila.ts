import { ConfigError } from '../../base/errors.ts'
import { optim } from '../../nn/optim.ts'
import { LearnerLine } from './parts/acting/exchange.ts'
import { linearEpsilon, ValueActor } from './parts/acting/value-actor.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { type AgentForm, valueAgent } from './parts/agent-form.ts'
import type { EnvironmentInfo } from './parts/environment.ts'
import { Exam } from './parts/exam.ts'
import { Shard, ShardLines } from './parts/learning/parameter-shards.ts'
import { QLearner } from './parts/learning/q-learner.ts'
import { transitionFields } from './parts/replay/n-step.ts'
import { fetchSample, serveReplay } from './parts/replay/global-replay.ts'
import { RowMessage } from './parts/replay/rows.ts'
import { Table } from './parts/replay/table.ts'
import { learned } from '../../engine/roles/learned.ts'
import { Network } from '../../engine/roles/network.ts'
import type { Site, State, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, type OptionValues, option, resolveOptions } from '../define.ts'
import { dqnOnImages, dqnOptions, imageDefaults, layOutWithTarget, type WithTarget } from './parts/q-learning.ts'

const optimizers = { adam: optim.adam({ learningRate: 1e-3 }), adagrad: optim.adagrad() }

/** The roles that exchange messages with the servers. */
const clients = ['bundle', 'learner', 'actor']

const gorilaOptions = {
  servers: option.integer({ default: 1, min: 1, doc: 'K, workers that each hold a shard of the parameters' }),
  replay: option.choice(['local', 'global'], { default: 'local', doc: 'a replay buffer in each bundle, or one for all' }),
  learners: option.integer({ default: 1, min: 1, doc: 'with replay=global: workers that compute gradients' }),
  maxStaleness: option.integer({ default: 20, min: 0, doc: 'a server drops a gradient that is older than this many updates' }),
  outlier: option.number({
    default: 3,
    min: 0,
    doc: 'a learner drops a gradient whose error is this many standard deviations above the mean; 0: never',
  }),
  optimizer: option.choice(['adam', 'adagrad'], { default: 'adam', doc: 'optimiser of the servers' }),
  ...dqnOptions,
} as const

type Options = OptionValues<typeof gorilaOptions>
type GorilaSite = Site<WithTarget, Options>

const gorilaAgent: AgentForm<Options> = {
  ...valueAgent,
  defaults: dividedDefaults,
  needs({ servers, replay, learners }): Record<string, number> {
    if (replay === 'global') return { server: servers, replay: 1, learner: learners, actor: 1 }
    if (learners === 1) return { server: servers, bundle: 1 }
    throw new ConfigError(`rl-gorila: each bundle has one learner — expected learners=1, got ${learners} (set replay=global)`)
  },
  fewest: ({ servers, learners }) => (learners === 1 ? servers + 1 : undefined),
}

/** Together, the bundles explore as long and keep as many transitions as rl-dqn. Otherwise the early, random steps would fill their batches. */
function dividedDefaults(environment: EnvironmentInfo, set: Partial<Options>, workers: number): Partial<Options> {
  const ofOne = imageDefaults(environment, dqnOnImages)
  const { capacity, explorationSteps, start, batch, servers, replay } = resolveOptions(gorila, { ...ofOne, ...set }) as Options
  const bundles = replay === 'local' ? Math.max(1, workers - servers) : 1
  const least = Math.min(capacity, Math.max(start, batch))
  return { ...ofOne, capacity: Math.max(least, Math.ceil(capacity / bundles)), explorationSteps: Math.ceil(explorationSteps / bundles) }
}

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
 * With `replay: 'global'`, three roles replace the bundles, so that many actors can feed one learner, or one actor many `learners`:
 *
 *   actor    actor.act, replay.tell   take trainEvery steps, send their transitions, and fetch θ
 *   replay   serveReplay              store the transitions of all actors, and draw one batch for every trainEvery of them
 *   learner  fetchSample              receive a batch, and continue like a bundle
 *
 * With only two workers besides the servers, the replay buffer is also the learner. A single one takes all three roles, as a bundle.
 *
 * The first server also calls `shard.gather` and `exam.goesOn`, which evaluates the policy and decides when to stop. The learned array
 * `dropped:` counts the stale gradients at the first server, and the outliers.
 */
export const gorila = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-gorila',
  title: 'General reinforcement learning architecture (GORILA)',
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
  repeats: 'not with several bundles or a global replay buffer, because messages arrive in any order',
  maxStaleness: '`maxStaleness` updates; about the number of bundles or learners minus 1 if they are equally fast',
  evaluates: 'the parameters of the servers, by the mean return of new episodes with greedy actions',
  bytesPerStep:
    'a bundle sends n + 24K and receives n + 8K for every `trainEvery` environment steps, with K servers; a learner does the same and receives its batch, and an actor sends its transitions and receives n + 8K',
  faultOutcome: 3,
  workloads: ['rl/cart-pole'],
  deviations: [
    'By default, each bundle has its own replay buffer, as in the experiments of the paper.',
    'One worker stores the global replay buffer, and makes the actors or the learners wait if they are ahead. In the paper, it is a distributed database.',
    'The defaults are those of rl-dqn: Adam, and double targets of three steps. For the paper, set optimizer=adagrad, double=false and n=1.',
    'The defaults of `capacity` and `explorationSteps` are divided by the number of bundles. A value that you set applies to each bundle.',
    'ε falls with the steps of each bundle, or of all actors. In the paper, it falls with the updates of the server.',
    'The paper gives no limits for stale gradients and outliers, so `maxStaleness` and `outlier` are our choices.',
    'A resumed run, and a bundle that replaces a lost one, start with an empty replay buffer and a new target network. A replacement also explores again. All workers restart if a server or the global replay buffer is lost.',
  ],
  tuning:
    'Add servers if the report shows that the bundles wait. If the return stays low with many bundles, lower `capacity`, so that they forget their early steps sooner. With replay=global, add actors if the learners wait, and `learners` if the actors wait.',
  options: gorilaOptions,
  learns: 'action-values',
  agent: gorilaAgent,
  outboxBytes: 2 ** 21,
  layOut: ({ options, input }, allocate) => layOutWithTarget(modelOf(input), optimizers[options.optimizer], allocate),
  roleOf(rank, { worldSize, options: { servers, replay, learners } }) {
    if (rank < servers) return 'server'
    if (replay === 'local' || (learners === 1 && worldSize === servers + 1)) return 'bundle'
    if (learners === 1 && worldSize === servers + 2) return rank === servers ? 'replay' : 'actor'
    return rank === servers ? 'replay' : rank <= servers + learners ? 'learner' : 'actor'
  },
  replaces: clients,
  roles: {
    *server(site) {
      const { rank, options, memory, resumed } = site
      const network = networkOf(site, memory.own)
      const shard = yield* Shard.open(site, network, options.servers, [...clients, 'replay'].flatMap(site.ranksOf))
      const dropped = Int32Array.from(resumed?.['dropped:']?.values ?? [0, 0])
      const state = (): State => ({ ...learned(network), 'dropped:': { shape: [2], values: dropped } })
      const exam = rank === 0 ? yield* Exam.open(site, yield* environmentOf(site.input), network, state) : undefined
      for (let steps = site.firstStep; ;) {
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
      if (rank === 0 && site.ranksOf('replay').length > 0) yield* (yield* replayLine(site)).send(new Uint8Array(0))
      return { state: state() }
    },

    *bundle(site) {
      const { options, rng, firstStep } = site
      const { batch, trainEvery } = options
      const environment = yield* environmentOf(site.input)
      const replay = new Table({ ...options, fields: transitionFields(environment) })
      const { network, servers, sample, learn } = yield* openLearner(site, environment)
      const actor = yield* ValueActor.open(site, network, environment, { ...options, epsilon: linearEpsilon(options) }, rng(1, firstStep))
      const random = rng(2, firstStep)
      actor.steps = Math.floor(firstStep / site.ranksOf('bundle').length)
      for (let due = actor.steps + trainEvery; ; due += trainEvery) {
        const before = actor.steps
        yield* actor.act(due, replay, servers)
        servers.activity.steps = actor.steps - before
        const hasSample = replay.canSample(batch)
        if (hasSample) replay.sample(sample, random)
        if (!(yield* learn(hasSample))) return
      }
    },

    *replay(site) {
      const { batch, trainEvery, learners } = site.options
      // With less than one batch of tolerance, the actors and the learners could wait for each other.
      const limit = { samplesPerInsert: batch / trainEvery, errorBuffer: learners * batch }
      const environment = yield* environmentOf(site.input)
      const own = site.ranksOf('learner').length === 0 ? yield* openLearner(site, environment) : undefined
      yield* serveReplay(site, { ...site.options, fields: transitionFields(environment), limit }, own)
    },

    *learner(site) {
      const { sample, learn } = yield* openLearner(site, yield* environmentOf(site.input))
      const replay = yield* replayLine(site)
      while ((yield* fetchSample(replay, sample)) && (yield* learn(true)));
    },

    *actor(site) {
      const { options, memory, rng, firstStep } = site
      const [environment, network] = [yield* environmentOf(site.input), networkOf(site, memory.own)]
      const [servers, replay] = [yield* ShardLines.open(site, network, options.servers), yield* replayLine(site)]
      const [schedule, actors] = [linearEpsilon(options), site.ranksOf('actor').length]
      const epsilon = (steps: number): number => schedule(firstStep + actors * steps)
      const actor = yield* ValueActor.open(site, network, environment, { ...options, epsilon }, rng(1, firstStep))
      const message = new RowMessage(transitionFields(environment))
      do {
        const before = actor.steps
        yield* actor.act(before + options.trainEvery, message, servers)
        servers.activity.steps = actor.steps - before
      } while ((yield* replay.tell(message.take())) && (yield* servers.exchange(false)))
    },
  },
})

const replayLine = (site: Site): Task<LearnerLine> => LearnerLine.open(site, undefined, { to: site.ranksOf('replay')[0] })

/** The part that bundles and learners share. `learn` sends the gradient of `sample`, loads θ, and returns false when learning is over. */
function* openLearner(site: GorilaSite, environment: EnvironmentInfo) {
  const { options, memory, kernels, seed } = site
  const network = networkOf(site, memory.own)
  const target = new Network(network.model, memory.target, kernels, seed)
  const servers = yield* ShardLines.open(site, network, options.servers)
  const learner = yield* QLearner.open(site, network, target, environment, options)
  const errors = new RunningErrors(options.outlier)
  function* learn(hasSample: boolean): Task<boolean> {
    const copies = Math.floor(network.updates / options.copyEvery)
    const pushes = hasSample && !errors.isOutlier(yield* learner.gradient())
    if (hasSample && !pushes) servers.activity.withheld++
    const goesOn = yield* servers.exchange(pushes)
    if (Math.floor(network.updates / options.copyEvery) > copies) learner.copyToTarget()
    return goesOn
  }
  return { network, servers, sample: learner.sample, learn }
}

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
