/**
 * Calls the C interface of the library in `onnxruntime-node` with koffi. The package's own binding is too slow for training. It copies
 * every output into a new array after each run, which took a tenth to a half of a step. It also converts every tensor again and waits for
 * the event loop. Here, tensors wrap the caller's memory once, and a run is a single call; see `ort.ts`.
 *
 * The interface is a table of functions that only ever grows, so the positions are valid for all later versions.
 * @see ONNX Runtime C API, onnxruntime_c_api.h, struct OrtApi
 */
import { join } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import { koffi, requireKoffi } from '../../base/memory/koffi.ts'
import { BackendError } from '../../base/errors.ts'
import { tellNativeCode } from '../../base/memory/native-environment.ts'
import { created } from './created.ts'
import { nativeFolder } from './ort-package.ts'

/** The requested version of the interface, that of ONNX Runtime 1.16. */
const apiVersion = 16

/** The position and C signature of each function in use. A `void *` result is a status, and null means success. */
const entries = {
  getErrorMessage: [2, 'const char *(void *status)'],
  createEnv: [3, 'void *(int level, const char *id, void *out)'],
  disableTelemetryEvents: [6, 'void *(void *env)'],
  createSessionFromArray: [8, 'void *(void *env, void *model, size_t bytes, void *options, void *out)'],
  run: [
    9,
    'void *(void *session, void *options, void *inputNames, void *inputs, size_t numInputs, void *outputNames, size_t numOutputs, void *outputs)',
  ],
  createSessionOptions: [10, 'void *(void *out)'],
  disableMemPattern: [17, 'void *(void *options)'],
  disableCpuMemArena: [19, 'void *(void *options)'],
  setSessionLogSeverityLevel: [22, 'void *(void *options, int level)'],
  setSessionGraphOptimizationLevel: [23, 'void *(void *options, int level)'],
  setIntraOpNumThreads: [24, 'void *(void *options, int threads)'],
  setInterOpNumThreads: [25, 'void *(void *options, int threads)'],
  createRunOptions: [39, 'void *(void *out)'],
  createTensorWithData: [49, 'void *(void *memory, void *data, size_t bytes, void *shape, size_t rank, int type, void *out)'],
  createCpuMemoryInfo: [69, 'void *(int allocator, int type, void *out)'],
  releaseStatus: [93, 'void (void *status)'],
  releaseMemoryInfo: [94, 'void (void *memory)'],
  releaseSession: [95, 'void (void *session)'],
  releaseValue: [96, 'void (void *value)'],
  releaseSessionOptions: [100, 'void (void *options)'],
  addSessionConfigEntry: [130, 'void *(void *options, const char *key, const char *value)'],
  createAndRegisterAllocator: [144, 'void *(void *env, void *memory, void *arena)'],
  createArenaCfg: [156, 'void *(size_t maxBytes, int strategy, int initialBytes, int maxDeadBytes, void *out)'],
  releaseArenaCfg: [157, 'void (void *arena)'],
  addRunConfigEntry: [165, 'void *(void *options, const char *key, const char *value)'],
  addExternalInitializers: [210, 'void *(void *options, const char **names, void *values, size_t count)'],
} as const satisfies Record<string, readonly [number, string]>

/** A function of the library. */
export type Entry = keyof typeof entries
/** An address. */
export type Pointer = bigint
type NativeFunction = (...args: unknown[]) => unknown
type Functions = Readonly<Record<Entry, NativeFunction>>

/** The log level that disables logging. Errors are returned as messages anyway, and the warnings about folded graphs are noise. */
export const fatalOnly = 4

/** Kinds of allocators. */
export const allocators = { device: 0, arena: 1 } as const

/** The library with the environment of one thread. */
export interface OrtLibrary {
  /** The handle must stay referenced, or the library is unloaded. */
  readonly library: object
  call(entry: Entry, ...args: unknown[]): unknown
  /** The entry `run`, without the cost of looking it up. */
  readonly run: NativeFunction
  readonly env: Pointer
  readonly memory: Pointer
  /** Run options that return the free memory of the allocator to the system after the run. */
  readonly shrinking: Pointer
}

let loaded: OrtLibrary | undefined

/** The library, loaded once in each thread. It stays until the process ends. @throws {BackendError} BACKEND when it cannot be loaded */
export function ortLibrary(): OrtLibrary {
  loaded ??= load()
  return loaded
}

/** True when ONNX Runtime can be used here. */
export function hasOrtLibrary(): boolean {
  try {
    ortLibrary()
    return true
  } catch {
    return false
  }
}

/** Disables the telemetry of ONNX Runtime 1.29 and later, which reports the models that it runs. Call it before the library's first use. */
export function sendNoTelemetry(): void {
  // The main thread needs no koffi for this.
  if (isMainThread) process.env['ORT_DISABLE_TELEMETRY'] ??= '1'
  else tellNativeCode({ ORT_DISABLE_TELEMETRY: '1' })
}

function load(): OrtLibrary {
  const { library, functions } = openLibrary()
  const call = (entry: Entry, ...args: unknown[]): unknown => functions[entry](...args)
  const { run } = functions
  const unchecked: OrtLibrary = { library, call, run, env: 0n, memory: 0n, shrinking: 0n }
  sendNoTelemetry()
  const env = created((out) => check(unchecked, call('createEnv', fatalOnly, 'tutti', out)))
  // On Windows, the environment variable has no effect, so this call is needed.
  check(unchecked, call('disableTelemetryEvents', env))
  const memory = created((out) => check(unchecked, call('createCpuMemoryInfo', allocators.device, 0, out)))
  const shrinking = created((out) => check(unchecked, call('createRunOptions', out)))
  check(unchecked, call('addRunConfigEntry', shrinking, 'memory.enable_memory_arena_shrinkage', 'cpu:0'))
  return { library, call, run, env, memory, shrinking }
}

function openLibrary(): { library: object; functions: Functions } {
  requireKoffi()
  const file = libraryFile()
  try {
    const library = koffi.load(file)
    const base = library.func('void *OrtGetApiBase()')() as unknown
    const [getApi] = koffi.decode(base, koffi.array('void *', 1)) as [Pointer]
    const table = koffi.call(getApi, koffi.proto('void *(uint32_t version)'), apiVersion) as unknown
    const last = Math.max(...Object.values(entries).map(([position]) => position))
    const pointers = koffi.decode(table, koffi.array('void *', last + 1)) as Pointer[]
    const functions = Object.fromEntries(
      Object.entries(entries).map(([name, [position, signature]]) => [name, koffi.decode(pointers[position], koffi.proto(signature))]),
    ) as unknown as Functions
    return { library, functions }
  } catch (cause) {
    throw new BackendError(
      `onnxruntime: ${file} could not be loaded — expected the library of onnxruntime-node (install tutti again)`,
      {},
      cause,
    )
  }
}

/** The path of the library. */
export function libraryFile(): string {
  const names: Partial<Record<NodeJS.Platform, string>> = { darwin: 'libonnxruntime.1.dylib', win32: 'onnxruntime.dll' }
  return join(nativeFolder(), names[process.platform] ?? 'libonnxruntime.so.1')
}

/** Checks a status. @throws {BackendError} BACKEND with ONNX Runtime's message */
export function check({ call }: OrtLibrary, status: unknown): void {
  if (status === null) return
  const message = call('getErrorMessage', status) as string
  call('releaseStatus', status)
  throw new BackendError(`onnxruntime: ${message}`)
}
