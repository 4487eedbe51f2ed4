/**
 * Penalties, learning rates and distances depend on the units of the rows. Estimators keep the meanings of scikit-learn, so they do not
 * rescale. They declare the units that suit their options, and `fit` warns of others.
 */
import { upTo } from '../base/up-to.ts'
import { warn } from '../base/warn.ts'
import type { Dataset } from '../data/dataset.ts'
import { lazyOf } from '../data/disk/lazy-tensor.ts'
import { evenRows } from './trust/sample.ts'
import { copiedRows } from '../data/disk/blocks.ts'
import { isSparse, widthOf } from '../data/sparse.ts'

/** Limits for the values of a column. Its span is the distance between its lowest and its highest value. */
export interface ColumnLimits {
  readonly minSpan?: number
  readonly maxSpan?: number
  /** The limit for the distance between 0 and the nearest value. */
  readonly maxOffset?: number
  /** The limit for the ratio of the spans of two columns. */
  readonly maxRatio?: number
  /** The advice in the warning (default: to standardise). */
  readonly fix?: string
}

export interface UnitLimits {
  readonly features?: ColumnLimits
  readonly target?: ColumnLimits
}

/** In a distance, a wide column hides the narrow ones. */
export const forDistances: ColumnLimits = { maxRatio: 200 }

/** A learning rate suits only values near 1. */
export const forGradientSteps: ColumnLimits = { minSpan: 0.05, maxSpan: 100, maxOffset: 10 }

/** The initial factors and the penalty of a recommender suit ratings such as stars. */
export const forRatings: ColumnLimits = { minSpan: 0.5, maxSpan: 100, maxOffset: 1000, fix: 'scale the ratings to about 1 to 5' }

/** A narrow column needs a large weight, which a penalty prevents. @param strength - Relative to the sum of the losses */
export function forPenalty(strength: number): ColumnLimits {
  return { minSpan: 0.05 * Math.min(1, Math.sqrt(strength)), fix: 'use StandardScaler, or a weaker penalty' }
}

/** Fewer rows say little about the units. */
const leastRows = 10

/** The numbers of values in the first sample, and in the one that must confirm a fault. So a fit with suitable units loses no time. */
const [fewValues, manyValues] = [2 ** 13, 2 ** 19]

interface Column {
  readonly at: number
  readonly low: number
  readonly high: number
}

/** Warns if the first rows are far outside the limits. Sparse features are not checked, because most of their columns are rare. */
export function warnOfUnits(who: string, data: Dataset, limits: UnitLimits): void {
  if (data.rows < leastRows) return
  const check = (table: Table, own: ColumnLimits, nameOf: (at: number) => string, fix: string): void => {
    const faultIn = (values: number) => faultOf(columnsOf(table, values), own, nameOf)
    const fault = faultIn(fewValues) && faultIn(manyValues)
    if (fault) warn(`${who}: the model may be poor, because ${fault} (${own.fix ?? fix})`)
  }
  if (limits.features && !isSparse(data.features))
    check(data, limits.features, (at) => `column ${data.featureNames?.[at] ?? at}`, 'use StandardScaler')
  if (limits.target && data.target) {
    const target = { features: data.target, rows: data.rows, normalize: { scale: 1, shift: 0 } }
    check(target, limits.target, () => 'the target', 'standardise the target')
  }
}

type Table = Pick<Dataset, 'features' | 'rows' | 'normalize'>

const spanOf = ({ low, high }: Column): number => high - low

/** The columns that vary in about the first `count` values, from the narrowest to the widest. */
function columnsOf({ features, rows, normalize: { scale, shift } }: Table, count: number): Column[] {
  const width = widthOf({ features })
  const end = Math.min(rows, Math.max(leastRows, Math.ceil(count / width)))
  // Workers pick scattered rows. For a range, the driver might fetch a whole split, to find its training rows.
  const { values } = copiedRows(features, lazyOf(features) ? evenRows(rows, end) : { start: 0, end })
  const columns = upTo(width).map((at) => {
    let [low, high] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
    for (let place = at; place < values.length; place += width) {
      const value = values[place] * scale + shift
      if (value < low) low = value
      if (value > high) high = value
    }
    return { at, low, high }
  })
  return columns.filter((column) => spanOf(column) > 0).sort((a, b) => spanOf(a) - spanOf(b))
}

function faultOf(columns: readonly Column[], limits: ColumnLimits, nameOf: (at: number) => string): string | undefined {
  if (columns.length === 0) return undefined
  const { minSpan = 0, maxSpan = Infinity, maxOffset = Infinity, maxRatio = Infinity } = limits
  const rounded = (value: number): number => Number(value.toPrecision(2))
  // Images and embeddings have a few columns that hardly vary, so the narrowest tenth does not count.
  const narrow = columns[Math.floor(columns.length / 10)]
  const wide = columns.at(-1)!
  const isNarrow = `${nameOf(narrow.at)} varies by only ${rounded(spanOf(narrow))}`
  const isWide = `${nameOf(wide.at)} varies by as much as ${rounded(spanOf(wide))}`
  if (spanOf(narrow) < minSpan) return isNarrow
  if (spanOf(wide) > maxSpan) return isWide
  if (spanOf(wide) > maxRatio * spanOf(narrow)) return `${isWide}, and ${isNarrow}`
  const far = columns.find(({ low, high }) => Math.max(low, -high) > maxOffset)
  return far && `${nameOf(far.at)} is far from 0, at about ${rounded((far.low + far.high) / 2)}`
}
