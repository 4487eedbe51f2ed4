/** The system that the caller of `fit` has chosen, and the errors for options of an estimator that it cannot honour. */
import { isDeepStrictEqual } from 'node:util'
import { ConfigError, TuttiError } from '../base/errors.ts'
import { shown } from '../base/option-checks.ts'
import type { FitOptions, Plan } from './estimator.ts'
import { systems } from '../systems/index.ts'
import type { Dataset } from '../data/dataset.ts'
import { lazyOf } from '../data/disk/lazy-tensor.ts'
import { requireFinite } from '../data/require-finite.ts'
import { take } from '../data/rows/take.ts'
import { requireLabels } from '../data/rows/unlabelled.ts'
import { permutation } from '../base/rng.ts'
import { warn } from '../base/warn.ts'
import type { FitSpec } from '../run/fit.ts'
import type { AnySystem } from '../systems/define.ts'

type Options = Readonly<Record<string, unknown>>

/** The built-in system that the caller of `fit` has named, if any. Estimators adapt their plans only to these. */
export const builtInOf = ({ system = '' }: FitOptions): AnySystem | undefined => systems[typeof system === 'object' ? system.id : system]

/** The error for an estimator that `system` cannot fit as it is. @param problem - Continues a sentence whose subject is the system */
export function unsuitedSystem(estimator: object, system: string, problem: string, expected: string): ConfigError {
  return new ConfigError(`${estimator.constructor.name}: ${system} ${problem} — expected ${expected} (or choose another system)`)
}

/** @throws {ConfigError} if one of the options `names`, which `system` cannot honour, differs from its default */
export function requireDefaults(estimator: { readonly options: object }, names: readonly string[], system: string): void {
  const options = estimator.options as Options
  if (!names.some((name) => name in options)) return
  const defaults = new (estimator.constructor as new () => { readonly options: Options })().options
  const changed = names.find((name) => options[name] !== defaults[name])
  if (!changed) return
  const expected = `its default ${shown(defaults[changed])}, got ${shown(options[changed])}`
  throw unsuitedSystem(estimator, system, `has no option ${changed}`, expected)
}

/**
 * Warns of options of an estimator that have no effect, because the system lacks their counterparts. It compares the plan with those that
 * the estimator makes without each of its options.
 * @param dropped - The options in the plan that the estimator's own system has, and this system lacks
 * @param planOf - Returns the plan of an estimator of the same class
 */
export function warnOfLostOptions<Self extends { readonly options: object }>(
  estimator: Self,
  system: string,
  dropped: readonly string[],
  planOf: (other: Self) => Plan,
): void {
  if (dropped.length === 0) return
  const received = ({ systemOptions = {}, ...rest }: Plan) => [
    rest,
    Object.entries(systemOptions).filter(([name]) => !dropped.includes(name)),
  ]
  const plan = planOf(estimator)
  const isLost = (name: string): boolean => {
    try {
      const other = planOf(new (estimator.constructor as new (options: object) => Self)({ ...estimator.options, [name]: undefined }))
      return !isDeepStrictEqual(other, plan) && isDeepStrictEqual(received(other), received(plan))
    } catch (error) {
      // The default does not suit the rows or the other options, so the option is needed.
      if (error instanceof TuttiError) return false
      throw error
    }
  }
  const lost = Object.keys(estimator.options).filter(isLost)
  if (lost.length === 0) return
  const text = `${system} has no option ${lost.join(' or ')}, so it ignores your value (choose another system, or leave the option out)`
  warn(`${estimator.constructor.name}: ${text}`)
}

/** For each kind of model: the estimators that its system for streams fits, and the system's own options for them. */
const abilities: Readonly<Record<string, { readonly fits: string; readonly options: Options }>> = {
  linear: { fits: 'SGDClassifier or SGDRegressor', options: {} },
  centres: { fits: 'KMeans or MiniBatchKMeans', options: { decay: 1 } },
}

/** The number of reports in the record of a single pass. */
const steps = 50
/** The random stream for the order of the rows. */
const orderStream = 32

/**
 * Adapts the run of an estimator to `st-ogd` or `st-kmeans`, and returns any other run unchanged. Rows in memory are shuffled unless
 * `shuffle` is false, because a table is often sorted.
 * @throws {ConfigError} if the system cannot honour an option of the estimator, because it makes only one pass over the rows
 */
export function inOnePass<Spec extends FitSpec & { readonly system: AnySystem; readonly data: Dataset }>(
  estimator: { readonly options: object },
  spec: Spec,
): Spec {
  const { system, data, systemOptions, seed = 1 } = spec
  const { learns = '' } = builtInOf(spec) ?? {}
  if (!('stream' in system) || !Object.hasOwn(abilities, learns)) return spec
  const { fits, options: own } = abilities[learns]
  const options = estimator.options as Options
  const refuse = (what: string, expected: string): never => {
    throw unsuitedSystem(estimator, system.id, what, expected)
  }
  if (!('eta0' in options || 'init' in options)) refuse('cannot fit this estimator', fits)
  const { penalty = 'l2', learningRate, shuffle = true } = options
  if (penalty !== 'l2' && (penalty !== 'none' || learningRate === 'optimal'))
    refuse(`cannot use the penalty ${shown(penalty)}`, 'l2, or none with a learningRate other than optimal')
  if (spec.systemOptions?.['prepare'] === true) refuse('cannot keep its preprocessing in an estimator', 'a Pipeline instead of prepare')
  requireFinite(data)
  if (learns === 'linear') requireLabels(system.id, data)
  return {
    ...spec,
    maxSteps: steps,
    systemOptions: { ...own, ...systemOptions, ...(penalty === 'none' && { alpha: 0 }), prepare: false },
    data: shuffle && !lazyOf(data.features) ? take(data, permutation(seed, orderStream, data.rows)) : data,
  }
}
