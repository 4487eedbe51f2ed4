import type { Dataset } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { isSparse, widthOf } from '../sparse.ts'
import { RememberedPass } from '../splits/remembered-pass.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'

export const findGaps: SplitTask<undefined, number[]> = {
  module: import.meta.url,
  name: 'findGaps',
  start: () => (split) => {
    const width = widthOf(split.rows)
    const hasGap = new Uint8Array(width)
    for (const values of storedValues(split.rows.features))
      for (let at = 0; at < values.length; at++) if (Number.isNaN(values[at])) hasGap[at % width] = 1
    return [...hasGap.keys()].filter((column) => hasGap[column] === 1)
  },
}

const known = new RememberedPass<number[]>()

/** The positions of the columns that have a missing value. Undefined unless the rows are a table with names. */
export function columnsWithGaps(rows: Dataset): number[] | undefined {
  if (!rows.featureNames || isSparse(rows.features)) return undefined
  const find = (): number[] => [...new Set([...overSplits(rows, findGaps, undefined)].flat())].sort((a, b) => a - b)
  return known.get(rows.features) ?? known.set(rows.features, find())
}
