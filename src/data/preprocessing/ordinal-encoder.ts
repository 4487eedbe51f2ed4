import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { type Categories, type Category, columnOfPlaces, categoryLists, encoding, lowerPlaces } from './one-hot-encoder.ts'
import { elementKinds, resultOf, type Rule } from './rule.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link OrdinalEncoder}. */
export interface OrdinalEncoderOptions {
  /**
   * The categories of each column, in the order of their codes (default: `auto`, which uses the sorted categories of the training rows).
   */
  readonly categories?: 'auto' | readonly (readonly Category[])[]
  /** The code of a category that `fit` has not seen (default: -1). */
  readonly unknownValue?: number
  /** The code of a missing value, if `fit` has seen one in its column (default: NaN, so it stays missing). */
  readonly encodedMissingValue?: number
  /** Categories with fewer rows than this share the last code. A value below 1 is a fraction of the rows. */
  readonly minFrequency?: number
  /** Maximum number of codes per column. The rarest categories share the last one. */
  readonly maxCategories?: number
  /** Whether to save no category that only one row or person has. It then counts as unknown (default: false). */
  readonly hideRare?: boolean
  /** With `infrequent_if_exist`, a new category gets the code of the rare ones, if there are any (default: `use_encoded_value`). */
  readonly handleUnknown?: 'use_encoded_value' | 'infrequent_if_exist'
}

const forPlaces = ({ handleUnknown }: OrdinalEncoderOptions) => (handleUnknown === 'infrequent_if_exist' ? { handleUnknown } : {})

const coding: Rule<OrdinalEncoderOptions, Categories> = {
  kind: 'OrdinalEncoder',

  *learn(column, options, place) {
    const { handleUnknown: _, ...shared } = options
    const { own, infrequent } = yield* encoding.learn(column, { ...shared, ...forPlaces(options) }, place)
    // Missing values keep their own code, even if they are rare.
    return { own: infrequent.includes(null) ? [...own, null] : own, infrequent: infrequent.filter((category) => category !== null) }
  },

  apply(column, fact, options) {
    const { places } = encoding.places!(column, fact, forPlaces(options))
    const { unknown, missing } = codesOf(options)
    const placeOfMissing = fact.own.indexOf(null)
    const result = resultOf(column)
    const { values } = result
    for (let i = 0; i < places.length; i++) values[i] = places[i] < 0 ? unknown : places[i] === placeOfMissing ? missing : places[i]
    return [result]
  },

  invert([codes], column, { own }, options) {
    const { unknown, missing } = codesOf(options)
    const places = codes.map((code) => (code === unknown || code === missing ? -1 : code))
    return columnOfPlaces(column, own, places)
  },

  lower(x, { options, ...step }) {
    const { unknown, missing } = codesOf(options)
    const { onnx, dtype, facts } = step
    const columns = lowerPlaces(x, { ...step, options: forPlaces(options) })
    const places = columns.length === 1 ? columns[0] : onnx.emit('Concat', columns, { axis: 1 })
    const replaced = (codes: string, where: readonly number[], by: number): string =>
      onnx.emit('Where', [
        onnx.emit('Equal', [places, onnx.constant(where, [1, where.length], 'int64')]),
        onnx.constant([by], [1], dtype),
        codes,
      ])
    const placesOfMissing = facts.map(({ own }) => (own.includes(null) ? own.indexOf(null) : -2))
    const codes = replaced(onnx.emit('Cast', [places], { to: elementKinds[dtype] }), placesOfMissing, missing)
    return replaced(codes, Array<number>(facts.length).fill(-1), unknown)
  },
}

/** The codes of unknown and missing values. In a saved file, NaN is written as null. */
function codesOf({ unknownValue = -1, encodedMissingValue }: OrdinalEncoderOptions): {
  readonly unknown: number
  readonly missing: number
} {
  return { unknown: unknownValue ?? Number.NaN, missing: encodedMissingValue ?? Number.NaN }
}

const number: Kind = { expected: 'a number or NaN', fits: (value) => value === null || kinds.number.fits(value) || Number.isNaN(value) }

/**
 * Encodes the categories of each column as 0, 1, 2, …, for models such as trees that only compare values. Unlike in scikit-learn, an
 * unknown category is not an error by default.
 * @example
 * ```ts
 * new OrdinalEncoder().fitTransform([{ job: 'cook' }, { job: 'clerk' }]).features.values     // 1 0
 * ```
 */
export class OrdinalEncoder extends Transformer {
  constructor(options: OrdinalEncoderOptions = {}) {
    super([{ rule: coding, options }], {
      categories: categoryLists,
      unknownValue: number,
      encodedMissingValue: number,
      minFrequency: kinds.positive,
      maxCategories: kinds.count,
      hideRare: kinds.flag,
      handleUnknown: oneOf('use_encoded_value', 'infrequent_if_exist'),
    })
  }

  /** The categories of each column, in the order of their codes. `null` is the category of missing values. */
  get categories_(): readonly (readonly Category[])[] {
    return this.facts<Categories>().map(({ own, infrequent }) => [...own, ...infrequent])
  }
}
