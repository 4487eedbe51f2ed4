/** Quantiles of values that are distributed over the workers. They do not depend on the number of workers. */
import { concatenate } from '../../../base/memory/concatenate.ts'
import { ofUnsorted } from '../../../base/quantile.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import type { ValueKind, Values } from './value-kind.ts'

/** Values with their weights, in ascending order. Without `weights`, all weigh 1, and the values are not sorted. */
export interface RankedValues {
  readonly values: Values
  readonly weights?: Values
}

/**
 * Gathers the values of groups of rows from all workers, by group. Rows with weight 0 are left out.
 * @param weights - Undefined if the listed rows of all workers weigh 1
 * @param Kind - The precision of the values
 * @param rank - If given, the workers divide the groups, and those of the others are empty
 */
export function* rankValues(
  { gather }: Pick<Site, 'gather'>,
  groups: readonly Int32Array[],
  valueAt: (row: number) => number,
  weights: Float32Array | undefined,
  Kind: ValueKind = Float32Array,
  rank?: number,
): Task<readonly RankedValues[]> {
  // The message holds the length of each group, then all values, then all weights.
  const own = new Kind(groups.length + (weights ? 2 : 1) * groups.reduce((sum, { length }) => sum + length, 0))
  const lengths = new Int32Array(own.buffer, 0, groups.length)
  let end = groups.length
  for (const [g, rows] of groups.entries()) {
    const start = end
    for (const row of rows) if (!weights || weights[row] > 0) own[end++] = valueAt(row)
    lengths[g] = end - start
  }
  if (weights) for (const rows of groups) for (const row of rows) if (weights[row] > 0) own[end++] = weights[row]
  const parts = (yield* gather(new Uint8Array(own.buffer, 0, Kind.BYTES_PER_ELEMENT * end))).map(({ buffer }) => new Kind(buffer))
  const from = parts.map(() => groups.length)
  return groups.map((_, g) => {
    const ofRanks = parts.map((part, rank) => {
      const start = from[rank]
      const length = new Int32Array(part.buffer)[g]
      from[rank] = start + length
      const behind = start + (part.length - groups.length) / 2
      return [part.subarray(start, start + length), part.subarray(behind, behind + length)] as const
    })
    if (rank !== undefined && (g - rank) % parts.length !== 0) return { values: new Kind(0) }
    const values = joined(ofRanks.map(([each]) => each))
    return weights ? inOrder(values, joined(ofRanks.map(([, each]) => each))) : { values }
  })
}

function joined(parts: readonly Values[]): Values {
  return parts.length === 1 ? parts[0] : concatenate<Values>(parts[0].constructor as ValueKind, parts)
}

function inOrder(values: Values, weights: Values): RankedValues {
  if (weights.every((weight) => weight === 1)) return { values }
  const order = Uint32Array.from(values, (_, i) => i).sort((a, b) => values[a] - values[b] || weights[a] - weights[b])
  return {
    values: values.map((_, at) => values[order[at]]),
    weights: weights.map((_, at) => weights[order[at]]),
  }
}

/**
 * The quantile q. Without weights, it is interpolated between two values.
 * @param isValue - Instead, return the lowest value that reaches the fraction q of the weight, as scikit-learn does for weighted rows
 */
export function quantileOf({ values, weights }: RankedValues, q: number, isValue: boolean): number {
  const last = values.length - 1
  if (last <= 0) return values[0] ?? 0
  if (!weights) return ofUnsorted(values, isValue ? Math.max(0, Math.ceil(q * values.length) - 1) / last : q)
  let all = 0
  for (const weight of weights) all += weight
  const wanted = q * all
  let i = 0
  for (let reached = weights[0]; reached < wanted && i < last;) reached += weights[++i]
  return values[i]
}
