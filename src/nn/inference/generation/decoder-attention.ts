/** Describes an attention of a language model for a backend that keeps a key-value cache. */
import type { OnnxAttributes } from '../../../base/files/onnx.ts'
import { elementCount, type Node, type NodeOf } from '../../graph/graph.ts'

type Nodes = ReadonlyMap<string, Node>

/** Whether a node is the last product of an attention: that of its weights and its values. */
export const isAttention = (node: Node): node is NodeOf<'batchMatmul'> => node.op === 'batchMatmul' && !node.attrs.transposeB

/** The number of different heads in a value `[batch, …, steps, width]`. A `concat` only repeats them. */
export function headsOf(id: string, nodes: Nodes): number {
  const { op, inputs, shape } = nodes.get(id)!
  return op === 'concat' ? headsOf(inputs[0]!, nodes) : elementCount(shape.slice(1, -2).map(Number))
}

/** The queries, keys and values of an attention, and the attributes of ONNX Runtime's `GroupQueryAttention`. It is always causal. */
export function attentionOf(mixed: Node, nodes: Nodes, capacity: number) {
  const [weights, values] = mixed.inputs as [string, string]
  let scores = nodes.get(weights)!
  let window = capacity
  for (; scores.op !== 'batchMatmul'; scores = nodes.get(scores.inputs[0]!)!) if (scores.op === 'causalMask') window = scores.attrs.window
  const heads = { num_heads: headsOf(mixed.id, nodes), kv_num_heads: headsOf(values, nodes) }
  const attributes: OnnxAttributes = {
    ...heads,
    scale: { float: scores.attrs.factor },
    ...(window < capacity && { local_window_size: window }),
  }
  return { operands: [...scores.inputs, values], attributes, factor: scores.attrs.factor, window }
}
