import type { Dataset } from '../data/dataset.ts'
import { storedValues } from '../data/disk/blocks.ts'
import { DataError } from '../base/errors.ts'
import { factsOf, hasRecipe } from '../data/facts/tensor-facts.ts'

/** The square of a larger value, summed over rows, can exceed the range of float64. */
const largest = 1e150

/** For estimators that learn from squares and products of columns. @throws {DataError} for a value that is too large for this */
export function requireSquares(who: string, { features, normalize }: Dataset): void {
  if (features.dtype !== 'float64') return
  if (hasRecipe(features) && !factsOf(features, normalize).some(({ isHuge }) => isHuge)) return
  for (const values of storedValues(features))
    for (let at = 0; at < values.length; at++)
      // Infinite values get the error of `requireFinite`, which names their row and column.
      if (Math.abs(values[at]) > largest && Number.isFinite(values[at]))
        throw new DataError(
          `${who}: a value is too large to be squared — expected at most ${largest}, got ${values[at]} (rescale its column)`,
        )
}
