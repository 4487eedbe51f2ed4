/** The passes that check the rows for options of trees. */
import { denseValues, storedValues } from '../../data/disk/blocks.ts'
import { widthOf } from '../../data/sparse.ts'
import type { SplitTask } from '../../data/splits/over-splits.ts'

const isCode = (value: number): boolean => Number.isNaN(value) || (Number.isInteger(value) && value >= 0 && value < 255)

/** Finds a value in these columns that is neither missing nor the code of a category. */
export const findInvalidCode: SplitTask<readonly number[], { readonly column: number; readonly value: number } | undefined> = {
  module: import.meta.url,
  name: 'findInvalidCode',
  start: (columns) => (split) => {
    const [d, { scale, shift }] = [widthOf(split.rows), split.rows.normalize]
    for (const values of denseValues(split.rows.features))
      for (const column of columns)
        for (let at = column; at < values.length; at += d) {
          const value = values[at] * scale + shift
          if (!isCode(value)) return { column, value }
        }
    return undefined
  },
}

export const hasNegativeTarget: SplitTask<undefined, boolean> = {
  module: import.meta.url,
  name: 'hasNegativeTarget',
  start: () => (split) => {
    for (const values of storedValues(split.rows.target!)) if (values.some((y) => y < 0)) return true
    return false
  },
}
