import { hasOwnLoss } from '../nn/forms.ts'
import { elementsPerSample, outputNamed } from '../nn/graph/graph.ts'
import { wasImportable } from '../nn/onnx/foreign.ts'
import { readGraph } from '../nn/onnx/proto.ts'
import { decodeFile } from '../nn/pretrained/onnx-file/decode-file.ts'
import { inputType, type Model } from '../nn/model.ts'
import { labelWidth } from '../nn/own-loss.ts'

/**
 * Whether tutti 0.4 opened the file of a network as an `OnnxModel` that could predict. That needs a single file, whose inputs are one row or
 * single columns.
 */
export function wasOnnxModel(who: string, path: string, model: Model): boolean {
  // Only a network has scores and explanations for several values, or for a loss.
  const isRegression = !hasOwnLoss(model) && elementsPerSample(outputNamed(model.graph, 'output').shape) === 1
  if ((who === 'evaluate' || who === 'explain') && !isRegression) return false
  const shapes = Object.values(model.inputs).map((input) => inputType(input).shape)
  const takesRow = shapes.length === 1 && shapes[0].length === 1 && labelWidth(model) === 0
  if (!takesRow && !shapes.every((shape) => String(shape) === '1')) return false
  if (decodeFile(path, 'head').producerName === 'tutti') return false
  const file = decodeFile(path)
  if (file.graph?.initializer?.some(({ externalData }) => externalData?.length)) return false
  return !wasImportable(readGraph(file, undefined, { guessParameters: true }))
}
