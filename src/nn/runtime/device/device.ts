/**
 * One device of a plugin. Its calls return before the device has finished, and only a download waits. So a failure may appear later than
 * the call that has caused it.
 */
import { messageOf } from '../../../base/errors.ts'
import type { NumericArray, U8 } from '../../../base/memory/dtype.ts'
import { koffi } from '../../../base/memory/koffi.ts'
import { compileOptions, type XlaFlag, xlaFlags } from './compile-options.ts'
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

export const programOf = (code: string): Field => struct(...text(code), ...text('mlir'))

export class Device {
  readonly plugin: Plugin
  /** Such as `NVIDIA A100-SXM4-40GB`. */
  readonly name: string
  /** The number of the GPU, as in `nvidia-smi` unless `CUDA_VISIBLE_DEVICES` is set. */
  readonly hardwareId: number
  /** The compute capability, such as 9 for an H200. It is 0 for a software device. */
  readonly capability: number
  readonly #client: bigint
  readonly #device: bigint
  readonly #id: number
  #flags: readonly XlaFlag[]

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
    this.#flags = xlaFlags(plugin.isCuda)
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
    try {
      return work(compileOptions(this.#id, this.hardwareId, this.#flags))
    } catch (error) {
      const known = this.#flags.filter(([name]) => !messageOf(error).includes(`No such compile option: '${name}'`))
      if (known.length === this.#flags.length) throw error
      this.#flags = known
      return this.#withOptions(work)
    }
  }

  unload(loaded: Loaded): void {
    this.plugin.call('unload', loaded)
  }

  /** The caller frees the results, and also the inputs whose memory they have taken over. */
  run(loaded: Loaded, inputs: BigUint64Array, outputs: BigUint64Array): void {
    this.plugin.call('execute', loaded, executeOptions, [inputs], 1, inputs.length, [outputs], 0, 0)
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
    return () => this.plugin.wait(event)
  }

  /** Waits until the device has computed an array. */
  finish(array: DeviceArray): void {
    this.plugin.wait(this.plugin.call('readyEvent', array, 0)[1])
  }

  free(array: DeviceArray): void {
    this.plugin.call('destroyBuffer', array)
  }
}
