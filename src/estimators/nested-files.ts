/** Stores fitted models inside the safetensors file of the model that contains them. The tensors of model `i` get the prefix `i.`. */
import { decodeSafetensors, encodeSafetensors, type NamedTensor, type Safetensors } from '../base/files/safetensors.ts'
import { restore } from './registry.ts'

type Tensors = Record<string, NamedTensor>

/** The metadata of a model's own file. */
export type ModelNotes = Readonly<Record<string, string>>

/** Adds the tensors of a model to `tensors`, and returns its metadata. */
export function packModel(model: { toBytes(write?: typeof encodeSafetensors): Uint8Array }, at: number, tensors: Tensors): ModelNotes {
  // Most models hand over their tensors, which saves two copies of a large forest.
  let own: Safetensors | undefined
  const bytes = model.toBytes((given, metadata = {}) => {
    own = { tensors: given, metadata }
    return new Uint8Array()
  })
  own ??= decodeSafetensors(bytes, model.constructor.name)
  for (const [name, tensor] of Object.entries(own.tensors)) tensors[`${at}.${name}`] = tensor
  return own.metadata
}

/** The inverse of {@link packModel}. @param path - For error messages */
export function unpackModel(notes: ModelNotes, at: number, tensors: Tensors, path: string): object {
  const own = Object.entries(tensors).filter(([name]) => name.startsWith(`${at}.`))
  const named = Object.fromEntries(own.map(([name, tensor]) => [name.slice(`${at}.`.length), tensor]))
  return restore(encodeSafetensors(named, notes), path)
}
