import type { F64 } from '../../memory/dtype.ts'
import type { Site, Task } from '../../train/roles/role.ts'
import { partsOf, visibleRows } from '../../train/rows/row-window.ts'
import { type CurvatureOf, type DesignMemory, mostProducts } from './design.ts'
import type { Objective } from './objective.ts'

/** A column counts as dependent on earlier ones if its pivot is below this fraction of its diagonal. */
const leastPivot = 1e-14

/**
 * Returns a function that divides a direction `[d + 1, lanes]` by the initial Hessian of the mean loss, in place. It uses a Cholesky factor
 * of the Gram matrix over all workers, or only its diagonal if there are too many columns.
 * @param curvature - The initial second derivative of each row's loss
 * @param isExact - Use all rows, even if a sample would do
 */
export function* preconditioner(
  site: Site<DesignMemory>,
  { design, l2, interceptL2 }: Pick<Objective, 'design' | 'l2' | 'interceptL2'>,
  curvature: number,
  isExact: boolean,
): Task<(direction: Float64Array) => void> {
  const { width: d, rows: n, data, memory } = site
  const { kernels, weight } = design
  const { means } = memory
  const { firstRow = 0 } = data
  const curvatureEach =
    (every: number): CurvatureOf =>
    (start, end, into) => {
      for (let row = start; row < end; row++)
        into[row - start] = (firstRow + row) % every === 0 ? ((data.weight?.[row] ?? 1) * every * curvature) / weight : 0
    }
  const { sparse } = visibleRows(data)
  let ownEntries = 0
  if (sparse) for (const { start, end } of partsOf(data, site.range)) ownEntries += sparse.starts[end] - sparse.starts[start]
  const entries = yield* site.sumOf(ownEntries)
  const perRow = data.sparse ? entries / n : d
  // A sample of the rows is enough if there are many per column. It is used only for wide rows, whose products are slow.
  const { farColumns } = design
  const every = isExact || farColumns || perRow < 32 ? 1 : Math.max(1, Math.floor(n / (4 * d)))
  const isWide = d > mostProducts

  const squares = new Float64Array(d + 1)
  if (isWide || every > 1) {
    const own = memory.squares.fill(0)
    design.squares(curvatureEach(1), own)
    yield* site.sum(own)
    for (let j = 0; j < d; j++) squares[j] = Math.max(0, own[j] - curvature * means[j] ** 2) + l2
    squares[d] = curvature + (interceptL2 ?? 0)
  }
  if (isWide) {
    const mean = squares.reduce((a, b) => a + b) / (d + 1)
    const shares = squares.map((square) => 1 / Math.max(mean, square))
    return (direction) => {
      const lanes = direction.length / (d + 1)
      for (let j = 0, at = 0; j <= d; j++) for (let k = 0; k < lanes; k++, at++) direction[at] *= shares[j]
    }
  }

  const columns = Int32Array.from({ length: d }, (_, j) => j)
  const size = design.products(curvatureEach(every), columns)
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
