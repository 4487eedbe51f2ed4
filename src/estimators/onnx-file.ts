/** Reads ONNX files without decoding their trees. A decoded tree takes about 2 kB per node, so a large forest would exhaust the memory. */
import { inMemory } from '../base/files/checksum.ts'
import { requireIntactOnnx } from '../base/files/onnx-checksum.ts'
import { type messages, onnx } from '../base/files/onnx-proto.ts'
import { splitMessage } from '../base/files/protobuf-fields.ts'

export type OnnxMessage = InstanceType<typeof onnx.ModelProto>

/** Attributes that have a value for each node or leaf of the trees. */
const ofTrees = /^(nodes|target|class)_/

/** The protobuf field numbers of the nested messages. */
const fields = { graph: 7, node: 1, attribute: 5 } as const

/** A file whose message can be changed, except for its operators, which can only be removed. */
export interface OnnxFile {
  /** The message, without the attributes of trees. */
  readonly model: OnnxMessage
  /** The file with the changes to `model.graph`. */
  toBytes(): Uint8Array
}

/** @throws {Error} if the bytes are not a protobuf message; {DataError} if their checksum is wrong */
export function readOnnx(bytes: Uint8Array): OnnxFile {
  const [graphs, others] = splitMessage(bytes, fields.graph)
  requireIntactOnnx(inMemory(bytes))
  const model = onnx.ModelProto.decode(Buffer.concat(others))
  const operators = new Map<messages.INodeProto, Uint8Array>()
  if (graphs.length > 0) {
    const [nodes, rest] = splitMessage(graphs.length === 1 ? graphs[0] : Buffer.concat(graphs), fields.node)
    for (const value of nodes) {
      const [attributes, own] = splitMessage(value, fields.attribute)
      const node = onnx.NodeProto.decode(Buffer.concat(own))
      node.attribute = attributes.filter((each) => !ofTrees.test(nameOf(each))).map((each) => onnx.AttributeProto.decode(each))
      operators.set(node, value)
    }
    model.graph = onnx.GraphProto.decode(Buffer.concat(rest))
    model.graph.node = [...operators.keys()]
  }
  return {
    model,
    toBytes() {
      const { graph } = model
      const kept = onnx.ModelProto.encode({ ...model, graph: null })
      if (!graph) return kept.finish()
      kept.uint32(tagOf(fields.graph)).fork()
      for (const node of graph.node ?? []) kept.uint32(tagOf(fields.node)).bytes(operators.get(node)!)
      return onnx.GraphProto.encode({ ...graph, node: [] }, kept)
        .ldelim()
        .finish()
    },
  }
}

const tagOf = (field: number): number => (field << 3) | 2

/** The name of an attribute, which is its first field in every file. */
function nameOf(attribute: Uint8Array): string {
  return attribute[0] === tagOf(1) ? new TextDecoder().decode(attribute.subarray(2, 2 + attribute[1])) : ''
}
