/// <reference lib="esnext.disposable" preserve="true" />
import { plainStrides } from '../../graph/graph.ts'
import type { CpuPrecision } from '../choice/driver-plan.ts'
import { created } from '../created.ts'
import { type Binding, type Library, requireLibrary } from './library.ts'
import { type Activation, type Descriptor, type Operation, type Pointer, queries } from './operations.ts'

/** A primitive (a compiled oneDNN operation) and its descriptor. */
export interface Primitive {
  readonly pointer: Pointer
  /** The descriptor of the operation, which backward operations take as their hint. */
  readonly operation: Pointer
  /** The name of the kernel, such as `jit:avx2`. Names that begin with `ref` belong to slow, general kernels. */
  readonly kernel: string
  /** Number of threads that execute it. */
  readonly threads: number
  /** The layout that the kernel chose for an argument; undefined if it has no such argument. */
  query(what: keyof typeof queries): Descriptor | undefined
}

/** The post-ops that a primitive applies to its result, in this order. */
export interface Afterwards {
  /** A factor for the result (default: 1). */
  readonly factor?: number
  /** Whether to add the result to the output instead of overwriting it (default: false). */
  readonly adds?: boolean
  readonly activation?: Activation | undefined
}

/**
 * Owns the native descriptors, primitives and memory objects of one executable until `close`, which can be called more than once. Use it
 * from one thread only.
 */
export class Resources implements Disposable {
  readonly library: Library = requireLibrary()
  /** Number of threads for a large operator. */
  readonly mostThreads: number
  /** Number of threads for the primitives that are created next. */
  threads: number
  /** The format of the operands of large products and convolutions. It is float32 if the processor cannot multiply bfloat16. */
  readonly precision: CpuPrecision
  readonly #frees: (() => void)[] = []
  readonly #descriptors = new Map<string, Descriptor>()
  readonly #orders = new Map<string, Descriptor>()
  readonly #attributes = new Map<string, Pointer>()
  #isOpen = true

  constructor(threads: number, precision: CpuPrecision = 'float32') {
    this.mostThreads = threads
    this.threads = threads
    this.precision = this.library.instructions.bfloat16 ? precision : 'float32'
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Describes a dense row-major tensor. In float32, this is the plain layout that the rest of tutti uses. */
  plain(shape: readonly number[], type: CpuPrecision = 'float32'): Descriptor {
    return this.#described(shape, plainStrides(shape), type)
  }

  /** Describes a tensor with these strides. */
  strided(shape: readonly number[], strides: readonly number[], type: CpuPrecision = 'float32'): Descriptor {
    return this.#described(shape, strides, type)
  }

  /** Describes a tensor whose layout the kernel may choose. */
  any(shape: readonly number[], type: CpuPrecision = 'float32'): Descriptor {
    return this.#described(shape, undefined, type)
  }

  /**
   * Describes a sub-tensor, in the layout of the whole tensor.
   * @throws {DnnError} BACKEND if the sub-tensor does not align with the blocks of that layout
   */
  part(whole: Descriptor, shape: readonly number[], offsets: readonly number[]): Descriptor {
    return this.#owned(this.library.binding.part(whole, shape, offsets))
  }

  /** The layout that convolutions prefer for an output image. It is the same for all executables of a process. */
  imageOrder(shape: readonly number[]): Descriptor {
    return this.#orders.getOrInsertComputed(shape.join(' '), () => {
      const [, channels] = shape as [number, number]
      const along = (extent: number): number[] => shape.slice(2).map(() => extent)
      const layouts = { src: this.any(shape), weights: this.any([channels, channels, ...along(1)]), bias: null, dst: this.any(shape) }
      const window = { stride: along(1), dilation: along(0), padding: along(0) }
      return this.primitive({ kind: 'convolution', training: true, ...layouts, ...window }, {}, 1).query('dst') ?? this.plain(shape)
    })
  }

  /** The size of a tensor in bytes, including the padding of blocks. */
  bytesOf(descriptor: Descriptor): number {
    return Number(this.library.functions.sizeOf(descriptor))
  }

  isEqual(left: Descriptor, right: Descriptor): boolean {
    return left === right || (this.library.functions.isEqual(left, right) as boolean)
  }

  /** @throws {DnnError} BACKEND when oneDNN has no kernel for it */
  primitive(operation: Operation, afterwards: Afterwards = {}, threads = this.threads): Primitive {
    return this.#primitive(() => this.library.binding.operation(operation, this.#attributesOf(afterwards)), threads)
  }

  /** Creates a primitive that copies from one layout to another. */
  reorder(from: Descriptor, to: Descriptor, threads = this.threads): Primitive {
    const { functions, engine } = this.library
    const attributes = this.#attributesOf({})
    return this.#primitive(() => created((out) => functions.createReorder(out, from, engine, to, engine, attributes)), threads)
  }

  /** Creates a memory object for a tensor at an address. */
  memory(descriptor: Descriptor, address: Pointer): Pointer {
    const { functions, engine } = this.library
    const memory = created((out) => functions.createMemory(out, descriptor, engine, address))
    this.#frees.push(() => functions.destroyMemory(memory))
    return memory
  }

  close(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    for (const free of this.#frees.reverse()) free()
    this.#frees.length = 0
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #described(shape: readonly number[], strides: readonly number[] | undefined, type: CpuPrecision): Descriptor {
    const key = `${type} ${shape.join(' ')} by ${strides?.join(' ')}`
    return this.#descriptors.getOrInsertComputed(key, () => this.#owned(this.library.binding.describe(shape, strides, type)))
  }

  #owned({ pointer, free }: ReturnType<Binding['describe']>): Descriptor {
    this.#frees.push(free)
    return pointer
  }

  #primitive(describe: () => Pointer, threads: number): Primitive {
    const { functions, setThreads } = this.library
    // Kernels divide their work among threads when they are created, not when they run.
    setThreads(threads)
    const operation = describe()
    this.#frees.push(() => functions.destroyOperation(operation))
    const pointer = created((out) => functions.createPrimitive(out, operation))
    this.#frees.push(() => functions.destroyPrimitive(pointer))
    const query = (what: keyof typeof queries): Descriptor | undefined => {
      const descriptor = functions.query(operation, queries[what], 0) as Pointer | null
      return descriptor === null || this.bytesOf(descriptor) === 0 ? undefined : descriptor
    }
    return { pointer, operation, kernel: this.library.kernelOf(operation), threads, query }
  }

  #attributesOf({ factor = 1, adds = false, activation }: Afterwards): Pointer {
    return this.#attributes.getOrInsertComputed(`${factor} ${adds} ${activation}`, () => this.#newAttributes(factor, adds, activation))
  }

  /** tutti provides the scratchpad memory, so that all primitives of an executable can share it. */
  #newAttributes(factor: number, adds: boolean, activation: Activation | undefined): Pointer {
    const { functions, binding } = this.library
    const attributes = created((out) => functions.createAttributes(out))
    this.#frees.push(() => functions.destroyAttributes(attributes))
    functions.setScratchpadMode(attributes, userScratchpad)
    if (activation !== undefined || adds || factor !== 1) {
      const postOps = created((out) => functions.createPostOps(out))
      if (factor !== 1) binding.appendActivation(postOps, 'linear', factor)
      if (adds) binding.appendSum(postOps)
      if (activation !== undefined) binding.appendActivation(postOps, activation, 0)
      // The attributes keep a copy of the post-ops.
      functions.setPostOps(attributes, postOps)
      functions.destroyPostOps(postOps)
    }
    return attributes
  }
}

const userScratchpad = 1
