/** The step of a single worker as one program, for which the host never waits: it reads each loss a few steps later. */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { CompileOptions } from '../../nn/runtime/compile.ts'
import type { Copy, Mirror } from '../../nn/runtime/device/mirror.ts'
import { tail } from '../parameters/layout.ts'
import type { RankMemory } from '../trainer/trainer-parts.ts'
import type { DeviceRows } from './device-rows.ts'
import { inPacks, packsOf } from './packs.ts'
import { UpdateArrays } from './update-arrays.ts'
import { updateGraph, type UpdateSpec } from './update-graph.ts'

/** The host runs this many steps ahead. One long step hides all its work, and more would only delay an interruption. */
const leads = { short: 8, long: 1 }
const longStepFlops = 1e12

export class DeviceStep {
  readonly rows: DeviceRows | undefined
  /** The options of `compile` for the last micro-batch. */
  readonly updating: Pick<NonNullable<CompileOptions['device']>, 'updateOf' | 'packs'>
  readonly #arrays: UpdateArrays
  readonly #mirror: Mirror
  readonly #loss: Copy
  readonly #lead: number
  readonly #pending: { readonly step: number; readonly read: () => number }[] = []

  constructor(mirror: Mirror, { job, buffers }: RankMemory, spec: UpdateSpec, rows: DeviceRows | undefined) {
    const { layout, microBatches, program } = job
    const trained = layout.ranges.filter(({ update, length }) => update !== 'nothing' && length > 0)
    // Earlier micro-batches write each gradient by itself, and these optimisers need the norm of each tensor.
    const mayPack = microBatches === 1 && spec.optimizer.kind !== 'lars' && spec.optimizer.kind !== 'lamb'
    const ranges = mayPack ? inPacks(trained, program.sparseTables ?? []) : trained
    const loss = buffers.gradients.subarray(layout.length + tail.loss, layout.length + tail.loss + 1)
    mirror.keep(loss)
    this.rows = rows
    this.updating = { packs: packsOf(ranges), updateOf: (outputs) => updateGraph(ranges, spec, outputs) }
    this.#arrays = new UpdateArrays(mirror, ranges, buffers, spec.optimizer)
    this.#mirror = mirror
    this.#loss = mirror.copyOf(loss)
    this.#lead = job.flopsPerRow * job.globalBatchSize < longStepFlops ? leads.short : leads.long
  }

  /** The arrays that the update reads and writes. */
  get arrays(): Readonly<Record<string, NumericArray>> {
    return this.#arrays.named
  }

  /** @param step - Counted from 1 */
  prepare(rate: number, step: number): void {
    this.#arrays.prepare(rate, step)
  }

  /** Call it after the program of a step has started. @param tell - Gets the losses that are old enough */
  started(step: number, tell: (step: number, loss: number) => void): void {
    this.#pending.push({ step, read: this.#mirror.readLater(this.#loss) })
    this.finish(tell, this.#lead)
  }

  /** Waits for all steps except the last `lead`. */
  finish(tell: (step: number, loss: number) => void, lead = 0): void {
    while (this.#pending.length > lead) {
      const { step, read } = this.#pending.shift()!
      tell(step, read())
    }
  }
}
