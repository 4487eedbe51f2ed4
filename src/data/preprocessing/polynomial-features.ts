import { expandRows, expandSparse, suitsKernel } from '../../base/kernels/row-steps.ts'
import { withHugePages } from '../../base/memory/pages.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError } from '../../base/errors.ts'
import { integerIn, type Kind, kinds } from '../../base/option-checks.ts'
import { requireLoadable } from '../disk/lazy-tensor.ts'
import type { SparseRows } from '../sparse.ts'
import { remembered } from './remembered.ts'
import { asDense, type DenseBlock, floatsLike, type RowBlock, zerosLike } from './row-block.ts'
import type { RowFact, RowRule } from './row-rule.ts'
import { lowerKept } from './selection/keep-columns.ts'
import type { ColumnInfo } from './table.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link PolynomialFeatures}. */
export interface PolynomialFeaturesOptions {
  /** The highest degree of a product, up to 64, or `[lowest, highest]` (default: 2). */
  readonly degree?: number | readonly [lowest: number, highest: number]
  /** Whether to leave out products that contain a column twice, such as `a^2` (default: false). */
  readonly interactionOnly?: boolean
  /** Whether the first output column is the constant 1 (default: true). */
  readonly includeBias?: boolean
}

const mostDegree = 64

/** The options are part of the fact, so that the products can be cached for it. */
interface Expansion extends RowFact {
  readonly width: number
  readonly options: PolynomialFeaturesOptions
}

const productsOf = remembered(({ width, options }: Expansion): Products => listProducts(width, options))

/** Describes each output column. @param times - Describes a product from its factor and the description of its parent */
function describe<T>({ factors, parents, firstKept, bias }: Products, one: T, times: (parent: T, factor: number) => T): T[] {
  const all = [one]
  for (let at = 1; at < factors.length; at++) all.push(times(all[parents[at]], factors[at]))
  return all.slice(0, bias).concat(all.slice(firstKept))
}

/** Names such as `a^2 b`, in which `a` is the factor, 2 its power, and ` b` the rest. */
function namesOf(products: Products, columns: readonly ColumnInfo[]): string[] {
  const named = describe(products, { name: '1', factor: -1, power: 0, rest: '' }, (parent, factor) => {
    const power = parent.factor === factor ? parent.power + 1 : 1
    const rest = power > 1 || parent.power === 0 ? parent.rest : ` ${parent.name}`
    return { name: `${columns[factor].name}${power > 1 ? `^${power}` : ''}${rest}`, factor, power, rest }
  })
  return named.map(({ name }) => name)
}

const expanding: RowRule<PolynomialFeaturesOptions, Expansion> = {
  kind: 'PolynomialFeatures',
  takesSparse: true,

  learn({ columns }, options) {
    const names = namesOf(listProducts(columns.length, options), columns)
    if (names.length > 0) return { names, width: columns.length, options }
    throw new ConfigError(faultText('PolynomialFeatures: no product is left', 'at least one', 'none', 'change degree, or set includeBias'))
  },

  transform(block, fact) {
    // A missing value also makes its products with the zeros missing, which sparse rows do not store.
    const isSparse = block.starts !== undefined && !block.values.includes(Number.NaN)
    return isSparse ? sparseProducts(block, productsOf(fact)) : denseProducts(asDense(block), productsOf(fact))
  },

  lower(x, { onnx, dtype, facts: [fact], options: { includeBias = true } }) {
    const { factors, parents, firsts, firstKept } = productsOf(fact)
    const gather = (from: string, places: ArrayLike<number>): string => lowerKept(onnx, from, Array.from(places))
    const kept = includeBias ? [onnx.emit('Expand', [onnx.constant([1], [1], dtype), onnx.emit('Shape', [gather(x, [0])])])] : []
    for (let level = 1, last = x; level + 1 < firsts.length && firsts[level] < firsts[level + 1]; level++) {
      const [start, end] = [firsts[level], firsts[level + 1]]
      const earlier = parents.slice(start, end).map((parent) => parent - firsts[level - 1])
      if (level > 1) last = onnx.emit('Mul', [gather(x, factors.subarray(start, end)), gather(last, earlier)])
      if (start >= firstKept) kept.push(last)
    }
    return onnx.emit('Concat', kept, { axis: 1 })
  },
}

const isDegree = integerIn(0, mostDegree).fits
const degree: Kind = {
  expected: `an integer from 0 to ${mostDegree}, or two ascending ones such as [2, 3]`,
  fits: (value) => isDegree(value) || (Array.isArray(value) && value.length === 2 && value.every(isDegree) && value[0] <= value[1]),
}

/**
 * Outputs all products of the columns up to a degree, as in scikit-learn: `a` and `b` become `1`, `a`, `b`, `a^2`, `a b` and `b^2`. A
 * product with a missing value is missing.
 */
export class PolynomialFeatures extends Transformer {
  constructor(options: PolynomialFeaturesOptions = {}) {
    super([{ rule: expanding, options }], { degree, interactionOnly: kinds.flag, includeBias: kinds.flag })
  }

  /** For each output column, the power of each input column. */
  get powers_(): readonly (readonly number[])[] {
    const [fact] = this.facts<Expansion>()
    return describe(productsOf(fact), Array<number>(fact.width).fill(0), (powers, factor) => powers.with(factor, powers[factor] + 1))
  }
}

const mostProducts = 100_000

/** All products up to the highest degree, in the order of the output. Product 0 is the constant 1. */
interface Products {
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
function listProducts(width: number, options: PolynomialFeaturesOptions): Products {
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

function denseProducts(block: DenseBlock, products: Products): DenseBlock {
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

/** Returns the number of non-zero values in the output, and writes the starts of its rows to `into`. */
function countFilled(starts: Int32Array, { runs, firsts, firstKept, bias, gap }: Products, into: Int32Array): number {
  let total = 0
  for (let row = 1; row < starts.length; row++) {
    total += bias
    for (let degree = 1, filled = starts[row] - starts[row - 1], count = 1; degree <= runs.length; degree++) {
      count = (count * (gap > 0 ? filled - degree + 1 : filled + degree - 1)) / degree
      if (firsts[degree] >= firstKept) total += count
    }
    into[row] = total
  }
  return total
}

/** Multiplies only the non-zero values. @throws {MemoryError} if the result does not fit into memory */
function sparseProducts(rows: SparseRows, products: Products): RowBlock {
  const starts = new Int32Array(rows.starts.length)
  const total = countFilled(rows.starts, products, starts)
  requireLoadable({ dtype: 'float64', shape: [rows.starts.length - 1, Math.ceil(total / (rows.starts.length - 1))] })
  const result = { width: widthOf(products), starts, columns: withHugePages(new Int32Array(total)), values: floatsLike(rows.values, total) }
  if (products.runs.length === 0) result.values.fill(1)
  else expandSparse({ starts: rows.starts, columns: rows.columns, values: rows.values }, planOf(products), result)
  return result
}

/** The plan for the kernel, in which the constant is always column 0. */
const planOf = remembered(({ runs, firstKept, bias }: Products): Int32Array => {
  const columnOf = (product: number): number => (product === 0 ? 0 : product - firstKept + bias)
  const pairs = runs.flatMap(({ starts, parents }) =>
    [...parents].flatMap((parent, column) => [columnOf(parent), columnOf(starts[column]) - columnOf(parent)]),
  )
  return Int32Array.from([bias, runs.length, runs[0].starts.length, ...pairs])
})
