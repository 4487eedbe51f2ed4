import type { F64 } from '../../../base/memory/dtype.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { placeOf, visibleRows } from '../../../engine/rows/row-window.ts'

/** The number of rows to sample, and the ratio of |value| to spread above which a column counts as far from 0. */
const [looks, far] = [32, 100]

/**
 * A change of variables for the weights `[d, intercept]` if columns are far from 0, such as timestamps. Without a free intercept, all
 * products of such columns are nearly equal, and their differences are lost to rounding. So the weight of one column, the pivot p, is
 * replaced by c, the prediction at the origin o of the rows:
 *
 *   c = o·w + b,   w_p = (c − b − Σ o_j·w_j) / o_p
 *
 * The unknowns are then [w, but b in place of w_p; c].
 */
export interface FarColumns {
  /** o, the origin of the rows. */
  readonly origin: F64
  /** p, the column whose weight is replaced. */
  readonly pivot: number
  /** Converts Σ h·[x − o, 1][x − o, 1]ᵀ, upper triangle `[d + 1, d + 1]`, to the Hessian for these unknowns, including the penalties. */
  curvature(products: F64, l2: number, interceptL2?: number): void
  /** Converts Σ h·[x − o, 1][x − o, 1]ᵀ to Σ h·[x, 1][x, 1]ᵀ. */
  plain(products: F64): void
  /** Converts a gradient `[d + 1, lanes]` to the one for these unknowns, in place. */
  slopes(gradient: F64, lanes: number): void
  /** Converts these unknowns to weights and intercept `[d + 1, lanes]`, in place. */
  weights(unknowns: F64, lanes: number): void
}

/** Returns undefined if no column is far from 0, and for sparse rows. @param hasIntercept - If false, b stays 0 */
export function* findFarColumns(site: Site, hasIntercept: boolean): Task<FarColumns | undefined> {
  if (site.owners) return yield* farByMoments(site, hasIntercept)
  const { data, range, rows, width: d, sum } = site
  const found = new Float64Array(2 * d)
  const count = data.sparse ? 0 : Math.min(looks, range.end - range.start)
  const cell = (look: number, column: number): number =>
    visibleRows(data).features[placeOf(data, range.start + Math.floor((look * (range.end - range.start)) / count)) * d + column] *
      data.scale +
    data.shift
  for (let j = 0; j < d && count > 0; j++) {
    const first = cell(0, j)
    for (let look = 1; look < count; look++) found[d + j] = Math.max(found[d + j], Math.abs(cell(look, j) - first))
    found[j] = (first * (range.end - range.start)) / rows
  }
  yield* sum(found)
  return farColumnsOf(found.slice(0, d), found.subarray(d), hasIntercept)
}

/** A sum of sampled rows would reveal them, so sites use the mean and the standard deviation of all rows. */
function* farByMoments({ data, range, rows, width: d, sum }: Site, hasIntercept: boolean): Task<FarColumns | undefined> {
  const found = new Float64Array(2 * d)
  for (let row = range.start; row < range.end; row++)
    for (let j = 0, at = placeOf(data, row) * d; j < d; j++) {
      const value = visibleRows(data).features[at + j] * data.scale + data.shift
      found[j] += value / rows
      found[d + j] += value ** 2 / rows
    }
  yield* sum(found)
  const spread = found.subarray(d).map((squares, j) => Math.sqrt(Math.max(0, squares - found[j] ** 2)))
  return farColumnsOf(found.slice(0, d), spread, hasIntercept)
}

/** Like {@link findFarColumns}, given one value of each column as its origin, and the spread of the other values. */
export function farColumnsOf(origin: F64, spread: F64, hasIntercept: boolean): FarColumns | undefined {
  const d = origin.length
  const timesOf = (j: number): number => Math.abs(origin[j]) / spread[j]
  if (!origin.some((value, j) => spread[j] > 0 && Math.abs(value) > far * spread[j])) return undefined
  let pivot = -1
  for (let j = 0; j < d; j++) if (timesOf(j) > (pivot < 0 ? far : timesOf(pivot))) pivot = j
  return farColumns(origin, pivot, hasIntercept)
}

function farColumns(origin: F64, pivot: number, hasIntercept: boolean): FarColumns {
  const d = origin.length
  const size = d + 1
  const unit = 1 / origin[pivot]
  // The derivative of the pivot's weight by each unknown. The unknown at the pivot's index is b.
  const shares = Float64Array.from({ length: size }, (_, j) => (j === d ? unit : j === pivot ? -unit : -origin[j] * unit))
  return {
    origin,
    pivot,
    curvature(products, l2, interceptL2 = 0) {
      for (let j = 0; j < d; j++) products[j * size + j] += l2
      const ofPivot = Float64Array.from({ length: size }, (_, j) => products[Math.min(j, pivot) * size + Math.max(j, pivot)])
      const own = ofPivot[pivot]
      ofPivot[pivot] = 0
      for (let i = 0; i < size; i++) {
        for (let j = i; j < size; j++) {
          const kept = i === pivot || j === pivot ? 0 : products[i * size + j]
          products[i * size + j] = kept + shares[i] * ofPivot[j] + shares[j] * ofPivot[i] + shares[i] * shares[j] * own
        }
      }
      if (hasIntercept) products[pivot * size + pivot] += interceptL2
      else for (let j = 0; j < size; j++) products[Math.min(j, pivot) * size + Math.max(j, pivot)] = 0
    },
    plain(products) {
      const all = products[size * size - 1]
      const sums = Float64Array.from({ length: d }, (_, j) => products[j * size + d])
      for (let i = 0; i < d; i++) {
        for (let j = i; j < d; j++) products[i * size + j] += origin[i] * sums[j] + origin[j] * sums[i] + origin[i] * origin[j] * all
        products[i * size + d] += origin[i] * all
      }
    },
    slopes(gradient, lanes) {
      for (let k = 0; k < lanes; k++) {
        const ofPivot = gradient[pivot * lanes + k]
        const ofIntercept = gradient[d * lanes + k]
        for (let j = 0; j < size; j++) {
          const kept = j === pivot ? ofIntercept : j === d ? 0 : gradient[j * lanes + k]
          gradient[j * lanes + k] = j === pivot && !hasIntercept ? 0 : kept + shares[j] * ofPivot
        }
      }
    },
    weights(unknowns, lanes) {
      for (let k = 0; k < lanes; k++) {
        const intercept = unknowns[pivot * lanes + k]
        let ofPivot = 0
        for (let j = 0; j < size; j++) ofPivot += shares[j] * unknowns[j * lanes + k]
        unknowns[pivot * lanes + k] = ofPivot
        unknowns[d * lanes + k] = intercept
      }
    },
  }
}
