import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { placeOf } from '../../../engine/rows/row-window.ts'

/** Number of rows to sample for deciding whether a column is far from 0. */
export const looks = 32

/** A column whose median is this many times its spread from 0 gets an origin even if many values are 0, such as missing dates. */
const farForMost = 1000

/**
 * Chooses the origin of each column on one worker, ignoring the shift of the rows. It is 0 for values around 0, so that zeros stay zeros.
 * Otherwise it is one of the values, so that timestamps keep their precision. Sparse rows have origin 0.
 * @param far - See {@link originOfColumn}
 */
export function setOrigin(
  data: Pick<PlacedRows, 'features' | 'scale' | 'window'> & { readonly sparse?: PlacedRows['sparse'] | undefined },
  d: number,
  { start, end }: Site['range'],
  origin: Float64Array,
  far = 100,
): void {
  const { sparse, scale, window } = data
  const { features } = window?.data ?? data
  origin.fill(0)
  const count = sparse ? 0 : Math.min(looks, end - start)
  if (count === 0) return
  // A short range is read at once, and stays in the window for the caller.
  if (window && end - start <= window.data.rows) window.show(start, end, end)
  const [rows, some] = [new Float64Array(count * d), new Float64Array(count)]
  for (let i = 0; i < count; i++) {
    const place = placeOf(data, start + Math.floor((i * (end - start)) / count))
    rows.set(features.subarray(place * d, (place + 1) * d), i * d)
  }
  const areSmall = features instanceof Uint8Array && 255 * Math.abs(scale) < farForMost
  for (let j = 0; j < d; j++) {
    // Small values have their first one as the origin, or 0.
    if (areSmall && rows[j] === 0) continue
    for (let i = 0; i < count; i++) some[i] = rows[i * d + j] * scale
    origin[j] = originOfColumn(some, far)
  }
}

/**
 * Chooses the origin of a column from a sample of its values.
 * @param far - The first value is the origin if it is `far` times as far from 0 as from the others
 */
export function originOfColumn(some: Float64Array, far: number): number {
  const first = some[0]
  let spread = 0
  for (let i = 1; i < some.length; i++) spread = Math.max(spread, Math.abs(some[i] - first))
  if (Math.abs(first) > far * spread) return first
  if (Math.abs(first) + spread < farForMost) return 0
  // Missing dates are often 0.
  const filled = some.filter((value) => value !== 0).sort()
  const middle = filled.length >> 1
  const median = filled[middle] ?? 0
  // Bytes and other small values have enough precision without an origin.
  if (Math.abs(median) <= farForMost) return 0
  const distances = filled.map((value) => Math.abs(value - median)).sort()
  return Math.abs(median) > farForMost * distances[middle] ? median : 0
}
