import type { F32 } from '../../base/memory/dtype.ts'
import type { Model } from '../model.ts'
import type { TableJSON } from './metadata.ts'
import type { GraphMigration } from '../../stored/imported-graph.ts'

/** The key of an option that only the resuming of a run sets. */
export const changeGraph = Symbol('changeGraph')

/** @internal */
export interface GraphChange {
  /** Replaces the step that finds a PyTorch module in the graph of a file. */
  readonly [changeGraph]?: GraphMigration
}

/** Options of `importOnnx`. Files that tutti exported need none. */
export interface ImportOptions extends GraphChange {
  /** Name of the model (default: the name in the file). */
  readonly name?: string
  /** Sizes of dynamic dimensions by name, such as `{ sequence: 64 }`. The first dimension is the batch and stays dynamic. */
  readonly dims?: Readonly<Record<string, number>>
  /** The output to use if the file has several (default: the first). */
  readonly output?: string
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
