import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import type { AnyEnvironmentSpec } from './parts/environment.ts'
import { Lockstep } from './parts/learning/lockstep.ts'
import { OnPolicyWorker, onPolicyAgent } from './parts/learning/on-policy-worker.ts'
import { layOutNetwork, type Network, type NetworkMemory } from '../../engine/roles/network.ts'
import type { Outcome, Site, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem } from '../define.ts'
import { dividedDefaults, type PpoOptions, ppoOptimizer, ppoOptions, rateAt } from './parts/ppo-options.ts'

/**
 * Use this system as the first choice for reinforcement learning, with discrete or continuous actions and any number of workers.
 *
 * All workers have the same parameters θ, and repeat:
 *
 *   lockstep.collect          take T steps in E environments with π_old = π_θ, and estimate their advantages A
 *   K · M times
 *     learner.differentiate   g = ∇L on a minibatch, where L has −min(q A, clip(q, 1 − ε, 1 + ε) A) with q = π_θ/π_old
 *     lockstep.average        g ← the mean of g over all workers
 *     network.update          θ ← Adam(θ, g)
 *   learner.adaptPenalty      with the objective `penalty`, adapt the weight of the KL divergence
 *
 * In `lockstep.collect`, rank 0 also evaluates the policy and decides when to stop. A resumed run starts new episodes.
 */
export const ppo = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-ppo',
  title: 'Proximal policy optimisation (PPO)',
  module: import.meta.url,
  summary: 'Workers learn several times from each unroll, with an objective that keeps the policy near the one that acted.',
  reference: {
    authors: 'Schulman, Wolski, Dhariwal, Radford, Klimov',
    title: 'Proximal policy optimization algorithms',
    venue: 'arXiv',
    year: 2017,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1707.06347',
  },
  maxStaleness: '0',
  evaluates: 'the network that all workers share, by the mean return of new episodes with greedy actions',
  bytesPerStep: '(K·M·n + 48) · 2(p−1)/p for every T·E environment steps of a worker',
  faultOutcome: 2,
  workloads: ['rl/cart-pole', 'rl/pendulum'],
  deviations: [
    'Each worker forms minibatches from its own unroll, and standardises their advantages. The paper pools the steps of all actors.',
    'The first observation of an episode takes a row of the unroll, so an unroll has one step less for each episode that ends in it.',
  ],
  tuning:
    'Lower `learningRate` or `epochs` if the return falls after it has risen. Raise `gamma`, `lambda` and `unroll` if rewards come long after the actions that earn them. By default, the workers divide the `environments` of one worker, and each keeps at least two.',
  options: ppoOptions,
  learns: 'policy',
  agent: { ...onPolicyAgent, defaults: dividedDefaults },
  layOut: ({ options, input }, allocate): NetworkMemory => layOutNetwork(modelOf(input), ppoOptimizer(options), allocate),
  outboxBytes: 0,
  roles: {
    *worker(site) {
      return yield* learnByPpo(site, yield* environmentOf(site.input), networkOf(site, site.memory))
    },
  },
})

/** The loop of a worker. `rl-mappo` runs it, too. */
export function* learnByPpo(site: Site<unknown, PpoOptions>, environment: AnyEnvironmentSpec, network: Network): Task<Outcome> {
  const { rank, options, maxSteps } = site
  const [optimizer, limits] = [ppoOptimizer(options), { gradClipNorm: options.clip }]
  const worker = yield* OnPolicyWorker.open(site, environment, network, options, rank)
  const lockstep = yield* Lockstep.open(site, environment, worker)
  const { learner } = worker
  while (yield* lockstep.collect()) {
    for (let update = 0; update < learner.updates; update++) {
      yield* learner.differentiate(update)
      yield* lockstep.average()
      network.update(optimizer, rateAt(options, lockstep.taken, maxSteps), limits)
    }
    learner.adaptPenalty()
  }
  return { state: worker.toState() }
}
