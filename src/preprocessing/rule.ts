import { DataError } from '../errors.ts'
import type { ColumnSums, Scaling } from '../kernels/scale-columns.ts'
import type { OnnxBuilder } from '../runtime/onnx.ts'
import type { SparsePiece } from './feature-writer.ts'
import type { Column, ColumnInfo } from './table.ts'

/** A column that a step learns from. */
export interface LearnedColumn extends ColumnInfo {
  readonly rows: number
  /** Loads all values. Use passes instead where possible, because they need no memory. */
  whole(): Column
}

/** One pass over a column: a function that is called with all values, block by block, or sums of x − origin that are filled in. */
export type Pass = ((values: Float64Array) => void) | (ColumnSums & { readonly origin: number })

/** Learns from a column, and yields each pass that it needs. */
export type Learning<Fact> = Generator<Pass, Fact, void>

/** `learn` for a step that needs all values at once. */
export function atOnce<Options, Fact>(learn: (column: Column, options: Options, place: number) => Fact): Rule<Options, Fact>['learn'] {
  return function* (column, options, place) {
    yield* []
    return learn(column.whole(), options, place)
  }
}

/** The column into which a step writes one number for each value of `column`. */
export function resultOf({ name, values, isScratch }: Column): Column {
  return { name, values: isScratch ? values : new Float64Array(values.length), isScratch: true }
}

/** What one kind of step learns of a column, does with it, and how a graph says the same. Options and what is learned are plain data. */
export interface Rule<Options = object, Fact = unknown> {
  /** Name of its estimator, by which files know it. */
  readonly kind: string
  /** Whether it reads the texts of a column, not which of its words they are. */
  readonly takesTexts?: true
  /** @param place - Of the column among those of the step */
  learn(column: LearnedColumn, options: Options, place: number): Learning<Fact>
  /** The columns that become of one. Of no rows: their names. */
  apply(column: Column, fact: Fact, options: Options): readonly Column[]
  /** The same as `apply`, if it only fills or scales a column of numbers. */
  scaling?(fact: Fact, options: Options): Scaling | undefined
  /** Where at most one of the columns that come out is not 0, but 1: how many there are, and which it is in each row, −1 for none. Far less than the columns. */
  places?(column: Column, fact: Fact, options: Options): { readonly width: number; readonly places: Int32Array }
  /** The columns that become of one by their values that are not 0, where most are. */
  sparse?(column: Column, fact: Fact, options: Options): SparsePiece
  /** The same for all columns of the step at once, on `[batch, columns]`. */
  lower(x: string, step: Lowered<Options, Fact>): string
}

/** Element kinds as ONNX numbers them. */
export const elementKinds = { float32: 1, float64: 11 } as const

/** A step as a graph takes it. */
export interface Lowered<Options, Fact> {
  readonly onnx: OnnxBuilder
  readonly dtype: 'float32' | 'float64'
  readonly columns: readonly ColumnInfo[]
  readonly facts: readonly Fact[]
  readonly options: Options
}

/** @throws {DataError} for a column of words */
export function requireNumbers<Given extends ColumnInfo>(who: string, column: Given): Given {
  if (!column.words) return column
  throw new DataError(`${who}: column ${column.name} holds words — expected numbers, got '${column.words[0]}' (OneHotEncoder takes words)`)
}

/** A number that was learned: files have null for NaN. */
export const numberOf = (learned: number | null): number => learned ?? Number.NaN

/** Sums of x − origin over the values that are not missing. */
export function* learnSums(origin: number): Learning<ColumnSums> {
  const sums = { origin, count: 0, sum: 0, squares: 0 }
  yield sums
  return sums
}

/** Mean of the values that are not missing; null if all are. */
export function* learnMean(): Learning<number | null> {
  const { count, sum } = yield* learnSums(0)
  return count === 0 ? null : sum / count
}

/** Shows one block of values to a pass. */
export function addBlock(pass: Pass, values: Float64Array): void {
  if (typeof pass === 'function') {
    pass(values)
    return
  }
  for (let i = 0; i < values.length; i++) {
    const distance = values[i] - pass.origin
    if (Number.isNaN(distance)) continue
    pass.count++
    pass.sum += distance
    pass.squares += distance * distance
  }
}
