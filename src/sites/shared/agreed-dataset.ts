import type { Dataset } from '../../data/dataset.ts'
import type { DateOrder } from '../../data/dates/date-text.ts'
import { denseRows, lazyTensor } from '../../data/disk/lazy-tensor.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import type { Selection } from './selection.ts'

/** Writes the rows `[start, end)` when they are needed. */
export type Fill = Parameters<typeof denseRows>[1]

/** A dataset with the columns and the classes that the sites have agreed on. */
export function agreedDataset(
  { table, columns, target }: Selection,
  rows: number,
  features: Float32Array<ArrayBuffer> | Fill,
  targets: Float64Array | Fill | undefined,
  knownHash?: string,
): Dataset {
  const ofFeatures = { dtype: 'float32', shape: [rows, columns.length] } as const
  const ofTarget = { dtype: target?.classes ? 'int32' : 'float32', shape: [rows] } as const
  const TargetArray = target?.classes ? Int32Array : Float32Array
  const parts = {
    name: table,
    features:
      typeof features === 'function'
        ? lazyTensor({ ...denseRows(ofFeatures, features), isStandIn: true })
        : { ...ofFeatures, values: features },
    target:
      target &&
      (typeof targets === 'function'
        ? lazyTensor<NonNullable<Dataset['target']>>(denseRows(ofTarget, targets))
        : { ...ofTarget, values: new TargetArray(targets!) }),
    targetName: target?.name,
    classes: target?.classes,
    featureNames: columns.map(({ name }) => name),
    categories: columns.some(({ words }) => words) ? columns.map(({ words }) => words ?? null) : undefined,
    dates: columns.some(({ date }) => date) ? columns.map(({ date }) => (date as DateOrder | undefined) ?? null) : undefined,
    ignoresCase: true,
    normalize: { scale: 1, shift: 0 },
  }
  return makeDataset(parts, knownHash)
}
