import { elementCount, type Graph, type Node, sameShape, type TensorType, valueTypes } from '../../graph/graph.ts'
import { blockLength } from '../onednn/rules/cross-entropy.ts'
import type { Fusions } from '../onednn/rules/rule.ts'
import type { Assignment } from './assign.ts'

/** Operators whose primitives can fuse any activation that follows. */
const activatable: ReadonlySet<string> = new Set(['conv', 'matmul', 'add', 'sub', 'mul'])

function canApply(node: Node, activation: Activation): boolean {
  return activatable.has(node.op) || (node.op === 'batchNormTrain' && activation.op === 'relu')
}

/**
 * Finds the nodes that a primitive can compute together with its own node:
 * - an activation after a convolution, a product or a sum
 * - a ReLU after a batch norm, and its gradient with that of the batch norm
 * - the sum of a product and a graph input, or of a narrow product and any value
 * - the bias gradient with the filter gradient of a convolution
 * - the statistics of a batch with its normalisation, and the input gradient with the sums
 * - the gain and bias gradients with the input gradient of a layer norm
 * - a loss with its gradient, and with the bias of a wide last layer
 * - the gates of a recurrent layer with its value, and its other gradients with the gradient of its products
 * @param onednn - Nodes that run on oneDNN
 * @param consumers - Nodes that read each value
 */
export function fuse(
  graph: Graph,
  onednn: ReadonlySet<string>,
  consumers: ReadonlyMap<string, readonly Node[]>,
): Omit<Assignment, 'sides'> {
  const handedBack = new Set(graph.outputs.map((output) => output.value))
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]))
  const types = valueTypes(graph)
  const activationOf = new Map<string, { id: string; op: Activation['op'] }>()
  const sumOf = new Map<string, { id: string; input: string }>()
  const companionsOf = new Map<string, readonly string[]>()
  const absorbed = new Set<string>()
  const after = new Map<string, readonly string[]>()
  for (const node of graph.nodes) {
    if (!onednn.has(node.id) || absorbed.has(node.id)) continue
    const users = consumers.get(node.id) ?? []
    const only = users.length === 1 && !handedBack.has(node.id) && onednn.has(users[0]!.id) ? users[0] : undefined
    if (only !== undefined && isActivation(only) && canApply(node, only)) {
      activationOf.set(node.id, { id: only.id, op: only.op })
      absorbed.add(only.id)
    }
    const added = only && !absorbed.has(only.id) ? addedTo(types, node, only) : undefined
    if (added !== undefined) {
      sumOf.set(node.id, added)
      absorbed.add(added.id)
      after.set(node.id, [added.input])
    }
    const siblings = new Set(node.inputs.flatMap((id) => consumers.get(id) ?? []))
    for (const companion of siblings) {
      if (absorbed.has(companion.id) || !isCompanion(node, companion) || dependsOn(nodes, node, companion.id)) continue
      // The host computes the companion's value, so it must wait for the companion's inputs.
      const extra = companion.inputs.filter((id) => id !== node.id && nodes.has(id) && !node.inputs.includes(id))
      if (extra.some((id) => dependsOn(nodes, nodes.get(id) as Node, node.id))) continue
      const others = companionsOf.get(node.id) ?? []
      if (others.some((id) => nodes.get(id)?.op === companion.op)) continue
      companionsOf.set(node.id, [...others, companion.id])
      absorbed.add(companion.id)
      after.set(companion.id, [node.id])
      if (extra.length > 0) after.set(node.id, [...(after.get(node.id) ?? []), ...extra])
      if (!hasSeveral.has(node.op)) break
    }
  }
  const masks = new Map<string, { relu: string; upstream: string }>()
  const lossOf = new Map<string, string>()
  for (const node of graph.nodes) {
    if (!onednn.has(node.id) || handedBack.has(node.id)) continue
    const loss = onlyLossOf(node, consumers.get(node.id) ?? [], companionsOf)
    if (loss !== undefined && onednn.has(loss)) lossOf.set(node.id, loss)
    if (!isMaskOfNorm(node, nodes, consumers.get(node.id) ?? [], { activationOf, companionsOf }, onednn)) continue
    const [relu, upstream] = node.inputs as [string, string]
    masks.set(node.id, { relu, upstream })
    absorbed.add(node.id)
  }
  return { fusions: { activationOf, sumOf, companionsOf, masks, lossOf, absorbed }, after }
}

/** If a node is a large product that only a cross-entropy reads, returns the id of that loss's gradient. */
function onlyLossOf(node: Node, users: readonly Node[], companionsOf: Fusions['companionsOf']): string | undefined {
  if (node.op !== 'matmul' || elementCount(node.shape.map(Number)) <= blockLength) return undefined
  const gradient = users.find(({ op, inputs }) => op === 'softmaxCrossEntropyGradient' && inputs[0] === node.id)
  if (gradient === undefined) return undefined
  return users.every((user) => user === gradient || companionsOf.get(gradient.id)?.includes(user.id)) ? gradient.id : undefined
}

/** Whether a node is the gradient of a ReLU that a batch norm computed, and only the gradient of that batch norm reads it. */
function isMaskOfNorm(
  node: Node,
  nodes: ReadonlyMap<string, Node>,
  users: readonly Node[],
  { activationOf, companionsOf }: Pick<Fusions, 'activationOf' | 'companionsOf'>,
  onednn: ReadonlySet<string>,
): boolean {
  if (node.op !== 'reluGradient') return false
  const [relu] = node.inputs as [string]
  const norm = nodes.get(nodes.get(relu)?.inputs[0] ?? '')
  if (norm?.op !== 'batchNormTrain' || activationOf.get(norm.id)?.id !== relu) return false
  const sums = users.find(({ op }) => op === 'batchNormReductions')
  if (sums === undefined || !onednn.has(sums.id) || sums.inputs[0] !== norm.inputs[0] || sums.inputs[1] !== node.id) return false
  return users.every((user) => user === sums || companionsOf.get(sums.id)?.includes(user.id))
}

/** Kernels sum longer products block by block. Accumulating those into the output would round differently from a separate addition. */
const longestSum = 256

/** A product over so few elements, such as that of an adapter, takes no longer than a separate addition would. */
const narrowSum = 32

/** Matches the sum of a product without a bias and a graph input, as in gradient accumulation. A narrow product is added to any value. */
function addedTo(types: ReadonlyMap<string, TensorType>, product: Node, sum: Node): { id: string; input: string } | undefined {
  const input = sum.inputs.find((id) => id !== product.id)
  if (product.op !== 'matmul' || product.inputs.length !== 2 || sum.op !== 'add' || input === undefined) return undefined
  const other = types.get(input) as TensorType
  const inner = Number(types.get(product.inputs[0] as string)?.shape[product.attrs.transposeA ? 0 : 1])
  return inner <= ('op' in other ? narrowSum : longestSum) && sameShape(other.shape, product.shape) ? { id: sum.id, input } : undefined
}

/** Operators whose primitives compute the values of more than one companion. */
const hasSeveral: ReadonlySet<string> = new Set(['layerNormGradient', 'gruRecurrentGradient'])

type Activation = Extract<Node, { op: 'relu' | 'tanh' | 'sigmoid' }>

function isActivation(node: Node): node is Activation {
  return node.op === 'relu' || node.op === 'tanh' || node.op === 'sigmoid'
}

/** True when the primitive of `host` computes the value of `other` as well. */
function isCompanion(host: Node, other: Node): boolean {
  switch (host.op) {
    case 'convFilterGradient':
      return isChannelSum(other) && other.inputs[0] === host.inputs[1]
    case 'batchNormTrain':
      return other.op === 'batchStatistics' && other.inputs[0] === host.inputs[0]
    case 'batchNormReductions':
      // Both must have the same x, dL/dy and statistics, and the companion must read the sums of the host.
      return other.op === 'batchNormInputGradient' && other.inputs[4] === host.id && sameOperands(host, other)
    case 'softmaxCrossEntropyGradient':
      return other.op === 'softmaxCrossEntropy' && other.inputs.every((id, i) => id === host.inputs[i])
    case 'layerNormGradient':
      if (other.op === 'layerNormGainGradient') {
        return other.inputs[0] === host.inputs[0] && other.inputs[1] === host.inputs[2] && other.attrs.epsilon === host.attrs.epsilon
      }
      return isRowSum(other, host.shape.length) && other.inputs[0] === host.inputs[2]
    case 'lstm':
      return other.op === 'lstmGates' && isGatesOf(host, other, 2)
    case 'gru':
      return other.op === 'gruGates' && isGatesOf(host, other, 3)
    case 'gruRecurrentGradient':
      return (other.op === 'gruGradient' || other.op === 'gruStateGradient') && other.inputs.every((id, i) => id === host.inputs[i])
    case 'lstmGradient':
      return other.op === 'lstmStateGradient' && other.inputs.every((id, i) => id === host.inputs[i])
    default:
      return false
  }
}

/** Whether the gates node has the same inputs as the layer, plus the layer's value at index `value`. */
function isGatesOf(layer: Node, { inputs }: Node, value: number): boolean {
  const others = inputs.filter((_, i) => i !== value)
  return inputs[value] === layer.id && others.length === layer.inputs.length && others.every((id, i) => id === layer.inputs[i])
}

function sameOperands({ inputs: [x, upstream, statistics] }: Node, { inputs: others }: Node): boolean {
  return others[0] === x && others[1] === upstream && others[3] === statistics
}

/** A sum over everything but the channels of an image. */
function isChannelSum(node: Node): boolean {
  return node.op === 'reduceSum' && node.shape.length === 1 && node.attrs.dims.length >= 3 && !node.attrs.dims.includes(1)
}

/** A sum over everything but the last dim. */
function isRowSum(node: Node, rank: number): boolean {
  return node.op === 'reduceSum' && node.attrs.dims.length === rank - 1 && node.attrs.dims.every((dim, d) => dim === d)
}

/** True when `node` is, or needs, the value `id`. */
function dependsOn(nodes: ReadonlyMap<string, Node>, node: Node, id: string): boolean {
  const seen = new Set<string>()
  const waiting = [node.id]
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    if (next === id) return true
    if (seen.has(next)) continue
    seen.add(next)
    waiting.push(...(nodes.get(next)?.inputs ?? []))
  }
  return false
}
