/** The automatic features that a stream can compute from one row alone. In the rows for the workers, they follow the columns. */
import { datePairs, datePart } from '../../../data/dates/date-parts.ts'
import { meaningOf } from '../../../data/preprocessing/table.ts'
import { termsIn } from '../../../data/preprocessing/terms.ts'
import { hashOf } from '../../../engine/roles/shuffle.ts'
import type { StreamColumn } from './stream-table.ts'

/** `of` and `since` are positions in `StreamTable.features`. `categories` is the number of codes of each value, or 0 for numbers. */
export type DerivedFeature = { readonly of: number; readonly categories: number } & (
  | { readonly kind: keyof typeof dateCodes | 'missing' | 'words' }
  | { readonly kind: 'difference'; readonly since: number }
)

const dateCodes = { hour: 24, weekday: 7, month: 12 } as const
/** The vocabulary of a stream is not known in advance, so the words of a text are hashed into this many features. */
const wordFeatures = 1024

/** A column with its values in the first rows, without the missing ones. */
interface SampledColumn extends StreamColumn {
  readonly present: readonly string[]
  readonly isText: boolean
}

/** Chooses the features by the first rows of a stream. */
export function chooseDerived(columns: readonly SampledColumn[], rows: number, isForTrees: boolean): DerivedFeature[] {
  // With one category, a flag becomes a single unscaled feature. Trees need both codes.
  const flag = isForTrees ? 2 : 1
  const own = columns.flatMap(({ present, isText, ...column }, of) => {
    const found: DerivedFeature[] = isText ? [{ kind: 'words', of, categories: flag }] : []
    const hasHours = column.date && present.some((text) => meaningOf(text, column) % 1 !== 0)
    const hasDays = column.date && column.date !== 'time'
    for (const kind of ['hour', 'weekday', 'month'] as const)
      if (kind === 'hour' ? hasHours : hasDays) found.push({ kind, of, categories: isForTrees ? 0 : dateCodes[kind] })
    if (present.length <= 0.99 * rows && (isForTrees || !column.words)) found.push({ kind: 'missing', of, categories: flag })
    return found
  })
  return [...own, ...datePairs(columns).map(([since, of]) => ({ kind: 'difference', of, since, categories: 0 }) as const)]
}

/** The feature to which each derived value of a row belongs. */
export function derivedValues(derived: readonly DerivedFeature[] = []): DerivedFeature[] {
  return derived.flatMap((feature) => (feature.kind === 'words' ? Array<DerivedFeature>(wordFeatures).fill(feature) : feature))
}

/**
 * Fills in the derived values of a row, after its `columns` raw values.
 * @param textIn - Returns the text of a column in this row
 */
export function derive(derived: readonly DerivedFeature[], row: Float64Array, columns: number, textIn: (column: number) => string): void {
  let at = columns
  for (const feature of derived) {
    const value = row[feature.of]!
    const [yes, no] = [0, feature.categories === 1 ? Number.NaN : 1]
    if (feature.kind === 'words') {
      row.fill(no, at, at + wordFeatures)
      const words = Number.isNaN(value) ? [] : termsIn(textIn(feature.of).normalize(), { analyzer: 'multilingual' })
      for (const word of words) row[at + (hashOf(word, 'stream') % wordFeatures)] = yes
      at += wordFeatures
    } else if (feature.kind === 'difference') row[at++] = value - row[feature.since]!
    else if (feature.kind === 'missing') row[at++] = Number.isNaN(value) ? yes : no
    // A dataset to predict may have rounded its dates to float32.
    else row[at++] = datePart(value, feature.kind, Math.fround(value) === value)
  }
}
