/**
 * Rows for `rows: 'splits'`. Threads share one copy of all rows. A process loads none, and reads those that a task asks for from the
 * scratch files of the driver. So any worker can run any task, as with the distributed file system of MapReduce.
 */
import { ConfigError } from '../../base/errors.ts'
import { collectBlocks } from '../../base/memory/collect-garbage.ts'
import type { Dataset } from '../../data/dataset.ts'
import { copiedRows, sparseBlocks } from '../../data/disk/blocks.ts'
import { cutRange, lazyOf, lazyTensor } from '../../data/disk/lazy-tensor.ts'
import { countOf, numberAt, type RowNumbers, type RowRange, spanOf } from '../../data/rows/row-numbers.ts'
import { joinSparse, sparseFeatures, sparseOf } from '../../data/sparse.ts'
import type { JobRows } from '../job/job.ts'
import type { PlacedRows } from './batch-source.ts'
import { RecipeFollower } from '../../data/splits/follow-recipe.ts'
import { askBlocking } from '../../fabric/launchers/blocking-question.ts'

export type ReadSplit = (numbers: RowNumbers, only?: 'targets') => PlacedRows

/** Whether the workers of a job load no rows in advance. */
export const readsOnDemand = ({ data, rows }: JobRows): boolean => rows.needs === 'splits' && data.by === 'recipe'

/** Cuts rows into small blocks, for a task that reads them but does not keep them. */
export const smallBlocks = ({ width, sparse }: PlacedRows, range: RowRange) => cutRange(range, sparse ? 1024 : Math.ceil(2 ** 17 / width))

/** Creates `site.readSplit`. @param loaded - The rows that this process has in memory */
export async function splitReader({ data, rows: plan }: JobRows, loaded: PlacedRows): Promise<ReadSplit> {
  const { rows, width, targetWidth, featureDtype: dtype, weight } = plan
  const dense = { dtype, shape: [rows, width], values: loaded.features } as Dataset['features']
  let features = loaded.sparse ? sparseFeatures(loaded.sparse, width, plan.name) : dense
  let target = { dtype: plan.targetDtype ?? 'int32', shape: [rows, targetWidth], values: loaded.targets }
  if (data.by === 'recipe') {
    const follower = new RecipeFollower({ askNow: (question) => askBlocking(question)() })
    features = lazyTensor(await follower.follow(data.features, { start: 0, end: rows }))
    if (data.target) target = lazyTensor<typeof target>(await follower.follow(data.target, { start: 0, end: rows }))
  }
  const entriesPerRow = (plan.entries ?? []).reduce((a, b) => a + b, 0) / rows

  function featuresOf(numbers: RowNumbers): Partial<PlacedRows> {
    const { sparse } = loaded
    if (data.by !== 'recipe' && !(numbers instanceof Int32Array)) {
      if (sparse) return { sparse: { ...sparse, starts: sparse.starts.subarray(numbers.start, numbers.end + 1) } }
      return { features: loaded.features.subarray(numbers.start * width, numbers.end * width) }
    }
    if (data.by === 'recipe') collectBlocks()
    if (!sparse) return { features: copiedRows(features, numbers).values as PlacedRows['features'] }
    // Stored sparse rows are read into new arrays, so a range of any length needs no copy.
    if (data.by === 'recipe' && data.features.kind === 'sparse' && !(numbers instanceof Int32Array))
      return { sparse: sparseOf(lazyOf(features)!.read(numbers.start, numbers.end) as typeof features)! }
    return { sparse: joinSparse(sparseBlocks(features, numbers), dtype as 'float32', Math.ceil(1.05 * entriesPerRow * countOf(numbers))) }
  }

  return (numbers, only) => {
    const { start, end } = spanOf(numbers)
    if (!(Number.isInteger(start) && Number.isInteger(end) && start >= 0 && start <= end && end <= rows))
      throw new ConfigError(`site.readSplit: invalid rows — expected a range within 0 to ${rows}, got ${start} to ${end}`)
    const [count, rowAt] = [countOf(numbers), numberAt(numbers)]
    return {
      ...loaded,
      rows: count,
      targets: copiedRows(target, numbers).values,
      ...(weight instanceof Float64Array && {
        weight: numbers instanceof Int32Array ? new Float64Array(count).map((_, at) => weight[rowAt(at)]!) : weight.slice(start, end),
      }),
      ...(only === undefined && featuresOf(numbers)),
    }
  }
}

/** `site.readSplit` of other systems. */
export function noSplits(): never {
  throw new ConfigError("site.readSplit: the system has no splits (add rows: 'splits' to its definition)")
}
