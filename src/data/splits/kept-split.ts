/** The plain data that describes splits in the scratch files of workers. */
import type { Tensor } from '../dataset.ts'
import type { TensorType } from '../disk/lazy-tensor.ts'
import type { Recipe } from '../disk/recipe.ts'
import type { ScratchRef } from '../disk/scratch-file.ts'
import type { Recoding } from './recode.ts'
import type { TaskAddress } from './task.ts'

export type Part = 'features' | 'target' | 'texts'

export interface SplitTensors {
  readonly features: Tensor
  readonly target?: Tensor | undefined
  /** The bytes of its free texts; see packed-texts.ts. */
  readonly texts?: Tensor | undefined
}

/** The splits that one pass has kept. A worker has one file for each batch. */
export interface Batch {
  readonly id: string
  /** The task that makes the {@link SplitTensors} of an item again, and the name of their source for errors. */
  readonly lineage?: { readonly task: TaskAddress; readonly input: unknown; readonly name: string } | undefined
}

/** A tensor in a scratch file. Positions are in bytes. */
export interface FiledTensor extends TensorType {
  readonly valuesAt: number
  /** The other two arrays of sparse rows, as int32. The starts count from 0. */
  readonly sparse?: { readonly startsAt: number; readonly columnsAt: number; readonly entries: number }
}

/** The tensors of a split in a scratch file. */
export interface FiledSplit {
  readonly file: ScratchRef
  readonly features: FiledTensor
  readonly target?: FiledTensor | undefined
  readonly texts?: FiledTensor | undefined
}

export interface Place {
  readonly worker: number
  /** Undefined if the worker had no room. */
  readonly filed: FiledSplit | undefined
}

export interface KeptSplit {
  readonly batch: Batch
  /** The position in its batch. */
  readonly index: number
  readonly rows: number
  readonly isSparse: boolean
  /** The size of its free texts, if it has any. */
  readonly textBytes?: number | undefined
  /** The item of the lineage, and the CRC-32 of the rows that it gave at first. */
  readonly item?: unknown
  readonly checksum?: number
  /** It changes when another worker takes the split over. */
  place: Place
}

/** Tells the driver that a worker has read a split again. */
export interface Move {
  readonly batch: string
  readonly index: number
  readonly place: Place
}

/** Rows in the scratch files of workers. A split that is out of reach is computed from `of`, or else from the lineage of its batch. */
export interface KeptRecipe {
  readonly kind: 'kept'
  readonly splits: readonly KeptSplit[]
  readonly part: Part
  readonly recodings?: readonly (Recoding | undefined)[] | undefined
  readonly of?: Recipe
}
