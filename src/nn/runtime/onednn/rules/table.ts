import { type Graph, type Node, valueTypes } from '../../../graph/graph.ts'
import type { OpName } from '../../../graph/ops/attributes.ts'
import { concat, pad, reshape, slice, transpose } from './arrange.ts'
import { attention } from './attention.ts'
import { batchNorm, batchNormReductions, batchNormTrain, batchStatistics } from './batch-norm.ts'
import { conv, convFilterGradient, convInputGradient } from './conv.ts'
import { activations, add, div, dropout, mul, scale, sub } from './elementwise.ts'
import { softmaxCrossEntropy, softmaxCrossEntropyGradient } from './cross-entropy.ts'
import { ctc, ctcGradient } from './ctc.ts'
import { gru, gruRecurrentGradient } from './gru.ts'
import { layerNorm, layerNormGradient } from './layer-norm.ts'
import { lstm, lstmGradient } from './lstm.ts'
import { batchMatmul, matmul } from './matmul.ts'
import { avgPool, avgPoolGradient, maxPool, maxPoolGradient } from './pool.ts'
import { causalMask, rotary } from './positions.ts'
import { reduceSum } from './reduce.ts'
import { rmsNorm, rmsNormGradient } from './rms-norm.ts'
import type { DnnRule, DnnRules } from './rule.ts'
import { softmax, softmaxGradient } from './softmax.ts'

/** Every operator that oneDNN can run. */
export const dnnRules: DnnRules = {
  conv,
  convInputGradient,
  convFilterGradient,
  maxPool,
  maxPoolGradient,
  avgPool,
  avgPoolGradient,
  batchNorm,
  batchNormTrain,
  batchStatistics,
  batchNormReductions,
  layerNorm,
  layerNormGradient,
  matmul,
  batchMatmul,
  attention,
  attentionGradient: attention,
  causalMask,
  rotary,
  rmsNorm,
  rmsNormGradient,
  lstm,
  lstmGradient,
  gru,
  gruRecurrentGradient,
  softmax,
  softmaxGradient,
  softmaxCrossEntropy,
  softmaxCrossEntropyGradient,
  ctc,
  ctcGradient,
  reduceSum,
  ...activations,
  scale,
  add,
  sub,
  mul,
  div,
  dropout,
  reshape,
  transpose,
  concat,
  slice,
  pad,
}

/** The rule of a node's operator, if there is one. */
export function dnnRuleOf(node: Node): DnnRule<OpName> | undefined {
  return dnnRules[node.op] as DnnRule<OpName> | undefined
}

/** Whether a node gains enough to move to oneDNN by itself. */
export function isAnchor(node: Node, shapes: readonly (readonly number[])[]): boolean {
  return dnnRuleOf(node)?.anchors?.(node, shapes) ?? false
}

/** An anchor, and the shapes of its inputs. */
export interface Anchor {
  readonly node: Node
  readonly shapes: readonly (readonly number[])[]
}

/** The anchors of a graph with a bound batch size. */
export function anchorsOf(graph: Graph): Anchor[] {
  const types = valueTypes(graph)
  return graph.nodes.flatMap((node) => {
    const shapes = node.inputs.map((id) => (types.get(id)?.shape ?? []).map(Number))
    return isAnchor(node, shapes) ? [{ node, shapes }] : []
  })
}
