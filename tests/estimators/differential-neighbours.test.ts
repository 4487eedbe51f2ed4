import { type Compared, differ } from './differential.ts'

/** The largest difference beyond rounding. Rows whose last neighbour ties with the next one are ignored, because either may be chosen. */
function unlessTied({ ours, theirs, table: { rows, x }, options }: Compared): number {
  const all = ours.length / (ours.length % (rows + 5) === 0 ? ours.length / (rows + 5) : 1)
  const [width, outputs] = [x.length / all, ours.length / all]
  const { nNeighbors = 5, metric = 'minkowski', p = 2 } = options as { nNeighbors?: number; metric?: string; p?: number }
  const power = metric === 'manhattan' ? 1 : metric === 'minkowski' ? p : 2
  const rowAt = (row: number): number[] => Array.from(x.subarray(row * width, (row + 1) * width))
  const distance = (a: readonly number[], b: readonly number[]): number => {
    const apart = a.map((value, j) => Math.abs(value - b[j]!))
    if (metric === 'chebyshev') return Math.max(...apart)
    if (metric !== 'cosine') return apart.reduce((sum, value) => sum + value ** power, 0) ** (1 / power)
    return 1 - a.reduce((sum, value, j) => sum + value * b[j]!, 0) / (Math.hypot(...a) * Math.hypot(...b) || 1)
  }
  let worst = 0
  for (let row = 0; row < all; row++) {
    const distances = Array.from({ length: rows }, (_, other) => distance(rowAt(row), rowAt(other))).sort((a, b) => a - b)
    const [last = 0, next = Number.POSITIVE_INFINITY] = [distances[nNeighbors - 1], distances[nNeighbors]]
    if (next - last <= 1e-6 * Math.max(last, metric === 'cosine' ? 1 : 0)) continue
    for (let at = row * outputs; at < (row + 1) * outputs; at++) {
      const apart = Math.abs(ours[at]! - theirs[at]!)
      if (apart > 1e-4 * Math.max(...theirs.map(Math.abs))) worst = Math.max(worst, apart)
    }
  }
  return worst
}

differ('neighbours', {
  KNeighborsRegressor: { worse: unlessTied, except: { 1002: 'scikit-learn rounds distances of 1e-31 to 0' } },
  KNeighborsClassifier: { worse: unlessTied },
})
