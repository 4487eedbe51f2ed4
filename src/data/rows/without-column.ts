import type { Dataset } from '../dataset.ts'
import { changeDataset, ifAny } from '../make-dataset.ts'
import { widthOf } from '../sparse.ts'
import { countMissing, knownGaps } from './count-missing.ts'
import { mapped } from './views.ts'
import { upTo } from '../../base/up-to.ts'

/** Removes one feature column from a table and from its test rows. Rows on the disk stay there, and sparse rows become dense. */
export function withoutColumn(dataset: Dataset, column: number): Dataset {
  const { rows, features, featureNames, columnNumbers, categories, dates, amounts, missingValues, scaled, test } = dataset
  const columns = upTo(widthOf(dataset)).toSpliced(column, 1)
  const narrow = mapped({ dtype: features.dtype, shape: [rows, columns.length] }, { kind: 'columns', columns }, features)
  const gaps = knownGaps.get(features)?.filter((_, at) => at !== column)
  if (gaps) knownGaps.set(narrow, gaps)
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
