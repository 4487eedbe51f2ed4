/** Reads ONNX files without decoding their trees. A decoded tree takes about 2 kB per node, so a large forest would exhaust the memory. */
import { inMemory } from '../base/files/checksum.ts'
import { requireIntactOnnx } from '../base/files/onnx-checksum.ts'
import { type messages, onnx } from '../base/files/onnx-proto.ts'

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
  const [graphs, others] = split(bytes, fields.graph)
  requireIntactOnnx(inMemory(bytes))
  const model = onnx.ModelProto.decode(Buffer.concat(others))
  const operators = new Map<messages.INodeProto, Uint8Array>()
  if (graphs.length > 0) {
    const [nodes, rest] = split(graphs.length === 1 ? graphs[0] : Buffer.concat(graphs), fields.node)
    for (const value of nodes) {
      const [attributes, own] = split(value, fields.attribute)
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

/** Splits a message into the values of one field, and the raw bytes of all other fields. */
function split(bytes: Uint8Array, field: number): readonly [readonly Uint8Array[], readonly Uint8Array[]] {
  const found: Uint8Array[] = []
  const others: Uint8Array[] = []
  let at = 0
  const integer = (): number => {
    let [value, scale] = [0, 1]
    for (;;) {
      const byte = bytes[at++]
      if (byte === undefined) throw new RangeError('the message ends within a field')
      value += (byte & 127) * scale
      if (byte < 128) return value
      scale *= 128
    }
  }
  while (at < bytes.length) {
    const start = at
    const tag = integer()
    const kind = tag & 7
    let length = 0
    if (kind === 0) integer()
    else if (kind === 1) length = 8
    else if (kind === 2) length = integer()
    else if (kind === 5) length = 4
    else throw new RangeError(`unknown kind of field ${kind}`)
    const value = at
    at += length
    if (at > bytes.length) throw new RangeError('the message ends within a field')
    if (tag === tagOf(field)) found.push(bytes.subarray(value, at))
    else others.push(bytes.subarray(start, at))
  }
  return [found, others]
}
