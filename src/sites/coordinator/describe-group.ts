/** `tutti group describe`: the state of each site, and the pooled statistics of a table. */
import { ConfigError, DataError, PeerLostError, RankFailedError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { joinWords } from '../../base/text/format.ts'
import { looseName } from '../../data/preprocessing/column-places.ts'
import type { Warning } from '../../estimators/trust/warning.ts'
import type { TableOptions } from '../group-types.ts'
import type { Overview } from '../shared/overview.ts'
import { columnsAndTarget } from '../shared/selection.ts'
import { type ColumnStatistics, columnStatistics } from './column-statistics.ts'
import { awaitSites, gather, isRefusal } from './gather.ts'
import type { Group } from './group.ts'
import type { SiteTable } from './site-table.ts'
import { warningsAtSites } from './site-warnings.ts'

export interface SiteState extends Partial<Overview> {
  readonly name: string
  readonly online: boolean
  /** Why a site that is online cannot take part. */
  readonly problem?: string
}

export interface TableDescription {
  readonly name: string
  /** Each column that a site offers, with the names of these sites. */
  readonly offered: readonly { readonly name: string; readonly sites: readonly string[] }[]
  /** By site. With a target, only the rows that have one count. */
  rows?: Record<string, number>
  columns?: ColumnStatistics[]
  warnings: Warning[]
  /** The reasons why columns, statistics or warnings are left out, and doubts about the words of the sites. */
  readonly notes: string[]
}

export interface GroupDescription {
  readonly group: string
  readonly sites: readonly SiteState[]
  readonly table?: TableDescription
}

type Choice = Pick<TableOptions, 'target' | 'ignore'>

/** A problem of a site becomes a part of the result. @throws {ConfigError} for the name of a table or a column that no site offers */
export async function describeGroup(group: Group, table: string | undefined, choice: Choice = {}): Promise<GroupDescription> {
  await awaitSites(group.hub, group.patience, 'connected').catch(problemOf)
  const sites = await Promise.all(group.sites.map((name) => stateOf(group, name)))
  const described = { group: group.hub.group.contact.group, sites }
  return table === undefined ? described : { ...described, table: await describeTable(group, sites, table, choice) }
}

/** The text of an error that a site has caused. Any other is thrown again. */
function problemOf(error: unknown): string {
  if (isRefusal(error) || [PeerLostError, RankFailedError, DataError].some((Kind) => error instanceof Kind)) return (error as Error).message
  throw error
}

async function stateOf({ hub, patience }: Group, name: string): Promise<SiteState> {
  if (!hub.stateOf(name).isThere) return { name, online: false }
  try {
    const [done] = await gather(hub, { task: 'overview' }, { ...patience, sites: [name] })
    return { name, online: true, ...done?.overview }
  } catch (error) {
    return { name, online: hub.stateOf(name).isThere, problem: problemOf(error) }
  }
}

async function describeTable(group: Group, sites: readonly SiteState[], name: string, choice: Choice): Promise<TableDescription> {
  const offered = offeredColumns(sites, name, choice)
  const described: TableDescription = { name, offered, warnings: [], notes: obstacles(sites) }
  if (described.notes.length > 0) return described
  try {
    const table = await commonTable(group, name, choice, described.notes)
    described.notes.push(...table.doubts)
    described.rows = Object.fromEntries(sites.map((site, rank) => [site.name, table.sizes[rank]![0]]))
    described.columns = await statisticsOf(table)
    const wanted = offered.filter((column) => column.sites.length >= sites.length / 2 && column.sites.length < sites.length)
    described.warnings = await warningsAtSites(
      table,
      undefined,
      wanted.map((column) => column.name),
    )
  } catch (error) {
    described.notes.push(`${described.columns ? 'not checked' : 'no statistics'}: ${problemOf(error)}`)
  }
  return described
}

function offeredColumns(sites: readonly SiteState[], table: string, { target, ignore = [] }: Choice): TableDescription['offered'] {
  const tables = sites.flatMap((site) => (site.tables ?? []).map((each) => ({ ...each, site: site.name })))
  const offers = tables.filter(({ name }) => name === table).flatMap(({ site, columns }) => columns.map((name) => ({ name, site })))
  // A site that has not answered may offer any name.
  if (sites.length > 0 && sites.every((site) => site.tables)) {
    requireOffered('table', table, tables)
    if (target !== undefined) requireOffered('column', target, offers)
  }
  const kept = offers.filter(({ name }) => !ignore.map(looseName).includes(looseName(name)))
  return groupBy(kept, ({ name }) => looseName(name)).map((same) => ({ name: same[0].name, sites: same.map(({ site }) => site) }))
}

function requireOffered(kind: string, name: string, offers: readonly { readonly name: string }[]): void {
  const names = [...new Set(offers.map((offer) => offer.name))]
  if (names.map(looseName).includes(looseName(name))) return
  const hint = didYouMean(name, names) || ` — expected one of ${listed(names)}`
  throw new ConfigError(shownText(`group describe: no site offers the ${kind} '${name}'${hint}`))
}

/** The reasons why the sites cannot sum statistics. */
function obstacles(sites: readonly SiteState[]): string[] {
  const absent = joinWords(sites.filter(({ tables }) => !tables).map(({ name }) => name))
  const withBudget = joinWords(sites.filter(({ budget }) => budget).map(({ name }) => name))
  return [
    absent && `no statistics without ${absent}, because the difference from a sum over all sites would reveal the missing ones`,
    withBudget && `no statistics, because they have no noise, which the privacy budget of ${withBudget} requires`,
  ].filter(Boolean)
}

/** Leaves out the columns on which the sites disagree, even the target, and adds the reason to `notes`. */
async function commonTable(group: Group, name: string, { target, ignore = [] }: Choice, notes: string[]): Promise<SiteTable> {
  try {
    return await group.siteTable(name, { target, ignore, test: 0 })
  } catch (error) {
    const columns = error instanceof DataError ? ((error.details['columns'] ?? []) as string[]) : []
    const more = columns.filter((column) => !ignore.includes(column))
    if (more.length === 0) throw error
    notes.push(`left out: ${problemOf(error)}`)
    return await commonTable(
      group,
      name,
      { target: more.some((column) => column === target) ? undefined : target, ignore: [...ignore, ...more] },
      notes,
    )
  }
}

async function statisticsOf(table: SiteTable): Promise<ColumnStatistics[]> {
  const { leastCount } = table.selection
  const [summary, { rows }] = [await table.summary(true), table.dataset()]
  return columnsAndTarget(table.selection).map((column, at) => columnStatistics(column, summary[at]!, rows, leastCount))
}
