/**
 * Recomputation within one program. The forward pass is divided into blocks, and only their inputs are kept. The backward pass computes
 * each block again when it gets there.
 * @see Chen et al., Training deep nets with sublinear memory cost, arXiv 1604.06174, 2016
 */
import { sumOf } from '../../../../base/sums.ts'
import { dependents } from '../../../graph/grad.ts'
import {
  bindShape,
  elementCount,
  elementsPerSample,
  gradientPrefix,
  type Graph,
  isBatchDim,
  type Node,
  parameterPrefix,
} from '../../../graph/graph.ts'
import { ancestorsOf } from '../../../graph/prune.ts'
import { workingBytes } from '../../../graph/working-bytes.ts'
import type { Lowerings } from '../../lower.ts'
import type { HloBuilder } from './builder.ts'
import type { HloOptions } from './lower-graph.ts'

/** Whether a training step may need more memory than this. XLA fuses some activations away, so the estimate is high. */
export function activationsExceed(limitBytes: number, graph: Graph, { batchSize, precision, update }: HloOptions): boolean {
  if (!graph.outputs.some(({ name }) => name.startsWith(gradientPrefix))) return false
  const tensors = [...graph.inputs, ...graph.outputs, ...(update?.outputs ?? [])].filter(({ shape }) => !shape.some(isBatchDim))
  const stateBytes = 4 * sumOf(tensors.map(({ shape }) => elementCount(bindShape(shape, 1))))
  return stateBytes + workingBytes(graph, batchSize) / (precision === 'bfloat16' ? 2 : 1) > limitBytes
}

/** Makes the backward pass read copies of the forward nodes. A graph without both passes stays as it is. */
export function withRecomputation(graph: Graph): Graph {
  const forward = ancestorsOf(
    graph.nodes,
    graph.outputs.filter(({ name }) => name === 'loss'),
  ).nodes
  const isForward = new Set(forward.map(({ id }) => id))
  const { inner, kept } = divide(forward, graph)
  const nodes: Node[] = []
  const copies = new Map<string, string>()
  /** The newest gradient of an activation. */
  let latest: string | undefined

  function again(id: string, isInput = false): string {
    const node = inner.get(id) ?? (isInput ? kept.get(id) : undefined)
    if (node === undefined || latest === undefined) return id
    if (copies.has(id)) return copies.get(id)!
    const copy: Node = inner.has(id)
      ? { ...node, inputs: node.inputs.map((input) => again(input, true)) }
      : { ...node, op: 'stopGradient', inputs: [id, latest], attrs: {} }
    nodes.push({ ...copy, id: `${id} again` })
    copies.set(id, `${id} again`)
    return `${id} again`
  }

  const gradients = dependents(graph.nodes, new Set(['divisor']))
  for (const node of graph.nodes) {
    const inputs = isForward.has(node.id) ? node.inputs : node.inputs.map((id) => again(id))
    nodes.push({ ...node, inputs })
    if (!isForward.has(node.id) && gradients.has(node.id) && node.shape.some(isBatchDim)) latest = node.id
  }
  return { ...graph, nodes }
}

/**
 * Ends blocks where only one activation is still needed, as between the layers of a Transformer model. With n such places, it makes about
 * √n blocks of equal size, or more if they are uneven. The last block is not computed again, because its gradient follows at once.
 */
function divide(forward: readonly Node[], { inputs }: Graph) {
  const learned = dependents(forward, new Set(inputs.map(({ name }) => name).filter((name) => name.startsWith(parameterPrefix))))
  const activations = forward.filter(({ id, shape }) => learned.has(id) && shape.some(isBatchDim))
  const lastRead = new Map(activations.flatMap((node, at) => node.inputs.map((id) => [id, at] as const)))
  const ends = new Set<Node>()
  let neededUntil = 0
  for (const [at, node] of activations.entries()) {
    if (neededUntil <= at) ends.add(node)
    neededUntil = Math.max(neededUntil, lastRead.get(node.id) ?? at)
  }
  const sizeOf = (nodes: readonly Node[]): number => sumOf(nodes.map(({ shape }) => elementsPerSample(shape)))
  const wanted = sizeOf(activations) / (2 * Math.sqrt(ends.size))
  const blocks: Node[][] = [[]]
  for (const node of activations) {
    blocks.at(-1)!.push(node)
    if (ends.has(node) && node !== activations.at(-1) && sizeOf(blocks.at(-1)!) >= wanted) blocks.push([])
  }
  const repeated = blocks.slice(0, -1)
  const byId = (nodes: readonly Node[]) => new Map(nodes.map((node) => [node.id, node]))
  // The first block has no activation as its input, so its first one is kept.
  const kept = byId([...activations.slice(0, 1), ...repeated.map((block) => block.at(-1)!)])
  return { kept, inner: byId(repeated.flat().filter(({ id }) => !kept.has(id))) }
}

/** With a second input, `stopGradient` also waits for that one. Otherwise XLA would merge the copies with the forward pass. */
export function barrierRules(hlo: HloBuilder): Lowerings {
  return {
    stopGradient({ inputs: [x, after] }) {
      if (after === undefined) return x
      return hlo.asStored(x, (stored) => {
        const both = [stored, hlo.isNarrow(after) ? hlo.narrow(after) : after]
        return hlo.opWithResults('optimization_barrier', both, both.map(hlo.typeOf), {})[0]
      })
    },
  }
}
