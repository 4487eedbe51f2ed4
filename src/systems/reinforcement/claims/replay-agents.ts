import { median } from '../../../base/quantile.ts'
import { type Claim, finalScore, type Trial, type Tried } from '../../claim.ts'
import { withSeeds } from '../../shared/claims/with-seeds.ts'

/** The mean of some values, and the variance of that mean. */
function estimate(values: readonly number[]): { mean: number; variance: number } {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  return { mean, variance: values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / (values.length - 1) / values.length }
}

/** The settings from which {@link samplesPerInsert} computes the ratio. */
const limiter = { samplesPerInsert: 8, batch: 64, start: 1000 }

function samplesPerInsert({ learned, summary }: Tried): number {
  return ((learned['updates:']?.values[0] ?? Number.NaN) * limiter.batch) / (summary.steps - limiter.start)
}

export const replayAgents: Readonly<Record<string, readonly Claim[]>> = {
  'rl-sac': [
    {
      text: 'SAC learns from fewer environment steps than PPO',
      source: 'section 7.1; figure 1',
      async measure(bench) {
        const stepsOf = async (system: string): Promise<number> =>
          median((await withSeeds(bench, 3, { system, workers: 1 })).map(({ summary }) => summary.steps))
        const [own, other] = [await stepsOf('rl-sac'), await stepsOf('rl-ppo')]
        return {
          baseline: 'rl-ppo with its default options',
          measured: `Pendulum solved after ${own} steps against ${other}, measured, median of three seeds`,
          expected: 'fewer steps',
          holds: own < other,
        }
      },
    },
  ],
  'rl-acme': [
    {
      text: 'an agent learns as much per environment step with many actors as in one process',
      source: 'abstract',
      async measure(bench) {
        const returns: ReturnType<typeof estimate>[] = []
        for (const workers of [1, 2, 5]) returns.push(estimate((await withSeeds(bench, 8, { workers, steps: 10_000 })).map(finalScore)))
        const [alone, ...others] = returns as [(typeof returns)[number], ...typeof returns]
        const shown = returns.map(({ mean, variance }) => `${mean.toFixed(0)} ± ${Math.sqrt(variance).toFixed(0)}`)
        return {
          baseline: 'one worker',
          measured: `returns of ${shown.join(', ')} with 1, 2 and 5 workers after 10000 steps of CartPole, measured, mean and standard error of eight seeds`,
          expected: 'no difference at the 5% level of a t-test',
          holds: others.every(({ mean, variance }) => Math.abs(mean - alone.mean) <= 2.14 * Math.sqrt(variance + alone.variance)),
        }
      },
    },
    {
      text: 'more actors reach the same number of steps in less time',
      source: 'abstract',
      async measure({ run }) {
        const seconds: number[] = []
        for (const workers of [1, 2, 5])
          seconds.push((await run({ fabric: 'virtual', workers, steps: 10_000, systemOptions: { stepMs: 1 } })).summary.trainSeconds)
        const [one, two, five] = seconds as [number, number, number]
        return {
          baseline: 'one worker, whose environment takes 1 ms per step',
          measured: `${seconds.map((each) => each.toFixed(2)).join(', ')} s with 1, 2 and 5 workers, by simulated clocks`,
          expected: 'each time below the one before, and four actors at least 3 times as fast as one worker',
          holds: two < one && five < two && 3 * five <= one,
        }
      },
    },
    {
      text: 'the rate limiter keeps the samples per insert at its setting, whether actors or the learner are slower',
      source: 'the definition of the rate limiter',
      async measure({ run }) {
        const trials: readonly Trial[] = [
          { workers: 1, systemOptions: limiter },
          { workers: 5, systemOptions: limiter },
          { workers: 2, systemOptions: { ...limiter, stepMs: 1 } },
        ]
        const ratios: number[] = []
        for (const trial of trials) ratios.push(samplesPerInsert(await run({ fabric: 'virtual', steps: 10_000, ...trial })))
        return {
          baseline: `the setting of ${limiter.samplesPerInsert}`,
          measured: `${ratios.map((ratio) => ratio.toFixed(2)).join(', ')} with one worker, four fast actors and one slow actor, counted under simulated clocks`,
          expected: 'within 10% of the setting',
          holds: ratios.every((ratio) => Math.abs(ratio / limiter.samplesPerInsert - 1) <= 0.1),
        }
      },
    },
  ],
}
