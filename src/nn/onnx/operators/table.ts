import type { Reader } from '../step.ts'
import * as activations from './activations.ts'
import * as arithmetic from './arithmetic.ts'
import * as arrange from './arrange.ts'
import { assignMasked } from './assignments.ts'
import { conv, convTranspose } from './conv.ts'
import { einsum } from './einsum.ts'
import { embeddingBag } from './embedding-bag.ts'
import * as indexing from './indexing.ts'
import { alsoForIntegers, cumSum } from './integers.ts'
import { negativeLogLikelihood, softmaxCrossEntropy } from './losses.ts'
import { gemm, linear, matMul } from './matmul.ts'
import { batchNormalization, groupNormalization, instanceNormalization, layerNormalization } from './normalise.ts'
import { concat, gather, pad, piece, slice, split } from './pieces.ts'
import { averagePool, globalPool, maxPool } from './pool.ts'
import { recurrence } from './recurrent.ts'
import { reductions } from './reduce.ts'
import { resize } from './resize.ts'
import { dropout, identity, randomMask, withPadding } from './training.ts'

const same: Reader = (step) => step.operand(0)

/** Readers for the standard operators. They are used if a node cannot be folded. */
export const readers: Readonly<Record<string, Reader>> = {
  Conv: conv,
  ConvTranspose: convTranspose,
  Gemm: gemm,
  MatMul: matMul,
  Einsum: einsum,
  Add: alsoForIntegers(arithmetic.add, 2),
  Sub: alsoForIntegers(arithmetic.sub, 2),
  Mul: alsoForIntegers(arithmetic.mul, 2),
  Div: arithmetic.div,
  Neg: alsoForIntegers(arithmetic.neg, 1),
  Mod: arithmetic.mod,
  Pow: arithmetic.pow,
  Sum: arithmetic.sum,
  Mean: arithmetic.mean,
  Max: alsoForIntegers(arithmetic.extreme('max'), Infinity),
  Min: alsoForIntegers(arithmetic.extreme('min'), Infinity),
  Clip: alsoForIntegers(arithmetic.clip, 1),
  Equal: arithmetic.equal,
  Less: arithmetic.comparison('Less'),
  LessOrEqual: arithmetic.comparison('LessOrEqual'),
  Greater: arithmetic.comparison('Less', [1, 0]),
  GreaterOrEqual: arithmetic.comparison('LessOrEqual', [1, 0]),
  Or: arithmetic.or,
  Xor: arithmetic.xor,
  Not: arithmetic.not,
  And: arithmetic.and,
  Where: arithmetic.where,
  IsInf: arithmetic.isInf,
  IsNaN: arithmetic.isNan,
  CumSum: alsoForIntegers(cumSum, 1),
  Cast: arithmetic.cast,
  Sqrt: arithmetic.plain('sqrt'),
  Exp: arithmetic.plain('exp'),
  Log: arithmetic.plain('log'),
  Erf: arithmetic.plain('erf'),
  Abs: alsoForIntegers(arithmetic.plain('abs'), 1),
  Sign: alsoForIntegers(arithmetic.sign, 1),
  Sin: arithmetic.plain('sin'),
  Cos: arithmetic.plain('cos'),
  Tan: arithmetic.tan,
  Sinh: arithmetic.hyperbolic('sub'),
  Cosh: arithmetic.hyperbolic('add'),
  Floor: arithmetic.plain('floor'),
  Ceil: arithmetic.ceil,
  Round: arithmetic.plain('round'),
  Reciprocal: arithmetic.plain('reciprocal'),
  Relu: arithmetic.plain('relu'),
  Sigmoid: arithmetic.plain('sigmoid'),
  Tanh: arithmetic.plain('tanh'),
  LeakyRelu: activations.leakyRelu,
  PRelu: activations.pRelu,
  Gelu: activations.gelu,
  HardSigmoid: activations.hardSigmoid,
  HardSwish: activations.hardSwish,
  Elu: activations.elu,
  Celu: activations.celu,
  Selu: activations.selu,
  Softplus: activations.softplus,
  Mish: activations.mish,
  Softmax: activations.alongAxis('softmax'),
  LogSoftmax: activations.alongAxis('logSoftmax'),
  SoftmaxCrossEntropyLoss: softmaxCrossEntropy,
  NegativeLogLikelihoodLoss: negativeLogLikelihood,
  BatchNormalization: batchNormalization,
  LayerNormalization: layerNormalization,
  InstanceNormalization: instanceNormalization,
  GroupNormalization: groupNormalization,
  MaxPool: maxPool,
  AveragePool: averagePool,
  GlobalAveragePool: globalPool('reduceMean'),
  GlobalMaxPool: globalPool('reduceMax'),
  Resize: resize,
  Upsample: resize,
  LSTM: recurrence,
  GRU: recurrence,
  ...reductions,
  Shape: arrange.shape,
  Size: arrange.size,
  Reshape: arrange.reshape,
  Flatten: arrange.flatten,
  Transpose: arrange.transpose,
  Unsqueeze: arrange.unsqueeze,
  Squeeze: arrange.squeeze,
  Expand: alsoForIntegers(arrange.expand, 1),
  DepthToSpace: arrange.depthToSpace,
  Tile: arrange.tile,
  ConstantOfShape: arrange.constantOfShape,
  Concat: concat,
  Slice: slice,
  Split: split,
  Pad: alsoForIntegers(pad, 1),
  Gather: withPadding(gather),
  GatherElements: indexing.gatherElements,
  GatherND: indexing.gatherNd,
  ScatterElements: indexing.scatterElements,
  ScatterND: indexing.scatterNd,
  TopK: indexing.topK,
  ArgMax: indexing.argExtreme(1),
  ArgMin: indexing.argExtreme(-1),
  OneHot: indexing.oneHot,
  EyeLike: indexing.eyeLike,
  Trilu: indexing.trilu,
  Identity: identity,
  Dropout: dropout,
}

/** Readers for the nodes of `joinNodes`. */
export const joinedReaders: Readonly<Record<string, Reader>> = {
  Piece: piece,
  Linear: linear,
  RandomMask: randomMask,
  AssignMasked: assignMasked,
  EmbeddingBag: embeddingBag,
}

/** Readers for `ai.onnx.ml`, which exports from scikit-learn use. `ZipMap` only adds class names to the scores, so it is skipped. */
export const learningReaders: Readonly<Record<string, Reader>> = { Scaler: arithmetic.scaler, ZipMap: same }

/** Readers for ONNX Runtime's own operators (domain com.microsoft), which appear in optimised files. */
export const runtimeReaders: Readonly<Record<string, Reader>> = { Gelu: activations.gelu }
