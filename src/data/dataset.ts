import type { ArrayOf, DType } from '../base/memory/dtype.ts'
import type { Assumption } from './assumption.ts'
import type { DateOrder } from './dates/date-text.ts'
import type { PartIndex } from './readers/detected.ts'

/** Values with a shape, in row-major order. `shape[0]` is the number of rows. */
export interface Tensor<D extends DType = DType> {
  readonly dtype: D
  readonly shape: readonly number[]
  readonly values: ArrayOf[D]
}

/** The dtypes of features. A model with int32 input reads them as ids and never normalises them. Other models read them as numbers. */
export type FeatureDType = 'float32' | 'uint8' | 'float64' | 'int32'

/**
 * The type that the user gave to a column, with the reader option of the same name. It overrides every guess. `autofit` adds `serial`, and
 * commands add `id` for ids whose texts they have not kept, and `free text` for texts that stay with the workers.
 */
export type DeclaredType = 'numeric' | 'categorical' | 'text' | 'serial' | 'id' | 'free text'

/** The dtypes of targets. */
export type TargetDType = 'int32' | 'float32' | 'float64'

/**
 * Plain data from which another process can load the same rows, so that they need not be sent. It describes a registry entry, a generator
 * or files, or a deterministic operation on one of these. Arrays that exist only in this process have no source and are sent.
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
 * The order in which an epoch visits the rows, if it is not random.
 *
 * - `sequential`: the stored order in every epoch, because the rows continue each other. With B `streams`, row b·B + q continues
 *   row (b − 1)·B + q, so a model that trains on batches of B rows can carry its state from batch to batch.
 * - `bucketed`: the rows are shuffled, and each `block` rows are sorted by their number of counted targets. They are then cut into
 *   batches, which are shuffled again. The rows of a batch therefore have similar lengths. With `padding`, the rows are texts that
 *   are filled with this token, which the model must ignore. They are sorted by their length, and a batch is computed only up to its longest.
 */
export type RowOrder =
  | { readonly kind: 'sequential'; readonly streams?: number }
  | { readonly kind: 'bucketed'; readonly block: number; readonly padding?: number }

/** The token that fills the rows of a dataset of texts. Undefined for other rows. */
export const paddingOf = (order: RowOrder | undefined): number | undefined => (order?.kind === 'bucketed' ? order.padding : undefined)

/** Rows with their targets and optional test rows. Values are stored once, in their own dtype: uint8 images stay uint8. */
export interface Dataset {
  readonly name: string
  readonly rows: number
  /** The features, with shape `[rows, ...]`. */
  readonly features: Tensor<FeatureDType>
  /** `[rows]` or `[rows, ...]`: int32 class numbers, or float32 or float64 values. The class −1 marks a row or position without a label. */
  readonly target?: Tensor<TargetDType>
  /** Name of the target column in the file. */
  readonly targetName?: string
  /** The names of the target columns, if there are several. */
  readonly targetNames?: readonly string[]
  /** The name of each class number. If it is present, the task is classification. */
  readonly classes?: readonly string[]
  readonly featureNames?: readonly string[]
  /** For a table without a header: the position of each feature column in the file, from 0. The target can be at any other position. */
  readonly columnNumbers?: readonly number[]
  /** For int32 features: the name of each id, such as the words of a text. */
  readonly vocabulary?: readonly string[]
  /** For int32 features: the feature vector of each id, with shape `[ids, width]`. */
  readonly table?: Tensor<'float32'>
  /** If a row is a whole graph: each pair of connected nodes once, with shape `[edges, 2]`. */
  readonly edges?: Tensor<'int32'>
  /** The order in which an epoch visits the rows (default: random in every epoch). */
  readonly order?: RowOrder
  /** For each feature column: the name of each category code, or `null` for a numeric column. Absent if all columns are numeric. */
  readonly categories?: readonly (readonly string[] | null)[]
  /** For each feature column: the format of its dates, or `null` for other columns. Dates are stored as days since 1970-01-01. */
  readonly dates?: readonly (DateOrder | null)[]
  /** For each feature column: whether its numbers may have extra characters, such as `$1,200`. A text is their unit or currency sign. */
  readonly amounts?: readonly (boolean | string)[]
  /** For each feature column: the type that the caller gave to it, or `null` if the type was detected. */
  readonly declared?: readonly (DeclaredType | null)[]
  /** The texts that mark a missing value, if the caller gave them to the reader, or if it found unusual ones among numbers. */
  readonly missingTexts?: readonly string[]
  /** The decimal separator of the file, if it is a comma. */
  readonly decimal?: ','
  /** Whether a model of these rows matches categories and classes in any case, as the sites of a group do (default: false). */
  readonly ignoresCase?: boolean
  /** Number of feature values that are NaN because they are missing in the file (default: 0). */
  readonly missingValues?: number
  /** The assumptions that the reader made because the file is ambiguous. */
  readonly assumed?: readonly Assumption[]
  /** Converts a stored value to the input of a model: value·scale + shift (default: 1 and 0; for images 1/255 and 0). */
  readonly normalize: { readonly scale: number; readonly shift: number }
  /** Set by `standardise`: the mean and standard deviation of each raw column, so that the trained model can accept raw rows. */
  readonly scaled?: { readonly mean: readonly number[]; readonly std: readonly number[] }
  readonly source?: DatasetSource
  /** SHA-256 (hex) of the features, target, shapes and normalisation, computed on first use. Workers compare it before the first step. */
  readonly hash: string
  /** The test rows, if the dataset has any. */
  readonly test?: Dataset
}

/** The fields of a {@link Dataset} that are not computed from its arrays. Optional fields may be undefined. */
export type DatasetParts = { readonly [K in keyof Omit<Dataset, 'rows' | 'hash'>]: Dataset[K] | undefined } & Pick<
  Dataset,
  'name' | 'features' | 'normalize'
>

/** Whether a value has the fields of a dataset. */
export function isDataset(value: unknown): value is Dataset {
  return typeof value === 'object' && value !== null && 'features' in value && 'rows' in value && 'normalize' in value
}
