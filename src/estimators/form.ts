import { CheckpointError } from '../errors.ts'
import type { OnnxBuilder } from '../runtime/onnx.ts'
import { decodeSafetensors, encodeSafetensors } from '../train/checkpoint/safetensors.ts'
import type { State } from '../train/roles/role.ts'

/** What a system learns, as something that answers. Systems name the form that they learn (`learns`), estimators the form that they answer with. */
export interface Form<Model> {
  readonly id: string
  /** The model in the learned state of a run. */
  from(state: State): Model
  /** The model as the bytes of a safetensors file, which other languages read; notes are texts beside it. */
  encode(model: Model, notes?: Notes): Uint8Array
  /** @param path - Where the bytes come from, for errors. @throws {CheckpointError} for bytes that hold something else */
  decode(bytes: Uint8Array, path: string): { readonly model: Model; readonly notes: Notes }
  /** The same answers as nodes of an ONNX graph; absent where there are none. */
  lower?(model: Model, graph: Graph): Lowered
}

type Notes = Readonly<Record<string, string>>

/** Where a model becomes nodes. */
export interface Graph {
  readonly onnx: OnnxBuilder
  /** Name of the rows, `[batch, width]`. */
  readonly x: string
  /** Element kind of the rows. Constants have the same kind, so that the graph and the model give the same predictions; the answers may have either. */
  readonly dtype: 'float32' | 'float64'
  readonly width: number
  /** How many there are. */
  readonly classes: number
}

/** Name of a tensor with the answers, by what it is: shares or scores `[batch, classes]`, values `[batch, n]`, or scores `[batch, clusters]`. */
export type Lowered =
  | { readonly probabilities: string }
  | { readonly scores: string }
  | { readonly values: string; readonly columns: number }
  | { readonly clusters: string }

/** A form, by the way from learned arrays to a model and back. */
export function defineForm<Model>(
  id: string,
  arrays: readonly string[],
  from: (state: State) => Model,
  to: (model: Model) => State,
  lower?: Form<Model>['lower'],
): Form<Model> {
  const checked = (state: State): Model => {
    const missing = arrays.filter((name) => !(name in state))
    if (missing.length === 0) return from(state)
    throw new CheckpointError(`${id}: expected the arrays ${arrays.join(', ')}, got ${Object.keys(state).join(', ') || 'none'}`)
  }
  return {
    id,
    ...(lower && { lower }),
    from: checked,
    encode: (model, notes) => encodeSafetensors(to(model), { ...notes, form: id }),
    decode(bytes, path) {
      const { tensors, metadata } = decodeSafetensors(bytes, path)
      if (metadata['form'] === id) return { model: checked(tensors), notes: metadata }
      throw new CheckpointError(`load: ${path} holds ${metadata['form'] ?? 'no model of an estimator'} — expected ${id}`, { path })
    },
  }
}
