import { ConfigError } from '../../base/errors.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import type { Dataset } from '../dataset.ts'
import { drawRows, type Stratum } from './draw-rows.ts'
import { changeDataset } from '../make-dataset.ts'
import { derived } from './take.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { classCounts, hasClassPerRow } from './class-counts.ts'
import { selectRows } from './select-rows.ts'
import { sumOf } from '../../base/sums.ts'

/** Options of {@link split}. */
export interface SplitOptions {
  /** Size of the second part: a fraction below 1, or a number of rows (default: 0.25). */
  readonly test?: number
  /** Keep the class proportions in both parts (default: false). */
  readonly stratify?: boolean
  /** Seed of the random split (default: 1). */
  readonly seed?: number
}

/**
 * Splits a dataset at random into `[train, test]`. The rows keep their order within each part. `train.test` is the dataset's existing test
 * rows if it has any, and otherwise the second part. Unlabelled rows stay in the first part, and `test` refers to the labelled rows.
 * @throws {ConfigError} if a part would be empty, or if `stratify` is set and the dataset has no classes
 */
export function split(dataset: Dataset, options: SplitOptions = {}): [train: Dataset, test: Dataset] {
  requireOptions('split', options, { test: kinds.positive, stratify: kinds.flag, seed: kinds.wholeNumber })
  const { test: size = 0.25, stratify = false, seed = 1 } = options
  const n = hasClassPerRow(dataset) ? sumOf(classCounts(dataset).sizes) : dataset.rows
  const isPartly = n < dataset.rows
  const testRows = size < 1 ? Math.round(size * n) : size
  if (!(Number.isInteger(testRows) && testRows >= 1 && testRows < n)) {
    throw new ConfigError(
      faultText(
        `split: wrong test size for ${dataset.name}`,
        `a size that leaves some of the ${n} ${isPartly ? 'labelled ' : ''}rows in each part`,
        `test ${size}`,
        'change test',
      ),
    )
  }
  const strata = stratify ? classesOf(dataset, n, testRows) : [{ rows: n, drawn: testRows }]
  const partOf = selectRows(dataset, { ...drawRows(dataset, strata, seed), by: hasClassPerRow(dataset) ? dataset.target : undefined })
  const plain = { test: size, stratify, seed }
  const test = changeDataset(partOf('passing'), {
    name: `${dataset.name} test`,
    source: derived(dataset.source, 'split', { ...plain, part: 'test' }),
    test: undefined,
  })
  const train = changeDataset(partOf('rest'), {
    source: derived(dataset.source, 'split', { ...plain, part: 'train' }),
    test: dataset.test ?? test,
  })
  return [train, test]
}

/** The number of test rows for each class. Largest remainders are rounded up first, so that the total is exactly `testRows`. */
function classesOf(dataset: Dataset, rows: number, testRows: number): Stratum[] {
  const { name, target } = dataset
  if (!hasClassPerRow(dataset)) {
    throw new ConfigError(
      faultText(`split: ${name} has no classes`, 'class labels for stratify', `${target?.dtype ?? 'no'} targets`, 'omit stratify'),
    )
  }
  const { sizes } = classCounts(dataset)
  const exact = sizes.map((size) => (size * testRows) / rows)
  const counts = exact.map(Math.floor)
  const open = testRows - counts.reduce((a, b) => a + b, 0)
  const byRemainder = exact.map((_, label) => label).sort((a, b) => exact[b] - counts[b] - (exact[a] - counts[a]) || a - b)
  for (const label of byRemainder.slice(0, open)) counts[label]++
  return sizes.map((size, label) => ({ rows: size, drawn: counts[label] }))
}
