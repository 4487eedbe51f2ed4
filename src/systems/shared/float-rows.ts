import type { DesignRows } from '../../base/kernels/linear.ts'
import type { F32, F64 } from '../../base/memory/dtype.ts'
import type { PlacedRows } from '../../engine/rows/batch-source.ts'

/**
 * The normalised rows [start, end) in an array of type `Kind`. Rows that are already stored like this are not copied.
 * @param into - Array for the copy (default: a new one)
 */
export function rowsAs<Values extends F32 | F64>(
  Kind: new (length: number) => Values,
  { features, width: d, scale, shift }: PlacedRows,
  start: number,
  end: number,
  into?: Values,
): Values {
  const rows = features.subarray(start * d, end * d)
  if (rows instanceof Kind && scale === 1 && shift === 0) return rows
  const values = (into?.subarray(0, rows.length) ?? new Kind(rows.length)) as Values
  copyFloats(rows, scale, shift, values)
  return values
}

/** The rows for the kernels of linear models, if they need no copy: sparse rows, or floats without normalisation. */
export function rowsInPlace({ features, sparse, width, scale, shift }: PlacedRows): DesignRows | undefined {
  if (sparse) return { ...sparse, width }
  const isPlain = scale === 1 && shift === 0 && (features instanceof Float32Array || features instanceof Float64Array)
  return isPlain ? { values: features, width } : undefined
}

/** into = values·scale + shift */
export function copyFloats(values: PlacedRows['features'], scale: number, shift: number, into: Float32Array | Float64Array): void {
  for (let i = 0; i < values.length; i++) into[i] = values[i] * scale + shift
}
