/**
 * A linear estimator writes its plan for its own solver. Other systems have other options, so the plan is translated for them.
 * Options that have no counterpart are rejected.
 */
import type { Dataset } from '../../data/dataset.ts'
import { shown } from '../../base/option-checks.ts'
import type { OptionSpec, OptionSpecs } from '../../systems/define.ts'
import { systems } from '../../systems/index.ts'
import { requireDefaults, builtInOf, unsuitedSystem } from '../chosen-system.ts'
import type { FitOptions, Plan } from '../estimator.ts'
import { sumWeights } from '../../data/rows/lazy-weights.ts'

type Options = Readonly<Record<string, unknown>>

/** Σ loss + l1·Σ|w| + ½·l2·|w|², with the loss names of `lin-lbfgs`. */
interface Problem extends Options {
  readonly loss: string
  readonly l1: number
  readonly l2: number
}

/** The names that SGD has for the losses of `lin-lbfgs`, if they differ. */
const sgdNames: Readonly<Record<string, string>> = {
  logistic: 'logLoss',
  squared: 'squaredError',
  epsilon: 'epsilonInsensitive',
  squaredEpsilon: 'squaredEpsilonInsensitive',
}

/** For some options of systems: the options of estimators that must keep their defaults if a system lacks it. */
const dependents: Readonly<Record<string, readonly string[]>> = {
  eta0: ['learningRate', 'eta0', 'powerT', 'average', 'shuffle', 'nIterNoChange'],
  positive: ['positive'],
  interceptL2: ['interceptScaling'],
}

/** The limit of steps for `LinearRegression`, which has no `maxIter`. */
const defaultSteps = 1000

/** Returns the plan for the system that `how` names. @throws {ConfigError} if that system cannot honour an option of the estimator */
export function planForSystem(estimator: { readonly options: object }, plan: Plan, data: Dataset, how: FitOptions): Plan {
  const system = builtInOf(how)
  // `inOnePass` adapts the plan for a system for streams.
  if (system?.learns !== 'linear' || 'stream' in system) return plan
  const offered: OptionSpecs = system.options
  const problem = problemOf(plan, data, how)
  requireSolvable(estimator, system.id, offered, problem)
  if (system.id === plan.system) return plan

  const {
    tol = 1e-6,
    maxIter = defaultSteps,
    seed,
  } = estimator.options as { readonly tol?: number; readonly maxIter?: number; readonly seed?: number }
  const run = { ...plan, maxSteps: maxIter, ...(seed !== undefined && { seed: how.seed ?? seed }) }
  if ('eta0' in systems[plan.system].options && 'eta0' in offered) return run
  const penalty = problem.l1 + problem.l2
  const translated = {
    ...problem,
    tol: Number.isFinite(tol) ? tol : 0,
    loss: lossNameIn(offered, problem.loss),
    // The penalty of SGD is relative to the mean loss, and that of `lin-ols` to the sum.
    alpha: 'eta0' in offered ? penalty / data.rows : penalty,
    l1Ratio: problem.l1 / (penalty || 1),
    ...(needsPenalty(offered['interceptL2']) && { interceptL2: problem['interceptL2'] || problem.l2 }),
  }
  return { ...run, systemOptions: Object.fromEntries(Object.entries(translated).filter(([name]) => name in offered)) }
}

const lossNameIn = (offered: OptionSpecs, loss: string): string => ('eta0' in offered ? (sgdNames[loss] ?? loss) : loss)

/** Whether a penalty must be above 0, as in the solvers of a dual. */
const needsPenalty = (spec: OptionSpec | undefined): boolean => spec?.type === 'number' && (spec.min ?? 0) > 0

/** @throws {ConfigError} unless the options that a system offers can express the problem */
function requireSolvable(estimator: { readonly options: object }, system: string, offered: OptionSpecs, problem: Problem): void {
  const refuse = (what: string, expected: string): never => {
    throw unsuitedSystem(estimator, system, what, expected)
  }
  for (const [name, lacks] of Object.entries(dependents)) if (!(name in offered)) requireDefaults(estimator, lacks, system)
  const losses = offered['loss']?.type === 'choice' ? offered['loss'].choices.filter((loss) => loss !== 'auto') : ['squared']
  if (!losses.includes(lossNameIn(offered, problem.loss)))
    refuse(
      `cannot minimise the loss ${shown((estimator.options as Options)['loss'] ?? problem.loss)}`,
      `one of ${losses.map((loss) => sgdNames[loss] ?? loss).join(', ')}`,
    )
  if (problem.l1 > 0 && !('l1' in offered || 'l1Ratio' in offered)) refuse('has no L1 penalty', 'only an L2 penalty')
  if (problem.l2 === 0 && needsPenalty(offered['l2'])) refuse('needs an L2 penalty', 'penalty l2 and alpha above 0')
}

/** The objective that a plan describes. */
function problemOf({ system, systemOptions = {} }: Plan, { rows, classes }: Dataset, { sampleWeight }: FitOptions): Problem {
  const given = systemOptions as Partial<Problem> & { readonly alpha: number; readonly l1Ratio: number }
  const { options: own } = systems[system]
  if (!('loss' in own)) return { ...given, loss: 'squared', l1: 0, l2: given.alpha, relative: true }
  if ('eta0' in own) {
    const penalty = given['penalised'] ? given.alpha * rows : 0
    const loss = Object.keys(sgdNames).find((name) => sgdNames[name] === given.loss) ?? given.loss!
    return { ...given, loss, l1: penalty * given.l1Ratio, l2: penalty * (1 - given.l1Ratio), relative: true }
  }
  const { loss = classes!.length > 2 ? 'softmax' : 'logistic', l1 = 0, l2 = 0 } = given
  const weight = given['meanLoss'] ? (sampleWeight ? sumWeights(sampleWeight).total : rows) : 1
  return { ...given, loss, l1: weight * l1, l2: weight * l2, meanLoss: false }
}
