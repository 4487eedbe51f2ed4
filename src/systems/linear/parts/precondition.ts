import type { F64 } from '../../../base/memory/dtype.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { partsOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { type CurvatureOf, type DesignMemory, mostProducts } from './design.ts'
import type { Objective } from './objective.ts'

/** A column counts as dependent on earlier ones if its pivot is below this fraction of its diagonal. */
const leastPivot = 1e-14

/** Divides a direction `[d + 1, lanes]` by an estimate of the Hessian, in place. */
export type Preconditioner = (direction: Float64Array) => void

/** The curvature of each row in the mean loss, if only one in `every` rows is used. */
function sampledCurvature({ data }: Site, { design, curvature }: Objective, every: number): CurvatureOf {
  const { firstRow = 0 } = data
  return (start, end, into) => {
    for (let row = start; row < end; row++)
      into[row - start] = (firstRow + row) % every === 0 ? ((data.weight?.[row] ?? 1) * every * curvature) / design.weight : 0
  }
}

/** The diagonal of the initial Hessian over all workers, `[d + 1]`. */
function* diagonalOf(site: Site<DesignMemory>, objective: Objective): Task<Float64Array> {
  const { design, curvature, l2, interceptL2 = 0 } = objective
  const { width: d, memory } = site
  const own = memory.squares.fill(0)
  design.squares(sampledCurvature(site, objective, 1), own)
  yield* site.sum(own)
  const squares = new Float64Array(d + 1)
  for (let j = 0; j < d; j++) squares[j] = Math.max(0, own[j] - curvature * memory.means[j] ** 2) + l2
  squares[d] = curvature + interceptL2
  return squares
}

/** Multiplies the weights of each column by its factor. */
function scaledBy(factors: Float64Array): Preconditioner {
  return (direction) => {
    const lanes = direction.length / factors.length
    for (let j = 0, at = 0; j < factors.length; j++) for (let k = 0; k < lanes; k++, at++) direction[at] *= factors[j]
  }
}

/** The Jacobi preconditioner, which divides by the diagonal of the initial Hessian. */
export function* jacobi(site: Site<DesignMemory>, objective: Objective): Task<Preconditioner> {
  const diagonal = yield* diagonalOf(site, objective)
  // The variance of a constant column is only the rounding error of its squares.
  const least = (j: number): number => leastPivot * (site.memory.squares[j] ?? 0)
  return scaledBy(diagonal.map((square, j) => (square > 0 ? 1 / Math.max(square, least(j)) : 0)))
}

/**
 * Returns a function that divides a direction `[d + 1, lanes]` by the initial Hessian of the mean loss, in place. It uses a Cholesky factor
 * of the Gram matrix over all workers, or only its diagonal if there are too many columns.
 */
export function* preconditioner(site: Site<DesignMemory>, objective: Objective): Task<Preconditioner> {
  const { width: d, rows: n, data, memory } = site
  const { design, l2, interceptL2 } = objective
  const { kernels, farColumns } = design
  const { sparse } = visibleRows(data)
  let ownEntries = 0
  if (sparse) for (const { start, end } of partsOf(data, site.range)) ownEntries += sparse.starts[end] - sparse.starts[start]
  const entries = yield* site.sumOf(ownEntries)
  const perRow = data.sparse ? entries / n : d
  // A sample of the rows is enough if there are many per column. It is used only for wide rows, whose products are slow.
  // The squared loss uses all rows, because its Hessian is then exact.
  const every = objective.loss === 'squared' || farColumns || perRow < 32 ? 1 : Math.max(1, Math.floor(n / (4 * d)))
  const isWide = d > mostProducts

  const squares = isWide || every > 1 ? yield* diagonalOf(site, objective) : new Float64Array(0)
  if (isWide) {
    const mean = squares.reduce((a, b) => a + b) / (d + 1)
    return scaledBy(squares.map((square) => 1 / Math.max(mean, square)))
  }

  const columns = Int32Array.from({ length: d }, (_, j) => j)
  const size = design.products(sampledCurvature(site, objective, every), columns)
  const products = memory.products.subarray(0, size * size)
  yield* site.sum(products)
  design.centred(products, columns)
  if (farColumns) {
    farColumns.curvature(products, l2, interceptL2)
    kernels.factor(products, size, leastPivot, memory.factor)
    return (direction) => {
      const lanes = direction.length / size
      farColumns.slopes(direction as F64, lanes)
      kernels.solve(products, size, direction as F64, lanes, memory.offsets)
      farColumns.weights(direction as F64, lanes)
    }
  }
  for (let j = 0; j < d; j++) products[j * size + j] += l2
  products[size * size - 1] += interceptL2 ?? 0
  if (interceptL2 === undefined) for (let j = 0; j < size; j++) products[j * size + d] = 0
  if (every > 1) {
    const scales = squares.map((square, j) => (products[j * size + j] > 0 ? Math.sqrt(square / products[j * size + j]) : 0))
    for (let i = 0; i < size; i++) {
      for (let j = i; j < size; j++) products[i * size + j] *= scales[i] * scales[j]
      products[i * size + i] = interceptL2 === undefined && i === d ? 0 : 1.01 * squares[i]
    }
  }
  kernels.factor(products, size, leastPivot, memory.factor)
  return (direction) => kernels.solve(products, size, direction, direction.length / size, memory.offsets)
}
