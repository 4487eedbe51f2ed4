/**
 * Steps that learn from the target. If a training row were encoded with its own target, a model would trust the encoding too much. So each
 * training row gets an encoding that is learned from the other folds.
 */
import { DataError } from '../../base/errors.ts'
import { integerIn, kinds, oneOf, shown } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import { consecutiveFolds, groupFolds, rowsBy, stratifiedFolds } from '../rows/fold-numbers.ts'
import { drawnOrder } from '../rows/order.ts'
import type { GivenTarget } from './fit-target.ts'
import type { FoldPlan } from '../rows/fold-plan.ts'
import type { Learning } from './passes/pass.ts'
import type { Spread } from './passes/spread.ts'
import type { LearnedColumn, Rule } from './rule.ts'
import type { Column } from './table.ts'

/** The options of all cross-fitted steps. */
export interface CrossFitOptions {
  /** Whether the target has two classes, any number of classes, or continuous values (default: `auto`). */
  readonly targetType?: 'auto' | 'binary' | 'multiclass' | 'continuous'
  /** Number of folds for `fitTransform`, from 2 to 100 (default: 5). */
  readonly cv?: number
  /** Whether to shuffle the rows before they are split into folds (default: true). */
  readonly shuffle?: boolean
  /** Seed of the random numbers (default: 1). */
  readonly seed?: number
  /** The name of `seed` in scikit-learn. */
  readonly randomState?: number
}

/** The validation rule of each option. */
export const crossFitOptions = {
  targetType: oneOf('auto', 'binary', 'multiclass', 'continuous'),
  cv: integerIn(2, 100),
  shuffle: kinds.flag,
  seed: kinds.wholeNumber,
  randomState: kinds.wholeNumber,
} as const

/** For each output column, a function that gives the value of a training row. */
export type Readers = readonly ((row: number) => number)[]

/** The fold of each row of a block. `ofFolds` has, for each output column and fold, the numbers that were learned without that fold. */
export interface OutOfFold {
  readonly folds: Uint8Array
  readonly ofFolds: readonly (readonly Float64Array[])[]
}

/** How the training rows of a column are encoded. A large table has the second form, which is plain data. */
export type Training = { readonly readers: Readers } | ({ readonly plan: FoldPlan } & Pick<OutOfFold, 'ofFolds'>)

/** The learned state of one column. `spreads` describes its output columns in the training rows of a large table. */
export interface CrossFitted<Fact> {
  readonly fact: Fact
  readonly training: Training
  readonly spreads?: readonly Spread[]
}

/** A {@link Rule} that is cross-fitted. `crossFit` returns a function that fits a column. */
export interface TargetRule<Options = object, Fact = unknown> extends Omit<Rule<Options, Fact>, 'learn' | 'apply'> {
  crossFit(target: GivenTarget, options: Options): (column: LearnedColumn) => Learning<CrossFitted<Fact>>
  apply(column: Column, fact: Fact, options: Options, training?: OutOfFold): readonly Column[]
}

type Label = number | string

/** A target, and the folds of its rows. */
export interface FoldedTarget {
  readonly type: 'binary' | 'multiclass' | 'continuous'
  /** The classes that occur in the rows; none for a continuous target. */
  readonly classes: readonly Label[]
  /** The value of each row, or its position in `classes`. An unlabelled row has NaN. */
  readonly values: Float64Array
  readonly numFolds: number
  /** The fold of each row. An unlabelled row has `numFolds`. */
  readonly folds: Uint8Array
  /** Whether the folds are groups or periods. Their mean targets then differ, and an encoding must not reveal that. */
  readonly followsSplit: boolean
  /** For a large table, each row here is a cell that stands for this many rows, and `values` has their mean. */
  readonly counts?: Float64Array
  /** The sum of the squared distances from the mean in each cell. */
  readonly squares?: Float64Array | undefined
}

/** The stream of `KFold`, so that the same seed gives the same folds. */
const foldStream = 13
/** More distinct integers than this are probably counts or prices. */
const manyClasses = 20

export const targetFault = (who: string, expected: string, got: string | number): DataError =>
  new DataError(faultText(`${who}: the target cannot be used`, expected, got, 'check the target and targetType'))

export function typeOfClasses(who: string, numClasses: number, { targetType }: CrossFitOptions): FoldedTarget['type'] {
  if (targetType === 'binary' && numClasses > 2) throw targetFault(who, '2 classes', numClasses)
  return numClasses > 2 || targetType === 'multiclass' ? 'multiclass' : 'binary'
}

/** @throws {DataError} if the target is missing, or does not suit `targetType` */
export function foldedTarget(who: string, given: GivenTarget, options: CrossFitOptions): FoldedTarget {
  const { targetType = 'auto', cv: numFolds = 5, shuffle = true, seed = options.randomState ?? 1 } = options
  const refuse = (expected: string, got: string | number): DataError => targetFault(who, expected, got)
  const all = given.read(who)
  const rows = given.labelledRows(who)
  if (rows.length === 0) throw refuse('some labelled rows', 'none')
  const labels = Array.from(rows, (row) => all[row])
  const named = (label: Label): Label => given.classes?.[label as number] ?? label
  const isClass = (label: Label): boolean => typeof label !== 'number' || Number.isInteger(label)
  const hasClasses = targetType === 'auto' ? (given.hasClasses ?? labels.every(isClass)) : targetType !== 'continuous'
  const byClass = rowsBy(hasClasses ? labels : [])
  const classes = [...byClass.keys()].sort((a, b) => (a < b ? -1 : 1))
  const type = hasClasses ? typeOfClasses(who, classes.length, options) : 'continuous'
  if (targetType === 'auto' && given.hasClasses === undefined && typeof classes[0] === 'number' && classes.length > manyClasses)
    warn(`${who}: the integers of the target count as ${classes.length} classes (set targetType to 'continuous' or 'multiclass')`)

  const inOrder = (numbers: Int32Array, j: number): Int32Array => (shuffle ? drawnOrder(seed, foldStream, j, numbers) : numbers)
  const ofSplit = foldsOfSplit(given, rows, numFolds)
  const ofLabelled =
    ofSplit ?? (hasClasses ? stratifiedFolds([...byClass.values()], numFolds, inOrder) : consecutiveFolds(rows.length, numFolds, inOrder))
  const places = new Map(classes.map((label, place) => [label, place]))
  const [values, folds] = [new Float64Array(all.length).fill(Number.NaN), new Uint8Array(all.length).fill(numFolds)]
  rows.forEach((row, at) => {
    values[row] = hasClasses ? places.get(labels[at])! : Number(named(labels[at]))
    if (!Number.isFinite(values[row])) throw refuse('finite numbers', `${shown(named(labels[at]))} in row ${row}`)
    folds[row] = ofLabelled[at]
  })
  return { type, classes: classes.map(named), values, numFolds, folds, followsSplit: !!ofSplit }
}

/** The folds of `rows`, if they are in order of time or have several groups. */
function foldsOfSplit({ foldRule }: GivenTarget, rows: Int32Array, numFolds: number): Int32Array | undefined {
  if (foldRule === 'time') return consecutiveFolds(rows.length, numFolds)
  const groups = foldRule?.()
  const byGroup = rowsBy(groups ? Array.from(rows, (row) => groups[row]) : [])
  return byGroup.size > 1 ? groupFolds([...byGroup.values()], numFolds) : undefined
}

/** The ending of the name of each output column. Only a multiclass target has several. */
export const endingsOf = ({ type, classes }: Pick<FoldedTarget, 'type' | 'classes'>): string[] =>
  type === 'multiclass' ? classes.map((name) => `_${name}`) : ['']

/** The numbers that an output column estimates: the target, or whether a row has the class `at`. */
export const outputOf = ({ type, values }: FoldedTarget, at: number): Float64Array =>
  type === 'multiclass' ? values.map((place) => Number(place === at)) : values

/** The number of rows in each group, the mean of their targets, and the sum of the squared distances from it. */
export type Moments = Readonly<Record<'counts' | 'means' | 'squares', Float64Array>>

/** The moments of the labelled rows outside of `fold`. @param groups - The group of each row (default: one group) */
export function momentsOf(y: Float64Array, target: FoldedTarget, fold: number, groups?: Int32Array, numGroups = 1): Moments {
  const { folds, numFolds, counts: sizes, squares: within } = target
  const [counts, means, squares] = [new Float64Array(numGroups), new Float64Array(numGroups), new Float64Array(numGroups)]
  for (let row = 0; row < y.length; row++) {
    if (folds[row] === fold || folds[row] === numFolds) continue
    const group = groups ? groups[row] : 0
    const size = sizes ? sizes[row] : 1
    const distance = y[row] - means[group]
    counts[group] += size
    // In this order, the first mean is exact. Its rounding error would otherwise be multiplied by the whole target.
    means[group] += distance / (counts[group] / size)
    squares[group] += size * distance * (y[row] - means[group]) + (within ? within[row] : 0)
  }
  return { counts, means, squares }
}
