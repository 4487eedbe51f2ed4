/** Least squares and principal components from the triangle R. Both have the condition number of the rows, not its square. */
import type { F64 } from '../../../base/memory/dtype.ts'
import { dot, sumOf } from '../../../base/sums.ts'
import { type CentredQr, uncentred } from './centred-qr.ts'
import { asComponents, type Components, countOf } from './components.ts'
import { jacobiSvd } from './jacobi-svd.ts'
import { fillZeroRows, straighten } from './straighten.ts'
import { turn } from './symmetric-eigen.ts'
import { Triangle } from './triangle.ts'

/** A column counts as dependent if the part of it that the others do not explain is below this fraction of its length. */
const leastShare = 1e-12

/**
 * Minimises |y − Xw − b|² + α·|w|². If columns are linearly dependent, it returns the minimum-norm solution, as scikit-learn does.
 * @param qr - Of the rows [x, y]
 */
export function leastSquaresOf(
  qr: CentredQr,
  block: F64,
  { alpha, fitIntercept }: { readonly alpha: number; readonly fitIntercept: boolean },
): { readonly coefficients: Float64Array; readonly intercept: number; readonly rmse: number } {
  const n = qr.mean.length
  const d = n - 1
  const r = fitIntercept ? qr.r : uncentred(qr, block)
  // Ridge regression is least squares with the further rows √α·I.
  const identity = Float64Array.from({ length: alpha > 0 ? d * n : 0 }, (_, at) => Number(at % (n + 1) === 0))
  const penalised = new Triangle(block, n, r.slice()).add(identity, Math.sqrt(alpha)).finish()
  const lengths = new Float64Array(d)
  for (let i = 0; i < d; i++) for (let j = i; j < d; j++) lengths[j] = Math.hypot(lengths[j], penalised[i * n + j])
  const isIndependent = lengths.every((length, j) => penalised[j * n + j] > leastShare * length)
  const coefficients = isIndependent ? substituteBack(penalised, d) : smallestSolution(penalised, lengths)
  const withTarget = Float64Array.from([...coefficients, -1])
  const rmse = Math.sqrt(squareAlong(r, withTarget) / qr.weight)
  return { coefficients, intercept: fitIntercept ? -dot(withTarget, qr.mean) : 0, rmse }
}

/** Solves R·w = z for the rows [R, z]. */
function substituteBack(r: F64, d: number): Float64Array {
  const w = new Float64Array(d)
  for (let i = d - 1; i >= 0; i--) w[i] = (r[i * (d + 1) + d] - dot(w, r.subarray(i * (d + 1)))) / r[i * (d + 1) + i]
  return w
}

/** The shortest w that minimises |R·w − z|. The columns are scaled to length 1, so that the rank does not depend on their units. */
function smallestSolution(r: F64, lengths: Float64Array): Float64Array {
  const d = lengths.length
  const n = d + 1
  const units = lengths.map((length) => length || 1)
  const rows = r.subarray(0, d * n).map((value, at) => value / (units[at % n] ?? 1))
  const values = jacobiSvd(rows, d, n)
  const [w, vectors] = [new Float64Array(d), new Float64Array(d * d)]
  for (const [i, value] of values.entries())
    for (let j = 0; value > leastShare && j < d; j++) {
      vectors[i * d + j] = rows[i * n + j] / value
      w[j] += (vectors[i * d + j] * rows[i * n + d]) / value / units[j]
    }
  // The vectors that complete the basis span the null space. The part of w in it is removed.
  fillZeroRows(vectors, d)
  const free = vectors.filter((_, at) => values[Math.floor(at / d)] <= leastShare).map((value, at) => value / units[at % d])
  straighten(free, d)
  for (let at = 0; at < free.length; at += d) {
    const part = dot(w, free.subarray(at))
    for (let j = 0; j < d; j++) w[j] -= part * free[at + j]
  }
  return w
}

/** The principal components, which are the right singular vectors of R. @param options - {@link countOf} explains `components` */
export function componentsOf(
  qr: CentredQr,
  block: F64,
  options: { readonly components: number; readonly center: boolean; readonly whiten: boolean; readonly rows: number },
): Components {
  const d = qr.mean.length
  const rows = options.center ? qr.r.slice() : uncentred(qr, block)
  const values = jacobiSvd(rows, d)
  const order = Array.from(values.keys()).sort((i, j) => values[j] - values[i] || i - j)
  const all = order.slice(0, options.rows).map((i) => values[i] ** 2)
  const squares = all.slice(0, countOf(options.components, all, sumOf(all)))
  const vectors = Float64Array.from({ length: squares.length * d }, (_, at) => {
    const i = order[Math.floor(at / d)]
    return values[i] > 0 ? rows[i * d + (at % d)] / values[i] : 0
  })
  fillZeroRows(vectors, d)
  const each = squares.map((_, v) => vectors.subarray(v * d, (v + 1) * d))
  each.forEach(turn)
  const inner = options.center ? squares : each.map((vector) => squareAlong(qr.r, vector))
  return asComponents({ vectors, squares, inner, spread: dot(qr.r, qr.r) }, qr, options)
}

/** |R·v|² */
function squareAlong(r: F64, v: Float64Array): number {
  let sum = 0
  for (let at = 0; at < r.length; at += v.length) sum += dot(v, r.subarray(at)) ** 2
  return sum
}
