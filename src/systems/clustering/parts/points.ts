import type { Norm } from '../../../base/kernels/tiles.ts'

export const metricNames = ['euclidean', 'manhattan', 'chebyshev', 'cosine'] as const

/** A distance between rows. */
export type Metric = (typeof metricNames)[number]

/** Rows as points in float64, whose distance by their {@link Norm} is the distance of the rows. */
export interface Points extends Norm {
  readonly count: number
  readonly width: number
  /** All points, `[count, width]`, if they equal the stored rows. */
  readonly values?: ArrayLike<number>
  at(point: number, column: number): number
}

/** Dense rows, in which an element means value·scale + shift. */
export interface DenseRows {
  readonly features: ArrayLike<number>
  readonly width: number
  readonly scale: number
  readonly shift: number
}

/** The number of columns of the points for rows with `width` columns. */
export const widthOfPoints = (width: number, metric: string): number => (metric === 'cosine' ? width + 1 : width)

/**
 * Views rows as points. For the cosine distance, the points have length √½, so that their squared distance is 1 − cos.
 * @param ofZeros - An all-zero row has no direction, so it gets this value in an extra column (default: √½, a distance of 1 from other rows)
 */
export function pointsOf(
  { features, width, scale, shift }: DenseRows,
  metric: Metric | 'minkowski',
  p = 2,
  ofZeros = (_row: number): number => Math.SQRT1_2,
): Points {
  const count = features.length / width
  const at = (row: number, column: number): number => features[row * width + column] * scale + shift
  const power = { euclidean: 2, manhattan: 1, chebyshev: Number.POSITIVE_INFINITY, cosine: 2, minkowski: p }[metric]
  if (metric !== 'cosine')
    return { count, width, power, isRooted: power === 2, at, ...(scale === 1 && shift === 0 && { values: features }) }
  const lengths = new Float64Array(count)
  for (let row = 0; row < count; row++) {
    for (let j = 0; j < width; j++) lengths[row] += at(row, j) ** 2
    lengths[row] = Math.sqrt(2 * lengths[row])
  }
  const direction = (row: number, column: number): number => {
    if (lengths[row] === 0) return column === width ? ofZeros(row) : 0
    return column === width ? 0 : at(row, column) / lengths[row]
  }
  return { count, width: width + 1, power, isRooted: false, at: direction }
}

/** Copies a point to `into`, from index `first` on and in steps of `step`. */
export function copyPoint(points: Points, point: number, into: Float64Array, first: number, step = 1): void {
  for (let j = 0; j < points.width; j++) into[first + j * step] = points.at(point, j)
}

/** Converts a distance between rows to the sum over the columns of their points, without a root. */
export function withoutRoot(distance: number, metric: Metric | 'minkowski', power: number): number {
  if (metric === 'cosine' || power === Number.POSITIVE_INFINITY) return distance
  return power === 2 ? distance * distance : distance ** power
}
