import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Dataset } from '../dataset.ts'
import { denseRows, emptyArray, lazyOf, lazyTensor } from '../disk/lazy-tensor.ts'
import { changeDataset, ifAny } from '../make-dataset.ts'
import { widthOf } from '../sparse.ts'
import { countMissing } from './take.ts'

/** Removes one feature column from a table and from its test rows. Rows on the disk stay there, and sparse rows become dense. */
export function withoutColumn(dataset: Dataset, column: number): Dataset {
  const { rows, features, featureNames, columnNumbers, categories, dates, amounts, missingValues, scaled, test } = dataset
  const width = widthOf(dataset)
  const type = { dtype: features.dtype, shape: [rows, width - 1] }
  const copy = (from: NumericArray, into: NumericArray, first = 0): NumericArray => {
    for (let at = 0, to = first * (width - 1); at < from.length; at++) if (at % width !== column) into[to++] = from[at]
    return into
  }
  const lazy = lazyOf(features)
  const fill = (start: number, end: number, into: NumericArray): void => {
    for (let at = start; at < end; at += lazy!.blockRows) copy(lazy!.read(at, Math.min(end, at + lazy!.blockRows)).values, into, at - start)
  }
  const narrow = lazy
    ? lazyTensor(denseRows(type, fill))
    : ({ ...type, values: copy(features.values, emptyArray(type.dtype, rows * (width - 1))) } as Dataset['features'])
  const others = <T>(list: readonly T[] | undefined): T[] | undefined => list?.toSpliced(column, 1)
  return changeDataset(dataset, {
    features: narrow,
    featureNames: others(featureNames),
    columnNumbers: others(columnNumbers),
    categories: ifAny(others(categories)),
    dates: ifAny(others(dates)),
    amounts: ifAny(others(amounts)),
    declared: ifAny(others(dataset.declared)),
    missingValues: countMissing({ features: narrow, missingValues }),
    scaled: scaled && { mean: others(scaled.mean)!, std: others(scaled.std)! },
    source: undefined,
    test: test && withoutColumn(test, column),
  })
}
