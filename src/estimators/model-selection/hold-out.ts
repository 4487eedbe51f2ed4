import type { Dataset, Tensor } from '../../data/dataset.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { split } from '../../data/rows/split.ts'
import { withoutColumn } from '../../data/rows/without-column.ts'
import { hasUnlabelled, labelledRows } from '../../data/rows/unlabelled.ts'
import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { type Fold, GroupKFold, KFold, StratifiedKFold } from './folds.ts'
import { parseSplit, type SplitRule } from './split-rule.ts'
import { TimeSeriesSplit } from './time-series-split.ts'
import { setFoldRule } from '../../data/rows/fold-rule.ts'
import { copiedRows } from '../../data/disk/blocks.ts'
import { classCounts } from '../../data/rows/class-counts.ts'
import { groupRows, lastRows } from '../../data/rows/held-out-rows.ts'
import { passingRows } from '../../data/rows/row-filter.ts'
import { type CountedFilter, selectRows } from '../../data/rows/select-rows.ts'
import { columnOf } from '../../data/rows/views.ts'

/** Options of {@link holdOut}. */
export interface HoldOutOptions {
  /** `random:20%`, `last:20%`, `by:customer` or `by:customer:30%` (default: the dataset's own test rows, or else `random`). */
  readonly split?: string | undefined
  /** Fraction of the rows to hold out if `split` has no percentage, from 0 to 0.9 (default: 0.2). */
  readonly test?: number | undefined
  /** Seed of the random choices (default: 1). */
  readonly seed?: number | undefined
}

/** The parts of a dataset. None of them contains the column of a `by` split. */
export interface HeldOut {
  readonly rule: SplitRule
  /** The rows for the final fit. This is the same object as `train` if no rows were taken out of the dataset. */
  readonly all: Dataset
  readonly train: Dataset
  /** The held-out rows. They are absent if the share is 0, or if there are fewer than 5 rows. */
  readonly test?: Dataset
  readonly weights?: PartWeights
  /**
   * Divides the rows of `train` for cross-validation, by the same rule. There are fewer than `nSplits` folds (default: 5) if the rows or
   * groups do not allow more.
   * @throws {ConfigError} if they do not allow two folds
   */
  folds(nSplits?: number): readonly Fold[]
}

type OfParts<Each> = Readonly<{ all: Each; train: Each; test: Each | undefined }>

/** The weight of each row of the parts. The arrays are loaded on first use, so code for large tables uses `forFit` or `tables`. */
export interface PartWeights extends OfParts<Float64Array> {
  readonly column: string
  /** Values for `sampleWeight` that stay with the workers. */
  readonly forFit: OfParts<ArrayLike<number>>
  /** The parts with the column of the weights. */
  readonly tables: OfParts<Dataset>
}

/** With fewer rows, all are needed for training. */
const fewestRows = 5

/**
 * Holds out rows for scoring. `random` keeps the class proportions, `last` takes the end of the dataset, and `by` takes whole groups.
 * @throws {ConfigError} for an invalid split, an unknown column, or a column with only one group
 */
export function holdOut(data: Dataset, options: HoldOutOptions = {}): HeldOut {
  requireOptions('holdOut', options, { split: kinds.text, test: kinds.notNegative, seed: kinds.wholeNumber })
  const { seed = 1 } = options
  const rule = parseSplit(options.split, options.test)
  // Only labelled rows can be scored, so the share refers to them. Groups are drawn with all their rows.
  const rows = data.rows - (rule.kind !== 'by' && hasUnlabelled(data) ? classCounts(data).unlabelled : 0)
  const isWhole = rule.share === 0 || rows < fewestRows
  const testRows = Math.min(rows - 1, Math.max(1, Math.round(rule.share * rows)))
  if (rule.kind === 'by') {
    const column = placeOf(data, rule.column, 'split')
    const groups = columnOf(data.features, column)
    return { rule, ...holdOutGroups(withoutColumn(data, column), groups, rule.column, isWhole ? 0 : testRows, seed) }
  }
  if (rule.kind === 'last') {
    const all = setFoldRule(changeDataset(data, {}), 'time')
    const parts = isWhole ? { train: all } : partsOf(all, lastRows(data, testRows))
    const { train } = parts
    return {
      rule,
      all,
      ...parts,
      folds: (nSplits = 5) => new TimeSeriesSplit({ nSplits: atMost(nSplits, train.rows - 1) }).split(train),
    }
  }
  const stratify = data.classes !== undefined && data.target?.shape.length === 1
  const hasOwn = options.split === undefined && data.test !== undefined
  const [train, test] = isWhole
    ? [data]
    : hasOwn
      ? [data, data.test]
      : split(data.test ? changeDataset(data, { test: undefined }) : data, { test: testRows, stratify, seed })
  const folds = (nSplits = 5): readonly Fold[] => {
    // The largest class has at least the mean size.
    const most = stratify ? Math.ceil(train.rows / data.classes.length) : train.rows
    return new (stratify ? StratifiedKFold : KFold)({ nSplits: atMost(nSplits, most), shuffle: true, seed }).split(train)
  }
  return { rule, all: data, train, ...(test && { test }), folds }
}

const atMost = (nSplits: number, most: number): number => Math.min(nSplits, Math.max(2, most))

function partsOf(data: Dataset, chosen: CountedFilter): { readonly train: Dataset; readonly test: Dataset } {
  const partOf = selectRows(data, chosen)
  const test = labelledRows(changeDataset(partOf('passing'), { name: `${data.name} test`, test: undefined }))
  return { train: changeDataset(partOf('rest'), { test }), test }
}

/** @param data - Gets a fold rule, so it must not be the user's own object @param tensor - The group of each row */
export function holdOutGroups(
  data: Dataset,
  tensor: Tensor<'float64'>,
  name: string,
  testRows: number,
  seed: number,
): Omit<HeldOut, 'rule'> {
  const range = { start: 0, end: data.rows }
  // All missing values form one group.
  const readGroups = (): Float64Array => copiedRows(tensor, range).values.map((group) => (Number.isNaN(group) ? Infinity : group))
  const all = setFoldRule(data, Object.assign(readGroups, { tensor }))
  const chosen = testRows > 0 && groupRows(all, tensor, testRows, seed)
  if (chosen === undefined)
    throw new ConfigError(faultText(`split: column ${name} has only one value`, 'at least 2 groups', 1, 'name another column'))
  const parts = chosen ? partsOf(all, chosen) : { train: all }
  const folds = (nSplits = 5): readonly Fold[] => {
    const groups = readGroups()
    const numbers = chosen && passingRows(chosen.filter, tensor, range).complement(data.rows).numbers()
    const own = numbers ? Float64Array.from(numbers, (row) => groups[row]) : groups
    return new GroupKFold({ nSplits: atMost(nSplits, new Set(own).size) }).split(parts.train, undefined, own)
  }
  return { all, ...parts, folds }
}

/** Finds a feature column by its name. In a file without a header, the name is its number in the file, from 0. */
export function placeOf(data: Dataset, name: string, option: 'split' | 'weight' | 'within'): number {
  const [kind, given] = option === 'split' ? ['by', `by:${name}`] : ['the option', name]
  const content = { split: 'groups', weight: 'weights', within: 'queries' }[option]
  const width = widthOf(data)
  if (data.features.shape.length !== 2 || width < 2)
    throw new ConfigError(
      `${option}: ${kind} does not apply to ${data.name} — expected a table with a column of ${content} and at least one other feature`,
    )
  const names = data.featureNames ?? (data.columnNumbers ?? Array.from({ length: width }, (_, at) => at)).map(String)
  const at = names.findIndex((each) => each.normalize() === name.normalize())
  if (at >= 0) return at
  const nearest = nearestName(name, names)
  const what = name === data.targetName ? `${option}: ${name} is the target` : `${option}: unknown column '${name}'`
  const fix = nearest === undefined || name === data.targetName ? `name the column of the ${content}` : `did you mean ${nearest}?`
  throw new ConfigError(faultText(what, `one of ${listed(names)}`, given, fix))
}
