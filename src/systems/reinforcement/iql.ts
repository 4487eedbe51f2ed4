import { learnsByActing, modelOf } from './parts/agent.ts'
import { playRounds, type TeamUpdate } from './parts/learning/team-rounds.ts'
import { teamTableAgent } from './parts/learning/team-table.ts'
import { defineRoleSystem, option } from '../define.ts'
import { tableOptions } from './parts/learning/table-rounds.ts'

const options = {
  rule: option.choice(['plain', 'hysteretic', 'joint'], {
    default: 'plain',
    doc: 'hysteretic: values fall more slowly than they rise; joint: a value for each combination of actions, for teams that see everything',
  }),
  learningRate: option.number({ default: 0.1, min: 0, max: 1, doc: 'α, learning rate' }),
  hysteresis: option.number({ default: 0.1, min: 0, max: 1, doc: 'β/α; with the rule hysteretic, a value falls with the learning rate β' }),
  ...tableOptions,
}

/**
 * Use this system for games with few different observations, in which the players are a team or opponents.
 *
 * Each player i learns its own table, and treats the other players as a part of the environment.
 *
 *   each step        team.choose     a_i = ε-greedy(Q_i(o_i, ·))
 *                    players.step    all players act, and observe r_i and o_i′
 *                    table.highest   δ_i = r_i + γ·max Q_i(o_i′, ·) − Q_i(o_i, a_i);   Q_i(o_i, a_i) += α·δ_i
 *   every K steps    team.average    the workers average their tables, weighted by the updates of each value
 *                    allGoOn         rank 0 evaluates the tables, and decides when to stop
 *
 * Hysteretic learners (Matignon et al. 2007) use β instead of α if δ_i < 0, so they forgive the exploration of their partners.
 * Joint learners draw the same random numbers, so a team that sees everything acts as one learner.
 */
export const iql = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-iql',
  title: 'Independent Q-learning for several players',
  module: import.meta.url,
  summary: 'Each player of a game learns its own table of values. Workers play separate games, and average the tables.',
  reference: {
    authors: 'Tan',
    title: 'Multi-agent reinforcement learning: independent vs. cooperative agents',
    venue: 'ICML',
    year: 1993,
  },
  maxStaleness: 'the (p − 1)·K steps of the other workers since the last average',
  evaluates: "the averaged tables, by the first player's mean return in new episodes in which all players are greedy",
  bytesPerStep: 'every K steps, an all-gather of 4(w + 2a) for each updated observation, which has w numbers and a values',
  faultOutcome: 2,
  workloads: ['rl/swap', 'rl/climbing'],
  deviations: [
    'Observations must consist of integers from −100 to 100, and a table holds at most 100000 different ones.',
    'A resumed run starts new episodes.',
  ],
  tuning:
    'If a team settles for a safe but poor result, set `rule` to `hysteretic`. Do not use that rule if most rewards are negative or random. ' +
    'Lower `exploration` to get a good policy early in a long run. More workers help only if steps are slow.',
  options,
  agent: teamTableAgent,
  layOut: ({ input }) => void modelOf(input),
  roles: {
    *worker(site) {
      const { rule, learningRate: alpha, hysteresis, gamma } = site.options
      const beta = rule === 'hysteretic' ? hysteresis * alpha : alpha
      const learn: TeamUpdate = ({ table, visits, pairs }, { count, rewards, next }) => {
        for (let i = 0; i < count; i++) {
          const error = rewards[i] + gamma * table.highest(next[i]) - table.values[pairs[i]]
          table.values[pairs[i]] += (error < 0 ? beta : alpha) * error
          visits.note(pairs[i])
        }
      }
      return yield* playRounds(site, learn, rule === 'joint')
    },
  },
})
