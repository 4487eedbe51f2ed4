import type { Dataset } from '../../data/dataset.ts'
import { partition } from '../../data/rows/partition.ts'
import { ConfigError } from '../../base/errors.ts'
import { dtypeOf, type I32 } from '../../base/memory/dtype.ts'
import type { PartitionSpec } from '../job/job.ts'
import type { Site } from './role.ts'

/**
 * Partitions the rows among `count` clients, in the same way on every worker (default: `iid`). @throws {ConfigError} as {@link partition}
 */
export function clientRows(
  { data, rows, classes, seed }: Pick<Site, 'data' | 'rows' | 'classes' | 'seed'>,
  count: number,
  spec: PartitionSpec,
): readonly I32[] {
  const { targets } = data
  const dataset = {
    rows,
    name: 'data',
    features: { dtype: dtypeOf(data.features), shape: [rows, data.width], values: data.features } as Dataset['features'],
    ...(targets instanceof Int32Array && classes > 0
      ? {
          target: { dtype: 'int32' as const, shape: [rows], values: targets },
          classes: Array.from({ length: classes }, (_, label) => String(label)),
        }
      : {}),
  }
  try {
    return partition(dataset, count, spec.kind === 'shared' ? { kind: 'iid', seed } : { ...spec, seed }).rows
  } catch (error) {
    // The user must change the number of clients, not that of the workers.
    throw error instanceof ConfigError ? new ConfigError(error.message.replaceAll(/\bworker(s?)\b/g, 'client$1')) : error
  }
}

/** Replaces the name of the column in a `byGroup` partition by its number, because workers do not know the names. */
export function withColumnNumber(spec: PartitionSpec, { featureNames = [] }: Pick<Dataset, 'featureNames'>): PartitionSpec {
  const column = spec.kind === 'byGroup' && !spec.groups && typeof spec.column === 'string' ? featureNames.indexOf(spec.column) : -1
  return column < 0 ? spec : { kind: 'byGroup', column }
}
