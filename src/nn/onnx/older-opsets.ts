import type { Static } from './operand.ts'
import type { FileGraph, FileNode } from './proto.ts'

/** Attributes in opsets 11 and 12 that became inputs in opset 13. */
const moved: Readonly<Record<string, string>> = { Squeeze: 'axes', Unsqueeze: 'axes', ReduceSum: 'axes', Split: 'split' }

/** Converts a file from opset 11 or 12 to the form of opset 13. */
export function withInputs(file: FileGraph): FileGraph {
  const initializers = new Map<string, Static>(file.initializers)
  const nodes = file.nodes.map((node, i): FileNode => {
    if (node.domain !== '') return node
    if (node.op === 'Softmax' || node.op === 'LogSoftmax') return alongLast(node)
    const name = moved[node.op]
    const list = name === undefined ? undefined : node.attributes.get(name)
    if (name === undefined || !Array.isArray(list)) return node
    const input = `${name} of node ${i}`
    initializers.set(input, { kind: 'static', dtype: 'int64', shape: [list.length], data: list as number[] })
    return { ...node, inputs: [node.inputs[0] ?? '', input], attributes: new Map([...node.attributes].filter(([key]) => key !== name)) }
  })
  return { ...file, nodes, initializers }
}

/** Before opset 13, softmax covers all dimensions from `axis` (default: 1) to the last. The reader checks that `axis` is the last. */
function alongLast(node: FileNode): FileNode {
  const axis = node.attributes.get('axis') ?? 1
  return { ...node, attributes: new Map([...node.attributes, ['axis', axis], ['upToTheLast', 1]]) }
}
