/** Builds a claim from an experiment. It repeats the experiment with several seeds and with a control, and judges the numbers. */
import { isDeepStrictEqual } from 'node:util'
import { ConfigError, DivergedError } from '../base/errors.ts'
import type { Claim, ClaimBench, Trial } from './claim.ts'
import { type Figure, judge } from './judge-claim.ts'

/** A finished trial with its rows. */
export type TrialRun = Awaited<ReturnType<ClaimBench['run']>>

/** Runs the trials of one seed. Equal trials run only once, so the control reuses the baselines. */
export interface SeededBench extends ClaimBench {
  /** The seed of all trials that state none. It also generates or shuffles their rows. */
  readonly seed: number
  /** Runs the method that is tested. For the control, it applies the changes of `control` to each trial. */
  readonly own: ClaimBench
  /** For experiments whose control is more than a changed trial. */
  readonly isControl: boolean
}

/** The options of {@link defineClaim}. */
interface Experiment<Name extends string> extends Omit<Claim, 'measure'> {
  /** The task and the workers. It starts the headline: `LeNet-5 on MNIST, 8 workers`. */
  readonly setup: string
  /** The reference of the comparison, such as `bsp on the same rows`. */
  readonly baseline: string
  /** The changes to the trials of `own` that remove the method. They must fail the check. A property needs no control. */
  readonly control?: Trial & { readonly name: string }
  /** Default: 3, or 1 for a property. Use 10 for agents, and 1 only if chance plays no part. */
  readonly seeds?: number
  readonly figures: Readonly<Record<Name, Figure>>
  /** Measures each figure for one seed. */
  readonly observe: (bench: SeededBench) => Promise<Readonly<Record<NoInfer<Name>, number>>>
}

/**
 * Defines a claim by the numbers that it measures, and their bounds.
 * @throws {ConfigError} if the experiment could not fail, because it lacks a control, a bound or a seed
 */
export function defineClaim<Name extends string>(experiment: Experiment<Name>): Claim {
  const { setup, baseline, control, seeds = experiment.isProperty ? 1 : 3, figures, observe, ...claim } = experiment
  const invalid = (problem: string) => new ConfigError(`defineClaim: '${claim.text}' ${problem}`)
  if (control === undefined && !claim.isProperty) throw invalid("has no control — expected one such as { name: 'bsp', system: 'bsp' }")
  if (!Number.isInteger(seeds) || seeds < 1) throw invalid(`has invalid seeds — expected a whole number from 1, got ${seeds}`)
  if (
    Object.values<Figure>(figures ?? {}).every((figure) => (figure.above ?? figure.below ?? figure.atLeast ?? figure.atMost) === undefined)
  )
    throw invalid('has no bound — expected a figure with above, below, atLeast or atMost')
  return {
    ...claim,
    async measure(bench) {
      const judged = async (changes?: Trial) => {
        const observed = []
        for (let seed = 1; seed <= seeds; seed++) observed.push(await observe(seeded(bench, seed, changes)))
        return judge(figures, observed)
      }
      const { verdict, isUndecided, measured, expected, values } = await judged()
      const finding = { baseline, measured: `${setup}: ${measured}`, expected, holds: verdict === 'reproduced', verdict, seeds, values }
      if (control === undefined) return finding
      const { name, ...changes } = control
      const without = await judged(changes).catch(asFailure)
      const fails = without.verdict === 'not reproduced'
      // More seeds could not save a claim whose control passes. A property only holds or fails.
      const isOpen = isUndecided && fails && !claim.isProperty
      return { ...finding, ...(isOpen && { isUndecided }), control: { name, measured: without.measured, fails } }
    },
  }
}

/** Training without the method may diverge, which fails the check. */
function asFailure(error: unknown): { readonly measured: string; readonly verdict: string } {
  if (!(error instanceof DivergedError)) throw error
  return { measured: 'its loss diverges', verdict: 'not reproduced' }
}

function seeded(bench: ClaimBench, seed: number, changes: Trial | undefined): SeededBench {
  const run: ClaimBench['run'] = (trial) => once(bench.run, { seed, ...trial })
  const simulate: ClaimBench['simulate'] = (trial) => once(bench.simulate, trial)
  const own: ClaimBench = { run: (trial) => run(changed(trial, changes)), simulate: (trial) => simulate(changed(trial, changes)) }
  return { run, simulate, own, seed, isControl: changes !== undefined }
}

/** Options are merged, but another system gets only its own system options. */
function changed<T extends Trial>(trial: T, changes: Trial = {}): T {
  const systemOptions = { ...(changes.system === undefined && trial.systemOptions), ...changes.systemOptions }
  return { ...trial, ...changes, systemOptions, options: { ...trial.options, ...changes.options } }
}

/** The results of each bench. Claims with `sharesRuns` have the same bench. */
const finished = new WeakMap<object, { readonly trial: Trial; readonly result: unknown }[]>()

function once<T extends Trial, Result>(start: (trial: T) => Result, given: T): Result {
  const trial = changed(given)
  const results = finished.get(start) ?? []
  const earlier = results.find((each) => isDeepStrictEqual(each.trial, trial))
  if (earlier) return earlier.result as Result
  const result = start(trial)
  finished.set(start, [...results, { trial, result }])
  return result
}
