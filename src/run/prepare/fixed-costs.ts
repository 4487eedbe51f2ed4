/** The default costs of a Program on a simulated clock. They are typical times for one core, and the same on every machine. */
import { codingCost } from '../../engine/compression/coding-cost.ts'
import type { CodecSpec } from '../../engine/compression/table.ts'
import { specsOf } from '../../engine/exchange/coded-sum.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { type Cost, type CostTable, elementSeconds, runSeconds, updateSeconds } from '../../engine/job/virtual-costs.ts'
import { flopsPerSample } from '../../nn/summary.ts'

/** Nanoseconds per parameter. */
function codingTimes(codec: CodecSpec): readonly [encode: number, decode: number] {
  if (codec.kind === 'low-rank') return [1 + 2.5 * codec.rank, 0]
  if (codec.kind === 'top-k') return [6, 4 * codec.share]
  return ({ natural: [2.5, 1.5], levels: [4, 2], signs: [2, 1] } as const)[codec.kind]
}

/** @param secondsPerRow - Of the forward and backward pass. A subgraph costs its share of the operations, including recomputed ones. */
export function fixedCosts({ program, layout, optimizer, flopsPerRow }: TrainJob, secondsPerRow: number): CostTable {
  const perCall = runSeconds / 3
  const costs: Record<string, Cost> = {
    batch: { perCall, perUnit: 0 },
    update: { perCall, perUnit: updateSeconds(optimizer) },
    add: { perCall: 0, perUnit: elementSeconds },
  }
  for (const [name, graph] of Object.entries(program.pieces ?? {}))
    costs[`run ${name}`] = { perCall, perUnit: (secondsPerRow * flopsPerSample(graph)) / Math.max(1, flopsPerRow) }
  for (const codec of specsOf(program)) {
    const [encode, decode] = codingTimes(codec)
    // Error feedback decodes the rank's own message.
    const once = encode + (codec.error ? decode : 0)
    costs[`code ${codec.kind}`] = codingCost(codec, (layout.length * once) / 1e9, (layout.length * decode) / 1e9)
  }
  return costs
}
