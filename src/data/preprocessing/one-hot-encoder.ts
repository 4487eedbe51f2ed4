import { faultText, listed } from '../../base/text/fault-text.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { remembered } from './remembered.ts'
import { type Learning, summaryOf } from './passes/pass.ts'
import { elementKinds, type LearnedColumn, type Lowered, type Rule } from './rule.ts'
import { lowerKept } from './selection/keep-columns.ts'
import type { Column, ColumnInfo } from './table.ts'
import { Transformer } from './transformer.ts'
import { upTo } from '../../base/up-to.ts'
import { fewestRowsOf, hiddenMark } from './private-values.ts'

/** A category of a column. `null` is the category of missing values. */
export type Category = string | number | null

/** Options of {@link OneHotEncoder}. */
export interface OneHotEncoderOptions {
  /** The categories of each column (default: `auto`, which uses the sorted categories of the training rows, with missing values last). */
  readonly categories?: 'auto' | readonly (readonly Category[])[]
  /**
   * How to encode a category that `fit` has not seen. `ignore` gives zeros in all its columns, `infrequent_if_exist` uses the column of the
   * rare categories if there is one, and `error` throws (default: `ignore`).
   */
  readonly handleUnknown?: 'ignore' | 'infrequent_if_exist' | 'error'
  /** Categories with fewer rows than this share one column. A value below 1 is a fraction of the rows. */
  readonly minFrequency?: number
  /** Maximum number of output columns per input column. The rarest categories share the last one. */
  readonly maxCategories?: number
  /** Whether to save no category that only one row or person has. It then counts as unknown (default: false). */
  readonly hideRare?: boolean
}

/** The check of the option `categories`. */
export const categoryLists: Kind = {
  expected: '"auto", or a list of categories for each column',
  fits: (value) => value === 'auto' || (Array.isArray(value) && value.every(kinds.array.fits)),
}

/** The categories that have their own column, and the rare ones that share the last column. */
export interface Categories {
  readonly own: readonly Category[]
  readonly infrequent: readonly Category[]
}

/** Whether too few rows or persons have a category. @param numValues - The number of categories of the column */
export const isPrivate = ({ personal }: Pick<LearnedColumn, 'personal'>, category: Category, rows: number, numValues: number): boolean =>
  category !== null && (rows < fewestRowsOf(numValues) || personal?.values.has(category) === true)

export const encoding: Rule<OneHotEncoderOptions, Categories> = {
  kind: 'OneHotEncoder',

  *learn(column, options, place) {
    const { categories = 'auto', minFrequency, maxCategories } = options
    const counts = yield* countCategories(column)
    const given = categories === 'auto' ? undefined : categories[place]
    if (categories !== 'auto' && !given)
      throw new ConfigError(`OneHotEncoder: there are no categories for column ${column.name} — expected a list for each column`)
    const known = new Set(given)
    const unknown = given && [...counts.keys()].find((category) => !known.has(category))
    if (unknown !== undefined && options.handleUnknown === 'error') throw unknownCategory(column.name, unknown, given!)
    const all = given ?? [...counts.keys()].sort(inOrder)
    const least = (minFrequency ?? 0) < 1 ? (minFrequency ?? 0) * column.rows : minFrequency!
    const rare = new Set(all.filter((category) => (counts.get(category) ?? 0) < least))
    const hides = options.hideRare === true && !given
    const isHidden = (category: Category): boolean => hides && isPrivate(column, category, counts.get(category)!, counts.size)
    if (options.handleUnknown === 'infrequent_if_exist') for (const category of all.filter(isHidden)) rare.add(category)
    // As in scikit-learn, the limit always includes one column for the rare categories.
    if (maxCategories !== undefined && maxCategories < all.length - rare.size + 1) {
      const byCount = all.toSorted((a, b) => (counts.get(a) ?? 0) - (counts.get(b) ?? 0))
      for (const category of byCount.slice(0, all.length - (maxCategories - 1))) rare.add(category)
    }
    // A hidden category that has its own column keeps it, because some models need a fixed number of them.
    const own = all.filter((category) => !rare.has(category)).map((category, at) => (isHidden(category) ? hiddenMark(at) : category))
    return { own, infrequent: [...new Set(Array.from(rare, (category) => (isHidden(category) ? hiddenMark('rest') : category)))] }
  },

  apply(column, fact, options) {
    const { places } = this.places!(column, fact, options)
    const outputs = namesOf(column.name, fact).map((name) => ({ name, values: new Float64Array(places.length) }))
    for (let row = 0; row < places.length; row++) if (places[row] >= 0) outputs[places[row]].values[row] = 1
    return outputs
  },

  invert(outputs, column, { own }) {
    const places = new Float64Array(outputs[0].length).fill(-1)
    // The largest value wins, so that probabilities can be decoded too. A row of zeros has no category.
    const largest = new Float64Array(places.length)
    for (const [place, values] of outputs.entries())
      for (let i = 0; i < values.length; i++) {
        if (!(values[i] > largest[i])) continue
        largest[i] = values[i]
        places[i] = place
      }
    return columnOfPlaces(column, own, places)
  },

  places({ name, words, values }, fact, options) {
    const known = placesOf(fact)
    const other = placeOfUnknown(fact, options)
    const ofCodes = values.length > 1 ? placesOfCodes(fact, words ?? noWords, other) : noPlaces
    const places = new Int32Array(values.length)
    for (let i = copyKnown(values, ofCodes, places, 0); i < values.length; i = copyKnown(values, ofCodes, places, i + 1)) {
      const category = categoryOf(values[i], words)
      const place = known.get(comparable(category)) ?? other
      if (place === undefined) throw unknownCategory(name, category, [...known.keys()])
      places[i] = place
      const slot = slotOf(values[i], ofCodes.length)
      if (slot >= 0) ofCodes[slot] = place
    }
    return { width: fact.own.length + Math.min(1, fact.infrequent.length), places }
  },

  lower(x, step) {
    const { onnx, dtype, facts } = step
    const places = lowerPlaces(x, step)
    const widths = facts.map((fact) => namesOf('', fact).length)
    const sources = widths.flatMap((width, at) => Array<number>(width).fill(at))
    const own = widths.flatMap((width) => upTo(width))
    const all = places.length === 1 ? places[0] : onnx.emit('Concat', places, { axis: 1 })
    const spread = lowerKept(onnx, all, sources)
    return onnx.emit('Cast', [onnx.emit('Equal', [spread, onnx.constant(own, [1, own.length], 'int64')])], { to: elementKinds[dtype] })
  },
}

/**
 * Encodes each category as a column that is 1 for rows of that category and 0 otherwise. Unlike in scikit-learn, an unknown category is not
 * an error by default. Categories are matched by their text, regardless of their codes in a dataset.
 * @example
 * ```ts
 * const encoder = new OneHotEncoder().fit([{ job: 'cook' }, { job: 'clerk' }])
 * encoder.transform([{ job: 'clerk' }, { job: 'pilot' }]).features.values     // 1 0 0 0
 * ```
 */
export class OneHotEncoder extends Transformer {
  constructor(options: OneHotEncoderOptions = {}) {
    super([{ rule: encoding, options }], {
      categories: categoryLists,
      handleUnknown: oneOf('ignore', 'infrequent_if_exist', 'error'),
      minFrequency: kinds.positive,
      maxCategories: kinds.count,
      hideRare: kinds.flag,
    })
  }

  /** The categories of each column. `null` is the category of missing values. */
  get categories_(): readonly (readonly Category[])[] {
    return this.facts<Categories>().map(({ own, infrequent }) => [...own, ...infrequent].sort(inOrder))
  }
}

/**
 * Adds nodes that find the output position of each column's category. Returns one int64 tensor `[batch, 1]` per column, with −1 for none.
 */
export function lowerPlaces(x: string, { onnx, columns, facts, options }: Lowered<OneHotEncoderOptions, Categories>): string[] {
  // A missing value is replaced by a key that no category has.
  const numbers = onnx.emit('Cast', [x], { to: elementKinds.float32 })
  const present = onnx.emit('Where', [onnx.emit('IsNaN', [numbers]), onnx.constant([missingKey], [1], 'float32'), numbers])
  return facts.map((fact, at) => {
    const codes = codesOfWords(columns[at])
    const keys = [...placesOf(fact)].map(([category, place]) => [keyOf(category, codes), place] as const)
    const known = { keys_floats: { floats: keys.map(([key]) => key) }, values_int64s: keys.map(([, place]) => place) }
    const column = lowerKept(onnx, present, [at])
    return onnx.emit('LabelEncoder', [column], { ...known, default_int64: placeOfUnknown(fact, options) ?? -1 }, 'ai.onnx.ml')
  })
}

/** A column with the category at each of the `places`. Any other place gives a missing value. */
export function columnOfPlaces(column: ColumnInfo, own: readonly Category[], places: Float64Array): Column {
  if (!column.words) return { ...column, values: places.map((place) => (own[place] as number | null | undefined) ?? Number.NaN) }
  // A category from the option `categories` may not occur in the rows.
  const words = [...new Set([...column.words, ...own.filter((category) => typeof category === 'string')])]
  const codes = codesOfWords({ ...column, words })!
  const ofPlaces = own.map((category) => codes.get(category))
  return { ...column, words, values: places.map((place) => ofPlaces[place] ?? Number.NaN) }
}

const missingKey = -(2 ** 127)
const unasked = -2

const categoryOf = (value: number, words: ColumnInfo['words']): Category => (Number.isNaN(value) ? null : (words?.[value] ?? value))

const noWords: readonly string[] = []
const noPlaces = new Int32Array(0)
/** In a numeric column, the integers below this count as codes. */
const smallIntegers = 4096

const lookups = remembered((_: Categories) => remembered((_words: readonly string[]) => new Map<number | undefined, Int32Array>()))

/** The output positions that were looked up so far, by {@link slotOf}. @param other - The position of unknown categories */
function placesOfCodes(fact: Categories, words: readonly string[], other: number | undefined): Int32Array {
  const known = lookups(fact)(words)
  if (!known.has(other)) known.set(other, new Int32Array(1 + (words === noWords ? smallIntegers : words.length)).fill(unasked))
  return known.get(other)!
}

/** 0 for a missing value, one more than a code, and −1 for any other number. */
function slotOf(value: number, numSlots: number): number {
  const code = value | 0
  if (code === value) return code >= 0 && code < numSlots - 1 ? code + 1 : -1
  return Number.isNaN(value) && numSlots > 0 ? 0 : -1
}

/** Fills `places` from row `start` on, and returns the first row that must be looked up. */
function copyKnown(values: Float64Array, ofCodes: Int32Array, places: Int32Array, start: number): number {
  for (let i = start; i < values.length; i++) {
    const slot = slotOf(values[i], ofCodes.length)
    if (slot < 0 || ofCodes[slot] === unasked) return i
    places[i] = ofCodes[slot]
  }
  return values.length
}

/** The code of each text category. Undefined for a numeric column. */
function codesOfWords({ words }: ColumnInfo): ReadonlyMap<Category, number> | undefined {
  return words && new Map(words.map((word, code) => [word, code]))
}

/** The numeric key of a category in the graph. */
function keyOf(category: Category, codes: ReadonlyMap<Category, number> | undefined): number {
  if (category === null) return missingKey
  // A hidden category, or one from the option `categories`, may not occur in the rows. It gets an unused key.
  return !codes && typeof category === 'number' ? category : (codes?.get(category) ?? -(2 ** 126))
}

/** The output position of each category. */
const placesOf = remembered(({ own, infrequent }: Categories): ReadonlyMap<Category, number> => {
  const places = [...own.map((category, place) => [category, place] as const), ...infrequent.map((each) => [each, own.length] as const)]
  return new Map(places.map(([category, place]) => [comparable(category), place]))
})

/** Non-integers are compared as float32, because files and graphs may have rounded them. */
function comparable(category: Category): Category {
  return typeof category !== 'number' || Number.isInteger(category) ? category : Math.fround(category)
}

/** The output position of an unknown category: −1 for none, or undefined if it is an error. */
function placeOfUnknown({ own, infrequent }: Categories, { handleUnknown = 'ignore' }: OneHotEncoderOptions): number | undefined {
  if (handleUnknown === 'error') return undefined
  return handleUnknown === 'infrequent_if_exist' && infrequent.length > 0 ? own.length : -1
}

function namesOf(name: string, { own, infrequent }: Categories): string[] {
  return [...own.map((category) => `${name}_${category ?? 'nan'}`), ...(infrequent.length > 0 ? [`${name}_infrequent`] : [])]
}

function* countCategories({ words }: ColumnInfo): Learning<Map<Category, number>> {
  const { values, counts } = yield* summaryOf({ kind: 'counts' })
  return new Map(Array.from(values, (value, at) => [categoryOf(value, words), counts[at]]))
}

/** Sorts numbers and texts in ascending order, with missing values last. */
function inOrder(a: Category, b: Category): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? 1 : -1
  return a < b ? -1 : a > b ? 1 : 0
}

function unknownCategory(column: string, category: Category, known: readonly Category[]): DataError {
  const got = category === null ? 'a missing value' : `'${category}'`
  const expected = `one of ${listed(known.map((each) => String(each ?? 'a missing value')))}`
  return new DataError(
    faultText(
      `OneHotEncoder: column ${column} has an unknown category`,
      expected,
      got,
      "set handleUnknown: 'ignore' to encode it as zeros",
    ),
  )
}
