/**
 * What a file of ours says beside its graph. The graph is what every program runs; the description lets training go on.
 * @packageDocumentation
 */
import type { ColumnInfo } from '../../preprocessing/table.ts'
import type { TransformerJSON } from '../../preprocessing/transformer.ts'
import type { OnnxBuilder } from '../../runtime/onnx.ts'

/** Keys of a file's metadata. */
export const metadataKeys = { model: 'tutti.model', table: 'tutti.table', graph: 'tutti.graph' } as const

/** A column, and its input in the graph where that has another name. */
export interface ColumnJSON extends ColumnInfo {
  readonly input?: string
}

/** Names the input of a column, which may have no name, or that of a parameter. */
export function inputNames(columns: readonly ColumnInfo[], onnx: OnnxBuilder): (column: ColumnInfo) => string {
  return (column) => onnx.unique(column.name === '' ? `x${columns.indexOf(column)}` : column.name)
}

/** What a model knows of the rows that it learned from, as plain data. */
export interface TableJSON {
  /** Class number → name. */
  readonly classes?: readonly string[]
  /** The columns: their names, the words of those that hold words, and how dates and missing values are written. */
  readonly columns?: readonly ColumnJSON[]
  /** Mean and deviation of the raw columns, where the rows were scaled by `data.standardise`. */
  readonly scaled?: { readonly mean: readonly number[]; readonly std: readonly number[] }
  /** What is done with raw rows first. */
  readonly preparation?: TransformerJSON
}
