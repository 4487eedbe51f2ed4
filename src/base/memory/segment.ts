/// <reference lib="esnext.disposable" preserve="true" />
/**
 * A segment is one shared `WebAssembly.Memory` of fixed size. Its pages cost nothing until they are used. All threads see them, and Wasm
 * kernels and `Atomics` work on them. ONNX Runtime, MPI and oneDNN access them without a copy, through an aliased plain `ArrayBuffer` (one
 * per thread).
 *
 * Layout: `[0, 64 KiB)` is reserved for null, the kernels' constants and the allocation counter. Arrays follow by bump allocation in steps
 * of 64 bytes. The last 64 bytes stay free. Single arrays are never freed, so give arrays with the same lifetime their own segment.
 */
import { MemoryError, messageOf, ShapeError } from '../errors.ts'
import { koffi } from './koffi.ts'
import { arrayConstructor, type ArrayOf, bytesPerElement, type DType, dtypeOf, type NumericArray } from './dtype.ts'
import { alignmentBytes, allocationBytes, type Handle } from './handle.ts'
import { restMemory, takeMemory } from './resting-memory.ts'

/** This thread's aliases, by address. An alias keeps its memory alive, so no other memory can have that address meanwhile. */
const aliases = new Map<bigint, WeakRef<ArrayBuffer>>()

export type { Handle } from './handle.ts'

/** `WebAssembly.Memory`, for programs that are compiled without the DOM types. */
export type SharedMemory = typeof globalThis extends {
  readonly WebAssembly: { readonly Memory: new (...descriptor: never[]) => infer Memory }
}
  ? Memory
  : object

/** Lets another thread attach to a segment. Posting it shares the memory instead of copying it. */
export interface SegmentRef {
  readonly id: string
  readonly label: string
  readonly memory: SharedMemory
}

const pageBytes = 65536
const maximumPages = 65536
/** Bytes at the start of every segment that are never allocated. */
const reservedBytes = pageBytes
/** Bytes at the end of every segment that are never allocated, because SIMD kernels may load a full vector at an array's last element. */
const slackBytes = alignmentBytes
/** Index of the int32 that holds the bump pointer, in units of `alignmentBytes` so that 4 GiB fit. The kernels' constants come after it. */
const usedWord = 4

/** The most bytes that one segment can hold (wasm32 and `ArrayBuffer` end at 4 GiB). */
export const maximumSegmentBytes = maximumPages * pageBytes - reservedBytes - slackBytes

const attached = new Map<string, WeakRef<Segment>>()
const byBuffer = new WeakMap<ArrayBufferLike, Segment>()
const collected = new FinalizationRegistry<string>((id) => {
  if (attached.get(id)?.deref() === undefined) attached.delete(id)
})

/** A block of memory that all threads share. One thread calls {@link Segment.create}, the others {@link Segment.attach}. */
export class Segment {
  readonly id: string
  /** The name of the segment in error messages. */
  readonly label: string
  /** Bytes that can be allocated: the requested size, rounded up to pages of 64 KiB. */
  readonly sizeBytes: number
  readonly memory: SharedMemory
  /** This thread's alias of the memory. The rest of the library works with arrays on this buffer. */
  readonly buffer: ArrayBuffer
  readonly #creator: boolean
  readonly #header: Int32Array<SharedArrayBuffer>
  #closed = false
  /** Whether the memory was reused, and may not be zero. */
  #isUsed = false

  private constructor(ref: SegmentRef, creator: boolean) {
    this.id = ref.id
    this.label = ref.label
    this.memory = ref.memory
    const shared = sharedBuffer(ref.memory)
    this.sizeBytes = shared.byteLength - reservedBytes - slackBytes
    this.#creator = creator
    this.#header = new Int32Array(shared, 0, reservedBytes / Int32Array.BYTES_PER_ELEMENT)
    this.buffer = aliasOf(ref.memory)
    attached.set(this.id, new WeakRef(this))
    byBuffer.set(this.buffer, this)
    collected.register(this, this.id)
  }

  /**
   * Creates a zeroed segment for `sizeBytes`. This only reserves address space: a page takes memory when it is first used.
   *
   * @param sizeBytes - The sum of {@link allocationBytes} over all arrays, at most {@link maximumSegmentBytes}.
   * @throws {MemoryError} if the size is too large, or the operating system has no address space left.
   */
  static create(sizeBytes: number, label: string): Segment {
    if (!(sizeBytes >= 0 && sizeBytes <= maximumSegmentBytes)) {
      throw new MemoryError(
        `segment "${label}": cannot be created — expected 0 to ${maximumSegmentBytes} bytes, got ${sizeBytes} ` +
          '(split it into several segments)',
        { label, askedBytes: sizeBytes, usedBytes: 0, freeBytes: maximumSegmentBytes },
      )
    }
    return new Segment({ id: globalThis.crypto.randomUUID(), label, memory: sharedMemory(pagesOf(sizeBytes), sizeBytes, label) }, true)
  }

  /** Like {@link Segment.create}, but reuses memory of a similar size that {@link Segment.rest} has kept, if there is any. */
  static renew(sizeBytes: number, label: string): Segment {
    const memory = takeMemory(pagesOf(sizeBytes))
    if (memory === undefined) return Segment.create(sizeBytes, label)
    const segment = new Segment({ id: globalThis.crypto.randomUUID(), label, memory }, true)
    segment.#header.fill(0)
    segment.#isUsed = true
    return segment
  }

  /** Returns the segment of `ref` in this thread. Repeated calls return the same object, also in the thread that created it. */
  static attach(ref: SegmentRef): Segment {
    return attached.get(ref.id)?.deref() ?? new Segment(ref, false)
  }

  /** The segment that contains `array`, or undefined for an array on the heap. */
  static of(array: ArrayBufferView): Segment | undefined {
    return byBuffer.get(array.buffer)
  }

  /** Bytes allocated so far. All threads see the same value. */
  get usedBytes(): number {
    return Atomics.load(this.#header, usedWord) * alignmentBytes
  }

  /** Post this to another thread, which passes it to {@link Segment.attach}. */
  get ref(): SegmentRef {
    return { id: this.id, label: this.label, memory: this.memory }
  }

  /**
   * Allocates a zeroed array, aligned to 64 bytes. Only the thread that created the segment may allocate; the others get a {@link Handle}.
   *
   * @param length - Number of elements.
   * @param zeroed - Pass false if the array is completely written before it is read.
   * @throws {MemoryError} with `askedBytes`, `usedBytes` and `freeBytes` if the array does not fit.
   */
  allocate<D extends DType>(dtype: D, length: number, label = 'array', zeroed = true): ArrayOf[D] {
    if (!Number.isSafeInteger(length) || length < 0) {
      throw new ShapeError(`segment "${this.label}": cannot allocate "${label}" — expected a non-negative integer length, got ${length}`)
    }
    const asked = allocationBytes(dtype, length)
    if (!this.#creator || this.#closed) {
      const why = this.#closed ? 'the segment is closed' : 'this thread is attached only'
      throw new MemoryError(
        `segment "${this.label}": cannot allocate "${label}" — expected the open segment of its creator, got a call where ${why} ` +
          '(allocate where it was created and pass a handle)',
        this.#figures(asked, label),
      )
    }
    const used = this.usedBytes
    if (asked > this.sizeBytes - used) {
      throw new MemoryError(
        `segment "${this.label}": no room for "${label}" — expected at most ${this.sizeBytes - used} free bytes, got a request for ${asked} with ` +
          `${used} of ${this.sizeBytes} used (make the segment larger)`,
        this.#figures(asked, label),
      )
    }
    Atomics.store(this.#header, usedWord, (used + asked) / alignmentBytes)
    const array = this.#viewAt(dtype, reservedBytes + used, length)
    if (this.#isUsed && zeroed) array.fill(0 as never)
    return array
  }

  /**
   * Returns the array that `handle` refers to, on this thread's alias.
   * @throws {MemoryError} if the handle belongs to another segment or reaches past the end.
   */
  view<D extends DType>(handle: Handle & { dtype: D }): ArrayOf[D] {
    this.#check(handle)
    return this.#viewAt(handle.dtype, handle.byteOffset, handle.length)
  }

  /**
   * Returns a handle that can be posted to another thread instead of `array`.
   * @param dtype - Needed for `bool` only, which shares its array class with `uint8`.
   * @throws {MemoryError} if the array is not in this segment.
   */
  handleOf(array: NumericArray, dtype: DType = dtypeOf(array)): Handle {
    if (array.buffer !== this.buffer) {
      const place = Segment.of(array) ? 'of another segment' : 'on the heap'
      throw new MemoryError(
        `segment "${this.label}": no handle — expected an array on this segment, got one ${place} (allocate it here, or copy it)`,
      )
    }
    return { segment: this.id, byteOffset: array.byteOffset, length: array.length, dtype }
  }

  /**
   * Returns the bytes of `handle` as int32 on the shared buffer, which `Atomics` needs (including wait and notify).
   * @throws {MemoryError} as {@link view}; {@link ShapeError} if the offset or size is not a multiple of 4 bytes.
   */
  shared(handle: Handle): Int32Array<SharedArrayBuffer> {
    this.#check(handle)
    const bytes = handle.length * bytesPerElement(handle.dtype)
    if (handle.byteOffset % 4 !== 0 || bytes % 4 !== 0) {
      throw new ShapeError(
        `segment "${this.label}": cannot use Atomics — expected an offset and size that are multiples of 4, got ${bytes} bytes at ${handle.byteOffset}`,
      )
    }
    return new Int32Array(sharedBuffer(this.memory), handle.byteOffset, bytes / 4)
  }

  /**
   * Closes the segment in this thread, so that nothing more can be allocated. Existing views stay valid, and the memory is freed after the
   * last view in any thread. Only the owner calls this; further calls do nothing.
   */
  close(): void {
    if (this.#closed) return
    this.#closed = true
    if (attached.get(this.id)?.deref() === this) attached.delete(this.id)
  }

  /** Closes the segment and keeps its memory for {@link Segment.renew}. Call this only if no thread uses the memory any more. */
  rest(): void {
    if (this.#closed) return
    this.close()
    restMemory(this.memory)
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #viewAt<D extends DType>(dtype: D, byteOffset: number, length: number): ArrayOf[D] {
    const Constructor = arrayConstructor(dtype) as unknown as new (buffer: ArrayBuffer, byteOffset: number, length: number) => ArrayOf[D]
    return new Constructor(this.buffer, byteOffset, length)
  }

  #check(handle: Handle): void {
    const end = handle.byteOffset + handle.length * bytesPerElement(handle.dtype)
    const limit = reservedBytes + this.sizeBytes
    if (handle.segment === this.id && handle.byteOffset >= reservedBytes && handle.length >= 0 && end <= limit) return
    const got = handle.segment === this.id ? `bytes ${handle.byteOffset} to ${end}` : `a handle of segment ${handle.segment}`
    throw new MemoryError(
      `segment "${this.label}": no such array — expected bytes ${reservedBytes} to ${limit} of segment ${this.id}, got ${got}`,
      { label: this.label, segment: handle.segment },
    )
  }

  #figures(askedBytes: number, what: string): Record<string, unknown> {
    const usedBytes = this.usedBytes
    return { label: this.label, what, askedBytes, usedBytes, freeBytes: this.sizeBytes - usedBytes }
  }
}

function pagesOf(sizeBytes: number): number {
  return Math.ceil((reservedBytes + sizeBytes + slackBytes) / pageBytes)
}

function sharedMemory(pages: number, sizeBytes: number, label: string): WebAssembly.Memory {
  try {
    return new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true })
  } catch (cause) {
    throw new MemoryError(
      `segment "${label}": cannot be created — expected ${sizeBytes} bytes of address space, got none: ${messageOf(cause)} ` +
        '(close segments that are no longer used, or lift the limit on virtual memory)',
      { label, askedBytes: sizeBytes, usedBytes: 0, freeBytes: 0 },
    )
  }
}

function sharedBuffer(memory: WebAssembly.Memory): SharedArrayBuffer {
  return memory.buffer as unknown as SharedArrayBuffer
}

/**
 * Returns a plain `ArrayBuffer` over all bytes of `memory`, because ONNX Runtime and other native libraries reject a SharedArrayBuffer.
 * The alias uses the same pages. It is cached, because the garbage collector counts each alias as extra memory.
 * The buffer keeps the memory alive, because a view on freed pages would crash the process.
 * Use `Atomics` only on `memory.buffer`. Never post the alias to another thread, because that would copy it.
 *
 * @param memory - Shared and never grown, at most 4 GiB.
 */
function aliasOf(memory: WebAssembly.Memory): ArrayBuffer {
  const address = koffi.address(new Uint8Array(memory.buffer))
  const known = aliases.get(address)?.deref()
  if (known?.byteLength === memory.buffer.byteLength) return known
  const alias = koffi.view(address, memory.buffer.byteLength)
  Object.defineProperty(alias, 'owner', { value: memory })
  for (const [each, reference] of aliases) if (reference.deref() === undefined) aliases.delete(each)
  aliases.set(address, new WeakRef(alias))
  return alias
}
