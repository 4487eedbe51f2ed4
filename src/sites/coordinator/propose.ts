/** Sends a plan to the owners, and does not wait for their answers. */
import { ConfigError, PeerLostError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { hasPassed } from '../link/calendar.ts'
import { requireName } from '../link/identity.ts'
import type { ModelKind, PlanAnswer } from '../shared/plan.ts'
import type { RequestFor } from '../shared/request.ts'
import { awaitSites, gather } from './gather.ts'
import { type Group, tenthsOf } from './group.ts'

export interface PlanOptions {
  readonly estimators: readonly string[]
  readonly until: string
  readonly target?: string | undefined
  readonly ignore?: readonly string[] | undefined
  readonly test?: number | undefined
  readonly epsilon?: number | undefined
}

const kindsOfEstimators = new Map<string, ModelKind>([
  ...['linear-regression', 'ridge', 'lasso', 'elastic-net', 'logistic-regression'].map((id) => [id, 'linear'] as const),
  ['gaussian-nb', 'bayes'],
  ['multinomial-nb', 'bayes'],
  ['k-means', 'clustering'],
  ['pca', 'decomposition'],
  ['hist-gradient-boosting', 'boosting'],
  ['mlp', 'network'],
])

/** @throws {ConfigError} if no job could follow the plan */
export function planOf(table: string, options: PlanOptions): RequestFor<'propose'> {
  const { estimators, until, target, ignore = [], epsilon, test = target === undefined ? 0 : 0.2 } = options
  const lastDay = new Date(`${until}T00:00Z`)
  if (lastDay.toJSON()?.slice(0, 10) !== until || hasPassed(until))
    throw new ConfigError(`--until: invalid last day — expected today or a later day as YYYY-MM-DD, got '${until}'`)
  const models = [...new Set(estimators.map((id) => kindOf(id, options)))].sort()
  const rows = { table: requireName('group propose', table), target, ignore: [...ignore], heldOut: tenthsOf(test) }
  return { task: 'propose', ...rows, models, epsilon, until }
}

function kindOf(id: string, { target, epsilon }: PlanOptions): ModelKind {
  const kind = kindsOfEstimators.get(id)
  const ids = [...kindsOfEstimators.keys()]
  if (!kind)
    throw new ConfigError(`--estimator: sites do not offer '${id}'${didYouMean(id, ids) || ` — expected some of ${ids.join(', ')}`}`)
  if (target === undefined && kind !== 'clustering' && kind !== 'decomposition')
    throw new ConfigError(`--target: expected the name of the column that ${id} predicts`)
  if (epsilon === undefined) return kind
  // A private logistic regression is trained as a network with one layer.
  if (id === 'logistic-regression' || id === 'mlp') return 'network'
  throw new ConfigError(`--estimator: ${id} adds no noise for differential privacy — expected logistic-regression or mlp`)
}

export interface SiteAnswer {
  readonly name: string
  readonly state: PlanAnswer['state'] | 'offline'
  readonly id?: string | undefined
}

/** A site that is offline gets the plan when it is repeated. */
export async function proposePlan({ hub, patience, sites }: Group, plan: RequestFor<'propose'>): Promise<SiteAnswer[]> {
  if (sites.length === 0) throw new ConfigError('group: it has no site (add one with tutti group admit)')
  await awaitSites(hub, patience).catch((error: unknown) => {
    if (!(error instanceof PeerLostError)) throw error
  })
  const online = sites.filter((name) => hub.stateOf(name).isThere)
  const results = online.length > 0 ? await gather(hub, plan, { ...patience, sites: online }) : []
  return sites.map((name) => ({ name, ...(results[online.indexOf(name)]?.planAnswer ?? { state: 'offline' }) }))
}
