/** Lists the subgraphs of a job, and estimates those that are too large to be timed from those that were timed. */
import { sumOf } from '../../base/sums.ts'
import { frameRows } from '../../engine/buffers/buffers.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { runSeconds } from '../../engine/job/virtual-costs.ts'
import { layoutParameters, type ParameterLayout } from '../../engine/parameters/layout.ts'
import { runsOf } from '../../engine/program/frames.ts'
import { distinctRanks } from '../../engine/program/representatives.ts'
import { bindShape, elementCount, type Graph, type TensorType, valueTypes } from '../../nn/graph/graph.ts'
import { nodeFlops } from '../../nn/graph/ops/table.ts'
import { workingBytes } from '../../nn/graph/working-bytes.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { trainingGraph } from '../../nn/training-graph.ts'

/** A job and its number of workers. */
export interface SpreadJob {
  readonly job: TrainJob
  readonly workers: number
}

/** A subgraph, and the rows of one run of it. */
export interface Piece {
  readonly graph: Graph
  readonly rows: number
}

/** The subgraphs by name, each with its largest number of rows. Prefers the variant that accumulates its outputs, if a worker uses it. */
export function piecesOf({ job, workers }: SpreadJob): ReadonlyMap<string, Piece> {
  const found = new Map<string, Piece & { readonly adds: boolean }>()
  for (const rank of distinctRanks(job.program, workers)) {
    for (const { instruction, graph, start, end } of runsOf(job.program, rank, frameRows(job, workers, rank)).values()) {
      const { piece, adds = false } = instruction
      const known = found.get(piece)
      const isMore = known === undefined || (adds === known.adds ? end - start > known.rows : adds)
      if (isMore) found.set(piece, { graph, rows: end - start, adds })
    }
  }
  return found
}

/** A small training step, which shows the speed of a core. */
export const samplePiece = (): Piece => ({ graph: trainingGraph(mlp([256, 512, 256, 16]), 'mean-squared-error'), rows: 64 })

/** Passes over the parameters are timed on this matrix of 4 MiB. */
export function sampleLayout(): ParameterLayout {
  const range = { name: 'sample', shape: [1024, 1024], offset: 0, length: 2 ** 20, decay: true, update: 'optimizer' } as const
  return layoutParameters([range], [[range.name]])
}

/** Measured on perceptrons whose weights exceed the cache. Only the ratio of the two matters. */
const typical = { secondsPerFlop: 1e-11, secondsPerElement: 8e-10 } as const

const elementsOf = (types: readonly TensorType[], rows: number): number =>
  sumOf(types.map(({ shape }) => elementCount(bindShape(shape, rows))))

/** The time on a typical core. A product also reads its weights, which takes most of the time if there are few rows. */
export function typicalSeconds({ graph, rows }: Piece): number {
  const types = valueTypes(graph)
  let seconds = runSeconds / 3
  for (const node of graph.nodes.filter(({ op }) => op !== 'reshape')) {
    const flops = rows * nodeFlops(node, types)
    const read = flops > 0 ? node.inputs.map((id) => types.get(id)!) : []
    seconds += typical.secondsPerFlop * flops + typical.secondsPerElement * elementsOf([node, ...read], rows)
  }
  return seconds
}

/** The limits for the subgraphs of one job that a worker times. The backend makes copies, and frees them late. */
const limits = { bytes: 2 ** 27, shareOfFree: 1 / 8, seconds: 0.25 } as const

/** The subgraphs that a worker can time together in little time and memory. The longest ones have priority. */
export function affordable(pieces: readonly Piece[], freeBytes: number): Piece[] {
  const left = { bytes: Math.min(limits.bytes, limits.shareOfFree * freeBytes), seconds: Number(limits.seconds) }
  const longestFirst = pieces.map((piece) => ({ piece, seconds: typicalSeconds(piece) })).sort((a, b) => b.seconds - a.seconds)
  const taken = new Set<Piece>()
  for (const { piece, seconds } of longestFirst) {
    const { graph, rows } = piece
    const bytes = 4 * elementsOf([...graph.inputs, ...graph.outputs], rows) + workingBytes(graph, rows)
    if (bytes > left.bytes || seconds > left.seconds) continue
    left.bytes -= bytes
    left.seconds -= seconds
    taken.add(piece)
  }
  return pieces.filter((piece) => taken.has(piece))
}

/** Returns the seconds of any subgraph. One without a timing is assumed to differ from its typical time as the timed ones do. */
export function pieceTimes(timed: ReadonlyMap<Piece, number>): (piece: Piece) => number {
  let factor: number | undefined
  return (piece) => {
    if (timed.has(piece)) return timed.get(piece)!
    factor ??= sumOf([...timed.values()]) / sumOf([...timed.keys()].map(typicalSeconds))
    return factor * typicalSeconds(piece)
  }
}
