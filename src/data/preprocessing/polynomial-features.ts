import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import { denseProducts, listProducts, type Products, sparseProducts } from './products.ts'
import { remembered } from './remembered.ts'
import { asDense } from './row-block.ts'
import type { RowFact, RowRule } from './row-rule.ts'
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
    const gather = (from: string, places: ArrayLike<number>): string =>
      onnx.emit('Gather', [from, onnx.constant(Array.from(places), [places.length], 'int64')], { axis: 1 })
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

const isDegree = (value: unknown): boolean => kinds.wholeNumber.fits(value) && (value as number) <= mostDegree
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
