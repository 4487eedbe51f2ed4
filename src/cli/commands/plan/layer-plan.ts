import type { LayerShare, PlannedLayers } from '../../../planners/index.ts'
import { formatBytes, formatCount, formatNumber, formatSeconds } from '../../terminal/format.ts'
import { type Column, formatTable, wrapText } from '../../terminal/table.ts'

const columns: readonly Column<LayerShare>[] = [
  { title: 'layer', value: ({ layer }) => layer },
  { title: 'ranks', value: ({ ranks }) => rangeText(ranks) },
  { title: 'share', value: ({ cuts }) => cuts.map(({ along, parts }) => `${along} in ${parts}`).join(', then ') },
]
const machineColumn: Column<LayerShare> = {
  title: 'machines',
  value: ({ machine }) => machine && `${machine.name}, $${formatNumber(machine.dollarsPerHour)} an hour`,
}

/** How costs of a step are said, by their unit. */
const costs: Readonly<Record<PlannedLayers['unit'], { readonly text: (cost: number) => string; readonly per: string }>> = {
  bytes: { text: formatBytes, per: 'a step from all of them' },
  seconds: { text: formatSeconds, per: 'a step' },
  dollars: { text: (cost) => `$${formatNumber(1e6 * cost)}`, per: 'for a million steps' },
}

/** What a planner chose, layer by layer, and what runs it. */
export function formatLayers(plan: PlannedLayers, workload: string, command: string | undefined): string {
  const { planner, workers, assumed, layers, cost, rowsOnlyCost, unit, speedup } = plan
  const { text, per } = costs[unit]
  const { operationsPerS, bandwidthBytesPerS, latencyMs } = assumed
  const delay = latencyMs > 0 ? ` after ${formatSeconds(latencyMs / 1000)}` : ''
  return [
    wrapText(
      `${workload} by ${planner}: ${text(cost)} ${per}, against ${text(rowsOnlyCost)} where ${workers} workers share rows alone; ${speedup.toFixed(2)} times as fast as that`,
    ),
    wrapText(
      `A worker is taken for a core of its own, with ${formatCount(operationsPerS)} operations a second; a link carries ${formatBytes(bandwidthBytesPerS)} a second${delay}.`,
    ),
    '',
    formatTable(layers, layers.some(({ machine }) => machine) ? [...columns, machineColumn] : columns),
    '',
    ...(layers.some(({ machine }) => machine)
      ? [wrapText('Machines and their prices are rough guesses; planners.spreadLayers takes others.'), '']
      : []),
    command ??
      wrapText(
        isOnOne(layers)
          ? 'One machine is best: others would cost more than they bring.'
          : 'No system trains this network in this way; tutti plan without --planner compares those that train it.',
      ),
  ].join('\n')
}

function isOnOne(layers: readonly LayerShare[]): boolean {
  return new Set(layers.flatMap(({ ranks }) => ranks)).size === 1
}

/** `0–3`, or `0, 2`. */
function rangeText(ranks: readonly number[]): string {
  const [first = 0, last = 0] = [ranks[0], ranks.at(-1)]
  return ranks.length > 2 && last - first === ranks.length - 1 ? `${first}–${last}` : ranks.join(', ')
}
