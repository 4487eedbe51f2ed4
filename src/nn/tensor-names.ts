/**
 * Converts parameter names to those of PyTorch's modules, which Hugging Face files also use. Most names are already the same:
 * `<layer>.weight` `[out, in, …]`, `<layer>.bias`, `<layer>.running_mean`, `<layer>.running_var`. These differ:
 *
 *   tutti                                           PyTorch
 *   layer norm `.gain`                              `.weight`
 *   layer k of an LSTM or GRU `<layer>.<k>.weight`  `<layer>.weight_ih_l<k>`
 *   `<layer>.<k>.recurrent`                         `<layer>.weight_hh_l<k>`
 *   `<layer>.<k>.bias`                              `<layer>.bias_ih_l<k>`, plus a second bias `<layer>.bias_hh_l<k>` of zeros
 *   GRU `<layer>.<k>.candidateBias`                 the last third of `<layer>.bias_hh_l<k>`
 *
 * A model from PyTorch has its original names in `stateDict`, and needs none of these rules.
 * Other imported recurrent layers have no number (`<layer>.weight`, `<layer>.recurrent`, …), so they use k = 0. The gate order is the same.
 */
import { ConfigError } from '../base/errors.ts'
import type { F32 } from '../base/memory/dtype.ts'
import type { Model } from './model.ts'
import { transposeInto } from './onnx/matrices.ts'
import { infinite } from './onnx/operand.ts'
import type { ParameterSpec } from './parameter.ts'
import { addedParameters, exportAgain, someOf, type StateTensor } from './state-dict.ts'
import { derivedFrom } from '../base/memory/mapped.ts'

/** A tensor in a file. */
export interface StoredTensor {
  readonly shape: readonly number[]
  readonly values: Float32Array
}

/** The naming schemes for tensors in files: tutti's, or that of PyTorch and Hugging Face. */
export type TensorNaming = 'tutti' | 'hugging-face'

/** Matches a parameter of a recurrent layer, with or without a layer number. */
const ofRecurrence = /^(.*?)(?:\.(\d+))?\.(weight|recurrent|bias|candidateBias)$/

/** The parameters of a model under a naming scheme. A parameter keeps its name if the new one is already taken. */
export function namedTensors(
  model: Pick<Model, 'parameters' | 'stateDict'>,
  values: Readonly<Record<string, Float32Array>>,
  naming: TensorNaming,
): Record<string, StoredTensor> {
  const { parameters, stateDict } = model
  if (naming !== 'tutti' && stateDict?.tensors) return originalTensors(model, values)
  const tensors: Record<string, StoredTensor> = {}
  const specs = new Map(parameters.map((spec) => [spec.name, spec]))
  for (const spec of parameters) {
    const own = { shape: spec.shape, values: values[spec.name] as Float32Array }
    const recurrent = naming === 'tutti' ? undefined : recurrentOf(spec, specs)
    if (recurrent !== undefined) Object.assign(tensors, recurrentTensors(recurrent, own, values))
    else tensors[naming === 'tutti' ? spec.name : plainName(spec.name, specs)] = own
  }
  return tensors
}

/** @throws {ConfigError} CONFIG if the exporter has merged parameters, because PyTorch would misread their values */
function originalTensors(
  model: Pick<Model, 'parameters' | 'stateDict'>,
  values: Readonly<Record<string, Float32Array>>,
): Record<string, StoredTensor> {
  const { tensors = {}, merged = [] } = model.stateDict ?? {}
  if (merged.length > 0)
    throw new ConfigError(
      `export: the weights do not fit the PyTorch module — expected its own parameters, got a model in which the exporter has merged or cut ${someOf(merged)} (${exportAgain} and train again, or leave out --names)`,
    )
  return Object.fromEntries([
    ...Object.entries(tensors).map(
      ([key, tensor]) =>
        [
          key,
          { shape: tensor.shape, values: originalValues(tensor, (values[tensor.parameter ?? ''] ?? new Float32Array()) as F32) },
        ] as const,
    ),
    ...addedParameters(model).map(({ name, shape }) => [name, { shape, values: values[name]! }] as const),
  ])
}

function originalValues({ shape, isTransposed, hasInfinity }: StateTensor, values: F32): Float32Array {
  if (hasInfinity) return derivedFrom(values, values.map(infinite))
  return isTransposed ? derivedFrom(values, transposeInto(new Float32Array(values.length), values, shape.toReversed())) : values
}

function plainName(name: string, specs: ReadonlyMap<string, ParameterSpec>): string {
  const theirs = name.replace(/(^|\.)gain$/, '$1weight')
  return theirs !== name && specs.has(theirs) ? name : theirs
}

/** The parsed name of a recurrent layer's parameter. */
interface Recurrent {
  /** The common prefix of the layer's parameter names in tutti. */
  readonly own: string
  readonly layer: string
  readonly k: string
  readonly role: string
}

function recurrentOf({ name }: ParameterSpec, specs: ReadonlyMap<string, ParameterSpec>): Recurrent | undefined {
  const [, layer, k, role] = ofRecurrence.exec(name) ?? []
  if (layer === undefined || role === undefined) return undefined
  const own = k === undefined ? layer : `${layer}.${k}`
  return specs.has(`${own}.recurrent`) ? { own, layer, k: k ?? '0', role } : undefined
}

function recurrentTensors(
  { own: prefix, layer, k, role }: Recurrent,
  own: StoredTensor,
  values: Readonly<Record<string, Float32Array>>,
): Record<string, StoredTensor> {
  if (role === 'weight') return { [`${layer}.weight_ih_l${k}`]: own }
  if (role === 'recurrent') return { [`${layer}.weight_hh_l${k}`]: own }
  // `candidateBias` is part of the second bias, which is written together with `bias`.
  if (role === 'candidateBias') return {}
  const second = new Float32Array(own.values.length)
  const candidate = values[`${prefix}.candidateBias`]
  if (candidate !== undefined) second.set(candidate, second.length - candidate.length)
  return { [`${layer}.bias_ih_l${k}`]: own, [`${layer}.bias_hh_l${k}`]: { shape: own.shape, values: second } }
}
