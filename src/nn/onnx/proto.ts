/** Converts the protobuf messages of an ONNX file to the plain data that the importer needs. */
import { inMemory } from '../../base/files/checksum.ts'
import { requireIntactOnnx } from '../../base/files/onnx-checksum.ts'
import { DataError } from '../../base/errors.ts'
import { type messages, onnx } from '../../base/files/onnx-proto.ts'
import { graphBytes, keepNotes, notesOf } from './notes.ts'
import { type TorchModule, withModule } from './pytorch/module.ts'
import { type Call, callOf, isRewritten, signatureOf, sourcesOf } from './pytorch/signature.ts'
import { readTensor } from './tensor.ts'
import { changeGraph, type GraphChange, type ReadExternal } from './options.ts'
import type { Static } from './operand.ts'

/** The protobuf message of a whole file. */
export type ModelProto = InstanceType<typeof onnx.ModelProto>

/** The value of an attribute. */
export type Attribute = number | string | readonly number[] | readonly string[] | Static

/** One node of a file. */
export interface FileNode {
  readonly op: string
  readonly domain: string
  /** May be empty. */
  readonly name: string
  /** Names of the input values; `''` for an omitted input. */
  readonly inputs: readonly string[]
  readonly outputs: readonly string[]
  readonly attributes: ReadonlyMap<string, Attribute>
  readonly call?: Call | undefined
}

/** An input of the graph that is not an initialiser. */
export interface FileInput {
  readonly name: string
  /** The ONNX element type. */
  readonly elementType: number
  /** Each dimension is a size, or the name of a dynamic dimension (`''` if it is unnamed). */
  readonly shape: readonly (number | string)[]
}

/** The graph of a file. */
export interface FileGraph {
  readonly name: string
  /** Version of the standard operators. */
  readonly opset: number
  readonly inputs: readonly FileInput[]
  readonly outputs: readonly string[]
  readonly nodes: readonly FileNode[]
  readonly initializers: ReadonlyMap<string, Static>
  /** The ONNX element types of the values for which the file states one. */
  readonly types: ReadonlyMap<string, number>
  /** The program that wrote the file. */
  readonly producer: string
  /** Set if the file lists the tensors of a PyTorch module. Otherwise the import guesses which ones are parameters. */
  readonly module?: TorchModule
  /** Whether an output named `loss` is one like any other (default: false). */
  readonly ignoresLoss?: boolean
}

/** @throws {DataError} DATA if the bytes are not an ONNX file */
export function decodeModel(bytes: Uint8Array): ModelProto {
  requireIntactOnnx(inMemory(bytes))
  try {
    const model = onnx.ModelProto.decode(bytes)
    if (model.graph) keepNotes(model.graph, graphBytes(bytes))
    return model
  } catch (cause) {
    throw notOnnx(bytes.byteLength, cause)
  }
}

/** The error for a file that cannot be decoded. */
export function notOnnx(bytes: number, cause: unknown): DataError {
  return new DataError(
    `import: ${bytes} bytes are not an ONNX file — expected a complete ONNX model (check whether the file is truncated or has another format)`,
    {},
    cause,
  )
}

/**
 * Reads the graph of a decoded file.
 * @param external - Reads weights from external data files
 * @throws {DataError} DATA if there is no graph, or a tensor cannot be read
 */
export function readGraph(model: ModelProto, external?: ReadExternal, { [changeGraph]: change }: GraphChange = {}): FileGraph {
  const { graph } = model
  if (graph === null || graph === undefined || (graph.node ?? []).length === 0) {
    throw new DataError(
      'import: the file contains no model description and no graph — expected a complete ONNX model (check whether the file is truncated or has another format)',
    )
  }
  const initializers = new Map((graph.initializer ?? []).map((tensor) => [tensor.name ?? '', readTensor(tensor, external)]))
  const standard = (model.opsetImport ?? []).find(({ domain }) => isStandard(domain ?? ''))
  const notes = notesOf(graph)
  const values = (graph.valueInfo ?? []).map(readInput)
  const file = {
    name: graph.name ?? '',
    opset: Number(standard?.version ?? 0),
    inputs: (graph.input ?? []).map(readInput).filter(({ name }) => !initializers.has(name)),
    outputs: (graph.output ?? []).map(({ name }) => name ?? ''),
    nodes: (graph.node ?? []).map((node, i) => ({ ...readNode(node, external), call: callOf(notes.nodes[i]) })),
    initializers,
    types: new Map(values.map(({ name, elementType }) => [name, elementType])),
    producer: model.producerName ?? '',
  }
  if (change) return change(file)
  const signature = signatureOf(notes.own)
  if (signature === undefined) return file
  const sources = new Map(values.map(({ name }, i) => [name, sourcesOf(notes.values[i])]))
  return withModule(file, signature, sources, notes.nodes.some(isRewritten))
}

/** Whether this is one of the two names of the standard domain. */
function isStandard(domain: string): boolean {
  return domain === '' || domain === 'ai.onnx'
}

function readInput({ name, type }: messages.IValueInfoProto): FileInput {
  const tensor = type?.tensorType
  const shape = (tensor?.shape?.dim ?? []).map((dim) => {
    const extent = Number(dim.dimValue ?? 0)
    return extent > 0 ? extent : (dim.dimParam ?? '')
  })
  return { name: name ?? '', elementType: Number(tensor?.elemType ?? 0), shape }
}

function readNode(node: messages.INodeProto, external?: ReadExternal): FileNode {
  const domain = node.domain ?? ''
  return {
    op: node.opType ?? '',
    domain: isStandard(domain) ? '' : domain,
    name: node.name ?? '',
    inputs: node.input ?? [],
    outputs: node.output ?? [],
    attributes: new Map(
      (node.attribute ?? []).flatMap((attribute) => {
        const value = readAttribute(attribute, external)
        return value === undefined ? [] : [[attribute.name ?? '', value] as const]
      }),
    ),
  }
}

function textOf(bytes: Uint8Array | null | undefined): string {
  return new TextDecoder().decode(bytes ?? new Uint8Array())
}

/** Skips subgraphs and lists of tensors, because only unsupported operators have them. */
function readAttribute(attribute: messages.IAttributeProto, external?: ReadExternal): Attribute | undefined {
  const kinds = onnx.AttributeProto.AttributeType
  switch (attribute.type) {
    case kinds.INT:
      return Number(attribute.i ?? 0)
    case kinds.FLOAT:
      return attribute.f ?? 0
    case kinds.STRING:
      return textOf(attribute.s)
    case kinds.INTS:
      return (attribute.ints ?? []).map(Number)
    case kinds.FLOATS:
      return attribute.floats ?? []
    case kinds.STRINGS:
      return (attribute.strings ?? []).map(textOf)
    case kinds.TENSOR:
      return attribute.t ? readTensor(attribute.t, external) : undefined
    default:
      return undefined
  }
}
