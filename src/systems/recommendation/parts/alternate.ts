import { addressesOf } from '../../../base/kernels/kernel-memory.ts'
import { exportsFor } from '../../../base/kernels/load.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { Grouped } from './ratings.ts'

/**
 * Options of alternating least squares. It fits the value of explicit ratings r, or the presence of implicit ones with confidence c = 1 +
 * α·r.
 */
export interface AlternateOptions extends Readonly<Record<string, unknown>> {
  readonly factors: number
  /** λ. For explicit ratings, it is multiplied by the number of ratings. */
  readonly decay: number
  readonly implicit: boolean
  readonly confidence: number
  /** Conjugate gradient steps per pass for implicit factors; 0 solves exactly. */
  readonly steps: number
}

/**
 * Groups per kernel call. Calls are short because the Wasm engine switches to optimised code only between calls, and so that the factors
 * are still in the cache when the errors are summed.
 */
const groupsOfCall = 64

/** Copies the ratings by user and by item to the kernel's memory, and allocates both factor tables there. */
export function openAlternation(byUser: Grouped, byItem: Grouped, mean: number, options: AlternateOptions) {
  const { factors: f, decay, implicit, confidence, steps } = options
  const goesAll = !implicit || steps === 0
  const n = f + 1
  const stride = Math.ceil((n + 1) / 4) * 4
  const sizes = [byUser, byItem].map(({ starts, other }) => 4 * (starts.length * (n + 1) + 4 * other.length))
  const scratchLength = (2 * 64 + stride + 1) * stride + n * n + 2 * n
  const segment = Segment.create(sizes[0] + sizes[1] + 8 * (scratchLength + stride ** 2) + 1024, 'factors')
  const wasm = exportsFor(segment)
  const [base, scratch] = [segment.allocate('float64', stride ** 2), segment.allocate('float64', scratchLength)]
  /** Row length for vectors of factors without the bias. */
  const padded = Math.ceil(f / 4) * 4
  const floats = new Float32Array(scratch.buffer, scratch.byteOffset, padded * (f + 4))

  const [users, items] = [byUser, byItem].map(({ starts, other, value, weight }) => {
    const place = <T extends 'int32' | 'float32'>(dtype: T, length: number) => segment.allocate(dtype, length)
    const [counts, aims] = [place('float32', other.length), place('float32', other.length)]
    aims.set(value)
    // The value of an implicit rating already includes its weight, so the kernel replaces these counts.
    if (weight) counts.set(weight)
    else counts.fill(1)
    wasm.aimRatings(other.length, ...addressesOf(aims, counts), mean, Number(implicit), confidence)
    const weights = weight && place('float32', other.length)
    if (weight) weights?.set(weight)
    const [ownStarts, ownOther] = [place('int32', starts.length), place('int32', other.length)]
    ownStarts.set(starts)
    ownOther.set(other)
    return {
      entries: addressesOf(ownStarts, ownOther, counts, aims),
      weights: weights?.byteOffset ?? 0,
      table: place('float32', (starts.length - 1) * n),
    }
  })
  return {
    /** `[users, f + 1]` and `[items, f + 1]`: factors, then the bias. */
    users: users.table,
    items: items.table,
    /** Initialises the factors of each item with small random numbers. */
    drawItems(seed: number): void {
      for (let first = 0, end = items.table.length / n; first < end; first += groupsOfCall)
        wasm.normalRows(first, Math.min(end, first + groupsOfCall), items.table.byteOffset, n, f, 0.1, seed, 1, scratch.byteOffset)
      scratch.fill(0)
    },
    /**
     * Replaces the factors of some ranges of users (or items) by their ridge regression on the other side's factors:
     *
     *   explicit   u = argmin Σ_i w_i (r_i − mean − b_i − [v_i, 1]·u)² + λ·Σ_i w_i·|u|²
     *   implicit   u = argmin Σ_i c_i (p_i − v_i·u)² + λ·|u|²            over all i, p_i = 1 for a rating above 0, else 0 with c_i = 1
     *
     * Implicit factors take `steps` conjugate gradient steps from their current values.
     *
     * @returns for items, the sum of the squared errors of their ratings (for implicit ratings, relative to 1)
     * @see Hu, Koren, Volinsky, Collaborative filtering for implicit feedback datasets, ICDM 2008
     * @see Takács, Pilászy, Tikk, Applications of the conjugate gradient method for implicit feedback collaborative filtering, RecSys 2011
     */
    regress(side: 'users' | 'items', own: readonly RowRange[]): number {
      const [{ entries, weights, table: into }, { table: from }] = side === 'users' ? [users, items] : [items, users]
      if (goesAll) for (const { start, end } of own) into.fill(0, start * n, end * n)
      // With implicit ratings, the unrated pairs count too.
      if (implicit) wasm.sumOfFactors(from.byteOffset, from.length / n, n, base.byteOffset, scratch.byteOffset)
      if (!goesAll) {
        for (let i = 0; i < f; i++)
          for (let j = 0; j < padded; j++) floats[i * padded + j] = j < f ? base[Math.min(i, j) * stride + Math.max(i, j)] : 0
      }
      const solve = goesAll ? wasm.regressGroups : wasm.approachGroups
      const how: [number, number, number, number] = goesAll
        ? [implicit ? 0 : 1, base.byteOffset, decay, scratch.byteOffset]
        : [steps, floats.byteOffset, decay, floats.byteOffset + 4 * padded * f]
      const [starts, other, , aims] = entries
      const tables = [from.byteOffset, into.byteOffset] as const
      let squares = 0
      for (const { start, end } of own)
        for (let first = start; first < end; first += groupsOfCall) {
          const last = Math.min(end, first + groupsOfCall)
          solve(...entries, first, last, ...tables, n, ...how)
          if (side === 'items') squares += wasm.squaresOfGroups(starts, other, aims, weights, first, last, ...tables, n, implicit ? 1 : 0)
        }
      return squares
    },
  }
}

/** The solution for a group takes about as long as this number of its ratings. */
export const solvingCost = ({ factors, implicit, steps }: AlternateOptions): number =>
  implicit && steps > 0 ? 4 + factors : 20 + factors / 3
