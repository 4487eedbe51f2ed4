import { ConfigError } from '../../base/errors.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { classCounts, hasClassPerRow } from '../../data/rows/class-counts.ts'
import { setFoldRule } from '../../data/rows/fold-rule.ts'
import { countRows, groupRows, groupSizes, lastRows, scoredGroups } from '../../data/rows/held-out-rows.ts'
import { type CountedFilter, selectRows } from '../../data/rows/select-rows.ts'
import { split } from '../../data/rows/split.ts'
import { hasUnlabelled, labelledRows } from '../../data/rows/unlabelled.ts'
import { columnOf, mapped } from '../../data/rows/views.ts'
import { withoutColumn } from '../../data/rows/without-column.ts'
import { isSparse } from '../../data/sparse.ts'
import { chooseSplit } from '../trust/choose-split.ts'
import { rowsAtHand } from '../trust/sample.ts'
import type { Fold } from './folds.ts'
import { placeOf } from './place-of.ts'
import { foldsBy } from './rule-folds.ts'
import { copyKeys, groupsIn, hasGroups, keepsCopies, startOfLatest, timeOf, timesIn, valuesOf, withGroups } from './split-keys.ts'
import { isAutomatic, parseSplit, type SplitRule, splitText } from './split-rule.ts'

/** Options of {@link holdOut}. */
export interface HoldOutOptions {
  /**
   * `auto`, `random`, `distinct`, `by:customer`, `last`, `last:day`, `after:day=2024-11-01` or `last:day,by:customer`, each with an optional
   * share such as `:30%` (default: the dataset's own test rows, or else `auto`).
   */
  readonly split?: string | undefined
  /** Fraction of the rows to hold out if `split` has no percentage, from 0 to 0.9 (default: 0.2). */
  readonly test?: number | undefined
  /** Seed of the random choices (default: 1). */
  readonly seed?: number | undefined
}

/** The parts of a dataset. None of them contains a column that the option `split` names with `by`. */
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
const mostUnbundledRows = 100_000

/**
 * Holds out rows for scoring. By default, it looks for groups, copies and times, and keeps related rows on one side.
 * @throws {ConfigError} for an invalid split, an unknown column, or a column with only one group
 * @throws {DataError} if the rows have two kinds of groups that no split can both keep apart
 */
export function holdOut(data: Dataset, options: HoldOutOptions = {}): HeldOut {
  requireOptions('holdOut', options, { split: kinds.text, test: kinds.notNegative, seed: kinds.wholeNumber })
  const { seed = 1 } = options
  const asked = parseSplit(options.split, options.test)
  if (options.split !== undefined || !data.test)
    return divide(data, isAutomatic(options.split) ? chooseSplit(data, asked.share) : asked, seed)
  const test = heldOutCount(data, asked) > 0 && { test: data.test }
  return { rule: asked, all: data, train: data, ...test, folds: (nSplits) => foldsBy(asked, data, seed, nSplits) }
}

/** Holds out rows by a rule. */
export function divide(data: Dataset, rule: SplitRule, seed: number): HeldOut {
  return divideMarked(marked(data, rule), rule, heldOutCount(data, rule), seed)
}

/** Like {@link divide}, for rows that are marked with their groups, and so need no column of them. */
export function divideMarked(all: Dataset, rule: SplitRule, count: number, seed: number): HeldOut {
  const parts = count === 0 ? { train: all } : heldOutParts(all, rule, count, seed)
  return { rule, all, ...parts, folds: (nSplits) => foldsBy(rule, parts.train, seed, nSplits) }
}

/** Only labelled rows can be scored, so the share refers to them. Groups are drawn with all their rows. */
export function heldOutCount(data: Dataset, { kind, share }: SplitRule): number {
  const rows = data.rows - (kind !== 'by' && kind !== 'distinct' && hasUnlabelled(data) ? classCounts(data).unlabelled : 0)
  return share === 0 || rows < fewestRows ? 0 : Math.min(rows - 1, Math.max(1, Math.round(share * rows)))
}

/** Marks the rows, so that cross-fitted encoders follow the rule. */
function marked(data: Dataset, rule: SplitRule): Dataset {
  if (rule.kind === 'random') return data
  const own = changeDataset(data, { test: undefined })
  if (keepsCopies(rule) && isSparse(data.features))
    throw new ConfigError(`split: distinct does not apply to ${data.name} — expected dense rows (choose another split)`)
  if (keepsCopies(rule)) return withGroups(own, copyKeys(data))
  if (rule.column === undefined) return setFoldRule(own, rule.kind === 'last' && isInOrder(data, rule.time) ? 'time' : undefined)
  const at = placeOf(data, rule.column, 'split')
  // Only a column that the user has named is removed. One that tutti has chosen may be a measure, such as the height of each patient.
  return withGroups(rule.reason === undefined ? withoutColumn(own, at) : own, columnOf(data.features, at))
}

function isInOrder(data: Dataset, time: string | undefined): boolean {
  return time === undefined || valuesOf(timesIn(rowsAtHand(data), time)).every((value, row, all) => !(value < all[row - 1]))
}

type Parts = Readonly<Record<'train' | 'test', Dataset>>

function heldOutParts(all: Dataset, rule: SplitRule, count: number, seed: number): Parts {
  if (rule.kind === 'random') {
    const [train, test] = split(all.test ? changeDataset(all, { test: undefined }) : all, {
      test: count,
      stratify: hasClassPerRow(all),
      seed,
    })
    return { train, test }
  }
  if (rule.kind !== 'last') return asHeldOut(all, sidesOf(all, wholeGroups(all, rule, count, seed)))
  const inTime = rule.time === undefined ? sidesOf(all, lastRows(all, count)) : sidesInTime(all, rule.time, rule)
  const parts = asHeldOut(all, hasGroups(rule) ? withNewGroups(inTime, seed) : inTime)
  if (parts.train.rows > 0 && parts.test.rows > 0) return parts
  const got = `no ${parts.test.rows === 0 ? 'later' : 'earlier'} ones`
  throw new ConfigError(
    faultText(`split: ${splitText(rule)} does not divide ${all.name}`, 'rows on both sides', got, 'choose another split'),
  )
}

function sidesOf(data: Dataset, heldOut: CountedFilter): Parts {
  const partOf = selectRows(data, heldOut)
  return { test: partOf('passing'), train: partOf('rest') }
}

function asHeldOut({ name }: Dataset, sides: Parts): Parts {
  const test = labelledRows(changeDataset(sides.test, { name: `${name} test`, test: undefined }))
  return { train: changeDataset(sides.train, { test }), test }
}

function wholeGroups(all: Dataset, rule: SplitRule, count: number, seed: number): CountedFilter {
  const groups = groupsIn(all)
  // Each split would send the size of each of its groups. So the many groups that the checks find in a long table are drawn in bundles.
  const isBundled = rule.reason !== undefined && all.rows > mostUnbundledRows
  const chosen = groupRows(all, isBundled ? mapped(groups, { kind: 'hash', columns: [0], bits: 10 }, groups) : groups, count, seed)
  if (chosen) return chosen
  const what = rule.column === undefined ? `all rows of ${all.name} are equal` : `column ${rule.column} has only one value`
  throw new ConfigError(faultText(`split: ${what}`, 'at least 2 groups', 1, 'name another column'))
}

/** A row without a time may be a late one, so it is on neither side. It returns in the final fit. */
function sidesInTime(all: Dataset, time: string, { after, share }: { readonly after?: string | undefined; readonly share: number }): Parts {
  const from = (rows: Dataset, value: number): CountedFilter => countRows(rows, { kind: 'at least', value }, timesIn(rows, time))
  const times = valuesOf(timesIn(labelledRows(rowsAtHand(all)), time))
  const start = after === undefined ? startOfLatest(times, share) : timeOf(after, all, time)
  const { train, test } = sidesOf(all, from(all, start ?? Infinity))
  return { train: times.some(Number.isNaN) && train.rows > 0 ? selectRows(train, from(train, -Infinity))('passing') : train, test }
}

/** A group with earlier and later rows gives only one of the two. Its other rows return in the final fit. */
function withNewGroups({ train, test }: Parts, seed: number): Parts {
  const [earlier, later] = [train, test].map((rows) => groupSizes(rows, groupsIn(rows)))
  const filter = { kind: 'groups', groups: Float64Array.from(scoredGroups(earlier, later, seed)) } as const
  const partOf = (rows: Dataset) => selectRows(rows, countRows(rows, filter, groupsIn(rows)))
  return { train: partOf(train)('rest'), test: partOf(test)('passing') }
}
