/**
 * Undoes the reversible work of the exporter's optimiser. It transposes, reshapes and reorders parameters, and stores equal ones once. This
 * file stores each under its key again, and adds the nodes that derive the old value from it.
 */
import { transposeInto } from '../matrices.ts'
import { floatsOf, known, knownList, type Static } from '../operand.ts'
import { gates } from '../operators/recurrent.ts'
import type { Attribute, FileGraph, FileNode } from '../proto.ts'
import type { Signature } from './signature.ts'
import { derivedFrom, release } from '../../../base/memory/mapped.ts'

/** For each stored tensor, the values that it was computed from. */
export type Sources = ReadonlyMap<string, readonly string[]>

/** For a call and one of its nodes: the argument that each input stands for, and the form that the node needs. */
const uses: readonly (readonly [RegExp, Readonly<Record<number, number>>, ('transposed' | 'reshaped')?])[] = [
  [/^linear MatMul$/, { 1: 1 }, 'transposed'],
  [/^linear Add$/, { 1: 2 }],
  [/^(linear Gemm|conv\w+ Conv\w*|instance_norm InstanceNormalization)$/, { 1: 1, 2: 2 }],
  [/^addmm Gemm$/, { 1: 2, 2: 0 }],
  [/layer_norm LayerNormalization$/, { 1: 2, 2: 3 }],
  [/batch_norm\w* BatchNormalization$/, { 1: 1, 2: 2, 3: 3, 4: 4 }],
  [/^group_norm Mul$/, { 1: 2 }, 'reshaped'],
  [/^group_norm Add$/, { 1: 3 }, 'reshaped'],
  [/^prelu PRelu$/, { 1: 1 }, 'reshaped'],
  [/^(mul Mul|add Add|embedding Gather|expand Expand)$/, { 0: 0, 1: 1 }],
]

/** The graph in which nodes read the module's own tensors wherever that is possible. It overwrites the arrays of transposed matrices. */
export function restoreParameters(graph: FileGraph, signature: Signature, sources: Sources): FileGraph {
  const restorer = new Restorer(graph, signature, sources)
  const nodes = graph.nodes.map((node) => ({ ...node, inputs: node.inputs.map((name, i) => restorer.input(node, name, i)) }))
  return { ...graph, nodes: [...restorer.nodes, ...nodes], initializers: restorer.tensors }
}

class Restorer {
  /** The new nodes. They read only stored tensors and each other, so they can come first. */
  readonly nodes: FileNode[] = []
  readonly tensors: Map<string, Static>
  readonly #stored: FileGraph['initializers']
  readonly #signature: Signature
  readonly #sources: Sources
  readonly #keys: ReadonlySet<string>
  readonly #turned = new Map<string, Static>()
  #scratch = new Float32Array(0)

  constructor({ initializers }: FileGraph, signature: Signature, sources: Sources) {
    this.tensors = new Map(initializers)
    this.#stored = initializers
    this.#signature = signature
    this.#sources = sources
    this.#keys = new Set(Array.from(signature.values(), ({ key }) => key))
  }

  /** The value that a node reads instead of `name`. */
  input({ op, call }: FileNode, name: string, input: number): string {
    const tensor = this.#stored.get(name)
    if (tensor?.dtype !== 'float32') return name
    const sources = this.#sources.get(name) ?? []
    const keys = sources.filter((source) => this.#keys.has(source))
    if ((op === 'LSTM' || op === 'GRU') && input >= 1 && input <= 3) return this.#recurrent(tensor, keys, gates[op], input === 3) ?? name
    const isMatrix = tensor.shape.length === 2 && !this.#keys.has(name)
    // The exporter names a value after the call that computes it.
    if (isMatrix && sources.length === 1 && keys.length === 1 && /^(t|numpy_t|transpose)(_\d+)?$/.test(name))
      return this.#transposed(name, keys[0]!)
    const [, args, form] = uses.find(([pattern]) => pattern.test(`${call?.name} ${op}`)) ?? []
    const key = this.#signature.get(call?.args[args?.[input] ?? -1] ?? '')?.key
    if (key === undefined || key === name) return name
    if (form === 'transposed') return isMatrix ? this.#transposed(name, key) : name
    if (form === 'reshaped') return this.#reshaped(this.#store(key, known('float32', [tensor.data.length], tensor.data)), tensor.shape)
    return this.#keys.has(name) && !this.#stored.has(key) ? this.#store(key, tensor) : name
  }

  /** The import may overwrite the array of a tensor, so each key gets its own. */
  #store(key: string, tensor: Static): string {
    if (!this.tensors.has(key)) this.tensors.set(key, known('float32', tensor.shape, derivedFrom(tensor.data, floatsOf(tensor).slice())))
    return key
  }

  #add(
    op: string,
    inputs: readonly string[],
    attributes: Record<string, Attribute> = {},
    output = `restored ${this.nodes.length}`,
  ): string {
    this.nodes.push({ op, domain: '', name: '', inputs, outputs: [output], attributes: new Map(Object.entries(attributes)) })
    return output
  }

  #list(values: readonly number[]): string {
    return this.#add('Constant', [], { value: knownList(values) })
  }

  #reshaped(name: string, shape: readonly number[]): string {
    return this.#add('Reshape', [name, this.#list(shape)])
  }

  /** These matrices are most of a model, so they are transposed within their own arrays. */
  #transposed(name: string, key: string): string {
    const earlier = this.#turned.get(name)
    if (earlier !== undefined) return this.#add('Transpose', [this.#store(key, earlier)])
    if (!this.tensors.has(key)) {
      const tensor = this.#stored.get(name)!
      const values = floatsOf(tensor)
      if (this.#scratch.length < values.length) this.#scratch = new Float32Array(values.length)
      values.set(transposeInto(this.#scratch.subarray(0, values.length), values, tensor.shape))
      release(values)
      this.tensors.set(key, known('float32', tensor.shape.toReversed(), values))
    }
    this.#turned.set(name, this.tensors.get(key)!)
    this.tensors.delete(name)
    return this.#add('Transpose', [key], {}, name)
  }

  /** ONNX joins the directions and the two biases of a recurrent layer, and orders its gates differently. */
  #recurrent(tensor: Static, keys: readonly string[], order: readonly number[], isBias: boolean): string | undefined {
    const [directions = 0, rows = 0, width = 0] = tensor.shape
    if (keys.length !== (isBias ? 2 : 1) * directions || !keys.every((key) => /_[ih]h_l\d+(_reverse)?$/.test(key))) return undefined
    const placeOf = (key: string): number => 2 * Number(key.endsWith('_reverse')) + Number(/_hh_l\w+$/.test(key))
    const values = floatsOf(tensor)
    const size = values.length / keys.length / order.length
    const parts = keys
      .toSorted((a, b) => placeOf(a) - placeOf(b))
      .map((key, part) => {
        const own = new Float32Array(order.length * size)
        for (const [i, gate] of order.entries()) own.set(values.subarray(part * own.length + gate * size).subarray(0, size), i * size)
        this.#store(key, known('float32', isBias ? [rows / 2] : [rows, width], derivedFrom(values, own)))
        return this.#add('Gather', [this.#reshaped(key, [order.length, 1, size]), this.#list(order.map((_, gate) => order.indexOf(gate)))])
      })
    return this.#reshaped(this.#add('Concat', parts), tensor.shape)
  }
}
