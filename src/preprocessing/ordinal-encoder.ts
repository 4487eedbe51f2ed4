import { type Kind, kinds } from '../option-checks.ts'
import { type Categories, type Category, encoding, lowerPlaces } from './one-hot-encoder.ts'
import { elementKinds, resultOf, type Rule } from './rule.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link OrdinalEncoder}. */
export interface OrdinalEncoderOptions {
  /** Categories of each column in the order of their codes (default `auto`: those that it has, by size or by their letters). */
  readonly categories?: 'auto' | readonly (readonly Category[])[]
  /** Code of a category that `fit` has not seen (default −1). */
  readonly unknownValue?: number
  /** Code of a missing value (default NaN: it stays missing). */
  readonly encodedMissingValue?: number
}

const coding: Rule<OrdinalEncoderOptions, Categories> = {
  kind: 'OrdinalEncoder',

  learn: (column, { categories = 'auto' }, place) => encoding.learn(column, { categories }, place),

  apply(column, fact, options) {
    const { places } = encoding.places!(column, fact, {})
    const { unknown, missing } = codesOf(options)
    const placeOfMissing = fact.own.indexOf(null)
    const codeOf = (place: number): number => (place < 0 ? unknown : place === placeOfMissing ? missing : place)
    const result = resultOf(column)
    for (let i = 0; i < places.length; i++) result.values[i] = codeOf(places[i])
    return [result]
  },

  lower(x, { options, ...step }) {
    const { unknown, missing } = codesOf(options)
    const { onnx, dtype, facts } = step
    const node = (op: string, inputs: readonly string[], attributes = {}): string => onnx.node(op, inputs, attributes, 1)[0]
    const columns = lowerPlaces(x, { ...step, options: {} })
    const places = columns.length === 1 ? columns[0] : node('Concat', columns, { axis: 1 })
    const replaced = (codes: string, where: readonly number[], by: number): string =>
      node('Where', [node('Equal', [places, onnx.constant(where, [1, where.length], 'int64')]), onnx.constant([by], [1], dtype), codes])
    const placesOfMissing = facts.map(({ own }) => (own.includes(null) ? own.indexOf(null) : -2))
    const codes = replaced(node('Cast', [places], { to: elementKinds[dtype] }), placesOfMissing, missing)
    return replaced(codes, Array<number>(facts.length).fill(-1), unknown)
  },
}

/** What is no place among the categories; a file has null for NaN. */
function codesOf({ unknownValue = -1, encodedMissingValue }: OrdinalEncoderOptions): {
  readonly unknown: number
  readonly missing: number
} {
  return { unknown: unknownValue ?? Number.NaN, missing: encodedMissingValue ?? Number.NaN }
}

const number: Kind = { expected: 'a number or NaN', fits: (value) => value === null || kinds.number.fits(value) || Number.isNaN(value) }

/**
 * A number for each category: 0 for the first, 1 for the next, as scikit-learn's of the same name (there an unseen category is an error by default). For models that
 * only ask which number is larger, such as trees.
 * @example
 * ```ts
 * new OrdinalEncoder().fitTransform([{ job: 'cook' }, { job: 'clerk' }]).features.values     // 1 0
 * ```
 */
export class OrdinalEncoder extends Transformer {
  constructor(options: OrdinalEncoderOptions = {}) {
    super([{ rule: coding, options }], { categories: true, unknownValue: number, encodedMissingValue: number })
  }

  /** Categories of each column in the order of their codes; null stands for a missing value. */
  get categories_(): readonly (readonly Category[])[] {
    return this.facts<Categories>().map(({ own }) => own)
  }
}
