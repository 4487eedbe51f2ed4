import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import { GraphBuilder, type Value } from '../graph/builder.ts'
import { Model } from '../model.ts'
import type { TextJSON } from '../onnx/metadata.ts'
import { stepsOf } from '../shorten.ts'
import { tokenizerOf } from './tokenizer.ts'

const layer = 'embeddings.types'

/**
 * Returns an encoder for pairs of texts. BERT adds another embedding to the tokens after the first separator. The graph finds these tokens
 * itself, so it keeps its single input.
 * @throws {ConfigError} if the model cannot tell two texts apart
 */
export function withTokenTypes(model: Model, text: TextJSON): Model {
  const { between, hasTypes } = tokenizerOf(text).pairLayout()
  const refusal = (got: string, fix: string): ConfigError =>
    new ConfigError(faultText(`${model.name} cannot read two texts`, 'an encoder such as BERT', got, fix))
  if (between.length === 0 || text.end !== undefined) throw refusal('one without a separator token', 'join the texts in one column')
  const shapeOf = (name: string) => model.parameters.find((parameter) => parameter.name === `${name}.weight`)?.shape
  if (hasTypes && !shapeOf('embeddings.words')) throw refusal('one that was read from ONNX', 'use its version with model.safetensors')
  if (!hasTypes || (shapeOf(layer)?.[0] ?? 0) < 2) return model

  const { graph } = model
  const builder = new GraphBuilder()
  const values = new Map(graph.inputs.map(({ name, shape, dtype }) => [name, builder.input(name, shape, dtype)]))
  for (const node of graph.nodes) {
    const inputs = node.inputs.map((id) => values.get(id)!)
    let value = builder.add(node.op, inputs, node.attrs, node.layer)
    if (node.op === 'slice' && node.layer === layer) {
      const change = builder.add('sub', [builder.add('slice', inputs, { dim: 0, start: 1, end: 2 }, layer), value], {}, layer)
      const isSecond = isAfter(values.get('tokens')!, between[0]!, stepsOf(model))
      value = builder.add('add', [builder.add('mul', [isSecond, change], {}, layer), value], {}, layer)
    }
    values.set(node.id, value)
  }
  for (const { name, value } of graph.outputs) builder.output(name, values.get(value)!)
  return new Model({ ...model.toJSON(), graph: builder.build() })
}

/** `[batch, steps, 1]`, with 1 for the tokens after the first separator. */
function isAfter(tokens: Value, separator: number, steps: number): Value {
  const { builder } = tokens
  const places = (...shape: number[]): Value => builder.add('constant', [], { values: upTo(steps), shape, dtype: 'float32' }, layer)
  const isPositive = (value: Value): Value => builder.add('clip', [value], { min: 0, max: 1 }, layer)
  const isEarlier = isPositive(builder.add('sub', [places(steps, 1), places(1, steps)], {}, layer))
  const isSeparator = builder.add('equals', [tokens], { value: separator }, layer)
  const row = builder.add('reshape', [isSeparator], { shape: ['batch', 1, steps] }, layer)
  const separators = builder.add('reduceSum', [builder.add('mul', [row, isEarlier], {}, layer)], { dims: [2] }, layer)
  return builder.add('reshape', [isPositive(separators)], { shape: ['batch', steps, 1] }, layer)
}
