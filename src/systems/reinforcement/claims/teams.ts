/** The claims of tabular Q-learning, and of the systems for games. */
import { median } from '../../../base/quantile.ts'
import { TableActor } from '../parts/acting/table-actor.ts'
import { cliffWalking, frozenLake, taxi } from '../parts/environments/toy-text.ts'
import { QTable } from '../parts/learning/q-table.ts'
import { rng } from '../../../base/rng.ts'
import type { State } from '../../../engine/roles/role.ts'
import { type Claim, type ClaimBench, finalScore, type Trial, type Tried } from '../../claim.ts'
import { withSeeds } from '../../shared/claims/with-seeds.ts'
import { recalled } from './recalled.ts'

/** Runs a trial on `virtual` with the seeds 1 to `seeds`. It has one worker unless it says otherwise. */
const runSeeds = (bench: ClaimBench, seeds: number, trial: Trial): Promise<Tried[]> => withSeeds(bench, seeds, { workers: 1, ...trial })

/** In how many of 50 runs of 5000 steps the team ends with this return. */
async function timesEndingAt(bench: ClaimBench, score: number, trial: Trial): Promise<number> {
  return (await runSeeds(bench, 50, { steps: 5000, ...trial })).filter((run) => finalScore(run) === score).length
}

/** The best stationary policy of each environment, by value iteration, and the lowest mean of 10000 episodes that counts as optimal. */
const optima = [
  { environment: cliffWalking, best: -13, least: -13 },
  { environment: frozenLake, best: 0.74, least: 0.724 },
  { environment: taxi, best: 7.93, least: 7.8 },
]

export const teams: Readonly<Record<string, readonly Claim[]>> = {
  'rl-q': [
    {
      text: 'Q-learning converges to an optimal policy',
      source: 'the convergence theorem',
      async measure(bench) {
        const means: number[] = []
        for (const { environment } of optima) {
          const trial = { workload: `rl/${environment.id}`, steps: 200_000, options: { evaluateEvery: 200_000 } }
          const [{ learned }] = await runSeeds(bench, 1, trial)
          const table = new QTable(environment)
          table.restore(learned as State)
          means.push(new TableActor(environment, rng(1)).evaluate(table, 10_000, rng(2)))
        }
        return {
          baseline: `value iteration: ${optima.map(({ environment, best }) => `${best} in ${environment.id}`).join(', ')}`,
          measured: `mean returns of ${means.map((mean) => mean.toFixed(3)).join(', ')} after 200000 steps, measured in 10000 episodes`,
          expected: `at least ${optima.map(({ least }) => least).join(', ')}; random environments may miss by 1% and two standard errors`,
          holds: optima.every(({ least }, i) => means[i] >= least),
        }
      },
    },
    {
      text: 'two workers with a shared table solve a task in little more than half the time',
      source: 'not in the paper; it follows if the updates of both workers are as useful as those of one',
      async measure(bench) {
        const seconds: number[] = []
        for (const workers of [1, 2]) {
          const systemOptions = { table: 'shared', stepMs: 1, exchangeEvery: 100 }
          const runs = await runSeeds(bench, 10, { workers, systemOptions, options: { evaluateEvery: 2000 } })
          seconds.push(median(runs.map(({ summary }) => summary.trainSeconds)))
        }
        const [one, two] = seconds
        return {
          baseline: 'one worker, whose environment takes 1 ms per step',
          measured: `${(two / one).toFixed(2)} of the time to a return of 0.7 in frozen-lake, median of ten seeds, by simulated clocks and without lost updates`,
          expected: 'at most 0.65 of the time',
          holds: two <= 0.65 * one,
        }
      },
    },
  ],
  'rl-iql': [
    {
      text: 'independent learners miss the best pair of actions in the climbing game, but hysteretic learners find it',
      source: 'Claus and Boutilier 1998; Matignon, Laurent and Le Fort-Piat 2007',
      async measure(bench) {
        const times = (rule: string) => timesEndingAt(bench, 11, { workload: 'rl/climbing', systemOptions: { rule } })
        const [plain, hysteretic, joint] = [await times('plain'), await times('hysteretic'), await times('joint')]
        return {
          baseline: `joint learners, which find it with ${joint} of 50 seeds`,
          measured: `plain learners find it with ${plain} seeds, and hysteretic learners with ${hysteretic}, measured after 5000 steps`,
          expected: 'at most 5% and at least 95% of the seeds',
          holds: plain <= 0.05 * 50 && hysteretic >= 0.95 * 50,
        }
      },
    },
  ],
  'rl-vdn': [
    {
      text: 'a team that learns a sum of values does better than independent learners',
      source: 'abstract',
      async measure(bench) {
        const trial = { workload: 'rl/two-step', systemOptions: { epsilon: 0.3, exploration: 0 } }
        const [team, alone] = [await timesEndingAt(bench, 8, trial), await timesEndingAt(bench, 8, { ...trial, system: 'rl-iql' })]
        return {
          baseline: 'rl-iql in the two-step game; both explore with ε = 0.3',
          measured: `the best return with ${team} of 50 seeds against ${alone}, measured after 5000 steps`,
          expected: 'at least 45 against at most 15',
          holds: team >= 45 && alone <= 15,
        }
      },
    },
    {
      text: 'a sum cannot represent the two-step game, so the team settles for 7 instead of 8 if it explores uniformly',
      source: 'derived; the game is from Rashid et al. 2018 (QMIX)',
      async measure(bench) {
        const times = await timesEndingAt(bench, 7, { workload: 'rl/two-step', systemOptions: { epsilon: 1 } })
        return {
          baseline: 'the best additive fit, which gives the best pair of actions the value 6.5',
          measured: `a return of 7 with ${times} of 50 seeds, measured after 5000 steps`,
          expected: 'at least 42 seeds',
          holds: times >= 42,
        }
      },
    },
  ],
  'rl-mappo': [
    {
      text: 'a critic that sees all players learns better than critics that see only their own',
      source: recalled,
      async measure(bench) {
        const solved = async (critic: string): Promise<number> => {
          const runs = await runSeeds(bench, 5, { workload: 'rl/swap', steps: 60_000, systemOptions: { critic } })
          return runs.filter((run) => finalScore(run) >= -13).length
        }
        const [central, independent] = [await solved('central'), await solved('independent')]
        return {
          baseline: 'independent critics (IPPO) in games/swap, where a player sees the other only nearby',
          measured: `solved with ${central} of 5 seeds against ${independent}, measured within 60000 steps`,
          expected: 'more seeds',
          holds: central > independent,
        }
      },
    },
    {
      text: 'players that share their weights learn from fewer steps',
      source: recalled,
      explanation:
        'The result varies widely between seeds. A likely cause is that players with the same weights head for the same cell, and block each other. The paper has larger teams, which gain more from sharing their experience.',
      async measure(bench) {
        const stepsOf = async (sharing: boolean): Promise<number> => {
          const trial = { workload: 'rl/forage', steps: 50_000, systemOptions: { sharing }, options: { evaluateEvery: 2000 } }
          const runs = await runSeeds(bench, 3, trial)
          const isGood = (row: Tried['metrics'][number]) => row.kind === 'step' && (row.acting?.trainingReturn ?? 0) >= 0.5
          return median(runs.map(({ metrics, summary }) => metrics.find(isGood)?.step ?? summary.steps))
        }
        const [shared, separate] = [await stepsOf(true), await stepsOf(false)]
        return {
          baseline: 'a separate actor and critic for each player, in games/forage',
          measured: `half of the training episodes succeed after ${shared} steps against ${separate}, measured median of three seeds; a run that never gets there counts with its 50000 steps`,
          expected: 'at most 0.8 of the steps',
          holds: shared <= 0.8 * separate,
        }
      },
    },
  ],
}
