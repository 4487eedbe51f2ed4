/**
 * Splitters, which divide rows into folds. Each fold is scored once, by a model that was fitted on all other folds.
 *
 *     KFold            0 0 0 1 1 1 2 2 2      consecutive rows
 *     StratifiedKFold  0 1 2 0 1 2 0 1 2      the same class proportions in each fold
 *     GroupKFold       a a b b b c c d d      each group in only one fold
 */
import { warn } from '../../base/warn.ts'
import { consecutiveFolds, groupFolds, rowsBy, rowsOfFolds, stratifiedFolds } from '../../data/rows/fold-numbers.ts'
import { drawnOrder } from '../../data/rows/order.ts'
import { ConfigError } from '../../base/errors.ts'
import type { RawRows } from '../pipeline.ts'
import { type Label, type Truth, truthValues } from '../../data/metrics/labels.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { countRows } from './rows.ts'

/** The row numbers for training, and the row numbers for testing. */
export type Fold = readonly [train: Int32Array, test: Int32Array]

/** A splitter, which divides rows into folds. You can also write your own. */
export interface FoldMaker {
  /**
   * @param y - The targets, unless `x` is a dataset that contains them
   * @param groups - The group of each row
   */
  split(x: RawRows, y?: ArrayLike<Label>, groups?: ArrayLike<Label>): readonly Fold[]
}

/** Options of {@link KFold}, {@link StratifiedKFold} and {@link GroupKFold}. */
export interface FoldOptions {
  /** Number of folds, at least 2 (default: 5). */
  readonly nSplits?: number
  /** Whether to shuffle the rows before they are split (default: false). */
  readonly shuffle?: boolean
  /** Seed of the shuffle (default: 1). */
  readonly seed?: number
}

const foldStream = 13

abstract class Folds implements FoldMaker {
  readonly options: Readonly<Required<FoldOptions>>

  constructor(options: FoldOptions = {}) {
    const { randomState: seed, ...given } = options as FoldOptions & { readonly randomState?: number }
    requireOptions(
      new.target.name,
      { ...given, ...(seed !== undefined && { seed }) },
      { nSplits: kinds.count, shuffle: kinds.flag, seed: kinds.wholeNumber },
    )
    this.options = { nSplits: given.nSplits ?? 5, shuffle: given.shuffle ?? false, seed: given.seed ?? seed ?? 1 }
    if ((given.seed ?? seed) !== undefined && !given.shuffle)
      warn(`${new.target.name}: seed has no effect without shuffle (pass shuffle: true)`)
    if (this.options.nSplits < 2)
      throw new ConfigError(`${new.target.name}: nSplits is too small — expected at least 2, got ${this.options.nSplits}`)
  }

  split(x: RawRows, y?: ArrayLike<Label>, groups?: ArrayLike<Label>): readonly Fold[] {
    const rows = countRows(x)
    const { nSplits } = this.options
    this.requireEnough(rows, 'rows')
    const folds = this.foldOfRows(rows, () => truthValues<Label>(this.constructor.name, y ?? (x as Truth)), groups)
    return rowsOfFolds(folds, nSplits)
  }

  /** The fold number of every row. */
  protected abstract foldOfRows(rows: number, y: () => ArrayLike<Label>, groups: ArrayLike<Label> | undefined): Int32Array

  protected requireEnough(there: number, what: string): void {
    const { nSplits } = this.options
    if (there < nSplits)
      throw new ConfigError(`${this.constructor.name}: ${there} ${what} are too few for ${nSplits} folds — expected a smaller nSplits`)
  }

  /** Shuffles the numbers if the option `shuffle` is set. @param j - Selects one of several independent shuffles */
  protected inOrder(numbers: Int32Array, j = 0): Int32Array {
    return this.options.shuffle ? drawnOrder(this.options.seed, foldStream, j, numbers) : numbers
  }
}

/** Splits rows into consecutive folds of equal size. */
export class KFold extends Folds {
  protected foldOfRows(rows: number): Int32Array {
    return consecutiveFolds(rows, this.options.nSplits, (numbers) => this.inOrder(numbers))
  }
}

/** Splits rows into folds that keep the class proportions. */
export class StratifiedKFold extends Folds {
  protected foldOfRows(_: number, y: () => ArrayLike<Label>): Int32Array {
    const byClass = rowsBy(y())
    this.requireEnough(
      [...byClass.values()].reduce((most, { length }) => Math.max(most, length), 0),
      'rows of the largest class',
    )
    return stratifiedFolds([...byClass.values()], this.options.nSplits, (numbers, label) => this.inOrder(numbers, label))
  }
}

/** Splits rows into folds of similar size, so that each group, such as the pictures of one person, is in only one fold. */
export class GroupKFold extends Folds {
  protected foldOfRows(rows: number, _: unknown, groups: ArrayLike<Label> | undefined): Int32Array {
    if (groups?.length !== rows)
      throw new ConfigError(`GroupKFold: invalid groups — expected ${rows} values, one per row, got ${groups?.length ?? 'nothing'}`)
    const { nSplits, shuffle } = this.options
    const byGroup = [...rowsBy(groups).entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, own]) => own)
    this.requireEnough(byGroup.length, 'groups')
    // Among groups of equal size, the last comes first.
    if (!shuffle) return groupFolds(byGroup.reverse(), nSplits)
    const ofGroups = consecutiveFolds(byGroup.length, nSplits, (numbers) => this.inOrder(numbers))
    const folds = new Int32Array(rows)
    for (const [group, own] of byGroup.entries()) for (const row of own) folds[row] = ofGroups[group]
    return folds
  }
}
