/** Chooses the backend that executes the model, and its number of threads. */
import { ConfigError } from '../../base/errors.ts'
import { sparseRows } from '../../nn/graph/transforms/sparse-rows.ts'
import { modelFromJSON } from '../../nn/model.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import { backendByTable, choosePlan } from '../../nn/runtime/choice/choose-plan.ts'
import { type DriverPlan, isDriverPlan, type Precision } from '../../nn/runtime/choice/driver-plan.ts'
import { findLibrary, hasLibrary } from '../../nn/runtime/onednn/library.ts'
import { rankBatchSize } from '../../engine/buffers/buffers.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import type { Spread } from '../launch/spread.ts'
import type { TrainSpec } from '../options/spec.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { present } from '../../base/present.ts'
import { warn } from '../../base/warn.ts'
import { flopsPerSample } from '../../nn/summary.ts'
import type { Graph, Node } from '../../nn/graph/graph.ts'
import { isLargeAndSplit } from '../launch/backend-bytes.ts'

type BackendOptions = Pick<TrainSpec, 'driver' | 'backend' | 'precision' | 'device' | 'recompute'>

/** The backend starts all its threads, even idle ones. No machine has more cores than this. */
const maxIntraOpThreads = 1024

/** The threads within one operator. `auto` assumes that all hosts have as many cores as this one. */
export function intraOpThreadsOf(threads: TrainSpec['intraOpThreads'] = 1, { workers, hosts }: Spread): number {
  if (threads === 'auto') {
    const workersOfHost = Math.ceil(workers / Math.max(1, hosts.length))
    return Math.max(1, Math.floor(availableCores() / workersOfHost))
  }
  if (threads <= maxIntraOpThreads) return threads
  throw new ConfigError(`train: intraOpThreads is too large — expected at most ${maxIntraOpThreads}, or 'auto', got ${threads}`)
}

function requestedBackend({ driver, backend = driver ?? 'auto' }: BackendOptions): NonNullable<TrainSpec['driver']> {
  if (driver === undefined || driver === backend) return backend
  throw new ConfigError(`train: backend and driver are the same option — expected one of them, got ${backend} and ${driver}`)
}

/** The backend that the user requested. `auto` and `measured` are ONNX Runtime until {@link withFastestBackend} replaces it. */
export function initialBackend(options: BackendOptions, graph: Graph): DriverPlan {
  const { device, precision, recompute } = options
  if (device === 'gpu') return { driver: 'xla', precision: precision ?? precisionOnGpu(graph), ...present({ recompute }) }
  const driver = requestedBackend(options)
  if (options.precision === 'bfloat16' && driver === 'onnxruntime')
    throw new ConfigError('train: precision bfloat16 needs oneDNN — expected driver auto or onednn, got onnxruntime')
  if (driver !== 'onednn') return { driver: 'onnxruntime' }
  const library = findLibrary()
  if ('problem' in library)
    throw new ConfigError(`driver onednn: ${library.problem} (see tutti doctor for how to install it, or use driver auto)`)
  return { driver }
}

/**
 * Convolutions and attention gain the most from bfloat16, and their inputs are pixels or tokens. The numbers of a table need more than its
 * 8 bits, and their small networks would not be faster.
 */
function precisionOnGpu({ nodes }: Graph): Precision {
  const isOfImages = (node: Node): boolean => node.op === 'conv' && node.shape.slice(2).filter((extent) => extent !== 1).length > 1
  const hasTokens = nodes.some(({ op }) => op === 'embedding')
  const hasAttention = nodes.some(({ op, shape }) => op === 'softmax' && shape.length > 3)
  return nodes.some(isOfImages) || (hasTokens && hasAttention) ? 'bfloat16' : 'tf32'
}

/** Settles the backend and its precision, once for all workers. A resumed run keeps both, because others would round differently. */
export async function withFastestBackend(options: BackendOptions, job: TrainJob, workers: number): Promise<TrainJob> {
  const resume = job.checkpoint?.resume
  const saved = resume === undefined ? undefined : readManifest(resume).state.driverPlan
  const { precision: savedPrecision, ...kept } = isDriverPlan(saved) ? saved : { driver: undefined, precision: undefined }
  const driver = requestedBackend(options)
  if (options.device === 'gpu') {
    const { precision = kept.driver === 'xla' ? (savedPrecision ?? 'float32') : undefined } = options
    return { ...job, driverPlan: { ...job.driverPlan, ...present({ precision }) } }
  }
  const { precision = driver === 'onnxruntime' || kept.driver === 'xla' ? undefined : savedPrecision } = options
  if (precision === 'bfloat16' && supportsBfloat16()) return { ...job, driverPlan: { driver: 'onednn', precision } }
  if (driver !== 'auto' && driver !== 'measured') return job
  if (kept.driver === 'onnxruntime' || (kept.driver === 'onednn' && hasLibrary())) return { ...job, driverPlan: kept as DriverPlan }
  const batchSize = Math.max(1, Math.floor(rankBatchSize(job.globalBatchSize, workers, 0) / job.microBatches))
  const { graph } = sparseRows(trainingGraph(modelFromJSON(job.model), job.loss), batchSize)
  const { intraOpThreads } = job
  const measures = driver === 'measured'
  // Timing a graph allocates all its parameters and gradients, so one subgraph stands for a large split model.
  const judged = isLargeAndSplit(job, workers) && backendByTable(graph, batchSize, measures) === undefined ? heaviestPiece(job) : graph
  return { ...job, driverPlan: await choosePlan(judged, { batchSize, intraOpThreads, measures }) }
}

function heaviestPiece({ program }: TrainJob): Graph {
  return Object.values(program.pieces ?? {}).reduce((a, b) => (flopsPerSample(b) > flopsPerSample(a) ? b : a))
}

/** Whether this machine can multiply bfloat16. If not, a warning says why, and the same program still runs. */
function supportsBfloat16(): boolean {
  const library = findLibrary()
  if (!('problem' in library) && library.instructions.bfloat16) return true
  const reason = 'problem' in library ? 'oneDNN is not available' : 'this processor has no instructions for it'
  warn(`train: the run uses float32 instead of bfloat16, because ${reason} (see tutti doctor)`)
  return false
}
