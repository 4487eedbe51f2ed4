import { DataError, ShapeError } from '../../base/errors.ts'
import { type ClassOptions, type Label, type Truth, truthValues } from './labels.ts'
import { refuseMissing, requireComparable } from './weights.ts'

/** One score per row, or one per row and class. The latter is a flat array, as from `predictProba`, or a list of rows. */
export type Scores = ArrayLike<number> | readonly ArrayLike<number>[]

/** The scores and the true class of each row. */
export interface Scored {
  readonly labels: readonly Label[]
  /** The true class number of every row. */
  readonly truth: Int32Array
  /** `[rows, width]` */
  readonly scores: ArrayLike<number>
  /** Number of scores per row. It is 1 if only the positive class has a score. */
  readonly width: number
}

/**
 * Validates scores and numbers their classes, in the order of `classes` if it is known, and otherwise sorted.
 * @throws {ShapeError} unless there is a score for each class
 */
export function scoredRows(
  who: string,
  truth: Truth,
  given: Scores,
  { classes, sampleWeight, posLabel }: ClassOptions & { readonly posLabel?: Label },
): Scored {
  const right = truthValues(who, truth)
  const rows = typeof given[0] === 'object' ? (given as readonly ArrayLike<number>[]) : undefined
  const scores = rows ? Float64Array.from(rows.flatMap((row) => Array.from(row))) : (given as ArrayLike<number>)
  const width = scores.length / right.length
  requireComparable(who, right, rows ?? (width >= 1 ? right : scores), sampleWeight)
  refuseMissing(who, 'scores', scores)
  const own = 'length' in truth ? classes : truth.classes
  const nameOf = (value: Label): string =>
    String((typeof value === 'number' && typeof own?.[value] === 'string' ? own[value] : undefined) ?? value)
  const found = [...new Set(Array.from(right))].sort((a, b) => (a < b ? -1 : 1))
  const labels = classes ?? own ?? found
  if (width !== labels.length && !(width === 1 && (labels.length <= 2 || posLabel !== undefined)))
    throw new ShapeError(
      `${who}: there are ${scores.length} scores for ${right.length} rows of ${labels.length} classes — expected one for each class (pass classes: model.classes_)`,
    )
  const numbers = new Map(labels.map((label, number) => [String(label), number]))
  const codes = new Map(found.map((value) => [value, numbers.get(nameOf(value))]))
  const unknown = found.find((value) => codes.get(value) === undefined)
  if (unknown !== undefined) throw new DataError(`${who}: class ${nameOf(unknown)} has no scores — expected one of ${labels.join(', ')}`)
  return { labels, truth: new Int32Array(right.length).map((_, row) => codes.get(right[row])!), scores, width }
}
