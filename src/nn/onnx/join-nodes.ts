/** Joins nodes that only have a meaning together. The nodes that they replace stay, but no output needs them any more. */
import type { FileGraph, FileNode } from './proto.ts'

/** The domain of the operators that this file introduces. */
export const joinedDomain = 'tutti.joined'

type Producer = (name: string | undefined, ...ops: string[]) => FileNode | undefined

export function joinNodes(file: FileGraph): FileGraph {
  const producers = new Map(file.nodes.map((node) => [node.outputs[0], node]))
  const producer: Producer = (name, ...ops) => {
    const node = name ? producers.get(name) : undefined
    return node?.domain === '' && ops.includes(node.op) ? node : undefined
  }
  return { ...file, nodes: file.nodes.map((node) => (node.domain === '' && joined(node, producer, file)) || node) }
}

function joined(node: FileNode, producer: Producer, { module, initializers, nodes }: FileGraph): FileNode | undefined {
  const [first = '', second = ''] = node.inputs
  const as = (op: string, inputs: readonly string[], { attributes } = node): FileNode => ({
    ...node,
    op,
    domain: joinedDomain,
    inputs,
    attributes,
  })
  const random = (name: string | undefined): string | undefined => module && producer(name, 'RandomUniformLike')?.inputs[0]
  switch (node.op) {
    case 'SequenceAt': {
      const split = producer(first, 'SplitToSequence')
      return split && as('Piece', [split.inputs[0] ?? '', split.inputs[1] ?? '', second], split)
    }
    case 'MatMul': {
      const turn = module && producer(second, 'Transpose')
      const matrix = turn?.inputs[0] ?? ''
      const isLinear = initializers.get(matrix)?.shape.length === 2 && String(turn?.attributes.get('perm') ?? [1, 0]) === '1,0'
      return isLinear ? as('Linear', [first, matrix]) : undefined
    }
    case 'CastLike':
      return { ...node, inputs: [first, random(second) ?? second] }
    // Channel dropout and stochastic depth draw their masks as `bernoulli(keep)`, or as `floor(rand + keep)`.
    case 'Less': {
      const like = node.call?.name === 'bernoulli' ? random(first) : undefined
      return like === undefined ? undefined : as('RandomMask', [like, second])
    }
    case 'Floor': {
      const [drawn, keep = ''] = producer(first, 'Add')?.inputs ?? []
      const like = random(drawn)
      return like === undefined ? undefined : as('RandomMask', [like, keep])
    }
    case 'ScatterND': {
      // `x[mask] = value` lists the coordinates of the mask, and repeats the value for each.
      const listed = producer(producer(second, 'Transpose')?.inputs[0], 'NonZero')
      const repeated = producer(producer(node.inputs[2], 'Reshape')?.inputs[0] ?? node.inputs[2], 'Expand')
      if (!listed || !repeated || !node.call?.name.startsWith('index_put')) return undefined
      let mask = listed.inputs[0] ?? ''
      while (isOfSameCall(producer(mask, 'Expand', 'Unsqueeze'), node)) mask = producer(mask, 'Expand', 'Unsqueeze')!.inputs[0] ?? ''
      return as('AssignMasked', [first, mask, repeated.inputs[0] ?? ''])
    }
    case 'ConcatFromSequence': {
      // The exporter loops over the bags. It names each value after the call that computes it.
      if (!node.call?.name.includes('embedding_bag')) return undefined
      const [offsets, weights] = [2, 6].map((at) => /^%(.*)/.exec(node.call?.args[at] ?? '')?.[1])
      // The optimiser merges equal offsets. The condition of the loop then leads to them.
      const count = producer(producer(first, 'Loop')?.inputs[1], 'Less')?.inputs[1]
      const length = producer(producer(count, 'Size')?.inputs[0] ?? offsets, 'Range')?.inputs[2]
      const lookup = nodes.find((each) => each.op === 'Gather' && isOfSameCall(each, node))
      return lookup && length ? as('EmbeddingBag', [...lookup.inputs, length, weights ?? '']) : undefined
    }
    default:
      return undefined
  }
}

const isOfSameCall = (a: FileNode | undefined, b: FileNode): boolean => JSON.stringify(a?.call) === JSON.stringify(b.call)
