import type { F32, I32 } from '../memory/dtype.ts'
import { Segment } from '../memory/segment.ts'
import { exportsFor } from './load.ts'
import { padded } from './products.ts'

/** Rows of a block, the larger ones first: of bytes sums of products must be exact in float32. */
export const blockSizes = (features: Float32Array | Uint8Array): readonly number[] => (features instanceof Uint8Array ? [256] : [512, 256])
export const mostBlockRows = 512

/** A block of rows by column, and products of its columns, in the segment of the rows. */
export interface ColumnMemory {
  /** What columns are counted from, as the rows hold them, `[padded(d)]`. */
  readonly origin: F32
  /** `[padded(d), rows]` */
  readonly columns: F32
  /** Which they are, `[padded(d)]`. */
  readonly numbers: I32
  /** Columns up to the last of some, times these. */
  readonly products: F32
}

/** What stands before and behind a native product of matrices (assembly/columns.ts). */
export interface ColumnKernels {
  /** Lays out the columns of some rows that are not all at their origin, and adds them to `sums` `[padded(d)]`. Returns how many they are. */
  lay(block: { readonly row: number; readonly rows: number }, factor: number, sums: Float64Array): number
  /** gram `[padded(d), padded(d)]` += factor · products `[last, last − first]` of columns `[0, last)` with `[first, last)`, of `count` that were laid out. */
  add(strip: { readonly first: number; readonly last: number }, count: number, factor: number, gram: Float64Array): void
}

interface ColumnExports {
  layColumns(
    kind: number,
    from: number,
    rows: number,
    d: number,
    origin: number,
    factor: number,
    sums: number,
    numbers: number,
    into: number,
  ): number
  addStrip(
    products: number,
    stride: number,
    first: number,
    last: number,
    numbers: number,
    factor: number,
    gram: number,
    width: number,
  ): void
}

export function columnKernels(
  features: Float32Array | Uint8Array,
  d: number,
  { origin, columns, numbers, products }: ColumnMemory,
): ColumnKernels {
  const wasm = exportsFor(Segment.of(features) as Segment) as unknown as ColumnExports
  const kind = features instanceof Uint8Array ? 1 : 0
  const rowBytes = d * features.BYTES_PER_ELEMENT
  const listed = numbers.byteOffset
  return {
    lay: ({ row, rows }, factor, sums) =>
      wasm.layColumns(
        kind,
        features.byteOffset + row * rowBytes,
        rows,
        d,
        origin.byteOffset,
        factor,
        sums.byteOffset,
        listed,
        columns.byteOffset,
      ),
    add: ({ first, last }, count, factor, gram) =>
      wasm.addStrip(products.byteOffset, last - first, first, Math.min(last, count), listed, factor, gram.byteOffset, padded(d)),
  }
}
