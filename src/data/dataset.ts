import type { ArrayOf, DType } from '../memory/dtype.ts'
import type { Assumption } from './assumption.ts'
import type { DateOrder } from './date-text.ts'
import type { PartIndex } from './readers/parts.ts'

/** Values with a shape; `shape[0]` counts rows. Row-major. */
export interface Tensor<D extends DType = DType> {
  readonly dtype: D
  readonly shape: readonly number[]
  readonly values: ArrayOf[D]
}

/** Element kinds that features may have. A model whose input is int32 takes them as ids, never normalised; others learn from all as numbers. */
export type FeatureDType = 'float32' | 'uint8' | 'float64' | 'int32'

/** Element kinds that targets may have. */
export type TargetDType = 'int32' | 'float32' | 'float64'

/**
 * How another process gets the same rows without a copy over the wire: a registry id with options, a generator, or files, and
 * what was made of one of these by a pure operation of this folder. Plain data. Absent for arrays that only this process has:
 * those travel by value.
 */
export type DatasetSource =
  | { readonly kind: 'registry'; readonly id: string; readonly options: Readonly<Record<string, unknown>> }
  | {
      readonly kind: 'file'
      readonly path: string
      readonly reader: string
      readonly options: Readonly<Record<string, unknown>>
      /** Present if `path` is a pattern or a folder of parts. */
      readonly parts?: PartIndex
    }
  | {
      readonly kind: 'derived'
      readonly of: DatasetSource
      readonly operation: 'split' | 'take' | 'test' | 'standardise'
      readonly options: Readonly<Record<string, unknown>>
    }

/**
 * In which order rows are visited, where it is not by chance.
 *
 * - `sequential`: as they stand, in every epoch: the rows continue each other. With `streams` B, row b·B + q continues row (b − 1)·B + q, so
 *   that whoever trains in batches of B rows can carry state from batch to batch.
 * - `bucketed`: by chance, then every `block` rows by the number of their targets that count, cut into batches, and the batches by chance:
 *   the rows of a batch are about equally long.
 */
export type RowOrder = { readonly kind: 'sequential'; readonly streams?: number } | { readonly kind: 'bucketed'; readonly block: number }

/** Rows, held once, in their own element kind (uint8 images stay uint8). */
export interface Dataset {
  readonly name: string
  readonly rows: number
  /** `[rows, ...]` */
  readonly features: Tensor<FeatureDType>
  /** `[rows]` or `[rows, k]`: int32 class numbers (of `k` positions: −1 does not count), float32 or float64 values. */
  readonly target?: Tensor<TargetDType>
  /** What the target's column is called in the file. */
  readonly targetName?: string
  /** Class number → name. Its presence says that the task is classification. */
  readonly classes?: readonly string[]
  readonly featureNames?: readonly string[]
  /** Of a table without names: the number of each feature column in the file, from 0. The target is none of them, and may stand anywhere. */
  readonly columnNumbers?: readonly number[]
  /** Of int32 features: id → name, such as the words of a text. */
  readonly vocabulary?: readonly string[]
  /** Of int32 features: what is known of each id, `[ids, width]`. */
  readonly table?: Tensor<'float32'>
  /** Where a row is a whole graph: `[edges, 2]`, the pairs of nodes that are joined, each once. */
  readonly edges?: Tensor<'int32'>
  /** Default: every epoch by chance. */
  readonly order?: RowOrder
  /** By feature column: code → name of a categorical column, `null` for a numeric one. Absent when all are numeric. */
  readonly categories?: readonly (readonly string[] | null)[]
  /** By feature column of dates, which are numbers here, days since 1970-01-01: what stood first in their text; `null` for other columns. */
  readonly dates?: readonly (DateOrder | null)[]
  /** By feature column, whether the reader was told that its numbers have something around them, such as `$1,200`. */
  readonly amounts?: readonly boolean[]
  /** What stood for a missing value, where the reader was told. */
  readonly missingTexts?: readonly string[]
  /** What stands before a fraction in the file, if it is a comma. */
  readonly decimal?: ','
  /** Feature elements that are NaN because the file had no value there (default 0). */
  readonly missingValues?: number
  /** What the reader assumed where the file can be meant in more than one way. */
  readonly assumed?: readonly Assumption[]
  /** What turns a stored element into the model's input: value·scale + shift (default 1, 0; images: 1/255, 0). */
  readonly normalize: { readonly scale: number; readonly shift: number }
  /** Of rows that `standardise` has scaled: mean and deviation of each raw column, so that a model that learns from them can take raw rows. */
  readonly scaled?: { readonly mean: readonly number[]; readonly std: readonly number[] }
  readonly source?: DatasetSource
  /** SHA-256 (hex) of features, target, shapes and normalisation: ranks compare it before the first step. Computed when first read. */
  readonly hash: string
  /** Evaluation rows, where the data set comes with them. */
  readonly test?: Dataset
}

/** Whether this is a data set, from wherever it comes. */
export function isDataset(value: unknown): value is Dataset {
  return typeof value === 'object' && value !== null && 'features' in value && 'rows' in value && 'normalize' in value
}
