import { DataError } from '../../base/errors.ts'
import type { Value } from '../graph/builder.ts'
import { formatShape, isBatchDim, sameShape, type Shape } from '../graph/graph.ts'
import type { OpAttributes, OpName } from '../graph/ops/attributes.ts'
import { Attributes, nodeText } from './attributes.ts'
import type { Form, Network, Role } from './network.ts'
import { computed, type Element, isFoldable, onlyElement, type Operand } from './operand.ts'
import type { FileNode } from './proto.ts'

/** The result of a {@link Reader}: one value, or one per output. */
export type Read = Value | Operand | readonly (Value | Operand)[]

/** Adds the computation of one ONNX node to the graph. */
export type Reader = (step: Step) => Read

/** The import of one node: its operands, and helpers that add to the graph. */
export class Step {
  readonly node: FileNode
  readonly network: Network
  readonly attributes: Attributes
  /** Absent inputs are undefined. */
  readonly inputs: readonly (Operand | undefined)[]
  #layer: string | undefined
  /** The layer name to use if the parameters of the node give none. Set it before adding any node. */
  hint: string | undefined

  constructor(network: Network, node: FileNode) {
    this.network = network
    this.node = node
    this.attributes = new Attributes(node)
    this.inputs = node.inputs.map((name) => {
      if (name === '') return undefined
      const operand = network.get(name)
      if (operand === undefined) throw this.fault('reads an unknown value', 'a value that an earlier node computes', name)
      return operand
    })
  }

  /** The layer that the new nodes belong to. */
  get layer(): string {
    this.#layer ??= this.network.layerOf(this.node, this.hint)
    return this.#layer
  }

  has(input: number): boolean {
    return this.inputs[input] !== undefined
  }

  operand(input: number): Operand {
    const operand = this.inputs[input]
    if (operand === undefined) throw this.fault('has too few inputs', `at least ${input + 1}`, this.inputs.length)
    return operand
  }

  /** An input as a value of the graph. */
  value(input: number): Value {
    return this.network.materialise(this.operand(input), this.layer)
  }

  /** An input as float32, also if it has integers. */
  floats(input: number): Value {
    const operand = this.operand(input)
    if (operand.kind === 'computed') return this.asFloats(operand.value)
    return this.network.materialise(operand.dtype === 'int64' ? { ...operand, dtype: 'float32' } : operand, this.layer)
  }

  /** Converts int32 to float32. Any other value stays as it is. */
  asFloats(value: Value): Value {
    const node = this.network.builder.node(value.id)
    if (node?.op === 'toInt') return this.network.builder.value(node.inputs[0]!)
    return value.dtype === 'int32' ? this.add('toFloat', [value], {}) : value
  }

  /** An input of integers as int32. The graph holds some as floats, such as the zeros of ConstantOfShape. */
  integers(input: number): Value {
    const value = this.value(input)
    return value.dtype === 'int32' ? value : this.add('toInt', [value], {})
  }

  /** The number in a stored input of one element. Undefined for other inputs, and for a parameter of PyTorch. */
  scalar(input: number): number | undefined {
    const operand = this.inputs[input]
    return this.network.module === undefined || isFoldable(operand) ? onlyElement(operand) : undefined
  }

  /** The shape of an input, static or computed. */
  shape(input: number): Shape {
    const operand = this.operand(input)
    return operand.kind === 'static' ? operand.shape : operand.value.shape
  }

  /** An input that is usually a stored tensor. If so, it becomes a parameter; otherwise the computed value is used. */
  parameter(input: number, role: Role, form: Pick<Form, 'shape' | 'isFrozen'> = {}): Value {
    const operand = this.operand(input)
    if (operand.kind === 'static') return this.network.parameter(operand, role, this.layer, form)
    return this.reshape(operand.value, form.shape ?? operand.value.shape)
  }

  /** The elements of an input that must be static. They may be multiples of the batch size. */
  elements(input: number): readonly Element[] {
    const operand = this.operand(input)
    if (operand.kind === 'static') return Array.from(operand.data)
    throw this.fault(`computes its input ${input} at run time`, 'constant shapes and indices', 'a computed one')
  }

  /** The elements of an input that must be static and must not depend on the batch size. */
  numbers(input: number): number[] {
    return this.elements(input).map((element) => {
      if (typeof element === 'number') return element
      throw this.fault('depends on the batch size', 'fixed numbers', element)
    })
  }

  /** The axes of an operator, which are an attribute in older opsets and an input in newer ones. */
  axes(input: number): readonly number[] | undefined {
    return this.attributes.ints('axes') ?? (this.has(input) ? this.numbers(input) : undefined)
  }

  add<O extends OpName>(op: O, inputs: readonly Value[], attrs: OpAttributes[O]): Value {
    return this.network.builder.add(op, inputs, attrs, this.layer)
  }

  /** Reshapes a value. Adds no node if the shape is unchanged. */
  reshape(value: Value, shape: Shape): Value {
    return sameShape(value.shape, shape) ? value : this.add('reshape', [value], { shape })
  }

  /** Broadcasts a value. Adds no node if the shape is unchanged. */
  broadcast(value: Value, shape: Shape): Value {
    return sameShape(value.shape, shape) ? value : this.add('broadcastTo', [value], { shape })
  }

  /** Permutes dimensions. Adds no node for the identity permutation. */
  transpose(value: Value, permutation: readonly number[]): Value {
    return permutation.every((dim, d) => dim === d) ? value : this.add('transpose', [value], { permutation })
  }

  /** Slices `start` to `end` − 1 along a dimension. Adds no node if that is the full range. */
  slice(value: Value, dim: number, start: number, end: number): Value {
    return start === 0 && end === value.shape[dim] ? value : this.add('slice', [value], { dim, start, end })
  }

  /** Multiplies by a number. Adds no node for 1. */
  scale(value: Value, factor: number): Value {
    return factor === 1 ? value : this.add('scale', [value], { factor })
  }

  /** Reduces dimensions. In PyTorch, equal maxima share one gradient, for example at the padding of a text. */
  reduce(op: 'reduceSum' | 'reduceMean' | 'reduceMax', value: Value, dims: readonly number[]): Value {
    return this.add(op, [value], { dims, ...(op === 'reduceMax' && this.network.module && { sharesTies: true }) })
  }

  filled(value: number, shape: Shape): Value {
    return this.add('fill', [], { value, shape })
  }

  constant(values: readonly number[], shape: readonly number[] = []): Value {
    return this.add('constant', [], { values, shape, dtype: 'float32' })
  }

  /** The dimensions from `from` to the last. None of them may be the batch. */
  extents(value: Value, from: number): number[] {
    return value.shape.slice(from).map((extent) => {
      if (!isBatchDim(extent)) return extent
      throw this.fault('operates along the batch dimension', 'the batch as the first dimension', formatShape(value.shape))
    })
  }

  /** The only node that reads the first output of this node, if there is exactly one. */
  onlyUser(): FileNode | undefined {
    return this.network.onlyUser(this.node.outputs[0] ?? '')
  }

  /** Marks a later node as fused into this one, with `value` as its result. */
  take(later: FileNode, value: Value): void {
    this.network.done.add(later)
    this.network.set(later.outputs[0] ?? '', computed(value))
  }

  fault(what: string, expected: string, got: string | number): DataError {
    return new DataError(`import: ${nodeText(this.node)} ${what} — expected ${expected}, got ${got}`)
  }
}
