/** Lists and computes the products of columns, for `PolynomialFeatures`. */
import { requireLoadable } from '../disk/lazy-tensor.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { SparseRows } from '../sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import { expandRows, suitsKernel } from '../../base/kernels/row-steps.ts'
import { withHugePages } from '../../base/memory/pages.ts'
import type { PolynomialFeaturesOptions } from './polynomial-features.ts'
import { type DenseBlock, floatsLike, type RowBlock, zerosLike } from './row-block.ts'

const mostProducts = 100_000

/** All products up to the highest degree, in the order of the output. Product 0 is the constant 1. */
export interface Products {
  /** Each product is the column `factors[i]` times the earlier product `parents[i]`. */
  readonly factors: Int32Array
  readonly parents: Int32Array
  /** The first product of each degree, followed by the number of products. */
  readonly firsts: readonly number[]
  /** For each degree from 1 and each column: the first product with this factor, and its parent. The next ones have the next parents. */
  readonly runs: readonly { readonly starts: Int32Array; readonly parents: Int32Array }[]
  /** The first product besides the constant that is in the output. */
  readonly firstKept: number
  /** 1 if the constant is in the output, otherwise 0. */
  readonly bias: number
  /** 1 if a product cannot contain a column twice, otherwise 0. */
  readonly gap: number
}

/** @throws {ConfigError} if there are too many products */
export function listProducts(width: number, options: PolynomialFeaturesOptions): Products {
  const { degree = 2, interactionOnly = false, includeBias = true } = options
  const [lowest, highest] = typeof degree === 'number' ? [0, degree] : degree
  const [factors, parents, firsts, gap] = [[width], [0], [0, 1], Number(interactionOnly)]
  const runs = Array.from({ length: highest }, (_, last) => {
    const run = { starts: new Int32Array(width), parents: new Int32Array(width) }
    // The factors of a product ascend, and so do the first factors of the products of one degree.
    for (let column = 0, first = firsts[last], end = firsts[last + 1]; column < width; column++) {
      while (first < end && factors[first] < column + gap) first++
      if (factors.length + end - first > mostProducts) {
        const [what, got] = ['PolynomialFeatures: there are too many products', `more for ${width} columns and degree ${highest}`]
        throw new ConfigError(faultText(what, `at most ${mostProducts}`, got, 'lower degree, or use fewer columns'))
      }
      run.starts[column] = factors.length
      run.parents[column] = first
      for (let parent = first; parent < end; parent++) {
        factors.push(column)
        parents.push(parent)
      }
    }
    firsts.push(factors.length)
    return run
  })
  const firstKept = firsts[Math.max(1, lowest)]
  return { factors: Int32Array.from(factors), parents: Int32Array.from(parents), firsts, runs, firstKept, bias: Number(includeBias), gap }
}

const widthOf = ({ factors, firstKept, bias }: Products): number => bias + factors.length - firstKept

export function denseProducts(block: DenseBlock, products: Products): DenseBlock {
  const [{ matrix: from, width }, { factors, firsts, runs, firstKept, bias }] = [block, products]
  const [matrix, all] = [zerosLike(block, widthOf(products)), floatsLike(from, factors.length).fill(1)]
  if (suitsKernel(from, width, matrix.length) && (firstKept === 1 || bias === 0)) {
    const table = runs.flatMap(({ parents }, last) => [...parents].flatMap((first, column) => [column, first, firsts[last + 1]]))
    expandRows(from, width, table, factors.length, matrix)
    return { width: widthOf(products), matrix }
  }
  const kept = all.subarray(firstKept)
  for (let start = 0, to = 0; start < from.length; start += width, to += bias + kept.length) {
    for (let last = 0; last < runs.length; last++)
      for (let column = 0; column < width; column++)
        multiply(all, runs[last].parents[column], firsts[last + 1], from[start + column], runs[last].starts[column])
    if (bias > 0) matrix[to] = 1
    matrix.set(kept, to + bias)
  }
  return { width: widthOf(products), matrix }
}

function multiply(values: DenseBlock['matrix'], start: number, end: number, factor: number, to: number): void {
  for (let at = start, into = to; at < end; at++) values[into++] = factor * values[at]
}

/** The number of non-zero values in the output. */
function countFilled(starts: Int32Array, { runs, firsts, firstKept, bias, gap }: Products): number {
  let total = 0
  for (let row = 1; row < starts.length; row++) {
    total += bias
    for (let degree = 1, filled = starts[row] - starts[row - 1], count = 1; degree <= runs.length; degree++) {
      count = (count * (gap > 0 ? filled - degree + 1 : filled + degree - 1)) / degree
      if (firsts[degree] >= firstKept) total += count
    }
  }
  return total
}

/** Multiplies only the non-zero values. @throws {MemoryError} if the result does not fit into memory */
export function sparseProducts(rows: SparseRows, products: Products): RowBlock {
  const total = countFilled(rows.starts, products)
  requireLoadable({ dtype: 'float64', shape: [rows.starts.length - 1, Math.ceil(total / (rows.starts.length - 1))] })
  const [starts, columns, values] = [
    new Int32Array(rows.starts.length),
    withHugePages(new Int32Array(total)),
    floatsLike(rows.values, total),
  ]
  const result = { width: widthOf(products), starts, columns, values }
  // The products of degrees that are left out need room, too.
  const isDirect = products.firstKept === 1
  const spare = { columns: new Int32Array(products.factors.length), values: floatsLike(values, products.factors.length) }
  for (let row = 1; row < starts.length; row++) {
    let to = starts[row - 1]
    if (products.bias > 0) values[to++] = 1
    if (isDirect) to = expandRow(rows, row, products, result, to)
    for (let at = 0, end = isDirect ? 0 : expandRow(rows, row, products, spare, 0); at < end; at++) {
      if (spare.columns[at] < products.bias) continue
      columns[to] = spare.columns[at]
      values[to++] = spare.values[at]
    }
    starts[row] = to
  }
  return result
}

/** Writes the non-zero products of the row before `next` with their output columns, from `to` on. Returns their end. */
function expandRow(
  rows: SparseRows,
  next: number,
  products: Products,
  { columns, values }: Omit<SparseRows, 'starts'>,
  to: number,
): number {
  const { factors, runs, gap } = products
  const offset = products.firstKept - products.bias
  for (let last = 0, first = to; last < runs.length; last++) {
    const end = to
    for (let at = rows.starts[next - 1]; at < rows.starts[next]; at++) {
      const column = rows.columns[at]
      const value = rows.values[at]
      const shift = runs[last].starts[column] - runs[last].parents[column]
      if (last === 0) {
        columns[to] = shift - offset
        values[to++] = value
      }
      while (first < end && factors[columns[first] + offset] < column + gap) first++
      for (let parent = first; parent < end; parent++) {
        columns[to] = columns[parent] + shift
        values[to++] = value * values[parent]
      }
    }
    first = end
  }
  return to
}
