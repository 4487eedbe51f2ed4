import { optim } from '../../nn/optim.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { Lockstep } from './parts/learning/lockstep.ts'
import { OnPolicyWorker, onPolicyAgent } from './parts/learning/on-policy-worker.ts'
import { layOutNetwork, type NetworkMemory } from '../../engine/roles/network.ts'
import { defineRoleSystem, option } from '../define.ts'
import { stepMs, stepSpread } from './parts/step-ms.ts'

const optimizer = optim.rmsprop({ learningRate: 1e-3, decay: 0.99, epsilon: 1e-5, epsilonPlacement: 'outside' })

/** With these settings, the gradient of PPO is that of A2C, because the policy that learns is still the one that acted. */
const oneUpdate = { epochs: 1, minibatches: 1, objective: 'none' } as const

/**
 * Use this system for the simplest policy gradient, or as the synchronous and repeatable counterpart of `rl-a3c`.
 *
 * All workers have the same parameters θ, and repeat:
 *
 *   lockstep.collect        take T steps in E environments with π_θ, and compute their returns R and advantages A = R − V
 *   learner.differentiate   g = ∇ mean(−A log π_θ + c_v · ½ (R − V)² − β H)
 *   lockstep.average        g ← the mean of g over all workers
 *   network.update          θ ← RMSProp(θ, g)
 *
 * In `lockstep.collect`, rank 0 also evaluates the policy and decides when to stop. A resumed run starts new episodes.
 */
export const a2c = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-a2c',
  title: 'Advantage actor-critic (A2C)',
  module: import.meta.url,
  summary: 'Workers take a few steps in many environments, and then make one update together.',
  reference: {
    authors: 'Wu, Mansimov, Liao, Radford, Schulman',
    title: 'OpenAI Baselines: ACKTR & A2C',
    venue: 'OpenAI',
    year: 2017,
    url: 'https://openai.com/index/openai-baselines-acktr-a2c/',
  },
  maxStaleness: '0',
  evaluates: 'the network that all workers share, by the mean return of new episodes with greedy actions',
  bytesPerStep: '(n + 48) · 2(p−1)/p for every T·E environment steps of a worker',
  faultOutcome: 2,
  workloads: ['rl/cart-pole'],
  deviations: ['RMSProp adds its ε outside the root, as in PyTorch and Stable-Baselines3. The original adds it inside.'],
  tuning:
    'Lower `learningRate` if the return falls after it has risen. More workers make the batch larger, so lower `environments` to keep its size.',
  options: {
    environments: option.integer({ default: 8, min: 1, doc: 'E, environments per worker' }),
    unroll: option.integer({ default: 16, min: 1, doc: 'T, steps per update' }),
    gamma: option.number({ default: 0.99, min: 0, max: 1, doc: 'γ, discount factor' }),
    lambda: option.number({ default: 1, min: 0, max: 1, doc: 'λ of the advantages; 1 gives n-step returns' }),
    normaliseAdvantages: option.boolean({ default: false, doc: 'standardise the advantages of each unroll' }),
    normaliseRewards: option.boolean({ default: false, doc: 'divide rewards by the standard deviation of the discounted returns' }),
    entropyCost: option.number({ default: 0.01, min: 0, doc: 'β, entropy bonus; higher values keep the policy exploring' }),
    valueCost: option.number({ default: 1, min: 0, doc: 'c_v, weight of half the squared error of the critic' }),
    clip: option.number({ default: 0.5, min: 0, doc: 'maximum L2 norm of the gradient' }),
    learningRate: option.number({ default: 1e-3, min: 0, doc: 'η, learning rate' }),
    stepMs,
    stepSpread,
  },
  learns: 'policy',
  agent: {
    ...onPolicyAgent,
    defaults: ({ bounds }) => (bounds === undefined ? {} : { gamma: 0.95, normaliseRewards: true, entropyCost: 0 }),
  },
  layOut: ({ input }, allocate): NetworkMemory => layOutNetwork(modelOf(input), optimizer, allocate),
  outboxBytes: 0,
  roles: {
    *worker(site) {
      const { rank, options, memory } = site
      const limits = { gradClipNorm: options.clip }
      const environment = yield* environmentOf(site.input)
      const network = networkOf(site, memory)
      const worker = yield* OnPolicyWorker.open(site, environment, network, { ...options, ...oneUpdate }, rank)
      const lockstep = yield* Lockstep.open(site, environment, worker)
      while (yield* lockstep.collect()) {
        yield* worker.learner.differentiate(0)
        yield* lockstep.average()
        network.update(optimizer, options.learningRate, limits)
      }
      return { state: worker.toState() }
    },
  },
})
