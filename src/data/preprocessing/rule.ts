import { DataError } from '../../base/errors.ts'
import type { Scaling } from '../../base/kernels/scale-columns.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import type { TargetRule, Training } from './cross-fitting.ts'
import type { RowPlace } from '../rows/fold-plan.ts'
import type { Learning } from './passes/pass.ts'
import type { SparsePiece } from './feature-writer.ts'
import type { RowRule } from './row-rule.ts'
import type { Column, ColumnInfo } from './table.ts'

/** What only one person has in a column. */
export interface Personal {
  readonly values: ReadonlySet<string | number>
  words(wordsOf: (text: string) => Iterable<string>): ReadonlySet<string>
}

/** A column to which a step is fitted. */
export interface LearnedColumn extends ColumnInfo {
  /** Present for a column of the table, if the step has the option `hideRare`. */
  readonly personal?: Personal | undefined
  readonly rows: number
  /** Whether workers summarise the splits of the table. Each pass is then slow, and `whole` may not fit into memory. */
  readonly isLarge: boolean
  /** The number of input columns of the step. */
  readonly numColumns: number
  /** Loads all values. Use passes instead where possible, because they need no memory. */
  whole(): Column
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
  /** For each input column of a cross-fitted step. It is present only while the training rows are transformed. */
  readonly training?: readonly Training[] | undefined
  /** The position of the rows that a step with `training` gets. */
  readonly place?: RowPlace
}

/** Whether a step saves no value of a single row or person. */
export const hidesRare = (step: Pick<Step, 'options'> | undefined): boolean =>
  (step?.options as { hideRare?: boolean } | undefined)?.hideRare === true

/** A step for another process. */
export type PlainStep = Omit<Step, 'rule'> & { readonly kind: string }

export const plainStep = ({ rule, ...step }: Step): PlainStep => ({ ...step, kind: rule.kind })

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
