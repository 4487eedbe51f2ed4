/** The step of a single worker as one program, for which the host never waits: it reads each loss a few steps later. */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { CompileOptions } from '../../nn/runtime/compile.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import type { RankMemory } from '../trainer/trainer-parts.ts'
import type { DeviceRows } from './device-rows.ts'
import { inPacks, packsOf } from './packs.ts'
import { UpdateArrays } from './update-arrays.ts'
import { updateGraph, type UpdateSpec } from './update-graph.ts'

export class DeviceStep {
  readonly rows: DeviceRows | undefined
  /** The options of `compile` for the last micro-batch. */
  readonly updating: Pick<NonNullable<CompileOptions['device']>, 'updateOf' | 'packs'>
  readonly #arrays: UpdateArrays

  constructor(mirror: Mirror, { job, buffers }: RankMemory, spec: UpdateSpec, rows: DeviceRows | undefined) {
    const { layout, microBatches, program } = job
    const trained = layout.ranges.filter(({ update, length }) => update !== 'nothing' && length > 0)
    // Earlier micro-batches write each gradient by itself, and these optimisers need the norm of each tensor.
    const mayPack = microBatches === 1 && spec.optimizer.kind !== 'lars' && spec.optimizer.kind !== 'lamb'
    const ranges = mayPack ? inPacks(trained, program.sparseTables ?? []) : trained
    this.rows = rows
    this.updating = { packs: packsOf(ranges), updateOf: (outputs) => updateGraph(ranges, spec, outputs) }
    this.#arrays = new UpdateArrays(mirror, ranges, buffers, spec.optimizer)
  }

  /** The arrays that the update reads and writes. */
  get arrays(): Readonly<Record<string, NumericArray>> {
    return this.#arrays.named
  }

  /** @param step - Counted from 1 */
  prepare(rate: number, step: number): void {
    this.#arrays.prepare(rate, step)
  }
}
