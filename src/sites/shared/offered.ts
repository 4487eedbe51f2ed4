/** The systems and estimators that may run between sites. The coordinator checks this first, and each site again. */
import { ConfigError } from '../../base/errors.ts'
import { listed } from '../../base/text/fault-text.ts'
import type { Task } from '../../estimators/matrix.ts'
import { estimators } from '../../estimators/table.ts'
import { type AnySystem, resolveOptions } from '../../systems/define.ts'
import { systems } from '../../systems/index.ts'
import type { ModelKind } from './plan.ts'
import type { RequestFor } from './request.ts'

interface Offer {
  readonly kind: ModelKind
  /** The system that replaces the default of the estimator, if that sends rows. */
  readonly system?: string
  /** Whether it can train with differential privacy. It is then trained as a network. */
  readonly addsNoise?: boolean
}

/** These estimators read their rows only through a system. */
const offeredEstimators = {
  LinearRegression: { kind: 'linear' },
  Ridge: { kind: 'linear' },
  Lasso: { kind: 'linear' },
  ElasticNet: { kind: 'linear' },
  LogisticRegression: { kind: 'linear', addsNoise: true },
  GaussianNB: { kind: 'bayes' },
  MultinomialNB: { kind: 'bayes' },
  PCA: { kind: 'decomposition' },
  KMeans: { kind: 'clustering', system: 'km-private' },
  HistGradientBoostingClassifier: { kind: 'boosting' },
  HistGradientBoostingRegressor: { kind: 'boosting' },
  MLPClassifier: { kind: 'network', system: 'fl-secagg', addsNoise: true },
  MLPRegressor: { kind: 'network', system: 'fl-secagg', addsNoise: true },
} satisfies Record<string, Offer>

export type OfferedName = keyof typeof offeredEstimators

const isOffered = (name: string): name is OfferedName => Object.hasOwn(offeredEstimators, name)

export const offerOf = (name: OfferedName): Offer => offeredEstimators[name]

/** The offered estimators, with their ids for `--estimator`. @param task - Keeps only those that learn it */
export function offers(task?: Task): (Offer & { readonly id: string })[] {
  return Object.entries(estimators).flatMap(([id, row]) => {
    const name = (task ? row[task] : Object.values(row)[0])?.name ?? ''
    return isOffered(name) ? { id, ...offerOf(name) } : []
  })
}

/** @param subject - The start of the error @throws {ConfigError} unless the estimator can train with differential privacy */
export function requireNoise(offer: Offer, subject: string): void {
  if (offer.addsNoise) return
  const ids = offers().flatMap(({ id, addsNoise }) => (addsNoise ? id : []))
  throw new ConfigError(`${subject} adds no noise for differential privacy — expected ${ids.join(' or ')}`)
}

/** @throws {ConfigError} unless the name is that of an offered estimator */
export function requireOfferedEstimator(name: string): OfferedName {
  if (isOffered(name)) return name
  const ids = offers().flatMap(({ id, kind }) => (kind === 'decomposition' ? [] : id))
  throw new ConfigError(`sites: ${name} needs all rows in one place — expected one of ${ids.join(', ')}`)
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

/** `adapted` defaults suit the number and the sizes of the sites. `pooled` ones are those of the papers, and for rows in one place. */
export type Defaults = 'adapted' | 'pooled'

/** The defaults that differ between sites. */
export function defaultOptions(system: AnySystem, sites: number, leastCount: number, defaults: Defaults): Record<string, unknown> {
  const usual = resolveOptions(system, {})
  // With the μ of its paper, `fl-fedprox` would hardly move a network in one epoch.
  if (system.family === 'federated')
    return { clients: sites, share: 1, epochs: 1, ...(defaults === 'adapted' && Number(usual['mu']) > 0 && { mu: 0.01 }) }
  // The hash of a checkpoint covers the request, so it names this value. The paper has 0.9.
  if ('outerMomentum' in usual) return { outerMomentum: defaults === 'pooled' ? 0.9 : usual['outerMomentum'] }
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
