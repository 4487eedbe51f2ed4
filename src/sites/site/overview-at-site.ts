import type { Overview } from '../shared/overview.ts'
import { spentEpsilon } from './ledger.ts'
import type { Rules } from './rules.ts'

/** It opens no table, so a site with a budget can answer, too. */
export function overviewAtSite(dir: string, rules: Rules): Overview {
  const tables = Object.entries(rules.tables).map(([name, { columns }]) => ({ name, columns }))
  const { epsilon } = rules
  return epsilon === null ? { tables } : { tables, budget: { epsilon, left: Math.max(0, epsilon - spentEpsilon(dir, rules)) } }
}
