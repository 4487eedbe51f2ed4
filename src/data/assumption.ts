import { DataError } from '../base/errors.ts'

/** An assumption that a reader made because a file is ambiguous. */
export interface Assumption {
  /**
   * The subject of the assumption.
   *
   * - `label`: the target column, because the caller named none.
   * - `id`: a column that only identifies rows.
   * - `index`: a column that only numbers the rows and was left out.
   * - `encoding`, `numbers`, `dates`, `header`: the format of the file.
   * - `rows`: extra rows above or between the data.
   * - `precision`: digits that the dtype cannot store.
   * - `unlabelled`: rows without a target that were left out.
   */
  readonly kind: 'label' | 'id' | 'index' | 'encoding' | 'numbers' | 'dates' | 'header' | 'rows' | 'precision' | 'unlabelled'
  /** Number of the affected column in the file. */
  readonly column?: number
  /** One line that describes the assumption and names the option that overrides it. */
  readonly text: string
  /** Present if another reading fits as well. It is the error that then stops the reader. @internal */
  readonly doubt?: string
  /** The number of last rows that are called a total, a mean or the like. @internal */
  readonly totals?: number
  /** For a column of dates: one of its texts, whose format forecasts copy. @internal */
  readonly example?: string
}

/** @throws {DataError} for the first assumption that has a doubt, unless the reader has the option `lenient` */
export function requireCertain(assumed: readonly Assumption[], { lenient }: { readonly lenient?: boolean }): void {
  const doubt = lenient ? undefined : assumed.find((each) => each.doubt !== undefined)?.doubt
  if (doubt !== undefined) throw new DataError(doubt)
}
