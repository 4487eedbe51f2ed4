import type { TrainJob } from '../../engine/job/job.ts'
import { summedPrefix } from '../../nn/graph/transforms/micro.ts'
import { sampleBuffers } from '../../nn/runtime/choice/sample-buffers.ts'
import { compile } from '../../nn/runtime/compile.ts'
import type { Piece } from './piece-costs.ts'

export interface OpenPiece {
  readonly run: () => Promise<void>
  readonly close: () => Promise<void>
}

/** Compiles a subgraph as a worker with `numPieces` of them does, and gives it sample values. As in training, it accumulates in place. */
export async function openPiece(
  { graph, rows }: Piece,
  { intraOpThreads, driverPlan: plan }: Pick<TrainJob, 'intraOpThreads' | 'driverPlan'>,
  numPieces: number,
): Promise<OpenPiece> {
  const executable = await compile(graph, { batchSize: rows, intraOpThreads, plan, arena: numPieces > 1 ? 'shared' : 'own' })
  const buffers = { ...sampleBuffers(executable) }
  for (const name of Object.keys(buffers)) if (name.startsWith(summedPrefix)) buffers[name] = buffers[name.slice(summedPrefix.length)]!
  const bound = executable.bind(buffers)
  return { run: () => bound.run(), close: () => executable.close() }
}
