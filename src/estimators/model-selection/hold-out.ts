import type { Dataset } from '../../data/dataset.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { RowSet } from '../../data/disk/row-set.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { split } from '../../data/rows/split.ts'
import { takeSet } from '../../data/rows/take.ts'
import { withoutColumn } from '../../data/rows/without-column.ts'
import { classNumbers, hasUnlabelled, labelledRows, rowsThatAre } from '../../data/rows/unlabelled.ts'
import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { permutation } from '../../base/rng.ts'
import { type Fold, GroupKFold, KFold, StratifiedKFold } from './folds.ts'
import { parseSplit, type SplitRule } from './split-rule.ts'
import { TimeSeriesSplit } from './time-series-split.ts'
import { setFoldRule } from '../../data/rows/fold-rule.ts'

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
  /** The weight of each row of the parts, and the column that had them. */
  readonly weights?: Readonly<{ column: string; all: Float64Array; train: Float64Array; test: Float64Array | undefined }>
  /**
   * Divides the rows of `train` for cross-validation, by the same rule. There are fewer than `nSplits` folds (default: 5) if the rows or
   * groups do not allow more.
   * @throws {ConfigError} if they do not allow two folds
   */
  folds(nSplits?: number): readonly Fold[]
}

/** With fewer rows, all are needed for training. */
const fewestRows = 5
const groupStream = 45

/**
 * Holds out rows for scoring. `random` keeps the class proportions, `last` takes the end of the dataset, and `by` takes whole groups.
 * @throws {ConfigError} for an invalid split, an unknown column, or a column with only one group
 */
export function holdOut(data: Dataset, options: HoldOutOptions = {}): HeldOut {
  requireOptions('holdOut', options, { split: kinds.text, test: kinds.notNegative, seed: kinds.wholeNumber })
  const { seed = 1 } = options
  const rule = parseSplit(options.split, options.test)
  // Only labelled rows can be scored, so the share refers to them. Groups are drawn with all their rows.
  const labelled = rule.kind !== 'by' && hasUnlabelled(data) ? rowsThatAre('labelled', classNumbers(data)) : undefined
  const rows = labelled?.length ?? data.rows
  const isWhole = rule.share === 0 || rows < fewestRows
  const testRows = Math.min(rows - 1, Math.max(1, Math.round(rule.share * rows)))
  if (rule.kind === 'by') {
    const column = placeOf(data, rule.column, 'split')
    const readGroups = (): Float64Array => {
      const groups = new Float64Array(data.rows)
      eachGroup(data, column, (group, row) => (groups[row] = group))
      return groups
    }
    const all = setFoldRule(withoutColumn(data, column), readGroups)
    const chosen = isWhole ? undefined : groupRows(data, column, testRows, seed)
    const folds = (nSplits = 5): readonly Fold[] => {
      const groups = readGroups()
      const own = chosen ? Float64Array.from(chosen.complement(data.rows).numbers(), (row) => groups[row]) : groups
      return new GroupKFold({ nSplits: atMost(nSplits, new Set(own).size) }).split(parts.train, undefined, own)
    }
    const parts = chosen ? partsOf(all, chosen) : { train: all }
    return { rule, all, ...parts, folds }
  }
  if (rule.kind === 'last') {
    const all = setFoldRule(changeDataset(data, {}), 'time')
    const parts = isWhole ? { train: all } : partsOf(all, lastRows(data.rows, labelled ? data.rows - labelled[rows - testRows] : testRows))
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

function partsOf(data: Dataset, chosen: RowSet): { readonly train: Dataset; readonly test: Dataset } {
  const test = labelledRows(changeDataset(takeSet(data, chosen), { name: `${data.name} test`, test: undefined }))
  return { train: changeDataset(takeSet(data, chosen.complement(data.rows)), { test }), test }
}

function lastRows(rows: number, count: number): RowSet {
  const bits = new Uint32Array(Math.ceil(rows / 32))
  for (let row = rows - count; row < rows; row++) bits[row >> 5] |= 1 << (row & 31)
  return new RowSet(bits)
}

/** Finds a feature column by its name. In a file without a header, the name is its number in the file, from 0. */
export function placeOf(data: Dataset, name: string, option: 'split' | 'weight'): number {
  const [kind, content, given] = option === 'split' ? ['by', 'groups', `by:${name}`] : ['the option', 'weights', name]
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

/** Visits the value of a column in each row. All missing values form one group. */
function eachGroup(data: Dataset, column: number, visit: (group: number, row: number) => void): void {
  const table = tableOf(data)
  for (const { start, end } of cutRange({ start: 0, end: data.rows }, table.blockRows ?? 2 ** 16)) {
    const values = table.read(column, start, end)
    for (let at = 0; at < values.length; at++) visit(Number.isNaN(values[at]) ? Number.POSITIVE_INFINITY : values[at], start + at)
  }
}

/** Draws whole groups with about `wanted` rows in total. At least one group is drawn, and at least one is left. */
function groupRows(data: Dataset, column: number, wanted: number, seed: number): RowSet {
  const sizes = new Map<number, number>()
  eachGroup(data, column, (group) => sizes.set(group, (sizes.get(group) ?? 0) + 1))
  if (sizes.size < 2) {
    const what = `split: column ${data.featureNames?.[column] ?? data.columnNumbers?.[column] ?? column} has only one value`
    throw new ConfigError(faultText(what, 'at least 2 groups', 1, 'name another column'))
  }
  const groups = [...sizes.keys()]
  const drawn = new Set<number>()
  let missing = wanted
  for (const at of permutation(seed, groupStream, groups.length, 0)) {
    const size = sizes.get(groups[at])!
    // A group is drawn only if this brings the total closer to `wanted`.
    if (size >= 2 * missing || drawn.size === groups.length - 1) continue
    drawn.add(groups[at])
    missing -= size
  }
  if (drawn.size === 0) drawn.add(groups.reduce((a, b) => (sizes.get(b)! < sizes.get(a)! ? b : a)))
  const bits = new Uint32Array(Math.ceil(data.rows / 32))
  eachGroup(data, column, (group, row) => {
    if (drawn.has(group)) bits[row >> 5] |= 1 << (row & 31)
  })
  return new RowSet(bits)
}
