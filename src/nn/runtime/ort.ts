/** ONNX Runtime sessions that work on the caller's memory; see `ort-library.ts`. */
import { koffi } from '../../base/memory/koffi.ts'
import { BackendError } from '../../base/errors.ts'
import type { DType } from '../../base/memory/dtype.ts'
import { onceAProcess } from '../../base/memory/once-a-process.ts'
import { OnnxBuilder } from '../../base/files/onnx.ts'
import { allocators, check, type Entry, fatalOnly, ortLibrary, type OrtLibrary, type Pointer } from './ort-library.ts'
import { created } from './created.ts'

/** The ONNX element type of each dtype. */
const elementTypes = { float32: 1, uint8: 2, int32: 6, bool: 9, float64: 11 } as const satisfies Record<DType, number>

const allOptimizations = 99

/**
 * Where a session allocates its intermediate values.
 *
 * - `own`: in its own memory pool. From the second run on, all values of a run are in one block, which is fastest.
 * - `shared`: value by value, in a pool that the process shares. Sessions that run one at a time, such as the segments of a cut model, need
 *   only as much memory as the largest. The pool is freed when the last of them closes. A thread that cannot check whether the pool exists
 *   uses `own`.
 * - `none`: directly from the system, and freed after every run. This is slow for large values.
 */
export type ArenaKind = 'own' | 'shared' | 'none'

/** Number of open sessions in this thread that use the shared pool. */
let sharing = 0

/**
 * Registers the shared pool, with the default growth. Call it once per process: all threads have the same environment, so a second pool
 * would replace the first.
 */
function shareArena(ort: OrtLibrary): void {
  const [noLimit, doubling, ordinary] = [0, 0, -1]
  const memory = created((out) => check(ort, ort.call('createCpuMemoryInfo', allocators.arena, 0, out)))
  const arena = created((out) => check(ort, ort.call('createArenaCfg', noLimit, doubling, ordinary, ordinary, out)))
  try {
    check(ort, ort.call('createAndRegisterAllocator', ort.env, memory, arena))
  } finally {
    ort.call('releaseArenaCfg', arena)
    ort.call('releaseMemoryInfo', memory)
  }
}

/** Options of {@link OrtSession.create}. */
export interface OrtSessionOptions {
  /** Runs the graph as it is, without ONNX Runtime's rewrites. */
  readonly asWritten?: boolean
  readonly intraOpThreads: number
  readonly arena: ArenaKind
  /** The tensors that the model declares as external data, by name. The session copies them. */
  readonly external?: ReadonlyMap<string, OrtTensor>
}

/** Memory that ONNX Runtime reads or writes in place. */
export interface OrtTensor {
  readonly shape: readonly number[]
  readonly type: DType
  readonly data: ArrayBufferView<ArrayBuffer>
}

/** A model that is ready to run. Close it, because its native memory is not garbage-collected. */
export class OrtSession {
  readonly #pointer: Pointer
  readonly #values: Pointer[] = []
  /**
   * Whether the next run shrinks the pool. The first run allocates values one by one and later runs use one block, so the first run's
   * memory must be freed.
   */
  #shrinks: boolean
  readonly #isSharing: boolean
  #isOpen = true

  private constructor(pointer: Pointer, arena: ArenaKind) {
    this.#pointer = pointer
    this.#shrinks = arena === 'own'
    this.#isSharing = arena === 'shared'
    if (this.#isSharing) sharing++
  }

  /** @throws {BackendError} BACKEND if ONNX Runtime rejects the model */
  static create(model: Uint8Array, { intraOpThreads, arena: wanted, external = new Map(), asWritten }: OrtSessionOptions): OrtSession {
    const ort = ortLibrary()
    // A session would crash if it read the list of shared pools while another thread changed it.
    const arena = wanted === 'shared' && !onceAProcess(() => shareArena(ort)) ? 'own' : wanted
    const options = created((out) => check(ort, ort.call('createSessionOptions', out)))
    const values = BigUint64Array.from(external.values(), (tensor) => wrap(ort, tensor))
    try {
      const set = (entry: Entry, ...args: unknown[]): void => check(ort, ort.call(entry, options, ...args))
      set('setSessionLogSeverityLevel', fatalOnly)
      set('setSessionGraphOptimizationLevel', asWritten ? 0 : allOptimizations)
      set('setIntraOpNumThreads', intraOpThreads)
      set('setInterOpNumThreads', 1)
      // Threads that spin while they wait would take the cores of other workers.
      set('addSessionConfigEntry', 'session.intra_op.allow_spinning', '0')
      if (arena === 'none') set('disableCpuMemArena')
      if (arena === 'shared') {
        set('addSessionConfigEntry', 'session.use_env_allocators', '1')
        // A single block for all values of a run would not fit into the gaps that other sessions leave.
        set('disableMemPattern')
      }
      if (values.length > 0) set('addExternalInitializers', [...external.keys()], values, values.length)
      const pointer = created((out) => check(ort, ort.call('createSessionFromArray', ort.env, model, model.byteLength, options, out)))
      return new OrtSession(pointer, arena)
    } finally {
      ort.call('releaseSessionOptions', options)
      for (const value of values) ort.call('releaseValue', value)
    }
  }

  /** Returns a function that runs the model on these named tensors. Its native objects are freed when the session closes. */
  bind(inputs: ReadonlyMap<string, OrtTensor>, outputs: ReadonlyMap<string, OrtTensor>): () => void {
    const ort = ortLibrary()
    const [inputNames, outputNames] = [new Names([...inputs.keys()]), new Names([...outputs.keys()])]
    const values = (tensors: Iterable<OrtTensor>): BigUint64Array => BigUint64Array.from(tensors, (tensor) => wrap(ort, tensor))
    const [inputValues, outputValues] = [values(inputs.values()), values(outputs.values())]
    this.#values.push(...inputValues, ...outputValues)
    const [numInputs, numOutputs] = [inputs.size, outputs.size]
    // The native code has only addresses, so this list keeps the memory from being garbage-collected.
    const kept = [inputNames, outputNames, inputValues, outputValues, ...inputs.values(), ...outputs.values()]
    const [namesIn, valuesIn, namesOut, valuesOut] = [inputNames.pointers, inputValues, outputNames.pointers, outputValues].map((list) =>
      koffi.address(list),
    )
    return () => {
      if (!this.#isOpen || kept.length === 0)
        throw new BackendError('onnxruntime: the session is closed — expected an open one (compile again)')
      const how = this.#shrinks ? ort.shrinking : null
      this.#shrinks = false
      check(ort, ort.run(this.#pointer, how, namesIn, valuesIn, numInputs, namesOut, numOutputs, valuesOut))
    }
  }

  /** Frees the session. Can be called more than once. */
  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    const ort = ortLibrary()
    for (const value of this.#values) ort.call('releaseValue', value)
    ort.call('releaseSession', this.#pointer)
    if (!this.#isSharing) return
    if (sharing === 1) OrtSession.#emptySharedArena()
    sharing--
  }

  /** A pool shrinks only at the end of a run, so this method runs a trivial session. */
  static #emptySharedArena(): void {
    const onnx = new OnnxBuilder()
    onnx.input('x', [1], 'float32')
    onnx.node('Identity', ['x'], {}, ['y'])
    onnx.output('y', [1], 'float32')
    const session = OrtSession.create(onnx.finish('nothing'), { intraOpThreads: 1, arena: 'shared' })
    session.#shrinks = true
    const tensor = (): OrtTensor => ({ shape: [1], type: 'float32', data: new Float32Array(1) })
    session.bind(new Map([['x', tensor()]]), new Map([['y', tensor()]]))()
    session.close()
  }
}

/** Wraps a tensor without copying it. The caller releases the result. */
function wrap(ort: OrtLibrary, { data, shape, type }: OrtTensor): Pointer {
  const dims = BigInt64Array.from(shape, BigInt)
  return created((out) =>
    check(ort, ort.call('createTensorWithData', ort.memory, data, data.byteLength, dims, shape.length, elementTypes[type], out)),
  )
}

/** A C array of C strings. */
class Names {
  readonly pointers: BigUint64Array
  readonly #bytes: readonly Uint8Array[]

  constructor(names: readonly string[]) {
    this.#bytes = names.map((name) => new TextEncoder().encode(`${name}\0`))
    this.pointers = BigUint64Array.from(this.#bytes, (bytes) => koffi.address(bytes))
  }
}
