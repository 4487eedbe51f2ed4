import { looseName } from '../../data/preprocessing/column-places.ts'
import type { Overview } from '../shared/overview.ts'
import { spentEpsilon } from './ledger.ts'
import type { Rules, TableRules } from './rules.ts'

/** It opens no table, so a site with a budget can answer, too. */
export function overviewAtSite(dir: string, rules: Rules): Overview {
  const tables = Object.entries(rules.tables).map(([name, table]) => ({ name, columns: offeredNames(table) }))
  const { epsilon } = rules
  return epsilon === null ? { tables } : { tables, budget: { epsilon, left: Math.max(0, epsilon - spentEpsilon(dir, rules)) } }
}

/** The names that the group has for the offered columns. That of the persons never leaves. */
function offeredNames({ columns, rename = {}, person }: TableRules): string[] {
  const renamed = new Map(Object.entries(rename).map(([own, common]) => [looseName(own), common]))
  const commonName = (name: string): string => renamed.get(looseName(name)) ?? name
  return [...new Set(columns.map(commonName))].filter((name) => person === undefined || looseName(name) !== looseName(commonName(person)))
}
