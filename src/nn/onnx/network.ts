import { DataError } from '../../base/errors.ts'
import { GraphBuilder, type Value } from '../graph/builder.ts'
import { elementCount, parameterPrefix, sameShape } from '../graph/graph.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { init, type Initializer, type ParameterSpec } from '../parameter.ts'
import type { StateTensor } from '../state-dict.ts'
import { isSameMatrix, transposeInto } from './matrices.ts'
import { isAutomatic, layerOfParameter, pathOf, uniqueName, usableName } from './names.ts'
import { finite, floatsOf, type Operand, type Static } from './operand.ts'
import type { FileGraph, FileNode } from './proto.ts'
import type { TorchModule } from './pytorch/module.ts'
import { derivedFrom, isMapped, release } from '../../base/memory/mapped.ts'

/** How an operator uses a stored tensor. */
export type Role = 'weight' | 'bias' | 'gain' | 'mean' | 'variance' | 'table' | 'value'

/** The layout that an operator needs for a parameter: a shape (default: as in the file), or the transposed matrix. */
export interface Form {
  readonly shape?: readonly number[]
  readonly transposed?: boolean
  /** The name to use if the file has only a generated one. */
  readonly name?: string | undefined
  readonly isFrozen?: boolean
}

const roles: Readonly<
  Record<Role, { readonly init: Initializer; readonly decay: boolean; readonly update?: 'statistic'; readonly suffix: string }>
> = {
  weight: { init: init.heNormal(), decay: true, suffix: 'weight' },
  bias: { init: init.zeros(), decay: false, suffix: 'bias' },
  gain: { init: init.constant(1), decay: false, suffix: 'weight' },
  mean: { init: init.zeros(), decay: false, update: 'statistic', suffix: 'running_mean' },
  variance: { init: init.constant(1), decay: false, update: 'statistic', suffix: 'running_var' },
  table: { init: init.normal(0.02), decay: true, suffix: 'weight' },
  value: { init: init.normal(0.02), decay: false, suffix: 'value' },
}

/** Constants with at most this many elements stay in the graph. Larger ones become frozen parameters. */
const smallConstant = 4096

/** The state of an import: the graph so far, and the operand for each name in the file. */
export class Network {
  readonly builder = new GraphBuilder()
  readonly parameters: ParameterSpec[] = []
  readonly values: Record<string, F32> = {}
  /** The batch size of the file, if the first dimension of its inputs is fixed. */
  readonly batchSize: number | undefined
  readonly module: TorchModule | undefined
  /** The parts of the original training step that the graph leaves out. */
  readonly skipped = new Set<string>()
  /** The keys of the stored tensors that belong to the module's `state_dict`. */
  readonly #keys = new Map<Operand | undefined, string>()
  readonly #operands = new Map<string, Operand>()
  readonly #users = new Map<string, FileNode[]>()
  readonly #output: string
  readonly #declared = new Map<string | Static, { readonly value: Value; readonly isTransposed: boolean }>()
  /** The arrays of the parameters. One tensor of the file can become several parameters, which must not share an array. */
  readonly #arrays = new Set<F32>()
  /** The stored tensors that only one product reads. */
  readonly #readOnce = new Set<Operand>()
  /** For each length, the array of such a tensor after it was transposed. */
  readonly #spare = new Map<number, F32>()
  readonly #tables: { readonly tensor: Static; readonly value: Value }[] = []
  readonly #constants = new Map<Static, Value>()
  /** For each stored tensor, the first layer that reads it. */
  readonly #firstUser = new Map<string, string>()
  readonly #layers = new Set<string>()
  readonly #names = new Set<string>()
  readonly #kinds = new Map<string, number>()
  /** Values that are bool in the file, and 0 or 1 in the graph. */
  readonly masks = new Set<string>()
  /** Nodes that were fused into an earlier node. */
  readonly done = new Set<FileNode>()

  constructor(graph: FileGraph, nodes: readonly FileNode[], output: string) {
    this.batchSize = graph.inputs.map(({ shape }) => shape[0]).find((extent) => typeof extent === 'number')
    this.#output = output
    for (const [name, tensor] of graph.initializers) this.#operands.set(name, asWeight(name, tensor, graph.module))
    this.module = graph.module
    for (const { key } of graph.module?.tensors ?? []) this.#keys.set(this.get(key), key)
    for (const node of nodes) {
      for (const name of node.inputs) this.#users.set(name, [...(this.#users.get(name) ?? []), node])
    }
    for (const [name, tensor] of this.#operands) if (['MatMul', 'Gemm'].includes(this.onlyUser(name)?.op ?? '')) this.#readOnce.add(tensor)
  }

  get(name: string): Operand | undefined {
    return this.#operands.get(name)
  }

  set(name: string, operand: Operand): void {
    this.#operands.set(name, operand)
  }

  /** The only node that reads a value. Undefined if there are several, or if the value is the output of the graph. */
  onlyUser(name: string): FileNode | undefined {
    const users = this.#users.get(name)
    return users?.length === 1 && name !== this.#output ? users[0] : undefined
  }

  /** Chooses the layer name for a node, from its parameters, from `hint` or from the node's own name. */
  layerOf(node: FileNode, hint = ''): string {
    const weights = node.inputs.filter((name) => {
      const operand = this.#operands.get(name)
      return operand?.kind === 'static' && operand.weight !== undefined
    })
    const ofParameter = weights.filter((name) => !isAutomatic(name)).map(layerOfParameter)
    const path = weights.length > 0 ? pathOf(node, false) : ''
    const named = ofParameter.find((name) => name !== '') ?? (hint || path)
    return uniqueName(named || pathOf(node, true) || this.#numbered(node.op), this.#layers)
  }

  #numbered(op: string): string {
    const number = (this.#kinds.get(op) ?? 0) + 1
    this.#kinds.set(op, number)
    return `${op.toLowerCase()}-${number}`
  }

  /** Turns a stored tensor into a parameter. It is stored once, in the layout that is requested first. */
  parameter(tensor: Static, role: Role, layer: string, form: Form = {}): Value {
    const key = this.#keyOf(tensor, role, layer)
    const declared = this.#declared.get(key)
    const shape = form.shape ?? (form.transposed === true ? tensor.shape.toReversed() : tensor.shape)
    if (declared !== undefined) {
      const isTurned = declared.isTransposed !== (form.transposed ?? false)
      const turned = isTurned ? this.builder.add('transpose', [declared.value], { permutation: [1, 0] }, layer) : declared.value
      return sameShape(turned.shape, shape) ? turned : this.builder.add('reshape', [turned], { shape }, layer)
    }
    const { init: first, decay, update: usual } = roles[role]
    const isConstant = this.module !== undefined && tensor.weight === undefined && usual === undefined
    const update = isConstant || form.isFrozen || this.module?.frozen.has(tensor.weight ?? '') ? 'nothing' : usual
    const original = isConstant ? `${layer}.constant` : this.#keys.get(tensor)
    const name = original === undefined ? this.#nameOf(tensor, role, layer, form.name) : uniqueName(usableName(original), this.#names)
    const isWeight = shape.length >= 2
    const start = !isWeight && first.kind === 'he-normal' ? init.zeros() : first
    this.parameters.push({ name, shape, init: start, decay: decay && isWeight, ...(update === undefined ? {} : { update }) })
    const values = form.transposed === true ? this.#transposed(tensor) : floatsOf(tensor)
    this.values[name] = this.#arrays.has(values) ? derivedFrom(values, values.slice()) : values
    this.#arrays.add(values)
    const value = this.builder.input(parameterPrefix + name, shape, 'float32')
    this.#declared.set(key, { value, isTransposed: form.transposed ?? false })
    if (role === 'table' && shape.length === 2) this.#tables.push({ tensor, value })
    return value
  }

  /** Makes sure that a tensor of the module is a parameter. Undefined if the file lacks it, or if float32 cannot hold it. */
  keep(key: string): StateTensor | undefined {
    const tensor = this.get(key)
    if (tensor?.kind !== 'static') return undefined
    const { shape, data, dtype, weight } = tensor
    if (data.length === 0) return { shape }
    if (dtype === 'int64' && floatsOf(tensor).some((element, i) => element !== data[i])) return undefined
    if (!this.#declared.has(weight ?? tensor)) this.parameter(tensor, 'value', usableName(key))
    const { value, isTransposed } = this.#declared.get(weight ?? tensor)!
    const parameter = value.id.slice(parameterPrefix.length)
    // Training stops if a parameter is infinite.
    const hasInfinity = weight === undefined && !isTransposed && floatsOf(tensor).some((element) => Math.abs(element) === Infinity)
    if (hasInfinity) this.values[parameter] = derivedFrom(data, floatsOf(tensor).map(finite))
    release(data)
    return { parameter, shape, ...(isTransposed && { isTransposed }), ...(hasInfinity && { hasInfinity }) }
  }

  /** The elements of a matrix, column by column. New memory costs as much time as transposing, so it reuses the arrays of earlier matrices. */
  #transposed(tensor: Static): F32 {
    const from = floatsOf(tensor)
    if (isMapped(from)) return derivedFrom(from, transposeInto(new Float32Array(from.length), from, tensor.shape))
    const to = this.#spare.get(from.length) ?? new Float32Array(from.length)
    if (this.#readOnce.has(tensor)) this.#spare.set(from.length, from)
    else this.#spare.delete(from.length)
    return transposeInto(to, from, tensor.shape)
  }

  /**
   * Exporters store equal tensors once. A constant vector, such as an initial bias or gain, becomes a separate parameter for each layer.
   */
  #keyOf(tensor: Static, role: Role, layer: string): string | Static {
    const { weight, shape, data } = tensor
    if (weight === undefined) return tensor
    if (this.module?.merged.length === 0) return weight
    const first = this.#firstUser.get(weight)
    if (first === undefined) this.#firstUser.set(weight, layer)
    const isOwn = first !== undefined && first !== layer && shape.length === 1 && role !== 'weight' && role !== 'table'
    return isOwn && Array.from(data).every((element) => element === data[0]) ? `${weight} of ${layer}` : weight
  }

  #nameOf({ weight = '' }: Static, role: Role, layer: string, hint: string | undefined): string {
    const isOthers = this.#firstUser.get(weight) !== undefined && this.#firstUser.get(weight) !== layer && this.#declared.has(weight)
    const own = hint ?? `${layer}.${roles[role].suffix}`
    return uniqueName(isAutomatic(weight) || isOthers ? own : usableName(weight), this.#names)
  }

  /**
   * The embedding table that a weight is tied to. Exporters store a transposed copy of a tied table under a generated name.
   * @param isTransposed - Whether the tensor is `[in, out]`
   */
  tiedTable(tensor: Static, isTransposed: boolean): Value | undefined {
    if (this.module !== undefined || !isAutomatic(tensor.weight ?? '')) return undefined
    return this.#tables.find((table) => isSameMatrix(table.tensor, tensor, isTransposed))?.value
  }

  /** Whether an earlier node stored the matrix transposed. Undefined if it is not stored yet. */
  isTransposed(tensor: Static): boolean | undefined {
    return this.#declared.get(tensor.weight ?? tensor)?.isTransposed
  }

  /** Converts any operand to a value of the graph. @throws {DataError} DATA if it depends on the batch size */
  materialise(operand: Operand, layer: string): Value {
    if (operand.kind === 'computed') return operand.value
    if (operand.weight !== undefined) return this.parameter(operand, 'value', layer)
    return this.#constants.getOrInsertComputed(operand, () => this.#constant(operand, layer))
  }

  #constant({ dtype, shape, data }: Static, layer: string): Value {
    const numbers = Array.from(data, (element) => {
      if (typeof element !== 'number') throw new DataError(`import: ${layer} computes with the batch size — expected a fixed number`)
      return finite(element)
    })
    if (dtype === 'int64') return this.builder.add('constant', [], { values: numbers, shape, dtype: 'int32' }, layer)
    if (numbers.length <= smallConstant) return this.builder.add('constant', [], { values: numbers, shape, dtype: 'float32' }, layer)
    const name = uniqueName(`${layer}.constant`, this.#names)
    this.parameters.push({ name, shape, init: init.zeros(), decay: false, update: 'nothing' })
    this.values[name] = Float32Array.from(numbers)
    return this.builder.input(parameterPrefix + name, shape, 'float32')
  }
}

/** Marks a stored tensor as trainable. Without a module, all are, except for masks and for scalars that the exporter generated. */
function asWeight(name: string, tensor: Static, module: TorchModule | undefined): Static {
  if (module !== undefined) return tensor.dtype === 'float32' && module.weights.has(name) ? { ...tensor, weight: name } : tensor
  const isNamed = elementCount(tensor.shape) > 1 || (tensor.shape.length > 0 && !isAutomatic(name))
  return tensor.dtype === 'float32' && isNamed && !isMask(tensor) ? { ...tensor, weight: name } : tensor
}

/** A mask has infinite elements in its first or last rows, so the middle of a large tensor is not read. */
function isMask({ data }: Static): boolean {
  using _ = { [Symbol.dispose]: () => release(data) }
  for (let i = 0; i < Math.min(data.length, 2 ** 16); i++)
    if (!Number.isFinite(data[i]) || !Number.isFinite(data[data.length - 1 - i])) return true
  return false
}
