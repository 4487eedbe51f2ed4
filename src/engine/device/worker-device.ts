/** The device of one worker, with the parts of a step that differ there. */
import type { F32, I32, NumericArray } from '../../base/memory/dtype.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import { parameterPrefix } from '../../nn/graph/graph.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { DriverPlan } from '../../nn/runtime/choice/driver-plan.ts'
import { compile, type CompileOptions } from '../../nn/runtime/compile.ts'
import { maskInputs } from '../../nn/runtime/device/hlo/dropout.ts'
import { Mirror } from '../../nn/runtime/device/mirror.ts'
import { countDevices, openDevice } from '../../nn/runtime/device/open-device.ts'
import type { BatchBuffers } from '../buffers/buffers.ts'
import { type MaskBuffer, maskStream } from '../buffers/masks.ts'
import { type ParameterLayout, tailLength } from '../parameters/layout.ts'
import { UpdateArrays, type UpdatedFlats } from './update-arrays.ts'
import { updateGraph, type UpdateSpec } from './update-graph.ts'

/** @param count - The number of the update, from 1 */
export type DeviceUpdate = (rate: number, count: number) => Promise<void>

export class WorkerDevice {
  readonly mirror: Mirror
  readonly #plan: DriverPlan
  /** The seed and the step of the masks of each frame. */
  readonly #keys = new Map<number, I32>()
  readonly #batches = new Map<number, readonly NumericArray[]>()
  /** The inputs that are frozen parameters. */
  readonly #frozen = new Set<string>()

  /** @param isSpeaker - Whether this worker tells the user about its device @throws {BackendError} without a plugin or a GPU */
  constructor(rank: Pick<RankEnvironment, 'placesOnHost' | 'localRank' | 'worldSize' | 'emit'>, plan: DriverPlan, isSpeaker: boolean) {
    const { placesOnHost, localRank, worldSize } = rank
    // The driver's own process may run other numbers of workers later.
    const device = openDevice({ worker: placesOnHost[localRank]!, ofProcess: placesOnHost.length < worldSize ? placesOnHost : undefined })
    const count = countDevices()
    device.isShared = placesOnHost.filter((place) => place % count === placesOnHost[localRank]! % count).length > 1
    this.mirror = new Mirror(device, isSpeaker ? (message) => rank.emit({ type: 'device', message }) : undefined)
    this.#plan = plan
  }

  /** The options of `compile`. @param masks - The masks that the graph draws itself, from {@link maskArrays} */
  compiling(masks: readonly MaskBuffer[] = []): Pick<CompileOptions, 'plan' | 'device'> {
    const drawn = masks.map(({ name, keep, part }, at) => [name, { stream: maskStream + at, keep, part }])
    const isFrozen = (input: string): boolean => this.#frozen.has(input)
    return { plan: this.#plan, device: { mirror: this.mirror, masks: Object.fromEntries(drawn), isFrozen } }
  }

  /** The arrays that a graph reads instead of masks. @param rows - The numbers of its rows */
  maskArrays(rows: I32, frame = 0): Record<string, I32> {
    return { [maskInputs.rows]: rows, [maskInputs.key]: this.#keyOf(frame) }
  }

  /** Lets the subgraphs of a cut step upload the arrays of their batch only once. */
  keepBatch(batch: BatchBuffers, divisor: F32, frame: number): void {
    const arrays = [batch.features, batch.target, batch.weight, batch.rows, divisor, this.#keyOf(frame)]
    for (const array of arrays) this.mirror.keep(array)
    this.#batches.set(frame, arrays)
  }

  /** Call it before the next batch of a frame is loaded. */
  releaseBatch(frame: number): void {
    for (const array of this.#batches.get(frame) ?? []) this.mirror.takeBack(array)
  }

  /** Takes the place of `fillMasks`. */
  chooseMasks(seed: number, step: number, frame = 0): void {
    this.#keyOf(frame).set([seed, step])
  }

  /** Keeps the trained parts of flat arrays on the device. @returns the function that takes them back, and ends that */
  keepTrained({ length }: ParameterLayout, flats: readonly F32[]): () => void {
    const releases = flats.map((flat) => this.mirror.keep(flat.subarray(0, length), 'parameters'))
    return () => {
      for (const release of releases) release()
    }
  }

  /** Frozen parameters do not change after the first run, so they are uploaded only once. */
  keepFrozen({ length, ranges }: ParameterLayout, parameters: F32): void {
    for (const { name, update } of ranges) if (update === 'nothing') this.#frozen.add(parameterPrefix + name)
    this.mirror.keep(parameters.subarray(length + tailLength), 'parameters')
  }

  /** Compiles the optimiser. Undefined if it must run on the host: L-BFGS needs the loss for its line search. */
  async compileUpdate(
    layout: ParameterLayout,
    flats: UpdatedFlats,
    { optimizer, ...options }: Omit<UpdateSpec, 'optimizer'> & { readonly optimizer: OptimizerSpec },
  ): Promise<DeviceUpdate | undefined> {
    const ranges = layout.ranges.filter(({ update, length }) => update !== 'nothing' && length > 0)
    if (optimizer.kind === 'lbfgs' || ranges.length === 0) return undefined
    const graph = updateGraph(ranges, { ...options, optimizer })
    const executable = await compile(graph, { ...this.compiling(), plan: { driver: 'xla' }, batchSize: 1 })
    const arrays = new UpdateArrays(this.mirror, ranges, flats, optimizer)
    const bound = executable.bind(arrays.named)
    return (rate, count) => {
      arrays.prepare(rate, count)
      return bound.run()
    }
  }

  #keyOf(frame: number): I32 {
    return this.#keys.getOrInsertComputed(frame, () => new Int32Array(2))
  }
}
