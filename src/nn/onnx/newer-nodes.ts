/** Recognises the nodes that tutti 0.4 could not import. It ran their files in ONNX Runtime, whose answers have another form. */
import { isBatchDim } from '../graph/graph.ts'
import { floatTypes, onlyElement } from './operand.ts'
import { isInteger } from './operators/integers.ts'
import type { Step } from './step.ts'

/** The operators of 0.4. Never extend this list. */
const older = new Set(
  `Conv ConvTranspose Gemm MatMul Add Sub Mul Div Neg Mod Pow Sum Mean Max Min Clip Equal Not And Where IsNaN CumSum Cast Sqrt Exp Log Erf Abs
  Reciprocal Relu Sigmoid Tanh Gelu LeakyRelu PRelu HardSigmoid HardSwish Elu Selu Softplus Mish Softmax LogSoftmax BatchNormalization
  LayerNormalization InstanceNormalization GroupNormalization MaxPool AveragePool GlobalAveragePool GlobalMaxPool Resize Upsample LSTM GRU
  ReduceSum ReduceMean ReduceMax ReduceMin ReduceSumSquare ReduceL1 ReduceL2 Shape Size Reshape Flatten Transpose Unsqueeze Squeeze Expand Tile
  ConstantOfShape Concat Slice Split Pad Gather GatherElements GatherND Identity Dropout`.split(/\s+/),
)

/** @param step - A node that is not folded */
export function isNewerNode(step: Step): boolean {
  const { node, inputs, attributes, network } = step
  if (node.domain === 'com.microsoft' || node.domain === 'ai.onnx.ml') return false
  const [first, second] = inputs
  switch (node.op) {
    case 'Pow':
      return ![0.5, 1, 1.5, 2, 3, 4].includes(Math.abs(onlyElement(second) ?? 0))
    case 'Equal':
      return !inputs.every(isInteger) || (onlyElement(first) ?? onlyElement(second)) === undefined
    case 'Cast': {
      const to = attributes.int('to', 1)
      return !floatTypes.has(to) && to !== 9 && !isInteger(first) && first?.kind === 'computed' && !network.masks.has(first.value.id)
    }
    case 'MatMul':
      return step.shape(1).length < 2 || (step.shape(0).length < 2 && second?.kind === 'computed')
    case 'Pad':
      return attributes.string('mode', 'constant') !== 'constant' || Boolean(onlyElement(inputs[2])) || isInteger(first)
    case 'Tile':
      return step.elements(1).some(isBatchDim)
    case 'LSTM':
    case 'GRU':
      return attributes.string('direction', 'forward') !== 'forward' || second?.kind === 'computed'
    case 'GatherElements':
      return second?.kind === 'computed' && !isInteger(first)
    case 'GatherND':
      return second?.kind === 'computed'
    default:
      return /^(Neg|Abs|Max|Min|Clip|Where|ReduceSum|ReduceMax|ReduceMin)$/.test(node.op)
        ? isInteger(node.op === 'Where' ? second : first)
        : !older.has(node.op)
  }
}
