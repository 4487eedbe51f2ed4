/**
 * One device of a plugin. Its calls return before the device has finished, and only a download waits. So a failure may appear later than
 * the call that has caused it.
 */
import { messageOf } from '../../../base/errors.ts'
import type { NumericArray, U8 } from '../../../base/memory/dtype.ts'
import { koffi } from '../../../base/memory/koffi.ts'
import { compileOptions, xlaFlags } from './compile-options.ts'
import { type Field, namedValues, type Plugin, struct, text, textAt } from './pjrt.ts'

/** A flat array in the memory of a device. It never changes. */
export type DeviceArray = bigint

/** A compiled program on one device. */
export type Loaded = bigint

/** An array of the host that a device can hold. */
export type HostArray = NumericArray | U8

const elementTypeOf = (array: HostArray): number => (array instanceof Float32Array ? 11 : array instanceof Int32Array ? 4 : 6)
/** The plugin copies the host's array before the call returns. Otherwise the next batch could overwrite it during the transfer. */
const readOnlyDuringCall = 0
const executeOptions = BigUint64Array.from(struct(...new Array<number>(12).fill(0)) as number[], BigInt)

/** A view must have a native function to call when it is freed, although there is nothing to do. */
let doNothing: bigint | undefined

/** With 32 unfinished programs, XLA blocks its caller, who could then not notice a lost worker. */
const mostRunning = 30

/** Waits for a device whose work depends on other workers, who may be lost. */
export interface Watch {
  /** Returns when `isReady` does. @throws only after it has made the device give up that work */
  until(isReady: () => boolean): void
  /** Makes the device give up that work. */
  close(): void
}

export const programOf = (code: string): Field => struct(...text(code), ...text('mlir'))

export class Device {
  readonly plugin: Plugin
  /** Such as `NVIDIA A100-SXM4-40GB`. */
  readonly name: string
  /** The number of the GPU, as in `nvidia-smi` unless `CUDA_VISIBLE_DEVICES` is set. */
  readonly hardwareId: number
  /** The compute capability, such as 9 for an H200. It is 0 for a software device. */
  readonly capability: number
  /** Whether other threads of this process use it at the same time. */
  isShared = false
  /** Present during a run that exchanges arrays on the device. */
  watch: Watch | undefined
  /** The events of the last programs of a watched run. */
  readonly #running: bigint[] = []
  readonly #client: bigint
  readonly #device: bigint
  readonly #id: number
  readonly #unknownFlags = new Set<string>()

  constructor(plugin: Plugin, client: bigint, device: bigint) {
    const [, description] = plugin.call('describeDevice', device, 0)
    const [, kind, length] = plugin.call('deviceKind', description, 0, 0)
    this.plugin = plugin
    this.name = plugin.isCuda ? textAt(kind, length) : 'software device'
    this.hardwareId = Number(plugin.call('hardwareId', device, 0)[1])
    const [, count, list] = plugin.call('deviceAttributes', description, 0, 0)
    const capability = namedValues(list, count).get('compute_capability')
    this.capability = capability ? Number(textAt(...capability)) : 0
    this.#client = client
    this.#device = device
    this.#id = Number(plugin.call('deviceId', description, 0)[1])
  }

  /** The most bytes that arrays have needed at once in this process, and the most that they can get. Undefined for a software device. */
  get memory(): { readonly peakBytes: number; readonly limitBytes: number } | undefined {
    if (!this.plugin.isCuda) return undefined
    const fields = this.plugin.call('memoryStats', this.#device, ...new Array<number>(19).fill(0))
    return { peakBytes: Number(fields[2]), limitBytes: Number(fields[8]) }
  }

  compile(code: string): Loaded {
    return this.#withOptions((options) => this.plugin.call('compile', this.#client, programOf(code), ...options, 0)[4])
  }

  /** The bytes from which {@link load} restores a program on any device of this kind. */
  serialise(loaded: Loaded): Uint8Array {
    const [, executable] = this.plugin.call('executableOf', loaded, 0)
    try {
      const [, start, length, owner, release] = this.plugin.call('serialise', executable, 0, 0, 0, 0)
      const bytes = new Uint8Array(koffi.view(start, Number(length))).slice()
      koffi.call(release, koffi.proto('void (void *owner)'), owner)
      return bytes
    } finally {
      this.plugin.call('destroyExecutable', executable)
    }
  }

  load(bytes: Uint8Array): Loaded {
    return this.#withOptions((options) => this.plugin.call('load', this.#client, bytes, bytes.length, 0, ...options)[3])
  }

  /** XLA removes flags over time. They only concern speed, so those that a plugin does not know are left out. */
  #withOptions(work: (options: readonly Field[]) => Loaded): Loaded {
    const flags = xlaFlags(this.plugin.isCuda, this.isShared).filter(([name]) => !this.#unknownFlags.has(name))
    try {
      return work(compileOptions(this.#id, this.hardwareId, flags))
    } catch (error) {
      const unknown = flags.find(([name]) => messageOf(error).includes(`No such compile option: '${name}'`))
      if (unknown === undefined) throw error
      this.#unknownFlags.add(unknown[0])
      return this.#withOptions(work)
    }
  }

  unload(loaded: Loaded): void {
    this.plugin.call('unload', loaded)
  }

  /** The caller frees the results, and also the inputs whose memory they have taken over. */
  run(loaded: Loaded, inputs: BigUint64Array, outputs: BigUint64Array): void {
    if (this.#running.length === mostRunning) this.#wait(this.#running.shift()!)
    this.plugin.call('execute', loaded, executeOptions, [inputs], 1, inputs.length, [outputs], 0, 0)
    if (this.watch && outputs.length > 0) this.#running.push(this.plugin.call('readyEvent', outputs[0], 0)[1])
  }

  /** Makes the device give up the work that depends on other workers, and ends the watch. */
  endWatch(): void {
    this.watch?.close()
    this.watch = undefined
    for (const event of this.#running.splice(0)) this.plugin.call('destroyEvent', event)
  }

  upload(from: HostArray): DeviceArray {
    const source = [from, elementTypeOf(from), [from.length], 1, 0, 0, readOnlyDuringCall]
    const fields = this.plugin.call('upload', this.#client, ...source, this.#device, 0, 0, 0, 0)
    const [copied, array] = [fields[11], fields[12]]
    this.plugin.wait(copied)
    return array
  }

  /** Starts a download. The array may be freed at once. @returns the function that waits for it, which must be called exactly once */
  download(array: DeviceArray, into: HostArray): () => void {
    const event = this.plugin.call('download', array, 0, into, into.byteLength, 0)[4]
    return () => this.#wait(event)
  }

  /** Waits until the device has computed an array. */
  finish(array: DeviceArray): void {
    this.#wait(this.plugin.call('readyEvent', array, 0)[1])
  }

  free(array: DeviceArray): void {
    this.plugin.call('destroyBuffer', array)
  }

  /** Makes a stream of CUDA wait for an array. @returns its address, at which that stream may change it */
  lend(array: DeviceArray, stream: bigint): bigint {
    this.plugin.callOnStream('waitOnStream', stream, array)
    return this.plugin.call('addressOf', array, 0)[1]
  }

  /** One of the few streams that {@link view} accepts. */
  readyStream(): bigint {
    return this.plugin.callOnStream('readyStream', this.#device, 0n)[1]
  }

  /** An array that does not own its memory. Programs that read it wait for all that is on the stream by now. */
  view(address: bigint, like: HostArray, length: number, stream: bigint): DeviceArray {
    doNothing ??= koffi.load(null).func('void *dlsym(void *library, const char *name)')(null, 'getpid') as bigint
    const shape = [[length], 1, elementTypeOf(like), 0]
    return this.plugin.call('view', this.#client, address, ...shape, this.#device, doNothing, 0, stream, 0)[10]
  }

  #wait(event: bigint): void {
    try {
      this.watch?.until(() => this.plugin.call('isEventReady', event, 0)[1] !== 0n)
    } finally {
      // Even after a loss, a download must not write into memory that the next run uses.
      this.plugin.wait(event)
    }
  }
}
