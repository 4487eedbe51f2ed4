import { ConfigError } from '../../base/errors.ts'
import { agentInput, environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { widthOf } from './parts/environment.ts'
import { withJointView } from './parts/games/joint-view.ts'
import { separateActors, teamActor, withCritic } from './parts/learning/team-model.ts'
import { layOutNetwork } from '../../engine/roles/network.ts'
import { defineRoleSystem, option } from '../define.ts'
import { ppoOptimizer, ppoOptions } from './parts/ppo-options.ts'
import { learnByPpo } from './ppo.ts'

/**
 * Use this system as the first choice for games with several players.
 *
 * It is PPO with one row for each player. The actor π(a_i | o_i) sees only the observation of its player, and is the saved policy. The
 * critic V(o_i, o_others) exists only in training, so it may see the observations of all players. All workers repeat:
 *
 *   lockstep.collect          play T steps of E games with π_old = π_θ, and estimate the advantages A of each player with the critic
 *   K · M times
 *     learner.differentiate   g = ∇L on a minibatch, where L has −min(q A, clip(q, 1 − ε, 1 + ε) A) with q = π_θ/π_old
 *     lockstep.average        g ← the mean of g over all workers
 *     network.update          θ ← Adam(θ, g), for the actor and the critic
 *   learner.adaptPenalty      with the objective `penalty`, adapt the weight of the KL divergence
 *
 * In `lockstep.collect`, rank 0 also evaluates the policy and decides when to stop. A resumed run starts new episodes.
 */
export const mappo = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-mappo',
  title: 'PPO for several players (MAPPO and IPPO)',
  module: import.meta.url,
  summary: 'Each player acts on its own observation, and learns from a critic that sees all players. Workers average their gradients.',
  reference: {
    authors: 'Yu, Velu, Vinitsky et al.',
    title: 'The surprising effectiveness of PPO in cooperative multi-agent games',
    venue: 'NeurIPS',
    year: 2022,
    url: 'https://arxiv.org/abs/2103.01955',
  },
  maxStaleness: '0',
  evaluates: "the actor, by the first player's mean return in new episodes in which all players are greedy",
  bytesPerStep: '(K·M·n + 48) · 2(p−1)/p for every T·E steps of a worker, where n includes the critic',
  faultOutcome: 2,
  workloads: ['rl/forage', 'rl/two-step'],
  deviations: [
    'The central critic sees the observations of all players. The paper also gives it a global state.',
    'Rewards are scaled, and the critic has a squared error. The paper normalises the value targets, and uses the Huber loss.',
    'The networks are not recurrent, and no player leaves before the end of an episode.',
  ],
  tuning:
    'Raise `gamma` and `lambda` if rewards come more than about ten steps after the actions that earn them. ' +
    'Raise `entropyCost` if the team settles for a poor result. Lower `epochs` if the return falls after it has risen. ' +
    'Turn off `sharing` if the players have very different tasks. More workers make the batch larger, so lower `environments` to keep its size.',
  options: {
    critic: option.choice(['central', 'independent'], {
      default: 'central',
      doc: "central: the critic sees the observations of all players (MAPPO); independent: only its player's (IPPO)",
    }),
    sharing: option.boolean({ default: true, doc: 'all players use the same weights; otherwise each has its own actor and critic' }),
    ...ppoOptions,
    environments: option.integer({ default: 16, min: 1, doc: 'E, games per worker' }),
    epochs: { ...ppoOptions.epochs, default: 4 },
    minibatches: { ...ppoOptions.minibatches, default: 2 },
    gamma: { ...ppoOptions.gamma, default: 0.9 },
    lambda: { ...ppoOptions.lambda, default: 0.8 },
    entropyCost: { ...ppoOptions.entropyCost, default: 0.03 },
    learningRate: { ...ppoOptions.learningRate, default: 3e-3 },
  },
  agent: {
    accepts: ['games'],
    model: teamActor,
    outputs: ({ actions }) => ({ count: actions, meaning: 'a score for each action of one player' }),
  },
  layOut({ options, input }, allocate) {
    const actor = modelOf(input)
    if (!options.sharing && actor.name !== separateActors)
      throw new ConfigError(`rl-mappo: all players share your model ${actor.name} — expected sharing to be true, or no model`)
    const model = withCritic(actor, agentInput(input).players ?? 1, options)
    return { model, arrays: layOutNetwork(model, ppoOptimizer(options), allocate) }
  },
  roles: {
    *worker(site) {
      const { options, memory } = site
      const game = yield* environmentOf(site.input)
      const seen = options.critic === 'central' ? withJointView(game) : { ...game, observation: [widthOf(game)] }
      return yield* learnByPpo(site, seen, networkOf(site, memory.arrays, memory.model))
    },
  },
})
