import type { F64 } from '../../base/memory/dtype.ts'
import type { Dataset } from '../dataset.ts'
import { denseValues } from '../disk/blocks.ts'
import { lazyOf, rowLength } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import { holderOf } from '../splits/holders.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { splitCounter } from '../splits/progress.ts'
import { splitStarts } from '../splits/split-starts.ts'

interface RunningSums {
  readonly counts: F64
  readonly sums: F64
  readonly centres: F64 | undefined
}

function addRows(running: RunningSums, features: Dataset['features']): RunningSums {
  const { counts, sums, centres } = running
  for (const values of denseValues(features))
    for (let i = 0, column = 0; i < values.length; i++, column = column + 1 === sums.length ? 0 : column + 1) {
      const value = centres ? values[i] - centres[column] : values[i]
      if (Number.isNaN(value)) continue
      sums[column] += centres ? value * value : value
      counts[column]++
    }
  return running
}

export const continueSums: SplitTask<RunningSums, RunningSums> = {
  module: import.meta.url,
  name: 'continueSums',
  start: (running) => (split) => addRows(running, split.rows.features),
}

/**
 * Counts and sums the values of each column that are not missing, or their squared distances from `centres`. Each split continues the sums
 * of the one before it. Separate sums would change the last digits of the scaled rows, and saved runs resume only with the same rows.
 */
export function sumColumns(features: Dataset['features'], centres?: F64): RunningSums {
  const width = rowLength(features)
  let running: RunningSums = { counts: new Float64Array(width), sums: new Float64Array(width), centres }
  if (!holderOf(lazyOf(features)?.recipe)?.pick) return addRows(running, features)
  const [rows, numSplits] = [makeDataset({ name: 'the rows', features }), splitStarts(features).length - 1]
  const count = splitCounter(continueSums.name, numSplits)
  for (let next = 0; next < numSplits; next++) {
    for (const sums of overSplits(rows, continueSums, running, { only: (index) => index === next })) running = sums
    count()
  }
  // The received arrays are views of a message.
  return { counts: running.counts.slice(), sums: running.sums.slice(), centres }
}
