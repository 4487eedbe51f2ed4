/** Writes ONNX models: a thin layer over the protobuf classes of `onnx-proto`. */
import { ConfigError } from '../errors.ts'
import { bytesOf } from '../memory/bytes-of.ts'
import type { DType } from '../memory/dtype.ts'
import { formatBytes } from '../text/format.ts'
import { isBatchDim, type Shape } from '../memory/shape.ts'
import { withChecksum } from './onnx-checksum.ts'
import { OnnxList, tagOf } from './onnx-list.ts'
import { onnx } from './onnx-proto.ts'

/** The ONNX element types that tutti writes. */
export type OnnxDType = DType | 'int64' | 'string'

/** Attributes of an ONNX node: integers, strings, lists, floats (wrapped, because 1.0 equals 1 in JavaScript) and float64 vectors. */
export type OnnxAttributes = Readonly<
  Record<
    string,
    | number
    | string
    | readonly number[]
    | { readonly float: number }
    | { readonly floats: readonly number[] }
    | { readonly doubles: readonly number[] | Float64Array }
    | readonly string[]
  >
>

/** The element types of constants. */
type ConstantDType = 'float32' | 'float64' | 'int32' | 'int64' | 'bool'

const elementTypes = {
  float32: onnx.TensorProto.DataType.FLOAT,
  float64: onnx.TensorProto.DataType.DOUBLE,
  int32: onnx.TensorProto.DataType.INT32,
  int64: onnx.TensorProto.DataType.INT64,
  uint8: onnx.TensorProto.DataType.UINT8,
  bool: onnx.TensorProto.DataType.BOOL,
  string: onnx.TensorProto.DataType.STRING,
} satisfies Record<OnnxDType, number>

/** The opset of the written files. It supports ScatterND with addition and the newer forms of reductions. */
export const opset = 17

/** Maximum size of an ONNX file, in bytes: protobuf reads no larger message. */
export const maximumOnnxBytes = 2 ** 31 - 1

/** Attributes of a node. Long lists are encoded separately. */
type Attributes = Readonly<Record<string, OnnxAttributes[string] | OnnxList>>

/** The opset version of each domain (default: 1). */
const versions: Readonly<Record<string, number>> = { '': opset, 'ai.onnx.ml': 3 }

/** One ONNX node. */
interface OnnxNode {
  readonly opType: string
  readonly domain: string
  readonly inputs: readonly string[]
  readonly outputs: readonly string[]
  readonly attributes: Attributes
}

type ValueInfo = InstanceType<typeof onnx.ValueInfoProto>

/** An ONNX file and its external data file, each as parts in order. */
export interface EncodedOnnx {
  readonly parts: readonly Uint8Array[]
  readonly external: readonly Uint8Array[]
}

/** Collects nodes, inputs, outputs and initialisers of one ONNX graph. */
export class OnnxBuilder {
  readonly #nodes: OnnxNode[] = []
  readonly #inputs = new Map<string, ValueInfo>()
  readonly #outputs = new Map<string, ValueInfo>()
  readonly #initializers = new Map<string, InstanceType<typeof onnx.TensorProto>>()
  readonly #constants = new Map<string, string>()
  readonly #metadata = new Map<string, string>()
  readonly #taken: Set<string>
  #next = 0

  /** @param taken - Names that are added later, such as those of parameters */
  constructor(taken: Iterable<string> = []) {
    this.#taken = new Set(taken)
  }

  /** Reserves `name`, with `_` appended as often as needed to make it unique. Users can give inputs and outputs any name. */
  unique(name: string): string {
    if (this.#taken.has(name)) return this.unique(`${name}_`)
    this.#taken.add(name)
    return name
  }

  /** Declares an input. `'batch'` becomes a dynamic dimension. */
  input(name: string, shape: Shape, dtype: OnnxDType): void {
    this.#taken.add(name)
    this.#inputs.set(name, valueInfo(name, shape, dtype))
  }

  /** Declares an output: the name of a node's output. */
  output(name: string, shape: Shape, dtype: OnnxDType): void {
    this.#outputs.set(name, valueInfo(name, shape, dtype))
  }

  /** Adds a node and returns the names of its outputs. */
  node(
    opType: string,
    inputs: readonly string[],
    attributes: Attributes,
    outputs: number | readonly string[],
    domain = '',
  ): readonly string[] {
    const names = typeof outputs === 'number' ? Array.from({ length: outputs }, () => this.#free(opType)) : outputs
    this.#nodes.push({ opType, domain, inputs: [...inputs], outputs: names, attributes })
    return names
  }

  /** Adds a node with one output, and returns its name. */
  readonly emit = (opType: string, inputs: readonly string[], attributes: Attributes = {}, domain = ''): string =>
    this.node(opType, inputs, attributes, 1, domain)[0]!

  /** A constant tensor; equal ones are stored once. Returns its name. */
  constant(values: readonly number[], shape: readonly number[], dtype: ConstantDType): string {
    const key = `${dtype} [${shape.join()}] ${values.join()}`
    const existing = this.#constants.get(key)
    if (existing !== undefined) return existing
    const name = this.#free('constant')
    this.#constants.set(key, name)
    this.#store(name, shape, dtype, encodeValues(values, dtype))
    return name
  }

  /** A new name for the output of a node. */
  #free(kind: string): string {
    const name = `${kind}_${this.#next++}`
    return this.#taken.has(name) ? this.#free(kind) : name
  }

  /** Stores a float32 tensor under the given name. */
  initializer(name: string, values: Float32Array, shape: readonly number[]): void {
    this.#store(name, shape, 'float32', bytesOf(values))
  }

  /** Leaves the values of an initialiser out of the file. The runtime must get them from memory. */
  leaveOut(name: string): void {
    const { dims, dataType } = this.#initializers.get(name)!
    const place = { dataLocation: onnx.TensorProto.DataLocation.EXTERNAL, externalData: [{ key: 'location', value: 'memory' }] }
    this.#initializers.set(name, onnx.TensorProto.create({ name, dims, dataType, ...place }))
  }

  /** Adds a metadata entry. */
  describe(key: string, value: string): void {
    this.#metadata.set(key, value)
  }

  /** A large constant tensor. Returns its name. */
  stored(values: Float32Array | Float64Array, shape: readonly number[]): string {
    const name = this.#free('stored')
    this.#store(name, shape, values instanceof Float32Array ? 'float32' : 'float64', bytesOf(values))
    return name
  }

  #store(name: string, shape: readonly number[], dtype: ConstantDType, rawData: Uint8Array): void {
    this.#initializers.set(name, onnx.TensorProto.create({ name, dims: [...shape], dataType: elementTypes[dtype], rawData }))
  }

  /** Encodes the file. @throws {ConfigError} if it is too large for ONNX */
  finish(name: string): Uint8Array {
    return joinOnnx(name, this.encode(name).parts)
  }

  /** Like {@link finish}, with a checksum, for a model that may be saved. */
  finishFile(name: string): Uint8Array {
    return joinOnnx(name, withChecksum(this.encode(name).parts))
  }

  /**
   * Encodes the file in parts, without copying the stored tensors.
   * @param metadata - Computes further metadata from the finished graph
   * @param location - The name of a file beside this one, which then gets all but the smallest tensors
   */
  encode(name: string, metadata: (graph: object) => Readonly<Record<string, string>> = () => ({}), location?: string): EncodedOnnx {
    const domains = new Set(['', ...this.#nodes.map((node) => node.domain)])
    const graph = {
      name,
      node: this.#nodes.map(nodeProto),
      input: [...this.#inputs.values()],
      output: [...this.#outputs.values()],
      initializer: [...this.#initializers.values()],
    }
    // Fields are written in order. The nodes are encoded one by one, because long lists are not part of `graph`.
    const writer = onnx.GraphProto.encode({})
    for (const [at, node] of graph.node.entries()) {
      onnx.NodeProto.encode(node, writer.uint32(tagOf(1)).fork())
      for (const [key, value] of Object.entries(this.#nodes[at]!.attributes))
        if (value instanceof OnnxList) writer.uint32(tagOf(5)).bytes(value.encode(key))
      writer.ldelim()
    }
    const tensors = encodeTensors(graph.initializer, location)
    const ends = onnx.GraphProto.encode({ input: graph.input, output: graph.output }).finish()
    const head = onnx.ModelProto.encode({ irVersion: 8, producerName: 'tutti' }).finish()
    const tail = onnx.ModelProto.encode({
      opsetImport: [...domains].map((domain) => ({ domain, version: versions[domain] ?? 1 })),
      metadataProps: [...this.#metadata, ...Object.entries(metadata(graph))].map(([key, value]) => ({ key, value })),
    }).finish()
    const whole = field(7, [onnx.GraphProto.encode({ name }, writer).finish(), ...tensors.parts, ends])
    return { parts: [head, ...whole, tail], external: tensors.external }
  }
}

/** The bytes of a file without external data. @throws {ConfigError} if it is too large for ONNX */
export function joinOnnx(name: string, parts: readonly Uint8Array[]): Uint8Array {
  if (sizeOf(parts) <= maximumOnnxBytes) return Buffer.concat(parts)
  throw new ConfigError(
    `onnx: ${name} does not fit in an ONNX file — expected at most ${formatBytes(maximumOnnxBytes)}, got ${formatBytes(sizeOf(parts))} (use a smaller model, or save it as .safetensors)`,
  )
}

/** Smaller tensors are never external, because runtimes need shapes and indices when they load the graph. */
const leastExternalBytes = 1024

function encodeTensors(tensors: readonly InstanceType<typeof onnx.TensorProto>[], location: string | undefined): EncodedOnnx {
  const external: Uint8Array[] = []
  let offset = 0
  const parts = tensors.flatMap((tensor) => {
    const { name, dims, dataType, rawData } = tensor
    if (tensor.externalData.length > 0) return field(5, [onnx.TensorProto.encode(tensor).finish()])
    if (location === undefined || rawData.length < leastExternalBytes)
      return field(5, [onnx.TensorProto.encode({ name, dims, dataType }).finish(), ...field(9, [rawData])])
    const externalData = Object.entries({ location, offset, length: rawData.length }).map(([key, value]) => ({ key, value: String(value) }))
    external.push(rawData)
    offset += rawData.length
    const dataLocation = onnx.TensorProto.DataLocation.EXTERNAL
    return field(5, [onnx.TensorProto.encode({ name, dims, dataType, externalData, dataLocation }).finish()])
  })
  return { parts, external }
}

const sizeOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { length }) => sum + length, 0)

/** A protobuf field whose content is `parts`. */
function field(number: number, parts: readonly Uint8Array[]): Uint8Array[] {
  return [onnx.GraphProto.encode({}).uint32(tagOf(number)).uint64(sizeOf(parts)).finish(), ...parts]
}

function nodeProto({ opType, domain, inputs, outputs, attributes }: OnnxNode): InstanceType<typeof onnx.NodeProto> {
  return onnx.NodeProto.create({
    opType,
    domain,
    name: `${opType}/${outputs[0]}`,
    input: [...inputs],
    output: [...outputs],
    attribute: Object.entries(attributes).flatMap(([name, value]) => (value instanceof OnnxList ? [] : [attribute(name, value)])),
  })
}

function encodeValues(values: readonly number[] | Float64Array, dtype: ConstantDType): Uint8Array {
  if (dtype === 'float32') return new Uint8Array(Float32Array.from(values).buffer)
  if (dtype === 'float64') return new Uint8Array(Float64Array.from(values).buffer)
  if (dtype === 'int32') return new Uint8Array(Int32Array.from(values).buffer)
  if (dtype === 'int64') return new Uint8Array(BigInt64Array.from(values as readonly number[], (value) => BigInt(value)).buffer)
  return Uint8Array.from(values)
}

function valueInfo(name: string, shape: Shape, dtype: OnnxDType): ValueInfo {
  const dim = shape.map((extent) => (isBatchDim(extent) ? { dimParam: extent } : { dimValue: extent }))
  return onnx.ValueInfoProto.create({ name, type: { tensorType: { elemType: elementTypes[dtype], shape: { dim } } } })
}

function attribute(name: string, value: OnnxAttributes[string]): InstanceType<typeof onnx.AttributeProto> {
  const kinds = onnx.AttributeProto.AttributeType
  if (typeof value === 'string') return onnx.AttributeProto.create({ name, type: kinds.STRING, s: new TextEncoder().encode(value) })
  if (typeof value === 'number') return onnx.AttributeProto.create({ name, type: kinds.INT, i: value })
  if ('float' in value) return onnx.AttributeProto.create({ name, type: kinds.FLOAT, f: value.float })
  if ('floats' in value) return onnx.AttributeProto.create({ name, type: kinds.FLOATS, floats: [...value.floats] })
  if ('doubles' in value) {
    const t = { dims: [value.doubles.length], dataType: elementTypes.float64, rawData: encodeValues(value.doubles, 'float64') }
    return onnx.AttributeProto.create({ name, type: kinds.TENSOR, t })
  }
  if (typeof value[0] !== 'string') return onnx.AttributeProto.create({ name, type: kinds.INTS, ints: [...(value as readonly number[])] })
  const strings = (value as readonly string[]).map((text) => new TextEncoder().encode(text))
  return onnx.AttributeProto.create({ name, type: kinds.STRINGS, strings })
}
