import type { Node, TensorType } from '../graph.ts'
import { dropout, relu, reluGradient, sigmoid, sigmoidGradient, tanh, tanhGradient } from './activations.ts'
import { gatherParts, gatherRows, ofNeighbour, scatterParts, scatterRows, sharedByRanks, sumOfRanks } from './across-ranks.ts'
import { avgPool, avgPoolGradient } from './avg-pool.ts'
import { broadcastTo, reduceSum, reshape, transpose } from './arrange.ts'
import type { OpAttributes, OpName } from './attributes.ts'
import { attention, attentionGradient } from './attention.ts'
import { batchMatmul } from './batch-matmul.ts'
import { binaryCrossEntropy, binaryCrossEntropyGradient } from './binary-cross-entropy.ts'
import {
  batchNorm,
  batchNormInputGradient,
  batchNormReductions,
  batchNormTrain,
  batchStatistics,
  runningStatisticStep,
} from './batch-norm.ts'
import { causalMask } from './causal-mask.ts'
import { classCounts } from './class-counts.ts'
import { correctCount, logSoftmax, softmax, softmaxCrossEntropy, softmaxCrossEntropyGradient, softmaxGradient } from './classification.ts'
import { compare, select } from './conditions.ts'
import { constant, equals, toFloat, toInt } from './constant.ts'
import { conv, convFilterGradient, convInputGradient } from './conv.ts'
import { ctc, ctcGradient } from './ctc.ts'
import { add, div, fill, mul, pow, scale, sub } from './elementwise.ts'
import { embedding, embeddingGradient, lastUses } from './embedding.ts'
import { gru } from './gru.ts'
import { gruGates, gruGradient, gruRecurrentGradient, gruStateGradient } from './gru-gradient.ts'
import { addAlong, takeAlong, topPositions } from './indexing.ts'
import { layerNorm, layerNormGainGradient, layerNormGradient } from './layer-norm.ts'
import { lstm } from './lstm.ts'
import { lstmGates, lstmGradient, lstmStateGradient } from './lstm-gradient.ts'
import { matmul } from './matmul.ts'
import { modulo, neighbourSum } from './neighbour-sum.ts'
import { maxPool, maxPoolGradient } from './max-pool.ts'
import { concat, pad, slice } from './pieces.ts'
import { reduceMax, reduceMaxGradient, reduceMean } from './reduce.ts'
import { rmsNorm, rmsNormGradient } from './rms-norm.ts'
import { rotary } from './rotary.ts'
import type { OpRule } from './rule.ts'
import { gelu, geluGradient, geluTanh, geluTanhGradient, leakyRelu, leakyReluGradient, silu, siluGradient } from './smooth-activations.ts'
import {
  abs,
  absGradient,
  clip,
  clipGradient,
  cos,
  erf,
  exp,
  floor,
  log,
  reciprocal,
  round,
  sin,
  sqrt,
  square,
  stopGradient,
} from './unary.ts'
import { upsample } from './upsample.ts'

/** All operators. To add one, write an entry in {@link OpAttributes}, a rule, a line here, and test cases in tests/operator-cases/. */
export const ops = {
  matmul,
  add,
  sub,
  mul,
  div,
  scale,
  fill,
  relu,
  reluGradient,
  tanh,
  tanhGradient,
  sigmoid,
  sigmoidGradient,
  dropout,
  reshape,
  transpose,
  reduceSum,
  broadcastTo,
  softmax,
  softmaxGradient,
  logSoftmax,
  conv,
  convInputGradient,
  convFilterGradient,
  avgPool,
  avgPoolGradient,
  maxPool,
  maxPoolGradient,
  upsample,
  batchNorm,
  batchNormTrain,
  batchStatistics,
  batchNormReductions,
  batchNormInputGradient,
  runningStatisticStep,
  softmaxCrossEntropy,
  softmaxCrossEntropyGradient,
  correctCount,
  classCounts,
  ctc,
  ctcGradient,
  binaryCrossEntropy,
  binaryCrossEntropyGradient,
  exp,
  log,
  sqrt,
  reciprocal,
  pow,
  sin,
  cos,
  floor,
  round,
  stopGradient,
  erf,
  abs,
  absGradient,
  square,
  clip,
  clipGradient,
  gelu,
  geluGradient,
  geluTanh,
  geluTanhGradient,
  silu,
  siluGradient,
  leakyRelu,
  leakyReluGradient,
  constant,
  equals,
  compare,
  select,
  takeAlong,
  addAlong,
  topPositions,
  toFloat,
  toInt,
  batchMatmul,
  attention,
  attentionGradient,
  causalMask,
  rotary,
  rmsNorm,
  rmsNormGradient,
  reduceMean,
  reduceMax,
  reduceMaxGradient,
  concat,
  slice,
  pad,
  neighbourSum,
  modulo,
  embedding,
  embeddingGradient,
  lastUses,
  layerNorm,
  layerNormGradient,
  layerNormGainGradient,
  lstm,
  lstmGates,
  lstmGradient,
  lstmStateGradient,
  gru,
  gruGates,
  gruGradient,
  gruRecurrentGradient,
  gruStateGradient,
  sumOfRanks,
  sharedByRanks,
  gatherRows,
  scatterRows,
  gatherParts,
  scatterParts,
  ofNeighbour,
} satisfies { readonly [O in OpName]: OpRule<OpAttributes[O]> }

/** Looks up the rule for an operator name that is only known at run time. */
export function ruleOf(op: OpName): OpRule<OpAttributes[OpName]> {
  return ops[op] as unknown as OpRule<OpAttributes[OpName]>
}

/** The floating-point operations of a node for one sample, or 0 if its rule counts none. */
export function nodeFlops(node: Node, types: ReadonlyMap<string, TensorType>): number {
  const inputs = node.inputs.map((id) => types.get(id) as TensorType)
  return ruleOf(node.op).flopsPerSample?.(inputs, node, node.attrs) ?? 0
}
