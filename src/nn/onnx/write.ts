import { withChecksum } from '../../base/files/onnx-checksum.ts'
import { ConfigError, ShapeError } from '../../base/errors.ts'
import { outputNamed, parameterPrefix } from '../graph/graph.ts'
import { lowerPreparation } from '../../data/preprocessing/lower.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { lowerGraph, type LowerOptions } from '../runtime/lower.ts'
import { type EncodedOnnx, joinOnnx, OnnxBuilder } from '../../base/files/onnx.ts'
import { metadataHeadOf } from '../../stored/format.ts'
import { onnxFormat } from '../../stored/onnx.ts'
import type { Model } from '../model.ts'
import { parameterLength } from '../parameter.ts'
import { scoresClasses, scoresOf } from '../scores.ts'
import { inferenceForm } from '../forms.ts'
import { fingerprint } from './fingerprint.ts'
import { inputNames, metadataKeys, type TableJSON } from './metadata.ts'

/** The description of the input table that is stored in the file. */
export interface ExportOptions extends Omit<TableJSON, 'preparation'> {
  /** The preprocessing for raw rows. It becomes part of the graph, which then has one input per raw column. */
  readonly preparation?: Transformer
}

/**
 * Exports the inference model as an ONNX file. The file uses only standard operators, has a dynamic batch dimension, and stores the
 * parameters as initialisers under their names. A carried state becomes an input `carry:<name>` and an output `carried:<name>`.
 * With `preparation`, the graph takes raw columns, with text as string tensors, and outputs `class` and `probabilities`, or `value`.
 * The model description is stored in the metadata, so that `importOnnx` can restore the model for further training.
 *
 * @param values - One array per parameter name
 * @throws {ConfigError} CONFIG if an array is missing
 * @throws {ShapeError} SHAPE if an array has the wrong length
 */
export function exportOnnx(model: Model, values: Readonly<Record<string, Float32Array>>, options: ExportOptions = {}): Uint8Array {
  return joinOnnx(model.name, withChecksum(encodeOnnx(model, values, options).parts))
}

/** The file of {@link exportOnnx} in parts. @param location - The name of an external data file for the weights */
export function encodeOnnx(
  model: Model,
  values: Readonly<Record<string, Float32Array>>,
  options: ExportOptions,
  location?: string,
): EncodedOnnx {
  const initializers = Object.fromEntries(
    model.parameters.map((spec) => {
      const array = values[spec.name]
      if (array === undefined) throw new ConfigError(`export: there are no values for ${spec.name} — expected an array for every parameter`)
      const length = parameterLength(spec)
      if (array.length !== length)
        throw new ShapeError(`export: ${spec.name} has the wrong length — expected ${length}, got ${array.length}`)
      return [parameterPrefix + spec.name, array]
    }),
  )
  const rename = (name: string): string => (name.startsWith(parameterPrefix) ? name.slice(parameterPrefix.length) : name)
  const lowering: LowerOptions = { target: 'portable', initializers, rename }
  const { preparation, ...table } = options
  const onnx = preparation
    ? withPreparation(model, preparation, lowering, options.classes)
    : lowerGraph(inferenceForm(model.graph), lowering)
  const known: TableJSON = preparation ? { ...table, preparation: preparation.toJSON() } : table
  const parameters = new Set(model.parameters.map(({ name }) => name))
  const metadata = (graph: object): Record<string, string> => ({
    ...metadataHeadOf(onnxFormat),
    [metadataKeys.model]: JSON.stringify(model),
    ...(Object.keys(known).length === 0 ? {} : { [metadataKeys.table]: JSON.stringify(known) }),
    [metadataKeys.graph]: fingerprint(graph, parameters),
  })
  return onnx.encode(model.name, metadata, location)
}

/** Builds the graph from raw columns through the preprocessing and the model to the named predictions. */
function withPreparation(
  model: Model,
  { fitted }: Transformer,
  lowering: LowerOptions,
  classes: readonly string[] | undefined,
): OnnxBuilder {
  const onnx = new OnnxBuilder(model.parameters.map(({ name }) => name))
  const x = lowerPreparation(fitted, onnx, inputNames(fitted.columns, onnx))
  const [input] = Object.keys(model.inputs) as [string]
  const scores = onnx.unique('scores')
  const graph = inferenceForm(model.graph)
  const rename = (name: string): string => (name === 'output' ? scores : lowering.rename!(name))
  lowerGraph(graph, { ...lowering, rename, within: { onnx, inputs: { [input]: x } } })
  const { shape } = outputNamed(graph, 'output')
  if (!classes || !scoresClasses(model, classes.length)) {
    const value = onnx.unique('value')
    onnx.node('Identity', [scores], {}, [value])
    onnx.output(value, shape, 'float32')
    return onnx
  }
  const [label, probabilities] = [onnx.unique('class'), onnx.unique('probabilities')]
  const operator = { probabilities: 'Identity', logarithms: 'Exp', scores: 'Softmax' }[scoresOf(model)]
  onnx.node(operator, [scores], operator === 'Softmax' ? { axis: 1 } : {}, [probabilities])
  const [best] = onnx.node('ArgMax', [scores], { axis: 1, keepdims: 0 }, 1)
  const labels = { keys_int64s: classes.map((_, number) => number), values_strings: classes }
  onnx.node('LabelEncoder', [best!], labels, [label], 'ai.onnx.ml')
  onnx.output(label, ['batch'], 'string')
  onnx.output(probabilities, shape, 'float32')
  return onnx
}
