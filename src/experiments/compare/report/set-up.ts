import { networkOf } from '../../../engine/records/summary.ts'
import { networkText } from '../verdict/cell-label.ts'
import type { MachineInfo, RunRecord } from '../../../engine/records/record.ts'
import { counted, formatBytes, formatRows, joinWords } from '../../../base/text/format.ts'
import { type Markup, html } from '../../../base/text/html.ts'
import { uniqueMachines } from './results.ts'
import type { PageSection } from '../../../report/page.ts'

/** The workloads, systems, dates, machines and versions of the runs. */
export function setUp(records: readonly RunRecord[], command: string | undefined): PageSection {
  const configs = records.map((record) => record.config)
  const distinct = <T>(values: readonly T[]) => [...new Set(values)]
  const workloads = distinct(configs.map((config) => config.workload)).map((workload) => {
    const sizes = distinct(configs.filter((config) => config.workload === workload).map((config) => config.rows)).sort((a, b) => a - b)
    return sizes.at(-1) === 0 ? workload : `${workload} (${joinWords(sizes.map(formatRows))} rows)`
  })
  const seeds = distinct(configs.map((config) => config.seed)).sort((a, b) => a - b)
  const workers = distinct(configs.map((config) => config.workers)).sort((a, b) => a - b)
  const networks = distinct(configs.flatMap((config) => networkOf(config) ?? []).map(networkText))
  const machines = uniqueMachines(records)
  const body = html`<dl class="facts">
${fact('Workloads', workloads.join(', '), true)}
${fact('Systems', distinct(configs.map((config) => config.system)).join(', '))}
${fact('Fabrics', distinct(configs.map((config) => config.fabric)).join(', '))}
${fact('Workers', `${workers.join(', ')}; ${seeds.length === 1 ? `seed ${seeds[0]}` : `seeds ${seeds.join(', ')}`}`)}
${networks.length > 0 && fact('Network', `${networks.join('; ')} (simulated)`)}
${fact('When', period(configs.map((config) => config.startedAt)))}
${machines.map((machine, i) => fact(machines.length > 1 ? `Machine ${i + 1}` : 'Machine', machineWords(machine), true))}
${fact('Versions', versionWords(configs[0]?.version, machines), true)}
${command !== undefined && fact('Command', html`<code>${command}</code>`, true)}
</dl>`
  return { id: 'set-up', title: 'What was run', body }
}

function fact(name: string, value: string | Markup, full = false): Markup {
  return html`<div class="${full ? 'full' : 'half'}"><dt>${name}</dt><dd>${value}</dd></div>`
}

function machineWords({ cpu, cores, simd, memoryBytes, platform }: MachineInfo): string {
  const instructions = simd.length > 0 ? `, ${simd.join(' ')}` : ''
  return `${cpu}, ${counted(cores, 'core')}${instructions}, ${formatBytes(memoryBytes)} memory, ${platform}`
}

function versionWords(own: string | undefined, machines: readonly MachineInfo[]): string {
  const versions = new Map(machines.flatMap((machine) => Object.entries(machine.versions)).filter(([name]) => name !== 'tutti'))
  return [`tutti ${own ?? ''}`, ...[...versions].map(([name, version]) => `${name} ${version}`)].join(', ')
}

/** Formats the range of start times: `2026-03-14 09:11 – 09:30 UTC`. Times that are not in ISO format are shown unchanged. */
function period(starts: readonly string[]): string {
  const sorted = [...starts].sort()
  const [first = '', last = ''] = [sorted[0], sorted.at(-1)]
  const iso = /^(\d{4}-\d\d-\d\d)T(\d\d:\d\d)/
  const [a, b] = [iso.exec(first), iso.exec(last)]
  if (!a || !b) return first === last ? first : `${first} – ${last}`
  const end = a[1] === b[1] ? b[2] : `${b[1]} ${b[2]}`
  return first.slice(0, 16) === last.slice(0, 16) ? `${a[1]} ${a[2]} UTC` : `${a[1]} ${a[2]} – ${end} UTC`
}
