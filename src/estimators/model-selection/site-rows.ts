/** Workers get the numbers of a dataset without its names. These functions carry the names in the job, and rebuild the dataset. */
import { dtypeOf } from '../../base/memory/dtype.ts'
import type { Dataset } from '../../data/dataset.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { sparseFeatures } from '../../data/sparse.ts'
import { countMissing } from '../../data/rows/count-missing.ts'
import type { RowNames } from '../../systems/search/parts/trials.ts'
import type { Site } from '../../engine/roles/role.ts'
import { upTo } from '../../base/up-to.ts'
import { foldRuleOf, setFoldRule } from '../../data/rows/fold-rule.ts'

/** The names of a dataset, as plain data for the `input` of a fit. */
export function rowNamesOf(data: Dataset): RowNames {
  const { name, targetName, classes, featureNames, categories, dates, amounts, declared } = data
  const rule = foldRuleOf(data)
  const foldRule = typeof rule === 'function' ? rule() : rule
  const names = { name, targetName, classes, featureNames, categories, dates }
  // The fingerprint of a run contains the JSON of its input. Stored checkpoints have one of only these fields.
  return Object.defineProperty({ ...names, amounts, declared, foldRule }, 'toJSON', { value: () => names })
}

/** The rows of a worker in a system with `rows: 'all'`, without a copy. */
export function siteRows({ data, classes }: Site, names?: RowNames): Dataset {
  const { rows, width, features, targets, targetWidth, scale, shift, sparse } = data
  const dense = { dtype: dtypeOf(features), shape: [rows, width], values: features.subarray(0, rows * width) }
  const shape = targetWidth === 1 ? [rows] : [rows, targetWidth]
  const target = { dtype: dtypeOf(targets), shape, values: targets.subarray(0, rows * targetWidth) }
  const placed = sparse ? sparseFeatures(sparse, width, 'these rows') : (dense as Dataset['features'])
  const { foldRule, ...named } = names ?? {}
  const made = makeDataset({
    name: 'rows',
    classes: classes > 0 ? upTo(classes).map(String) : undefined,
    ...named,
    features: placed,
    target: target.values.length > 0 ? (target as Dataset['target']) : undefined,
    normalize: { scale, shift },
    missingValues: countMissing({ features: placed, missingValues: 1 }),
  })
  return setFoldRule(made, typeof foldRule === 'object' ? () => Array.from(foldRule).slice(0, rows) : foldRule)
}
