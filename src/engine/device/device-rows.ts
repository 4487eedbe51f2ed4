/** Lets a device gather, scale and augment the features of a batch, so that the host uploads only where its rows are. */
import { upTo } from '../../base/up-to.ts'
import type { I32 } from '../../base/memory/dtype.ts'
import { rowInputs, type StoredRows } from '../../nn/runtime/device/hlo/stored-rows.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import type { Augmentation } from '../rows/augmentation.ts'
import type { PlacedRows } from '../rows/batch-source.ts'
import { visibleRows } from '../rows/row-window.ts'

/** Larger datasets belong to models whose steps hide the upload of a batch, and which need the memory themselves. */
const mostKeptBytes = 2 ** 30
/** A batch with fewer features costs the host less than their gathering costs the device. */
const fewestFeatures = 2 ** 16

export class DeviceRows {
  readonly rows: StoredRows
  /** The inputs that replace the features. Each has a part for every row of the batch. */
  readonly arrays: Readonly<Record<string, I32>>
  readonly #places: I32
  /** Present if the device gets the bytes of each batch, instead of all rows once. */
  readonly #source: PlacedRows | undefined
  #isFirst = true

  private constructor(rows: StoredRows, batchSize: number, augmentation: Augmentation | undefined, source?: PlacedRows) {
    this.rows = rows
    this.#places = Int32Array.from(upTo(batchSize))
    this.#source = source
    this.arrays = { [rowInputs.places]: this.#places, ...(augmentation && { [rowInputs.moves]: augmentation.moves }) }
  }

  /** Undefined if the host should prepare the features. @param input - The name of the model's float32 input */
  static open(mirror: Mirror, input: string, data: PlacedRows, batchSize: number, augmentation?: Augmentation): DeviceRows | undefined {
    const source = visibleRows(data)
    const { features, width, scale, shift } = source
    if (source.sparse || batchSize * width < fewestFeatures) return undefined
    const rowsOf = (stored: StoredRows['stored']): StoredRows => ({ input, stored, scale, shift, isAugmented: augmentation !== undefined })
    if (!(features instanceof Uint8Array || features instanceof Float32Array)) return undefined
    if (data.window === undefined && features.byteLength <= mostKeptBytes) {
      mirror.keep(features)
      return new DeviceRows(rowsOf(features), batchSize, augmentation)
    }
    return features instanceof Uint8Array
      ? new DeviceRows(rowsOf(new Uint8Array(batchSize * width)), batchSize, augmentation, source)
      : undefined
  }

  /** Chooses the rows of the next step. @returns whether the host must prepare them too, for the check against the CPU */
  choose(places: I32): boolean {
    if (this.#source === undefined) this.#places.set(places)
    else {
      const { features, width } = this.#source
      for (const [row, place] of places.entries()) this.rows.stored.set(features.subarray(place * width, (place + 1) * width), row * width)
    }
    const wasFirst = this.#isFirst
    this.#isFirst = false
    return wasFirst
  }
}
