/**
 * The folder of a site. The ledger, the log, the sketches of rows and the hashes beside checkpoints have no head. They share the version of
 * `site.json`, which every command reads first.
 */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'

const formatOf = (kind: string, more?: Partial<Format>): Format => ({ kind, version: 1, Fault: ConfigError, ...more })

/** 0.4.0 kept only the present fingerprint of the group. */
const withFirstTrusted = (site: Plain): Plain => (site['trusted'] === undefined ? site : { firstTrusted: site['trusted'], ...site })

/** 0.4.0 logged only the text of a request. */
function withRequest(entry: Plain): Plain {
  if (entry['request'] || !entry['text']?.startsWith('request: ')) return entry
  const [, epsilon] = /with differential privacy at epsilon ([^,]+)/.exec(entry['text']) ?? []
  return { ...entry, request: epsilon === undefined ? {} : { epsilon: Number(epsilon) } }
}

/** In 0.5.0, `olderDates: false` let a site read months as dates. The rules are not checked yet, so they may have any form. */
function rulesFrom1(rules: Plain): Plain {
  const named = Object.entries<Plain | null>(rules['tables'] ?? {}).filter(([, table]) => typeof table?.['read']?.olderDates === 'boolean')
  const changed = named.map(([name, table]) => {
    const { olderDates, ...read } = table!['read']
    return [name, { ...table, read: { findsMonths: !olderDates, ...read } }]
  })
  return changed.length === 0 ? rules : { ...rules, tables: { ...rules['tables'], ...Object.fromEntries(changed) } }
}

export const siteFormat = formatOf('tutti-site', { migrations: [{ upTo: 1, migrate: withFirstTrusted }] })
/** The owner may leave out the head, so the defaults of the rules must never depend on it. */
export const rulesFormat = formatOf('tutti-rules', { version: 2, migrations: [{ upTo: 1, migrate: rulesFrom1 }] })
export const approvalFormat = formatOf('tutti-approval')
export const useFormat = formatOf('tutti-use')
export const modelCountFormat = formatOf('tutti-model-count')
export const receiptFormat = formatOf('tutti-receipt')
/** One line of the log. */
export const logEntryFormat = formatOf('tutti-log-entry', { migrations: [{ upTo: 1, migrate: withRequest }] })

/** The uses that are not in `uses/`. 0.4.0 wrote four bytes for each used row, into a file in `rows/` that is named by their hash. */
export function otherUses(dir: string) {
  const folder = join(dir, 'rows')
  const ids = existsSync(folder) ? readdirSync(folder) : []
  return ids.map((id) => ({ id, rowsHash: id, rows: statSync(join(folder, id)).size / 4, hasSets: false, risks: [] }))
}
