import type { Batches } from '../../data/rows/batches.ts'
import { copySparse, type SparseRows } from '../../data/sparse.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32, F64, I32, U8 } from '../../base/memory/dtype.ts'
import type { Augmentation } from './augmentation.ts'
import type { BatchBuffers } from '../buffers/buffers.ts'
import type { DeviceRows } from '../device/device-rows.ts'
import { type RowWindow, visibleRows } from './row-window.ts'
import { ignoredTarget, unlabelled } from '../../data/rows/unlabelled.ts'

/** Rows in the data segment, as the gather kernel and learners read them. */
export interface PlacedRows {
  /** The number of rows of all workers. */
  readonly rows: number
  /** A process may have only some of the rows. Position p in its arrays then holds row `firstRow + p` of all rows (default: 0). */
  readonly firstRow?: number
  /** Present for training in passes. `features` and `targets` are then empty: read the rows with `partsOf` or `placeOf`. */
  readonly window?: RowWindow
  /** The number of elements in one row. */
  readonly width: number
  readonly features: F32 | F64 | U8 | I32
  readonly targets: I32 | F32 | F64
  readonly targetWidth: number
  readonly scale: number
  readonly shift: number
  /** The number of positions in each row that count in the loss; a single number if it is the same for all rows. */
  readonly units: number | Int32Array
  /** The weight of each row; a weight of 2 counts like two copies (default: 1). */
  readonly weight?: F64
  /** The nonzero values, for systems with `takesSparse`. `features` is then empty. */
  readonly sparse?: SparseRows
}

/** Counts the positions of the first `count` rows that count in the loss. */
export function unitsOf({ units }: PlacedRows, rows: Int32Array, count: number): number {
  if (typeof units === 'number') return units * count
  let sum = 0
  for (let i = 0; i < count; i++) sum += units[rows[i] as number] as number
  return sum
}

/** Copies the rows in `batch.rows` into the batch, and normalises all features except ids. All arrays must be in the kernels' segment. */
export function gatherRows(kernels: Kernels, source: PlacedRows, batch: BatchBuffers): void {
  if (source.sparse) copySparse(source.sparse, source.width, batch.rows, batch.features)
  else if (batch.features instanceof Int32Array) kernels.gatherInt32(source.features, batch.rows, batch.features)
  else kernels.gather(source.features, batch.rows, source.width, batch.features, source.scale, source.shift)
  gatherTargets(kernels, source, batch)
}

function gatherTargets(kernels: Kernels, source: PlacedRows, batch: BatchBuffers): void {
  const { target } = batch
  if (target instanceof Int32Array) {
    kernels.gatherInt32(source.targets, batch.rows, target)
    for (let i = 0; i < target.length; i++) if (target[i] === ignoredTarget) target[i] = unlabelled
  } else if (target.length > 0) kernels.gather(source.targets, batch.rows, source.targetWidth, target, 1, 0)
}

/** Returns the position of a batch's row among the visible rows. */
export type PlaceOf = (row: number, epoch: number) => number

/** Fills this rank's batch with rows, features, targets and weights (0 for padding). The batch depends only on the step number. */
export class BatchSource {
  readonly #kernels: Kernels
  readonly #source: PlacedRows
  readonly #batches: Batches
  readonly #augmentation: Augmentation | undefined
  readonly #placeOf: PlaceOf
  readonly #onDevice: DeviceRows | undefined

  constructor(
    kernels: Kernels,
    source: PlacedRows,
    batches: Batches,
    placeOf: PlaceOf,
    augmentation?: Augmentation,
    onDevice?: DeviceRows,
  ) {
    this.#kernels = kernels
    this.#source = visibleRows(source)
    this.#batches = batches
    this.#augmentation = augmentation
    this.#placeOf = placeOf
    this.#onDevice = onDevice
  }

  /** @param step - Counted from 0 @returns the number of positions that count in this rank's batch and in the global batch */
  fill(step: number, batch: BatchBuffers): { readonly units: number; readonly globalUnits: number } {
    const { batchesPerEpoch } = this.#batches
    const { rows, count, epoch, globalUnits } = this.#batches.at(Math.floor(step / batchesPerEpoch), step % batchesPerEpoch)
    for (let i = 0; i < batch.weight.length; i++) batch.weight[i] = i < count ? 1 : 0
    // Padding has no weight, so any row in memory will do.
    for (let i = 0; i < batch.rows.length; i++) batch.rows[i] = i < count || i === 0 ? this.#placeOf(rows[i]!, epoch) : batch.rows[0]!
    const withFeatures = this.#onDevice?.choose(batch.rows) ?? true
    if (withFeatures) gatherRows(this.#kernels, this.#source, batch)
    else gatherTargets(this.#kernels, this.#source, batch)
    const units = unitsOf(this.#source, batch.rows, count)
    // Random draws for a row depend on its number, not on its position.
    batch.rows.set(rows)
    this.#augmentation?.apply(this.#kernels, batch, epoch, this.#source.shift, withFeatures)
    return { units, globalUnits }
  }
}
