import type { Dataset } from '../dataset.ts'
import type { FitTarget } from './fit-target.ts'
import type { RowBlock } from './row-block.ts'
import type { Lowered } from './rule.ts'
import type { ColumnInfo } from './table.ts'

/** The rows to which a {@link RowRule} is fitted. All columns are numeric. */
export interface LearnedRows {
  readonly columns: readonly ColumnInfo[]
  readonly count: number
  /** The same rows with their target, if workers can summarise them. */
  readonly large?: Dataset | undefined
  /** Loads the target, with one number or text per row. @throws {DataError} if there is none; `who` starts the message */
  target(who: string): FitTarget
  /** One pass over all rows. A block is valid until the next one. The blocks of a pass are all dense or all sparse. */
  blocks(): Iterable<RowBlock>
}

/** The learned state of a {@link RowRule} includes the names of its output columns. */
export interface RowFact {
  readonly names: readonly string[]
  /** Present if the step only selects columns: the position of each output column among the input columns. */
  readonly kept?: readonly number[]
}

/**
 * The implementation of a step that combines several columns or needs the target. Unlike a `Rule`, it has one fact for all its columns.
 * `Options` and `Fact` are plain data.
 */
export interface RowRule<Options = object, Fact extends RowFact = RowFact> {
  /** The class name of the transformer, which identifies it in saved files. */
  readonly kind: string
  /** Whether the step accepts sparse blocks. If not, they are made dense, a few rows at a time. */
  readonly takesSparse: boolean
  learn(rows: LearnedRows, options: Options): Fact
  /** Transforms a block into a new one of the same dtype. It must not change `block`. */
  transform(block: RowBlock, fact: Fact, options: Options): RowBlock
  /** Adds ONNX nodes that apply the step to `[batch, columns]`. Returns the name of the output. */
  lower(x: string, step: Lowered<Options, Fact>): string
  readonly takesTexts?: never
  readonly costlyWidth?: never
  readonly scaling?: never
  readonly places?: never
  readonly sparse?: never
  readonly invert?: never
}
