/** The systems and estimators that may run between sites. The coordinator checks this first, and each site again. */
import { ConfigError } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import { estimators } from '../../estimators/table.ts'
import { type AnySystem, resolveOptions } from '../../systems/define.ts'
import { systems } from '../../systems/index.ts'
import type { RequestFor } from './request.ts'

/** These estimators read their rows only through a system. Each has the system that replaces its own default, if that sends rows. */
export const offeredEstimators = {
  LinearRegression: undefined,
  Ridge: undefined,
  Lasso: undefined,
  ElasticNet: undefined,
  LogisticRegression: undefined,
  GaussianNB: undefined,
  MultinomialNB: undefined,
  PCA: undefined,
  KMeans: 'km-private',
  HistGradientBoostingClassifier: undefined,
  HistGradientBoostingRegressor: undefined,
  MLPClassifier: 'fl-secagg',
  MLPRegressor: 'fl-secagg',
} as const

export type OfferedName = keyof typeof offeredEstimators

/** @throws {ConfigError} unless the name is that of an offered estimator */
export function requireOfferedEstimator(name: string): OfferedName {
  if (Object.hasOwn(offeredEstimators, name)) return name as OfferedName
  const ids = Object.entries(estimators).filter(([, row]) =>
    Object.values(row).some(({ name, prototype }) => name in offeredEstimators && 'predict' in prototype),
  )
  throw new ConfigError(`sites: ${name} needs all rows in one place — expected one of ${ids.map(([id]) => id).join(', ')}`)
}

export const offeredSystems = (): AnySystem[] => Object.values<AnySystem>(systems).filter(({ reveals }) => reveals === 'sums')

/** @throws {ConfigError} unless the system is built in, and reveals only sums */
export function offeredSystem(id: string): AnySystem {
  const offered = offeredSystems()
  const system = offered.find((each) => each.id === id)
  if (system) return system
  throw new ConfigError(`sites: ${id} may reveal rows — expected one of ${offered.map((each) => each.id).join(', ')}`)
}

/** The values that options must have, because others send more than sums, or leave a site out of a sum. */
function fixedOptions({ family }: AnySystem, sites: number): Readonly<Record<string, unknown>> {
  if (family === 'federated') return { clients: sites, share: 1, stragglers: 0, dropouts: 0, threshold: 0.67, noise: 0, epsilon: 0 }
  return family === 'boosting' ? { parallel: 'rows', loss: 'auto' } : { aggregate: 'all-reduce', allReduce: 'auto', threshold: 0 }
}

/** The defaults that differ between sites. @param isLegacy - Gives those of 0.4.0 */
export function defaultOptions(system: AnySystem, sites: number, leastCount: number, isLegacy: boolean): Record<string, unknown> {
  const usual = resolveOptions(system, {})
  // With the μ of its paper, `fl-fedprox` would hardly move a network in one epoch.
  if (system.family === 'federated')
    return { clients: sites, share: 1, epochs: 1, ...(!isLegacy && Number(usual['mu']) > 0 && { mu: 0.01 }) }
  // The outer momentum of the DiLoCo paper makes the steps seven times as long, which costs accuracy on tables.
  if (!isLegacy && 'outerMomentum' in usual) return { outerMomentum: 0.5 }
  return 'minRows' in usual ? { minRows: Math.max(leastCount, Number(usual['minRows'])) } : {}
}

/** Checks a request without looking at any rows, so its errors may leave a site. @throws {ConfigError} */
export function requireOffered({ training, rows, leastCount, epsilon }: RequestFor<'train'>): AnySystem {
  const system = offeredSystem(training.system)
  const options = resolveOptions(system, training.systemOptions)
  const refuse = (text: string): never => {
    throw new ConfigError(`sites: ${system.id} ${text}`)
  }
  for (const [name, value] of Object.entries(fixedOptions(system, rows.length)))
    if (name in options && options[name] !== value) refuse(`cannot use this ${name} — expected ${String(value)}, got ${options[name]}`)
  if (Number(options['minRows'] ?? leastCount) < leastCount)
    refuse(`would describe too few rows at once — expected at least ${leastCount} in a leaf or cluster, got ${options['minRows']}`)
  const { job } = training
  if (system.kind === 'deep' && job.kind === 'train' && (job.globalBatchSize ?? 0) < leastCount * rows.length)
    refuse(
      `would sum too few rows in a step — expected a globalBatchSize of at least ${leastCount * rows.length}, got ${job.globalBatchSize}`,
    )
  if (epsilon !== undefined && (system.family !== 'federated' || options['mu']))
    refuse(`adds no noise for differential privacy — expected ${listed(['fl-secagg', 'fl-fedavg'])}, with logistic-regression or a network`)
  return system
}
