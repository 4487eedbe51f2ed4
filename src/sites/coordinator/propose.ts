/** Sends a plan to the owners, and does not wait for their answers. */
import { ConfigError, PeerLostError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { hasPassed } from '../link/calendar.ts'
import { requireName } from '../link/identity.ts'
import { offers, requireNoise } from '../shared/offered.ts'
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
  const offer = offers().find((each) => each.id === id)
  const ids = offers().map((each) => each.id)
  if (!offer)
    throw new ConfigError(`--estimator: sites do not offer '${id}'${didYouMean(id, ids) || ` — expected some of ${ids.join(', ')}`}`)
  const { kind } = offer
  if (target === undefined && kind !== 'clustering' && kind !== 'decomposition')
    throw new ConfigError(`--target: expected the name of the column that ${id} predicts`)
  if (epsilon === undefined) return kind
  requireNoise(offer, `--estimator: ${id}`)
  return 'network'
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
