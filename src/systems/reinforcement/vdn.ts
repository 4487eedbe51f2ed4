import { ConfigError } from '../../base/errors.ts'
import { learnsByActing, modelOf } from './parts/agent.ts'
import { playRounds } from './parts/learning/team-rounds.ts'
import { teamTableAgent } from './parts/learning/team-table.ts'
import { defineRoleSystem, option } from '../define.ts'
import { tableOptions } from './parts/learning/table-rounds.ts'

const options = {
  learningRate: option.number({ default: 0.1, min: 0, max: 1, doc: 'α, learning rate' }),
  ...tableOptions,
  gamma: option.number({ default: 0.9, min: 0, max: 1, doc: 'γ, discount factor; near 1, the sum can overestimate without limit' }),
}

/**
 * Use this system for games with few different observations, in which all players earn the same reward.
 *
 * The value of the team is the sum of one value per player, so each player can still choose its action alone.
 *
 *   each step        team.choose     a_i = ε-greedy(Q_i(o_i, ·))
 *                    players.step    all players act, and observe r and o_i′
 *                    table.highest   δ = r + γ·Σ max Q_i(o_i′, ·) − Σ Q_i(o_i, a_i);   Q_i(o_i, a_i) += α·δ for each player
 *   every K steps    team.average    the workers average their tables, weighted by the updates of each value
 *                    allGoOn         rank 0 evaluates the tables, and decides when to stop
 */
export const vdn = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-vdn',
  title: 'Value decomposition for a team (VDN)',
  module: import.meta.url,
  summary:
    'The players of a team learn values whose sum predicts their common return. Workers play separate games, and average the tables.',
  reference: {
    authors: 'Sunehag, Lever, Gruslys et al.',
    title: 'Value-decomposition networks for cooperative multi-agent learning',
    venue: 'AAMAS',
    year: 2018,
    url: 'https://arxiv.org/abs/1706.05296',
  },
  maxStaleness: 'the (p − 1)·K steps of the other workers since the last average',
  evaluates: 'the averaged tables, by the mean return of new episodes in which all players are greedy',
  bytesPerStep: 'every K steps, an all-gather of 4(w + 2a) for each updated observation, which has w numbers and a values',
  faultOutcome: 2,
  workloads: ['rl/two-step', 'rl/swap'],
  deviations: [
    'The values are tables. The paper uses recurrent networks and replay.',
    'Observations must consist of integers from −100 to 100, and a table holds at most 100000 different ones.',
    'A resumed run starts new episodes.',
  ],
  tuning:
    'Keep `learningRate` below 1 divided by the number of players, because their updates add up. ' +
    'Lower `exploration` to get a good policy early in a long run. More workers help only if steps are slow.',
  options,
  agent: teamTableAgent,
  layOut: ({ input }) => void modelOf(input),
  roles: {
    *worker(site) {
      const { learningRate: alpha, gamma } = site.options
      return yield* playRounds(site, ({ table, visits, pairs }, { count, rewards, next }) => {
        let error = rewards[0]
        for (let i = 0; i < count; i++) error += gamma * table.highest(next[i]) - table.values[pairs[i]]
        for (let i = 0; i < count; i++) {
          if (rewards[i] !== rewards[0])
            throw new ConfigError(
              `rl-vdn: the players are not a team — expected equal rewards, got ${rewards.join(', ')} (use rl-iql or rl-mappo)`,
            )
          table.values[pairs[i]] += alpha * error
          visits.note(pairs[i])
        }
      })
    },
  },
})
