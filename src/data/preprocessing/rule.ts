import { DataError } from '../../base/errors.ts'
import type { ColumnSums, Scaling } from '../../base/kernels/scale-columns.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import type { TargetRule } from './cross-fitting.ts'
import type { SparsePiece } from './feature-writer.ts'
import type { RowRule } from './row-rule.ts'
import type { Column, ColumnInfo } from './table.ts'

/** A column to which a step is fitted. */
export interface LearnedColumn extends ColumnInfo {
  readonly rows: number
  /** Loads all values. Use passes instead where possible, because they need no memory. */
  whole(): Column
}

/**
 * One pass over a column. It is either a function that receives all values block by block, or sums of x − origin that the pass fills in.
 */
export type Pass = ((values: Float64Array) => void) | (ColumnSums & { readonly origin: number })

/** A generator that fits a step to one column. It yields each pass that it needs, and returns the learned state. */
export type Learning<Fact> = Generator<Pass, Fact, void>

/** `learn` for a step that needs all values at once. */
export function atOnce<Options, Fact>(learn: (column: Column, options: Options, place: number) => Fact): Rule<Options, Fact>['learn'] {
  return function* (column, options, place) {
    yield* []
    return learn(column.whole(), options, place)
  }
}

/** Fits a rule to a column that is in memory. */
export function learnWhole<Options, Fact>(rule: Rule<Options, Fact>, column: Column, options: Options): Fact {
  const learning = rule.learn({ ...column, rows: column.values.length, whole: () => column }, options, 0)
  let state = learning.next()
  for (; !state.done; state = learning.next()) addBlock(state.value, column.values)
  return state.value
}

/** The column into which a step writes one number for each value of `column`. */
export function resultOf({ name, values, isScratch }: Column): Column {
  return { name, values: isScratch ? values : new Float64Array(values.length), isScratch: true }
}

/**
 * The implementation of a step that treats each column separately: how to fit it to a column, apply it and export it to ONNX. `Options`
 * and the learned state `Fact` are plain data. Other steps have a {@link RowRule}.
 */
export interface Rule<Options = object, Fact = unknown> {
  /** The class name of the transformer, which identifies it in saved files. */
  readonly kind: string
  /** Whether the step reads the text of each value instead of its category code. */
  readonly takesTexts?: true
  /** The number of output columns, for a step that is too slow to repeat whenever rows are read. Its output is always kept in memory. */
  costlyWidth?(fact: Fact): number
  /** @param place - Position of the column among the input columns of the step */
  learn(column: LearnedColumn, options: Options, place: number): Learning<Fact>
  /** Transforms one column into its output columns. For a column without rows, this gives only their names. */
  apply(column: Column, fact: Fact, options: Options): readonly Column[]
  /** Restores the values of `column` from the values of its output columns, which it must not change. */
  invert?(outputs: readonly Float64Array[], column: ColumnInfo, fact: Fact, options: Options): Column
  /** Describes `apply` for the kernel, if it only fills or scales a numeric column. */
  scaling?(fact: Fact, options: Options): Scaling | undefined
  /** A compact form of `apply` for one-hot output: the number of columns, and the position of the 1 in each row, or −1 for none. */
  places?(column: Column, fact: Fact, options: Options): { readonly width: number; readonly places: Int32Array }
  /** A compact form of `apply` for sparse output. */
  sparse?(column: Column, fact: Fact, options: Options): SparsePiece
  /** Adds ONNX nodes that apply the step to all its columns at once, `[batch, columns]`. Returns the name of the output. */
  lower(x: string, step: Lowered<Options, Fact>): string
}

export const isRowRule = (rule: Step['rule']): rule is RowRule => 'transform' in rule
export const isTargetRule = (rule: Step['rule']): rule is TargetRule => 'crossFit' in rule

/** A step and its options. After fitting, `facts` contains the learned state for each input column, or the one of a {@link RowRule}. */
export interface Step {
  readonly rule: Rule | RowRule | TargetRule
  readonly options: object
  readonly facts?: readonly unknown[]
}

/** A group of columns, given by their positions in the table, and the steps that are applied to them. */
export interface Part {
  readonly name: string
  readonly columns: readonly number[]
  readonly steps: readonly Step[]
}

/** The ONNX codes of the floating-point types. */
export const elementKinds = { float32: 1, float64: 11 } as const

/** A fitted step and the graph to which it is added. */
export interface Lowered<Options, Fact> {
  readonly onnx: OnnxBuilder
  readonly dtype: 'float32' | 'float64'
  readonly columns: readonly ColumnInfo[]
  readonly facts: readonly Fact[]
  readonly options: Options
}

/** @throws {DataError} for a text column */
export function requireNumbers<Given extends ColumnInfo>(who: string, column: Given): Given {
  if (!column.words) return column
  throw new DataError(
    `${who}: column ${column.name} contains text — expected numbers, got '${column.words[0]}' (encode the column with OneHotEncoder)`,
  )
}

/** Reads a learned number. In a saved file, NaN is written as null. */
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

/** Adds one block of values to a pass. */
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
