/**
 * Loads oneDNN and calls its C interface with koffi. It computes convolution, pooling, normalisation and their gradients in the blocked
 * memory layouts that its kernels prefer. It is optional: without it, everything runs on ONNX Runtime.
 *
 * Versions 2 and 3 create descriptors differently. `v2.ts` and `v3.ts` implement {@link Binding} for them.
 * @see oneAPI Deep Neural Network Library, C API, dnnl.h
 */
import { koffi } from '../../../base/memory/koffi.ts'
import { BackendError, messageOf } from '../../../base/errors.ts'
import { keepLoaded } from '../../../base/memory/keep-loaded.ts'
import type { CpuPrecision } from '../choice/driver-plan.ts'
import { created } from '../created.ts'
import { tellNativeCode } from '../../../base/memory/native-environment.ts'
import { implementationNames } from './implementation.ts'
import { libraryNames } from '../../../base/memory/onednn-names.ts'
import type { Activation, Descriptor, Operation, Pointer } from './operations.ts'
import { bindVersion2 } from './v2.ts'
import { bindVersion3 } from './v3.ts'

/** The functions that differ between the two versions. They throw {@link DnnError} on failure. */
export interface Binding {
  /** Creates the descriptor of a tensor. Without `strides`, the kernel chooses the layout. */
  describe(
    shape: readonly number[],
    strides: readonly number[] | undefined,
    type: CpuPrecision,
  ): { readonly pointer: Descriptor; free(): void }
  /** Creates the descriptor of a sub-tensor. */
  part(whole: Descriptor, shape: readonly number[], offsets: readonly number[]): ReturnType<Binding['describe']>
  /** Creates the descriptor of a primitive. `attributes` may be null. */
  operation(operation: Operation, attributes: Pointer | null): Pointer
  /** Appends an element-wise function to the post-ops of a primitive. */
  appendActivation(postOps: Pointer, activation: Activation, alpha: number): void
  /** Appends a post-op that adds the result to the existing content of the output. */
  appendSum(postOps: Pointer): void
  /** Whether the gradient of a normalisation requires β as an argument, although it does not read it. */
  readonly asksForShift: boolean
}

/** A function of the library. */
export type NativeFunction = (...args: unknown[]) => unknown

/** Looks up a function by its C declaration. If it returns `int`, the wrapper throws {@link DnnError} for any status except 0. */
export type Declare = (declaration: string) => NativeFunction

/** An error from oneDNN. `isUnimplemented` means that it has no kernel for the operation. */
export class DnnError extends BackendError {
  readonly isUnimplemented: boolean

  constructor(operation: string, status: number) {
    const words = ['success', 'out of memory', 'invalid arguments', 'unimplemented', 'last implementation reached', 'runtime error']
    super(`onednn: ${operation} failed — expected success, got status ${status} (${words[status] ?? 'unknown'})`)
    this.isUnimplemented = status === 2 || status === 3 || status === 4
  }
}

/** The library with the engine and stream of one thread. */
export interface Library {
  /** Such as `2.6.3`. */
  readonly version: string
  /** Name or path that was loaded. */
  readonly file: string
  /** The processor's instructions that it has kernels for. `lanes` counts the float32 values in a vector. */
  readonly instructions: { readonly avx2: boolean; readonly bfloat16: boolean; readonly lanes: number }
  readonly binding: Binding
  readonly engine: Pointer
  readonly stream: Pointer
  readonly functions: ReturnType<typeof commonFunctions>
  /** The name of the kernel that computes an operation. */
  kernelOf(operation: Pointer): string
  /** Sets the number of threads per operator, for calls from this thread. */
  setThreads(count: number): void
}

/** Environment variable with the path of a library, or `off`. */
export const libraryVariable = 'TUTTI_ONEDNN'

let found: Library | { readonly problem: string } | undefined

/** The library, or a one-line reason why it is unavailable. It is loaded once per thread, and stays loaded until the process ends. */
export function findLibrary(): Library | { readonly problem: string } {
  found ??= open()
  return found
}

/** True when oneDNN can be used here. */
export function hasLibrary(): boolean {
  return !('problem' in findLibrary())
}

/** @throws {BackendError} BACKEND if oneDNN is not installed or has an unsupported version */
export function requireLibrary(): Library {
  const library = findLibrary()
  if ('problem' in library) throw new BackendError(`onednn: ${library.problem} (run tutti doctor to see how to install it)`)
  return library
}

function open(): Library | { readonly problem: string } {
  const wanted = process.env[libraryVariable]
  if (wanted === 'off') return { problem: `the library is switched off — expected no ${libraryVariable}=off in the environment` }
  letIdleThreadsSleep()
  let problem: string | undefined
  for (const file of wanted === undefined ? libraryNames() : [wanted]) {
    const library = tryLoad(file)
    if (typeof library === 'string') {
      if (wanted !== undefined) problem = `${wanted} (${libraryVariable}) cannot be loaded — expected oneDNN 2.6 or 3, got “${library}”`
      continue
    }
    const version = koffi.decode(library.func('const int *dnnl_version()')(), koffi.array('int', 3)) as number[]
    if (isUsable(version)) return prepare(library, file, version)
    problem ??= `${file} has an unsupported version — expected 2.6 to 3.x, got ${version.join('.')}`
  }
  return { problem: problem ?? 'the library is not installed — expected libdnnl of version 2.6 or 3' }
}

/** Versions before 2.6 lack `dnnl_softmax_v2`. */
function isUsable([major, minor]: readonly number[]): boolean {
  return major === 3 || (major === 2 && (minor as number) >= 6)
}

/** The library, or the reason that the system's loader gives. */
function tryLoad(file: string): ReturnType<typeof koffi.load> | string {
  try {
    const library = koffi.load(file)
    keepLoaded(file)
    return library
  } catch (error) {
    return messageOf(error)
  }
}

function prepare(library: ReturnType<typeof koffi.load>, file: string, version: readonly number[]): Library {
  const declare: Declare = (declaration) => {
    const call = library.func(declaration) as NativeFunction
    if (!declaration.startsWith('int ')) return call
    const name = /(\w+)\(/.exec(declaration)?.[1] ?? declaration
    return (...values) => {
      const status = call(...values) as number
      if (status !== 0) throw new DnnError(name, status)
      return status
    }
  }
  const functions = commonFunctions(declare)
  const engine = created((out) => functions.createEngine(out, cpu, 0))
  const stream = created((out) => functions.createStream(out, engine, inOrder))
  const binding = version[0] === 2 ? bindVersion2(declare, engine) : bindVersion3(declare, engine)
  const instructions = instructionsOf(declare)
  return {
    version: version.join('.'),
    file,
    instructions,
    binding,
    engine,
    stream,
    functions,
    kernelOf: implementationNames(declare),
    setThreads: threadSetter(library),
  }
}

/** oneDNN describes x86 processors with masks, each of which contains those of the earlier instruction sets. */
function instructionsOf(declare: Declare): Library['instructions'] {
  const mask = process.arch === 'x64' ? (declare('uint32_t dnnl_get_effective_cpu_isa()')() as number) : 0
  const has = (bits: number): boolean => (mask & bits) === bits
  return { avx2: has(0x7), bfloat16: has(0xe7), lanes: has(0x27) ? 16 : 8 }
}

const cpu = 1
const inOrder = 1

function commonFunctions(declare: Declare) {
  return {
    createEngine: declare('int dnnl_engine_create(void *engine, int kind, size_t index)'),
    createStream: declare('int dnnl_stream_create(void *stream, void *engine, uint32_t flags)'),
    wait: declare('int dnnl_stream_wait(void *stream)'),
    createPrimitive: declare('int dnnl_primitive_create(void *primitive, void *descriptor)'),
    destroyPrimitive: declare('int dnnl_primitive_destroy(void *primitive)'),
    destroyOperation: declare('int dnnl_primitive_desc_destroy(void *descriptor)'),
    // Declared as `int32_t` to skip the status-checking wrapper, which would allocate in every call.
    execute: declare('int32_t dnnl_primitive_execute(void *primitive, void *stream, int count, void *arguments)'),
    createMemory: declare('int dnnl_memory_create(void *memory, void *descriptor, void *engine, void *handle)'),
    destroyMemory: declare('int dnnl_memory_destroy(void *memory)'),
    query: declare('void *dnnl_primitive_desc_query_md(void *descriptor, int what, int index)'),
    sizeOf: declare('size_t dnnl_memory_desc_get_size(void *descriptor)'),
    // Returns whether the two are equal, not a status.
    isEqual: declare('bool dnnl_memory_desc_equal(void *left, void *right)'),
    createReorder: declare(
      'int dnnl_reorder_primitive_desc_create(void *out, void *from, void *engine, void *to, void *engine2, void *attr)',
    ),
    createAttributes: declare('int dnnl_primitive_attr_create(void *attr)'),
    destroyAttributes: declare('int dnnl_primitive_attr_destroy(void *attr)'),
    setScratchpadMode: declare('int dnnl_primitive_attr_set_scratchpad_mode(void *attr, int mode)'),
    setPostOps: declare('int dnnl_primitive_attr_set_post_ops(void *attr, void *postOps)'),
    createPostOps: declare('int dnnl_post_ops_create(void *postOps)'),
    destroyPostOps: declare('int dnnl_post_ops_destroy(void *postOps)'),
  }
}

/**
 * Finds `omp_set_num_threads` through oneDNN, which links to its OpenMP runtime. The setting is per calling thread, so workers do not
 * affect each other.
 */
function threadSetter(library: ReturnType<typeof koffi.load>): (count: number) => void {
  let current = -1
  let call: NativeFunction
  try {
    call = library.func('void omp_set_num_threads(int count)') as NativeFunction
  } catch {
    // The library was built with a different threading runtime, which has no such setting.
    return () => undefined
  }
  return (count) => {
    if (count === current) return
    call(count)
    current = count
  }
}

/**
 * OpenMP settings, which it reads when it is loaded. By default, its threads spin for milliseconds after each operator. They take the cores
 * from other workers and from ONNX Runtime, which makes a step several times slower. A short spin keeps the gap between primitives small.
 */
const settings = { OMP_WAIT_POLICY: 'passive', GOMP_SPINCOUNT: '2000' } as const

/** Makes idle OpenMP threads sleep in this process, unless the environment already configures how they wait. */
export function letIdleThreadsSleep(environment: NodeJS.ProcessEnv = process.env): void {
  if (Object.keys(settings).every((name) => environment[name] === undefined)) tellNativeCode(settings)
}
