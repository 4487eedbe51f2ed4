import type { RunRow } from '../../../engine/records/summary.ts'
import type { LinkShape } from '../../../fabric/launch.ts'
import { linkText } from '../../../fabric/link-costs.ts'

/** The shortest labels that distinguish the configurations of a case: `solo`, `bsp · threads × 2`, `ssp · mpi × 4 · staleness 3`. */
export function cellLabels(rows: readonly RunRow[]): string[] {
  const varying = varyingFacts(rows)
  return rows.map((row) => {
    const facts = factsOf(row)
    const extra = varying.flatMap((name) => (facts.has(name) ? [facts.get(name) as string] : []))
    const conditions = [row.network && networkText(row.network), row.emulated, row.slowed].filter(Boolean)
    return [...base(row), ...extra, ...conditions].join(' · ')
  })
}

/** Describes the `network` of a row: `0.2 ms and 100 Mbit/s`. */
export function networkText(network: string): string {
  return network.startsWith('{') ? linkText(JSON.parse(network) as LinkShape) : network
}

function base(row: RunRow): string[] {
  const system = row.variant ?? row.system
  if (row.paradigm === 'solo') return [system]
  const nested = row.processes > 1 && row.threadsPerProcess > 1
  return [system, `${row.fabric} × ${nested ? `${row.processes}×${row.threadsPerProcess}` : row.workers}`]
}

/** The label parts that can distinguish rows with the same system, fabric and workers. */
function factsOf(row: RunRow): Map<string, string> {
  const facts = new Map<string, string>()
  for (const [name, value] of Object.entries(row.systemOptions)) {
    facts.set(`${row.system}.${name}`, `${name} ${typeof value === 'object' ? JSON.stringify(value) : String(value)}`)
  }
  if (row.globalBatchSize !== undefined) facts.set('batch', `batch ${row.globalBatchSize}`)
  if (row.isForecast) facts.set('forecast', 'forecast')
  if (row.hosts > 1 && !row.emulated) facts.set('hosts', `${row.hosts} hosts`)
  if (row.faulty && row.slowed === undefined) facts.set('faulty', faultWords(row))
  return facts
}

function faultWords(row: RunRow): string {
  return row.loss?.injected ? 'worker lost on purpose' : 'fault injected'
}

/** Names of the facts in which rows with the same base label differ. */
function varyingFacts(rows: readonly RunRow[]): string[] {
  const byBase = new Map<string, Map<string, string>[]>()
  for (const row of rows) {
    const key = base(row).join()
    byBase.set(key, [...(byBase.get(key) ?? []), factsOf(row)])
  }
  const varying = new Set<string>()
  for (const group of byBase.values()) {
    for (const name of new Set(group.flatMap((facts) => [...facts.keys()]))) {
      if (new Set(group.map((facts) => facts.get(name))).size > 1) varying.add(name)
    }
  }
  return [...varying]
}
