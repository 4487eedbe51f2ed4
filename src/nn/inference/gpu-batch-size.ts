/** Each shape needs its own compilation, so a model has one batch size on a GPU, however many rows a call has. */
import { elementsPerSample, type Graph, isBatchDim } from '../graph/graph.ts'
import { workingBytes } from '../graph/working-bytes.ts'
import { flopsPerSample } from '../summary.ts'

/** The most rows of a batch. Recordings, images and clips are also decoded in blocks of `files`. */
export const mostGpuRows = { numbers: 1024, texts: 256, files: 64 } as const

export type RowKind = keyof typeof mostGpuRows

/** This work keeps a large GPU busy for some milliseconds, so the start of a batch hardly counts. Most texts are shorter than the model. */
const mostFlops = { numbers: 2.5e11, texts: 1e12, files: 2.5e11 } as const
/** The limits of a batch for its inputs and outputs, and for the values between them. */
const mostBytes = { moved: 2 ** 26, working: 2 ** 31 } as const

/** The default number of rows that a GPU computes at once. It is a power of two, so it divides the blocks of a file. */
export function gpuBatchSize(graph: Graph, kind: RowKind): number {
  const ofRows = [...graph.inputs, ...graph.outputs].filter(({ shape }) => shape.some(isBatchDim))
  const movedBytes = ofRows.reduce((sum, { shape }) => sum + 4 * elementsPerSample(shape), 0)
  const bytesPerRow = workingBytes(graph, 2) - workingBytes(graph, 1)
  const limits = [mostFlops[kind] / flopsPerSample(graph), mostBytes.moved / movedBytes, mostBytes.working / bytesPerRow]
  return 2 ** Math.floor(Math.log2(Math.max(1, Math.min(mostGpuRows[kind], ...limits))))
}
