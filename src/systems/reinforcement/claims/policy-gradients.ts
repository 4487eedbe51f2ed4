/** The claims of A2C, PPO and DPPO. All runs are on `virtual`: returns and steps are measured, and times are simulated. */
import { actorCritic } from '../../../nn/models/actor-critic.ts'
import { mean, median } from '../../../base/statistics.ts'
import { type Claim, type ClaimBench, finalScore, type Trial, type Tried } from '../../claim.ts'
import { withSeeds } from '../../shared/claims/with-seeds.ts'

/** One number of the runs with the seeds 1 to `seeds`. */
async function overSeeds(bench: ClaimBench, seeds: number, trial: Trial, of: (run: Tried) => number): Promise<number[]> {
  return (await withSeeds(bench, seeds, { workers: 1, ...trial })).map(of)
}

/** The returns after `steps` steps, by seed. */
function returnsAfter(bench: ClaimBench, steps: number, seeds: number, trial: Trial): Promise<number[]> {
  return overSeeds(bench, seeds, { ...trial, steps, options: { ...trial.options, evaluateEvery: steps } }, finalScore)
}

/** Compares the returns of two trials with the same seeds. `t` is the mean difference in units of its standard error. */
function compare(a: readonly number[], b: readonly number[]): { readonly t: number; readonly text: string } {
  const differences = a.map((value, i) => value - b[i])
  const gap = mean(differences)
  const error = Math.sqrt(mean(differences.map((each) => (each - gap) ** 2)) / (a.length - 1))
  return {
    t: gap === 0 ? 0 : gap / error,
    text: `mean return ${mean(a).toFixed(0)} against ${mean(b).toFixed(0)}, with a standard error of ${error.toFixed(0)} for the difference; ${a.length} seeds, measured`,
  }
}

/** The 95% quantiles of Student's t for 5 and for 10 pairs. */
const [significantOf5, significantOf10] = [2.132, 1.833]

export const policyGradients: Readonly<Record<string, readonly Claim[]>> = {
  'rl-a2c': [
    {
      text: 'the synchronous version learns as well as A3C, so the noise of asynchronous updates does not help',
      source: 'section "A2C and A3C"',
      async measure(bench) {
        const trial = { workers: 2, options: { model: actorCritic({ state: [4], actions: 2, shared: false }) } }
        const own = await returnsAfter(bench, 30_000, 10, trial)
        const { t, text } = compare(own, await returnsAfter(bench, 30_000, 10, { ...trial, system: 'rl-a3c' }))
        return {
          baseline: 'rl-a3c with the same network and workers, after 30,000 steps of CartPole; both have their default options',
          measured: text,
          expected: 'not significantly lower (one-sided paired t-test, 5%)',
          holds: t > -significantOf10,
        }
      },
    },
  ],
  'rl-ppo': [
    {
      text: 'clipping learns better than an objective without clipping or penalty: a normalised score of 0.82 against −0.39',
      source: 'section 6.1; table 1',
      async measure(bench) {
        const returns = (objective: string) => returnsAfter(bench, 40_000, 5, { workload: 'rl/pendulum', systemOptions: { objective } })
        const { t, text } = compare(await returns('clip'), await returns('none'))
        return {
          baseline: 'the same updates without clipping, after 40,000 steps of Pendulum',
          measured: text,
          expected: 'significantly higher (one-sided paired t-test, 5%)',
          holds: t > significantOf5,
        }
      },
    },
    {
      text: 'PPO needs fewer samples than A2C',
      source: 'sections 6.2 and 6.4; figure 3; table 2',
      explanation:
        'CartPole is so easy that one update per unroll suffices, so A2C loses little by not reusing its samples. The paper compares them on MuJoCo and Atari.',
      async measure(bench) {
        const steps = async (system: string) =>
          median(await overSeeds(bench, 9, { system, options: { evaluateEvery: 2500 } }, ({ summary }) => summary.steps))
        const [own, other] = [await steps('rl-ppo'), await steps('rl-a2c')]
        return {
          baseline: 'rl-a2c with the same network; both have their default options',
          measured: `CartPole solved after ${own} steps against ${other}; median of 9 seeds, measured`,
          expected: 'at most 0.8 times the steps',
          holds: own <= 0.8 * other,
        }
      },
    },
    {
      text: 'with continuous actions, PPO needs fewer samples than A2C',
      source: 'section 6.2; figure 3',
      async measure(bench) {
        const trial = { workload: 'rl/pendulum', options: { until: { steps: 100_000, metric: -200 } } }
        const steps = async (system: string) => median(await overSeeds(bench, 3, { ...trial, system }, ({ summary }) => summary.steps))
        const [own, other] = [await steps('rl-ppo'), await steps('rl-a2c')]
        return {
          baseline: 'rl-a2c with the same network; both have their default options, and those of rl-ppo were tuned on Pendulum',
          measured: `Pendulum solved after ${own} steps against ${other}; median of 3 seeds, measured; a run ends after 100,000 steps even if it is not solved`,
          expected: 'at most 0.8 times the steps',
          holds: own <= 0.8 * other,
        }
      },
    },
  ],
  'rl-dppo': [
    {
      text: 'averaging the gradients and applying them synchronously gives better results than asynchronous updates',
      source: 'section 2',
      async measure(bench) {
        const shape = { environments: 4, unroll: 64, epochs: 10, minibatches: 1 }
        const returns = (mode: string) =>
          returnsAfter(bench, 40_000, 10, { workload: 'rl/pendulum', workers: 5, systemOptions: { ...shape, mode } })
        const { t, text } = compare(await returns('synchronous'), await returns('asynchronous'))
        return {
          baseline: 'the same four workers in the mode asynchronous, after 40,000 steps of Pendulum',
          measured: text,
          expected: 'significantly higher (one-sided paired t-test, 5%)',
          holds: t > significantOf10,
        }
      },
    },
    {
      text: 'a chief that waits for only W − D gradients is not held up by D slow workers',
      source: 'derived from algorithm 2',
      async measure({ run }) {
        const rate = async (mode: string, factor: number): Promise<number> => {
          const faults = [{ rank: 4, kind: 'slow', afterOperations: 0, factor }] as const
          const trial = { fabric: 'virtual', workers: 5, steps: 10_000, systemOptions: { mode, stepMs: 1 } } as const
          const { learned, metrics } = await run(factor === 1 ? trial : { ...trial, faults })
          // The time of the chief's last report leaves out the last unroll of the slow worker.
          return learned['updates:'].values[0] / metrics[metrics.length - 1].time
        }
        const kept = async (mode: string): Promise<number> => (await rate(mode, 10)) / (await rate(mode, 1))
        const [partial, all] = [await kept('partial'), await kept('synchronous')]
        return {
          baseline: 'four equally fast workers, whose environments take 1 ms per step',
          measured: `if one computes and waits ten times as long, D = 1 keeps ${partial.toFixed(2)} of its updates per second, and D = 0 keeps ${all.toFixed(2)}; simulated clocks`,
          expected: 'at least 0.8 with D = 1, and less with D = 0',
          holds: partial >= 0.8 && all < 0.8,
        }
      },
    },
    {
      text: 'more workers reach a return in less time',
      source: 'section 2; figure 1',
      explanation: 'Two workers halve the time of a step, but the steps until CartPole is solved vary widely between seeds.',
      async measure(bench) {
        const seconds = async (workers: number): Promise<number> => {
          const environments = 8 / workers
          const trial = { workers: 1 + workers, systemOptions: { environments, stepMs: environments }, options: { evaluateEvery: 2500 } }
          return median(await overSeeds(bench, 5, trial, ({ summary }) => summary.trainSeconds))
        }
        const [one, two] = [await seconds(1), await seconds(2)]
        return {
          baseline: 'one worker with all eight environments, each of which takes 1 ms per step',
          measured: `two workers with four each solve CartPole in ${(two / one).toFixed(2)} of the time; median of 5 seeds, simulated clocks`,
          expected: 'at most 0.65 of the time',
          holds: two <= 0.65 * one,
        }
      },
    },
  ],
}
