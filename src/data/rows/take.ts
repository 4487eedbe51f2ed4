import { ConfigError } from '../../base/errors.ts'
import type { Dataset, DatasetSource, Tensor } from '../dataset.ts'
import { copiedRows, sparseBlocks } from '../disk/blocks.ts'
import { lazyOf, lazyTensor } from '../disk/lazy-tensor.ts'
import { RowSet } from '../disk/row-set.ts'
import { changeDataset } from '../make-dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { joinSparse, sparseFeatures, sparseOf, takeSparse } from '../sparse.ts'
import { foldRuleOf, setFoldRule } from './fold-rule.ts'
import { upTo } from '../../base/up-to.ts'
import { countMissing } from './count-missing.ts'

/**
 * Copies the first n rows, or the listed rows in the order of the list, which may repeat rows. The test rows are kept unchanged. A large
 * selection from a dataset on the disk stays on the disk if its row numbers are ascending.
 * @throws {ConfigError} if a row does not exist
 */
export function take(dataset: Dataset, rows: number | ArrayLike<number>): Dataset {
  if (typeof rows === 'number') {
    const end = rows
    check(Number.isInteger(end) && end >= 1 && end <= dataset.rows, dataset, `1 to ${dataset.rows} rows`, String(end))
    const first = changeDataset(dataset, {
      features: firstRows(dataset.features, end),
      target: dataset.target && firstRows(dataset.target, end),
    })
    const rule = foldRuleOf(
      dataset,
      () => upTo(end),
      (tensor) => firstRows(tensor, end),
    )
    return changeDataset(setFoldRule(first, rule), {
      missingValues: countMissing(first),
      source: derived(dataset.source, 'take', { rows: end }),
    })
  }
  check(rows.length > 0, dataset, 'at least one row', 'none')
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i]
    if (!(Number.isInteger(row) && row >= 0 && row < dataset.rows))
      check(false, dataset, `row numbers from 0 to ${dataset.rows - 1}`, String(row))
  }
  const set = lazyOf(dataset.features) && rows.length > dataset.rows / 16 ? RowSet.from(rows, dataset.rows) : undefined
  return set
    ? takeSet(dataset, set)
    : withRows(
        dataset,
        () => rows,
        (tensor) => takeOf(tensor, rows),
      )
}

/** {@link take} for a set of rows. Rows on the disk stay there. */
export function takeSet(dataset: Dataset, rows: RowSet): Dataset {
  return withRows(
    dataset,
    () => rows.numbers(),
    (tensor) => takeSetOf(tensor, rows),
  )
}

/** {@link takeSet} for one tensor. */
export function takeSetOf<T extends Tensor>(tensor: T, rows: RowSet): T {
  const lazy = lazyOf(tensor)
  return lazy ? lazyTensor<T>(rows.of(lazy)) : takeOf(tensor, rows.numbers())
}

/** Selects the same rows of each tensor of a dataset. @param numbers - Lists those rows */
export function withRows(dataset: Dataset, numbers: () => ArrayLike<number>, pick: <T extends Tensor>(tensor: T) => T): Dataset {
  const rule = foldRuleOf(dataset, numbers, pick)
  const some = changeDataset(dataset, {
    features: pick(dataset.features),
    target: dataset.target && pick(dataset.target),
    // Selected rows no longer continue each other.
    order: dataset.order?.kind === 'sequential' ? undefined : dataset.order,
    source: undefined,
  })
  return changeDataset(setFoldRule(some, rule), { missingValues: countMissing(some) })
}

/** The source of the result of a deterministic operation. Undefined if the input has no source. */
export function derived(
  of: DatasetSource | undefined,
  operation: Extract<DatasetSource, { kind: 'derived' }>['operation'],
  options: Readonly<Record<string, unknown>>,
): DatasetSource | undefined {
  return of && { kind: 'derived', of, operation, options }
}

function firstRows<T extends Tensor>(tensor: T, rows: number): T {
  const lazy = lazyOf(tensor)
  const type = { dtype: tensor.dtype, shape: [rows, ...tensor.shape.slice(1)] }
  if (lazy) return lazyTensor<T>({ ...lazy, ...type, recipe: lazy.recipe && { ...type, kind: 'first', of: lazy.recipe } })
  const sparse = sparseOf(tensor as Dataset['features'])
  if (sparse) return sparseFeatures(takeSparse(sparse, { start: 0, end: rows }), tensor.shape[1], 'these rows') as unknown as T
  return copiedRows(tensor, { start: 0, end: rows })
}

/** Copies the selected rows of a tensor. Sparse rows stay sparse. */
export function takeOf<T extends Tensor>(tensor: T, rows: ArrayLike<number>): T {
  if (lazyOf(tensor)?.isSparse) {
    const blocks = sparseBlocks(tensor as Dataset['features'], Int32Array.from(rows))
    return sparseFeatures(joinSparse(blocks, tensor.dtype as 'float32'), tensor.shape[1], 'these rows') as unknown as T
  }
  const sparse = sparseOf(tensor as Dataset['features'])
  if (sparse) return sparseFeatures(takeSparse(sparse, Int32Array.from(rows)), tensor.shape[1], 'these rows') as unknown as T
  return copiedRows(tensor, rows instanceof Int32Array ? rows : Int32Array.from(rows))
}

function check(holds: boolean, { name }: Dataset, expected: string, got: string): void {
  if (!holds) throw new ConfigError(faultText(`take: ${name} does not have these rows`, expected, got, 'select rows that exist'))
}
