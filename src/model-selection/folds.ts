/**
 * Ways of cutting rows into folds: each fold is scored on once, by who has learned from all others.
 *
 *     KFold            0 0 0 1 1 1 2 2 2      as they stand
 *     StratifiedKFold  0 1 2 0 1 2 0 1 2      each with all classes
 *     GroupKFold       a a b b b c c d d      no group in two of them
 *
 * @packageDocumentation
 */
import { drawnOrder } from '../data/order.ts'
import { ConfigError } from '../errors.ts'
import type { RawRows } from '../estimators/pipeline.ts'
import { type Label, type Truth, truthValues } from '../metrics/labels.ts'
import { kinds, requireOptions } from '../option-checks.ts'
import { countRows } from './rows.ts'

/** Numbers of the rows to learn from, and of those to score on. */
export type Fold = readonly [train: Int32Array, test: Int32Array]

/** Whoever cuts rows into folds: those below, or your own. */
export interface FoldMaker {
  /** @param y - What is right, where `x` is no data set that has it. @param groups - What belongs together, one a row */
  split(x: RawRows, y?: ArrayLike<Label>, groups?: ArrayLike<Label>): readonly Fold[]
}

/** Options of {@link KFold}, {@link StratifiedKFold} and {@link GroupKFold}. */
export interface FoldOptions {
  /** Folds (default 5). */
  readonly nSplits?: number
  /** Deal the rows out by chance, not as they stand (default false). */
  readonly shuffle?: boolean
  /** Of that chance (default 1). */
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
    this.options = { nSplits: 5, shuffle: false, seed: seed ?? 1, ...given }
    if (this.options.nSplits < 2) throw new ConfigError(`${new.target.name}: nSplits — expected at least 2, got ${this.options.nSplits}`)
  }

  split(x: RawRows, y?: ArrayLike<Label>, groups?: ArrayLike<Label>): readonly Fold[] {
    const rows = countRows(x)
    const { nSplits } = this.options
    this.requireEnough(rows, 'rows')
    const folds = this.foldOfRows(rows, () => truthValues<Label>(this.constructor.name, y ?? (x as Truth)), groups)
    const order = Int32Array.from(folds, (_, row) => row)
    return Array.from({ length: nSplits }, (_, fold) => [
      order.filter((row) => folds[row] !== fold),
      order.filter((row) => folds[row] === fold),
    ])
  }

  /** Number of the fold of every row. */
  protected abstract foldOfRows(rows: number, y: () => ArrayLike<Label>, groups: ArrayLike<Label> | undefined): Int32Array

  protected requireEnough(there: number, what: string): void {
    const { nSplits } = this.options
    if (there < nSplits)
      throw new ConfigError(`${this.constructor.name}: ${there} ${what} make no ${nSplits} folds — expected a smaller nSplits`)
  }

  /** Some numbers in their order, or by chance. @param j - Which of several draws */
  protected inOrder(numbers: Int32Array, j = 0): Int32Array {
    return this.options.shuffle ? drawnOrder(this.options.seed, foldStream, j, numbers) : numbers
  }
}

/** Folds of equal size, one block of rows after another. */
export class KFold extends Folds {
  protected foldOfRows(rows: number): Int32Array {
    const folds = new Int32Array(rows)
    const order = this.inOrder(folds.map((_, row) => row))
    const sizes = shares(rows, this.options.nSplits)
    let at = 0
    for (const [fold, size] of sizes.entries()) for (const end = at + size; at < end; at++) folds[order[at]] = fold
    return folds
  }
}

/** Folds in which every class has its share. */
export class StratifiedKFold extends Folds {
  protected foldOfRows(rows: number, y: () => ArrayLike<Label>): Int32Array {
    const byClass = rowsBy(y())
    this.requireEnough(Math.max(...[...byClass.values()].map(({ length }) => length)), 'rows of the largest class')
    const { nSplits } = this.options
    const folds = new Int32Array(rows)
    // Rows sorted by their classes are dealt out like cards, so that folds are of equal size, too.
    let dealt = 0
    for (const [label, own] of [...byClass.values()].entries()) {
      const sizes = Array<number>(nSplits).fill(0)
      for (const _ of own) sizes[dealt++ % nSplits]++
      const order = this.inOrder(Int32Array.from(own), label)
      let at = 0
      for (const [fold, size] of sizes.entries()) for (const end = at + size; at < end; at++) folds[order[at]] = fold
    }
    return folds
  }
}

/** Folds that share no group, such as the pictures of one person, and are about equally large. */
export class GroupKFold extends Folds {
  protected foldOfRows(rows: number, _: unknown, groups: ArrayLike<Label> | undefined): Int32Array {
    if (groups?.length !== rows)
      throw new ConfigError(
        `GroupKFold: groups — expected what belongs together, one of ${rows} entries a row, got ${groups?.length ?? 'nothing'}`,
      )
    const { nSplits, shuffle } = this.options
    const byGroup = [...rowsBy(groups).entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, own]) => own)
    this.requireEnough(byGroup.length, 'groups')
    const folds = new Int32Array(rows)
    const put = (own: readonly number[], fold: number): void => {
      for (const row of own) folds[row] = fold
    }
    const numbers = Int32Array.from(byGroup, (_own, group) => group)
    if (shuffle) {
      const order = this.inOrder(numbers)
      let at = 0
      for (const [fold, size] of shares(byGroup.length, nSplits).entries())
        for (const end = at + size; at < end; at++) put(byGroup[order[at]], fold)
      return folds
    }
    // The largest first, each to the smallest fold; of equal ones the last first.
    const sizes = Array<number>(nSplits).fill(0)
    for (const own of byGroup.reverse().sort((a, b) => b.length - a.length)) {
      const fold = sizes.indexOf(Math.min(...sizes))
      sizes[fold] += own.length
      put(own, fold)
    }
    return folds
  }
}

/** Equal shares of a whole, the first ones larger by what is left. */
const shares = (whole: number, parts: number): number[] =>
  Array.from({ length: parts }, (_, part) => Math.floor(whole / parts) + (part < whole % parts ? 1 : 0))

/** Row numbers by what the rows have, in the order in which it comes. */
function rowsBy(labels: ArrayLike<Label>): Map<Label, number[]> {
  const found = new Map<Label, number[]>()
  for (let row = 0; row < labels.length; row++) {
    const own = found.get(labels[row])
    if (own) own.push(row)
    else found.set(labels[row], [row])
  }
  return found
}
