import type { Dataset, DatasetParts, DatasetSource, Tensor } from '../dataset.ts'
import type { KeptRecipe } from '../splits/kept-split.ts'
import type { ScratchRef } from './scratch-file.ts'
import type { ViewRecipe } from '../rows/views.ts'

/** Describes how a lazy tensor gets its rows, so that a worker can get its own rows in the same way. Plain data. */
export type Recipe = Pick<Tensor, 'dtype' | 'shape'> &
  (StoredRecipe | KeptRecipe | FirstRecipe | SubsetRecipe | PreparedRecipe | SparseRecipe | ViewRecipe)

/** Facts about the whole dataset, which ensure that all ranges are read in the same way. */
export interface KnownRows extends Pick<Dataset, 'classes' | 'categories' | 'dates'> {
  /** Number of elements in one row. */
  readonly width: number
  /** The dtype of the target. */
  readonly targetDtype?: string | undefined
}

/** Rows in a scratch file of the driver. */
export interface StoredRecipe {
  readonly kind: 'stored'
  readonly file: ScratchRef
  /** Where the driver got the rows. Workers on other hosts read or generate their rows from there. */
  readonly origin?: { readonly source: DatasetSource; readonly known: KnownRows; readonly part: 'features' | 'target' }
}

/** The first rows of another tensor. */
interface FirstRecipe {
  readonly kind: 'first'
  readonly of: Recipe
}

/** The rows of another tensor whose bits are set. */
interface SubsetRecipe {
  readonly kind: 'subset'
  readonly of: Recipe
  readonly bits: Uint32Array
}

/** The rows of another tensor after fitted preprocessing. */
export interface PreparedRecipe {
  readonly kind: 'prepared'
  readonly of: Recipe
  /** Names, categories and other facts about the raw columns. */
  readonly table: Omit<DatasetParts, 'features'>
  /** The result of `Transformer.toJSON`. */
  readonly preparation: object
  /** For training rows: the encodings that cross-fitted steps have learned for each fold. */
  readonly trainings?: object | undefined
  /** The group of each row, if it decides the fold. */
  readonly other?: Recipe | undefined
  readonly isSparse: boolean
}

/** The three arrays of sparse rows. */
interface SparseRecipe {
  readonly kind: 'sparse'
  readonly starts: Recipe
  readonly columns: Recipe
  readonly values: Recipe
}
