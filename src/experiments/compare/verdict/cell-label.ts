import { groupBy } from '../../../base/group-by.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import type { LinkShape } from '../../../fabric/launch.ts'
import { linkText } from '../../../fabric/link-costs.ts'

/** The shortest labels that distinguish the configurations of a case: `solo`, `bsp · threads × 2`, `ssp · mpi × 4 · staleness 3`. */
export function cellLabels(rows: readonly RunRow[]): string[] {
  const varying = varyingFacts(rows)
  return rows.map((row) => {
    const facts = factsOf(row)
    const extra = varying.flatMap((name) => facts.get(name) ?? [])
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
  if (row.faulty && row.slowed === undefined) facts.set('faulty', row.loss?.injected ? 'worker lost on purpose' : 'fault injected')
  return facts
}

/** Names of the facts in which rows with the same base label differ. */
function varyingFacts(rows: readonly RunRow[]): string[] {
  const varying = groupBy(rows, (row) => base(row).join()).flatMap((alike) => {
    const all = alike.map(factsOf)
    return all.flatMap((facts) => [...facts.keys()]).filter((name) => all.some((facts) => facts.get(name) !== all[0]!.get(name)))
  })
  return [...new Set(varying)]
}
