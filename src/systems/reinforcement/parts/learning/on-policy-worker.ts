import type { Model } from '../../../../nn/model.ts'
import { actorCritic } from '../../../../nn/models/actor-critic.ts'
import type { StateBody } from '../../../../nn/models/state-body.ts'
import { learned } from '../../../../engine/roles/learned.ts'
import type { Network } from '../../../../engine/roles/network.ts'
import type { Site, State, Task } from '../../../../engine/roles/role.ts'
import { PolicyActor } from '../acting/policy-actor.ts'
import { policyOutputsOf } from '../acting/stochastic-policy.ts'
import { actingPass } from '../agent.ts'
import { type AgentForm, seesImages } from '../agent-form.ts'
import type { AnyEnvironmentSpec, EnvironmentInfo } from '../environment.ts'
import type { Unrolls } from '../replay/unrolls.ts'
import { generalisedAdvantages } from './returns.ts'
import { PpoLearner, type PpoSettings } from './ppo-learner.ts'
import { Tally } from './tally.ts'

/** The settings of an {@link OnPolicyWorker}. */
export interface OnPolicySettings extends PpoSettings {
  /** E. */
  readonly environments: number
  /** T. */
  readonly unroll: number
  readonly gamma: number
  readonly lambda: number
  readonly normaliseRewards: boolean
}

/** A normalised reward is limited to ± this value, because the first estimates of the deviation can be far too small. */
const rewardLimit = 10

/** An actor-critic for discrete or continuous actions. The default model is that of CleanRL and Stable-Baselines3. */
export const onPolicyAgent = {
  accepts: ['discrete', 'continuous'],
  hasUnboundedActions: true,
  model(environment: EnvironmentInfo, _options?: unknown, body: StateBody = {}): Model {
    const { observation, actions, bounds } = environment
    const heads = { shared: seesImages(environment), gaussian: bounds !== undefined }
    return actorCritic({ state: observation, actions, body: { activation: 'tanh', ...body }, orthogonal: true, ...heads })
  },
  outputs: (environment: EnvironmentInfo) => ({
    count: policyOutputsOf(environment),
    meaning:
      environment.bounds === undefined
        ? 'a score for each action, and a value (nn.actorCritic)'
        : 'the means of the action, a value, and log σ of the action (nn.actorCritic with gaussian: true)',
  }),
} as const satisfies AgentForm

/** A worker that acts with its network, and computes gradients from its own unroll. Call `act`, then `estimate`, then the `learner`. */
export class OnPolicyWorker {
  readonly network: Network
  readonly learner: PpoLearner
  /** The tally of the last unroll. */
  readonly tally = new Tally()
  /** The tally of the run, which gives the scale of the rewards. The caller adds to it. */
  readonly total = new Tally()
  readonly #actor: PolicyActor
  readonly #unroll: Unrolls
  readonly #settings: OnPolicySettings
  /** The discounted sum of the rewards in the current episode of each environment. */
  readonly #discounted: Float64Array
  #policy!: () => Task

  /** @param index - The number of this worker among those that act. It chooses the random numbers. */
  static *open(
    site: Site,
    environment: AnyEnvironmentSpec,
    network: Network,
    settings: OnPolicySettings,
    index: number,
  ): Task<OnPolicyWorker> {
    const { environments, unroll: steps } = settings
    const actor = new PolicyActor(environment, environments, site.sharedRng(2 * index, site.firstStep))
    const rows = actor.environments.count
    const forward = yield* network.forward(rows, { state: actor.state }, actor.scores)
    const unroll = actor.newUnroll(steps)
    const learner = yield* PpoLearner.open(site, network, environment, unroll, settings, site.sharedRng(2 * index + 1, site.firstStep))
    const worker = new OnPolicyWorker(network, learner, actor, unroll, settings)
    worker.#policy = actingPass(site, forward, rows)
    worker.total.restore(site.resumed)
    learner.penalty = site.resumed?.['penalty:']?.values[0] ?? learner.penalty
    return worker
  }

  private constructor(network: Network, learner: PpoLearner, actor: PolicyActor, unroll: Unrolls, settings: OnPolicySettings) {
    this.network = network
    this.learner = learner
    this.#actor = actor
    this.#unroll = unroll
    this.#settings = settings
    this.#discounted = new Float64Array(unroll.environments)
  }

  /** Takes T steps in each environment, and counts them in `tally`. */
  *act(): Task {
    yield* this.#actor.unroll(this.#unroll, this.#policy)
    yield* this.#actor.bootstrap(this.#unroll, this.#policy)
    this.#count()
  }

  /** Gives the learner the advantages of the unroll. */
  estimate(): void {
    const { gamma, lambda, normaliseRewards } = this.#settings
    const { reward, value } = this.#unroll
    if (normaliseRewards) {
      const factor = 1 / this.total.deviation
      for (let row = 0; row < reward.length; row++) reward[row] = Math.max(-rewardLimit, Math.min(rewardLimit, factor * reward[row]))
    }
    generalisedAdvantages(this.#unroll, value, gamma, lambda, this.learner.targets)
  }

  /** The arrays for a checkpoint: the network with its optimiser state, the tally of the run, and λ of the KL penalty. */
  toState(): State {
    return { ...learned(this.network), ...this.total.toState(), 'penalty:': { shape: [1], values: Float64Array.of(this.learner.penalty) } }
  }

  #count(): void {
    const { reward, valid, trace, environments } = this.#unroll
    const { gamma } = this.#settings
    const { sum, count } = this.#actor.takeReturns()
    this.tally.sums.fill(0)
    this.tally.addEpisodes(sum, count)
    // One step of a game fills a row for each player. The first of them counts.
    const players = environments / this.#settings.environments
    for (let row = 0; row < reward.length; row += players) {
      if (valid[row] === 0) continue
      const discounted = gamma * this.#discounted[row % environments] + reward[row]
      this.#discounted[row % environments] = trace[row] * discounted
      this.tally.addStep(discounted)
    }
  }
}
