import type { F32 } from '../../base/memory/dtype.ts'
import type { Model } from '../model.ts'
import type { TableJSON } from './metadata.ts'

/** Options of `importOnnx`. Files that tutti exported need none. */
export interface ImportOptions {
  /** Name of the model (default: the name in the file). */
  readonly name?: string
  /** Sizes of dynamic dimensions by name, such as `{ sequence: 64 }`. The first dimension is the batch and stays dynamic. */
  readonly dims?: Readonly<Record<string, number>>
  /** The output to use if the file has several (default: the first). */
  readonly output?: string
  /** Ignores PyTorch's list of parameters, its dropout and its loss, as tutti 0.4 did. */
  readonly guessParameters?: boolean
  /** Reads the weights that a large model stores in an external data file. */
  readonly external?: ReadExternal
}

/** Reads bytes from an external data file, in which large models store their weights. */
export type ReadExternal = (location: string, offset: number, length: number | undefined) => Uint8Array

/** A model, its parameter values, and the description of its table if the file has one. */
export interface ImportedModel {
  readonly model: Model
  readonly values: Record<string, F32>
  readonly table?: TableJSON
}
