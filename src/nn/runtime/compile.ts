import { ConfigError } from '../../base/errors.ts'
import { bindBatch } from '../graph/bind.ts'
import type { Graph } from '../graph/graph.ts'
import { closedWithRun } from '../../base/memory/run-scope.ts'
import { choosePlan } from './choice/choose-plan.ts'
import type { DriverPlan, Precision } from './choice/driver-plan.ts'
import type { DeviceCompileOptions } from './device/compile-for-device.ts'
import { compileOnnxRuntime } from './onnxruntime.ts'
import { compileReference } from './reference.ts'
import type { Executable } from './executable.ts'
import type { ArenaKind } from './ort.ts'
import { compilePartitioned } from './partition/partitioned.ts'

/**
 * The backends that can execute a graph. `onnxruntime` uses ONNX Runtime alone. `onednn` runs convolutions, large matrix products and the
 * operators around them on oneDNN, and the rest on ONNX Runtime. `auto` takes the faster of the two from a table, and `measured` times them
 * once per graph and machine. `reference` is a simple float64 interpreter for tests.
 */
export const driverNames = ['onnxruntime', 'onednn', 'auto', 'measured', 'reference'] as const

/** Name of a backend. */
export type DriverName = (typeof driverNames)[number]

/** Options of {@link compile}. */
export interface CompileOptions {
  /** The value of `'batch'`. Each batch size needs its own executable. */
  readonly batchSize: number
  /** The backend (default: `'onnxruntime'`). */
  readonly driver?: DriverName
  /** The format of the operands of large products and convolutions (default: `'float32'`). It applies only on oneDNN. */
  readonly precision?: Precision
  /** An earlier backend choice, such as from another worker or a checkpoint. It overrides `driver` and `precision`. */
  readonly plan?: DriverPlan
  /** Number of threads that compute one operator (default: 1, because the workers already run in parallel). */
  readonly intraOpThreads?: number
  /**
   * Where intermediate values are allocated (default: `own`). Use `shared` for the segments of a cut model. They run one at a time, so
   * together they then need only as much memory as the uncut model.
   */
  readonly arena?: ArenaKind
  /** For a plan with XLA: the device, and what its program does besides the graph. @internal */
  readonly device?: Pick<DeviceCompileOptions, 'mirror' | 'masks' | 'rows' | 'isFrozen' | 'updateOf' | 'packs'>
  /** The weights of products that never change, by input name. The backend `onnxruntime` packs them once, and does not read their buffers. */
  readonly weights?: Readonly<Record<string, Float32Array>> | undefined
}

/** The options for a backend, with defaults applied. */
export interface DriverOptions extends Pick<CompileOptions, 'weights'> {
  readonly intraOpThreads: number
  readonly arena: ArenaKind
}

/**
 * Compiles a graph for one batch size. On a worker's thread, executables that are still open are closed when the run ends.
 * @throws {ConfigError} CONFIG if the batch size is not a positive integer
 * @throws {BackendError} BACKEND if the backend rejects the graph, or if oneDNN is requested but not installed
 */
export async function compile(graph: Graph, options: CompileOptions): Promise<Executable> {
  const { batchSize, plan, intraOpThreads = 1, arena = 'own', weights } = options
  if (plan?.driver === 'xla' && options.device) {
    const { compileForDevice } = await import('./device/compile-for-device.ts')
    const compileForCpu = (checked: Graph, rows: number, threads: number) =>
      compile(checked, { batchSize: rows, driver: 'auto', intraOpThreads: threads })
    const { precision, recompute } = plan
    return closedWithRun(compileForDevice(graph, { ...options.device, batchSize, precision, recompute, compileForCpu }))
  }
  const bound = bindBatch(graph, batchSize)
  const chosen = plan ?? { ...(await planOf(graph, options)), precision: options.precision ?? 'float32' }
  return closedWithRun(await compileFor(chosen, bound, { intraOpThreads, arena, weights }))
}

type Plan = DriverPlan | { readonly driver: 'reference' }

function compileFor(plan: Plan, bound: Graph, options: DriverOptions): Executable | Promise<Executable> {
  switch (plan.driver) {
    case 'reference':
      return compileReference(bound)
    case 'onednn':
      return compilePartitioned(bound, { ...options, ...plan, precision: plan.precision === 'bfloat16' ? 'bfloat16' : 'float32' })
    case 'onnxruntime':
      return compileOnnxRuntime(bound, options)
    case 'xla':
      throw new ConfigError('compile: the plan is that of a GPU — expected onnxruntime or onednn, got xla (leave the plan out)')
  }
}

async function planOf(graph: Graph, { driver = 'onnxruntime', batchSize, intraOpThreads = 1 }: CompileOptions): Promise<Plan> {
  if (driver !== 'auto' && driver !== 'measured') return { driver }
  // A segment whose edges have layouts must agree with the other segments, so it always uses ONNX Runtime.
  const isTied = [...graph.inputs, ...graph.outputs].some(({ name }) => graph.layouts?.[name] !== undefined)
  return isTied ? { driver: 'onnxruntime' } : choosePlan(graph, { batchSize, intraOpThreads, measures: driver === 'measured' })
}
