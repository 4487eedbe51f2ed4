import type { Dataset } from '../../data/dataset.ts'
import { denseBytes, lazyOf } from '../../data/disk/lazy-tensor.ts'
import { mostBytesInMemory } from '../../data/disk/row-writer.ts'
import { sparseOf } from '../../data/sparse.ts'
import { usesBatchStatistics } from '../../nn/batch-norm-form.ts'
import type { Model } from '../../nn/model.ts'
import { referenceForWorkers } from '../../engine/rows/data-reference.ts'
import type { JobRows, PartitionSpec } from '../../engine/job/job.ts'
import { isAsynchronous, type Program } from '../../engine/program/program.ts'
import { planRows, type RowPlanOptions } from '../../engine/rows/row-plan.ts'
import { rowOrderOf } from '../launch/same-rows.ts'
import { ownersOf } from '../owners.ts'
import type { TrainSpec } from '../options/spec.ts'
import type { Spread } from '../launch/spread.ts'
import { sharesBatches } from './check-combination.ts'
import { usesMpi } from '../../fabric/launch.ts'
import type { Recipe } from '../../data/disk/recipe.ts'

/** Assigns the rows of a dataset to the workers, and decides how they get them. @throws {ConfigError} if the partition does not fit */
export function jobRows(dataset: Dataset, spread: Spread, options: Omit<RowPlanOptions, 'workers' | 'isReadAgain'>): JobRows {
  const owners = ownersOf(dataset)
  if (owners) {
    const rows = planRows(dataset, { ...options, workers: spread.workers, sizes: owners.sites.map((site) => site.rows) })
    return { data: referenceForWorkers(dataset, true), rows: { ...rows, owners: { leastCount: owners.leastCount } } }
  }
  const hasProcesses = usesMpi(spread.fabric)
  const readsSplits = options.needs === 'splits'
  const data = referenceForWorkers(dataset, !hasProcesses, readsSplits, spread.isLocal)
  const sharesScratch = spread.isLocal && process.platform === 'linux'
  const isReadAgain =
    hasProcesses && (data.by === 'reference' || (data.by === 'recipe' && !sharesScratch && !readsSplits && !comesFromSplits(data.features)))
  return { data, rows: planRows(dataset, { ...options, workers: spread.workers, isReadAgain }) }
}

/** Splits that workers have read have their own checksums. */
const comesFromSplits = (recipe: Recipe): boolean => ('of' in recipe && recipe.of ? comesFromSplits(recipe.of) : recipe.kind === 'kept')

/** {@link jobRows} for a network. Its sparse rows stay sparse, unless they are normalised. */
export function networkRows(dataset: Dataset, spread: Spread, options: Pick<RowPlanOptions, 'partition' | 'positions' | 'seed'>): JobRows {
  return jobRows(dataset, spread, { ...options, takesSparse: dataset.normalize.scale === 1 && dataset.normalize.shift === 0 })
}

/** Every process may hold a copy of a dataset up to this multiple of `mostBytesInMemory()`. */
const mostShared = 4

/**
 * The partition of a network if the user names none. With `shared`, the result does not depend on the number of workers, but every process
 * needs all rows. So processes divide a large dataset among them, if every step still learns from the rows of all workers.
 */
export function defaultPartition(
  { data, resume, reproducible }: Pick<TrainSpec, 'data' | 'resume' | 'reproducible'>,
  { processes }: Spread,
  model: Model,
  programOf: () => Program,
): PartitionSpec {
  const { features } = data
  const bytes = lazyOf(features) ? denseBytes(features) : (sparseOf(features) ?? features).values.byteLength
  if (bytes <= mostShared * mostBytesInMemory()) return { kind: 'shared' }
  const earlier = rowOrderOf(resume).partition
  if (earlier) return earlier
  if (processes === 1 || reproducible || data.order || usesBatchStatistics(model)) return { kind: 'shared' }
  const program = programOf()
  return { kind: sharesBatches(program) || program.replicasDiffer || isAsynchronous(program) ? 'shared' : 'contiguous' }
}
