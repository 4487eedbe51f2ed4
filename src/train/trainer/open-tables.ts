import type { F32 } from '../../memory/dtype.ts'
import type { TrainBuffers } from '../buffers/buffers.ts'
import type { ParameterShard } from '../sharding/parameter-shard.ts'
import type { TrainJob } from '../job/job.ts'
import { DiskTable } from '../disk/disk-table.ts'

/** Opens the tables that a rank keeps on disk. @param job - Has the layout of this rank's flat arrays */
export function openTables({ program, layout, optimizer }: TrainJob, shard: ParameterShard, buffers: TrainBuffers): void {
  const { parameters, slots, best, blocks } = buffers
  for (const range of layout.ranges) {
    const spec = program.splits?.[range.name]?.disk
    if (spec === undefined) continue
    const table = new DiskTable({
      spec,
      range,
      rows: shard.rowsOf(range.name),
      arrays: [parameters, ...slots, ...(best ? [best] : [])],
      cache: blocks[range.name] as F32,
      weightDecay: optimizer.kind === 'sgd' && range.decay ? optimizer.weightDecay : 0,
    })
    shard.tables.set(range.name, table)
  }
}
