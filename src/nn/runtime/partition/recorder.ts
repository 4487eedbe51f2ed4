import { ConfigError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { elementCount, type Graph, type GraphOutput, type TensorType, valueTypes } from '../../graph/graph.ts'
import { bytesPerElement, type NumericArray } from '../../../base/memory/dtype.ts'
import type { CpuPrecision } from '../choice/driver-plan.ts'
import type { ArgumentName, Descriptor } from '../onednn/operations.ts'
import type { Primitive, Resources } from '../onednn/resources.ts'
import type { LoopOperand, Operand, Parts, Slot, Step } from './step.ts'

/** The copies of a value: in the plain layout, and in the blocked layouts that kernels chose. */
interface Stored {
  readonly type: TensorType
  plain: Slot | undefined
  readonly blocked: Operand[]
  /** Copies in bfloat16, which only products and convolutions read. */
  readonly rounded: Operand[]
}

/**
 * Records the steps of a partitioned executable in execution order, and tracks the layouts in which each value exists. A value that is read
 * in a new layout is converted once. An output is written to its bound array as soon as it exists in the plain layout.
 */
export class Recorder {
  readonly steps: Step[] = []
  readonly resources: Resources
  readonly #types: ReadonlyMap<string, TensorType>
  readonly #values = new Map<string, Stored>()
  readonly #graph: Graph
  /** The bound array of the first output for each value. The value is computed directly into it. */
  readonly #targets = new Map<string, Slot>()
  /** The bound arrays of the outputs that have a blocked layout. */
  readonly #blockedTargets = new Map<GraphOutput, Operand>()
  readonly #ones = new Map<number, Slot>()

  /** @param graph - A graph with a bound batch size */
  constructor(graph: Graph, resources: Resources) {
    this.resources = resources
    this.#graph = graph
    this.#types = valueTypes(graph)
    for (const input of graph.inputs) {
      const [slot, descriptor] = [boundSlot(`input ${input.name}`, input), this.#blockedLayout(input)]
      if (descriptor === undefined) this.define(input.name, slot)
      else this.#defineBlocked(input.name, { slot, descriptor })
    }
    for (const output of graph.outputs) {
      const [slot, descriptor] = [boundSlot(`output ${output.name}`, output), this.#blockedLayout(output)]
      if (descriptor !== undefined) this.#blockedTargets.set(output, { slot, descriptor })
      else if (!this.#targets.has(output.value)) this.#targets.set(output.value, slot)
    }
  }

  /** The shape of a value. */
  shapeOf(value: string): readonly number[] {
    return this.#typeOf(value).shape.map(Number)
  }

  /** Records that a slot holds a value in the plain layout. */
  define(value: string, slot: Slot): void {
    this.#values.set(value, { type: this.#typeOf(value), plain: slot, blocked: [], rounded: [] })
  }

  /**
   * Defines a value as a view of another value, or of a contiguous range of it.
   * @param start - Index of the first element
   */
  view(value: string, of: string, start = 0): void {
    const slot = this.plainSlot(of)
    const bytes = bytesOf(this.#typeOf(value))
    const isWhole = start === 0 && bytes === slot.bytes
    this.define(value, isWhole ? slot : { bytes, within: { slot, offset: start * bytesPerElement(this.#typeOf(value).dtype) } })
  }

  /** Allocates the slot for a value that is about to be computed in the plain layout. */
  defineNew(value: string): Slot {
    const slot = this.#newPlain(value)
    this.define(value, slot)
    return slot
  }

  /** The slot with a value in the plain layout. Converts the value if necessary. */
  plainSlot(value: string): Slot {
    const stored = this.#stored(value)
    if (stored.plain !== undefined) return stored.plain
    const slot = this.#newPlain(value)
    this.reorder(stored.blocked[0] as Operand, { slot, descriptor: this.#plainDescriptor(value) })
    stored.plain = slot
    return slot
  }

  /** The first blocked layout of a value, or the plain layout if it has none. */
  orderOf(value: string): Descriptor {
    return this.#stored(value).blocked[0]?.descriptor ?? this.#plainDescriptor(value)
  }

  /** Whether a value exists in a blocked layout. */
  isBlocked(value: string): boolean {
    return this.#stored(value).blocked.length > 0
  }

  /**
   * Returns a value in the given layout, and converts it if necessary.
   * @param shape - A different shape for the same elements, as for grouped filters
   */
  read(value: string, descriptor: Descriptor, shape: readonly number[] = this.shapeOf(value)): Operand {
    return this.readAs('float32', value, descriptor, shape)
  }

  /** Like {@link read}, for a layout of this precision. A value is rounded at most once for each layout. */
  readAs(precision: CpuPrecision, value: string, descriptor: Descriptor, shape: readonly number[] = this.shapeOf(value)): Operand {
    const { rounded, blocked, type } = this.#stored(value)
    const copies = precision === 'float32' ? blocked : rounded
    const existing = copies.find((operand) => this.resources.isEqual(operand.descriptor, descriptor))
    if (existing !== undefined) return existing
    if (this.resources.isEqual(this.resources.plain(shape), descriptor)) return this.readPlain(value, shape)
    // A blocked value is converted directly. If the shape differs, it goes through the plain layout first.
    const source = shape.length === type.shape.length ? blocked[0] : undefined
    const made = this.#newBlocked(value, descriptor)
    this.reorder(source ?? this.readPlain(value, shape), made)
    copies.push(made)
    return made
  }

  /** Returns a value in the plain layout. */
  readPlain(value: string, shape = this.shapeOf(value)): Operand {
    return { slot: this.plainSlot(value), descriptor: this.resources.plain(shape) }
  }

  /** Allocates the output of a primitive in the plain layout. */
  writePlain(value: string, shape = this.shapeOf(value)): Operand {
    return { slot: this.defineNew(value), descriptor: this.resources.plain(shape) }
  }

  /**
   * Allocates the output of a primitive. If `shape` differs from the value's shape, {@link run} converts the result to the plain layout.
   */
  write(value: string, descriptor: Descriptor, shape: readonly number[] = this.shapeOf(value)): Operand {
    if (this.resources.isEqual(this.resources.plain(shape), descriptor)) return this.writePlain(value, shape)
    const operand = this.#newBlocked(value, descriptor)
    this.#defineBlocked(value, operand)
    if (shape.length !== this.shapeOf(value).length) this.#unsettled = { value, shape }
    return operand
  }

  /** Allocates a workspace or scratch memory for a primitive. */
  temporary(descriptor: Descriptor): Operand {
    return { slot: { bytes: this.resources.bytesOf(descriptor) }, descriptor }
  }

  /** Allocates a slot for `length` float32 values. */
  newSlot(length: number): Slot {
    return { bytes: length * Float32Array.BYTES_PER_ELEMENT }
  }

  /** Adds a primitive. Undefined operands are left out. */
  run(primitive: Primitive, operands: { [N in ArgumentName]?: Operand | undefined }, inPlace?: readonly [Operand, Operand]): void {
    const scratch = primitive.query('scratchpad')
    const all = present({ ...operands, scratchpad: scratch === undefined ? undefined : this.temporary(scratch) })
    this.steps.push({
      kind: 'primitive',
      primitive,
      operands: Object.entries(all) as [ArgumentName, Operand][],
      ...(inPlace === undefined ? {} : { inPlace: [inPlace[0].slot, inPlace[1].slot] }),
    })
    if (this.#unsettled !== undefined) {
      const { value, shape } = this.#unsettled
      this.#unsettled = undefined
      this.reorder(this.#stored(value).blocked[0]!, this.writePlain(value, shape))
    }
  }

  /** Adds a copy from one slot to another. It is skipped if both are bound to the same memory. */
  copy(from: Slot, to: Slot): void {
    this.steps.push({ kind: 'copy', from, to })
  }

  /** Like {@link copy}, but `to` takes over the memory of `from` if no later step reads that. */
  move(from: Slot, to: Slot): void {
    this.steps.push({ kind: 'copy', from, to, inPlace: [from, to] })
  }

  /** Adds a step that fills a slot with zeros. */
  clear(slot: Slot): void {
    this.steps.push({ kind: 'fill', slot, value: 0 })
  }

  /** A slot with `length` float32 ones, which is filled once per run. */
  ones(length: number): Slot {
    return this.#ones.getOrInsertComputed(length, () => this.filled(length, 1))
  }

  /** A new slot with `length` copies of a float32 value. */
  filled(length: number, value: number): Slot {
    const slot = this.newSlot(length)
    this.steps.push({ kind: 'fill', slot, value })
    return slot
  }

  /** Repeats the steps that `emit` adds for each part of the inputs, so the number of steps does not grow with the parts. */
  repeat(inputs: readonly Parts[], output: Parts, emit: () => void): void {
    const first = this.steps.length
    emit()
    this.steps.push({ kind: 'repeat', inputs, output, steps: this.steps.splice(first) })
  }

  /** Adds a JavaScript loop. */
  loop<Name extends string>(
    operands: Readonly<Record<Name, LoopOperand>>,
    bind: (arrays: Readonly<Record<Name, NumericArray>>) => () => void,
  ): void {
    this.steps.push({ kind: 'loop', operands, bind })
  }

  /** Adds a copy between two layouts or sub-tensors. */
  reorder(from: Operand, to: Operand): void {
    this.run(this.resources.reorder(from.descriptor, to.descriptor), { src: from, dst: to })
  }

  /** If a value is an output, makes sure that it is written to its bound array. */
  settle(value: string): void {
    if (this.#targets.has(value) && this.#values.has(value)) this.plainSlot(value)
  }

  /** Adds a session of ONNX Runtime for some nodes of the graph. */
  session(nodes: Graph['nodes']): void {
    const own = new Set(nodes.map((node) => node.id))
    const outside = [...new Set(nodes.flatMap((node) => node.inputs))].filter((id) => !own.has(id))
    const usedLater = new Set(this.#graph.nodes.filter((node) => !own.has(node.id)).flatMap((node) => node.inputs))
    const kept = nodes.filter((node) => usedLater.has(node.id) || this.#graph.outputs.some(({ value }) => value === node.id))
    const slots = new Map<string, Slot>()
    for (const id of outside) slots.set(id, this.plainSlot(id))
    for (const { id } of kept) slots.set(`out:${id}`, this.defineNew(id))
    const inputs = outside.map((id) => ({ name: id, ...typeOnly(this.#typeOf(id)) }))
    const outputs = kept.map((node) => ({ name: `out:${node.id}`, value: node.id, ...typeOnly(node) }))
    this.steps.push({ kind: 'session', graph: { inputs, nodes, outputs, layouts: {} }, slots })
  }

  /** Adds the copies for outputs that repeat another output or an input, and returns all steps. */
  finish(): readonly Step[] {
    for (const output of this.#graph.outputs) {
      const { name, value } = output
      const blocked = this.#blockedTargets.get(output)
      const from = blocked === undefined ? this.plainSlot(value) : this.read(value, blocked.descriptor).slot
      if (from.bound !== `output ${name}`) this.copy(from, boundSlot(`output ${name}`, output))
    }
    return this.steps
  }

  #unsettled: { readonly value: string; readonly shape: readonly number[] } | undefined

  #plainDescriptor(value: string): Descriptor {
    return this.resources.plain(this.shapeOf(value))
  }

  #newPlain(value: string): Slot {
    return this.#targets.get(value) ?? { bytes: bytesOf(this.#typeOf(value)) }
  }

  #newBlocked(value: string, descriptor: Descriptor): Operand {
    for (const [output, target] of this.#blockedTargets)
      if (output.value === value && this.resources.isEqual(target.descriptor, descriptor)) return target
    return this.temporary(descriptor)
  }

  #defineBlocked(value: string, operand: Operand): void {
    this.#values.set(value, { type: this.#typeOf(value), plain: undefined, blocked: [operand], rounded: [] })
  }

  /** The layout of an input or output, unless it is plain. A layout that pads the channels would not fit into the caller's array. */
  #blockedLayout(tensor: TensorType & { readonly name: string }): Descriptor | undefined {
    if (!this.#graph.localImages?.includes(tensor.name)) return undefined
    const { resources } = this
    const shape = tensor.shape.map(Number)
    const order = resources.imageOrder(shape)
    return resources.bytesOf(order) === bytesOf(tensor) && !resources.isEqual(order, resources.plain(shape)) ? order : undefined
  }

  #stored(value: string): Stored {
    const stored = this.#values.get(value)
    if (stored === undefined) throw new ConfigError(`partition: unknown value ${value} — expected one that was computed before`)
    return stored
  }

  #typeOf(value: string): TensorType {
    const type = this.#types.get(value)
    if (type === undefined) throw new ConfigError(`partition: unknown value ${value} — expected a complete graph`)
    return type
  }
}

/** The slot for the caller's array of an input or output. */
function boundSlot(bound: string, type: TensorType): Slot {
  return { bytes: bytesOf(type), bound }
}

function bytesOf({ shape, dtype }: TensorType): number {
  return elementCount(shape.map(Number)) * bytesPerElement(dtype)
}

function typeOnly({ shape, dtype }: TensorType): TensorType {
  return { shape, dtype }
}
