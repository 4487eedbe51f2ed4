import { CheckpointError } from '../base/errors.ts'
import type { OnnxBuilder } from '../base/files/onnx.ts'
import { decodeSafetensors, encodeSafetensors, type Safetensors } from '../base/files/safetensors.ts'
import type { State } from '../engine/roles/role.ts'
import { estimatorFormat } from '../stored/estimator.ts'
import { upgraded } from '../stored/format.ts'

/**
 * A kind of fitted model, such as centres or trees, with its file formats. A system declares the form that it learns in `learns`, and an
 * estimator declares the form that it predicts with.
 */
export interface Form<Model> {
  readonly id: string
  /** Builds the model from the learned state of a run. */
  from(state: State): Model
  /** Encodes the model as a safetensors file, which other languages can read. `notes` become its metadata. */
  encode(model: Model, notes?: Notes, write?: typeof encodeSafetensors): Uint8Array
  /** @param path - The origin of the bytes, for error messages @throws {CheckpointError} if they contain a different form */
  decode(bytes: Uint8Array, path: string): { readonly model: Model; readonly notes: Notes }
  /** Adds the model to an ONNX graph. Absent if the form cannot be exported. */
  lower?(model: Model, graph: Graph): Lowered
}

type Notes = Readonly<Record<string, string>>

/** The ONNX graph to which a model adds its nodes. */
export interface Graph {
  readonly onnx: OnnxBuilder
  /** Name of the input tensor, `[batch, width]`. */
  readonly x: string
  /** The dtype of the input. Constants use it too, so that the graph predicts the same as the model. Outputs may have either dtype. */
  readonly dtype: 'float32' | 'float64'
  readonly width: number
  /** Number of classes. */
  readonly classes: number
  /** The method that an ensemble needs of its member. The result of `decisionFunction` is returned as `values`. */
  readonly method?: 'predict' | 'predictProba' | 'decisionFunction' | undefined
}

/**
 * The name of the output tensor, keyed by its kind: probabilities or scores `[batch, classes]`, values `[batch, n]`, or cluster scores
 * `[batch, clusters]`. Clusters may also have `memberships`, the probability of each cluster. If `votes` come first, they decide the
 * class instead of the probabilities.
 */
export type Lowered =
  | { readonly probabilities: string }
  | { readonly votes: string; readonly probabilities: string }
  | { readonly scores: string }
  | { readonly values: string; readonly columns: number }
  | { readonly clusters: string; readonly memberships?: { readonly tensor: string; readonly columns: number } }

/** The content of the file of an estimator or a pipeline. @throws {CheckpointError} if it has another kind, or a newer version */
export function decodeEstimator(bytes: Uint8Array, path: string): Safetensors {
  const { tensors, metadata } = decodeSafetensors(bytes, path)
  return { tensors, metadata: upgraded(estimatorFormat, metadata, path) }
}

/** Defines a form by its conversions between the learned arrays and the model. */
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
    encode: (model, notes, write = encodeSafetensors) => write(to(model), { ...notes, form: id }),
    decode(bytes, path) {
      const { tensors, metadata } = decodeEstimator(bytes, path)
      if (metadata['form'] === id) return { model: checked(tensors), notes: metadata }
      throw new CheckpointError(`load: ${path} contains ${metadata['form'] ?? 'no model of an estimator'} — expected ${id}`, { path })
    },
  }
}
