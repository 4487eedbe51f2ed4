/**
 * The operator graph represents a model, its training step or a subgraph as immutable plain data. A graph is JSON, so workers receive
 * graphs and numbers, never code. Two graphs are equal if their JSON is equal.
 *
 * Values are named by strings. An input's value has the name of the input (`image`, `param:c1.weight`), and a node's value has the id of
 * the node (`#12`). Every node has exactly one value. Nodes are in topological order.
 */
import { ConfigError, ShapeError } from '../../base/errors.ts'
import type { DType } from '../../base/memory/dtype.ts'
import { type BatchDim, type Dim, isBatchDim, type Shape } from '../../base/memory/shape.ts'
import type { Layouts } from './layouts.ts'
import type { OpAttributes, OpName } from './ops/attributes.ts'

export { type BatchDim, type Dim, isBatchDim, type Shape }

/** The shape and dtype of a value. */
export interface TensorType {
  readonly shape: Shape
  readonly dtype: DType
}

/** A named value that the caller provides. */
export interface GraphInput extends TensorType {
  readonly name: string
}

/** A named value that the graph returns. */
export interface GraphOutput extends TensorType {
  readonly name: string
  /** The value: an input's name or a node's id. */
  readonly value: string
}

/** One operator application. */
export type Node = { [O in OpName]: NodeOf<O> }[OpName]

/** A {@link Node} of one operator. */
export interface NodeOf<O extends OpName> extends TensorType {
  readonly id: string
  readonly op: O
  /** Values: input names or ids of earlier nodes. */
  readonly inputs: readonly string[]
  readonly attrs: OpAttributes[O]
  /** The layer that created the node. A gradient node has the layer of the node that it differentiates. */
  readonly layer?: string
}

/** An operator graph. */
export interface Graph {
  readonly inputs: readonly GraphInput[]
  readonly nodes: readonly Node[]
  readonly outputs: readonly GraphOutput[]
  /**
   * The memory layouts of values (see `layouts.ts`). The segments of a cut graph have them, because they must agree. If they are absent,
   * the lowering chooses them.
   */
  readonly layouts?: Layouts
  /** Inputs and outputs that only other segments on this worker use. oneDNN keeps them in the layout that suits this processor. */
  readonly localImages?: readonly string[]
}

/** Prefix of the inputs that hold parameters: `param:c1.weight`. */
export const parameterPrefix = 'param:'

/** Prefix of the inputs that hold dropout masks: `mask:` and the layer's name. */
export const maskPrefix = 'mask:'

/** Prefix of the outputs that hold the gradient of a parameter: `gradient:c1.weight`. */
export const gradientPrefix = 'gradient:'

/** Prefix of the outputs that hold the indices of the table rows that a batch uses: `rows:0:embedding`; see `sparseRows`. */
export const rowsPrefix = 'rows:'

/** Prefix of the outputs that hold the gradients of those rows: `row-gradient:0:embedding`. */
export const rowGradientPrefix = 'row-gradient:'

/** Prefix of the inputs that hold a state from the previous batch: `carry:state`. */
export const carryPrefix = 'carry:'

/** Prefix of the outputs that become the {@link carryPrefix} inputs of the next batch: `carried:state`. */
export const carriedPrefix = 'carried:'

/** Prefix of the boundary tensors between the segments of a cut graph: `edge:#12`. */
export const edgePrefix = 'edge:'

/**
 * Replaces every batch dimension with a number.
 * @throws {ConfigError} CONFIG unless `batchSize` is a positive integer
 */
export function bindShape(shape: Shape, batchSize: number): number[] {
  if (!Number.isInteger(batchSize) || batchSize < 1) {
    throw new ConfigError(`graph: the batch size cannot be bound — expected a positive integer, got ${batchSize}`)
  }
  return shape.map((dim) => perSample(dim) * (isBatchDim(dim) ? batchSize : 1))
}

/** The size of a dimension for one sample: a number stays unchanged, `'batch'` gives 1, and `'batch*35'` gives 35. */
export function perSample(dim: Dim): number {
  if (!isBatchDim(dim)) return dim
  return dim === 'batch' ? 1 : Number(dim.slice('batch*'.length))
}

/** The dimension with `rows` rows per sample: `'batch'` for 1. */
export function timesBatch(rows: number): BatchDim {
  return rows === 1 ? 'batch' : `batch*${rows}`
}

/** Number of elements of a concrete shape. */
export function elementCount(shape: readonly number[]): number {
  return shape.reduce((product, dim) => product * dim, 1)
}

/** The strides of a dense row-major tensor. */
export function plainStrides(shape: readonly number[]): number[] {
  return shape.map((_, d) => elementCount(shape.slice(d + 1)))
}

/** Number of elements per sample. */
export function elementsPerSample(shape: Shape): number {
  return shape.reduce<number>((product, dim) => product * perSample(dim), 1)
}

/** The one dimension that has as many elements as all of `dims`. */
export function mergedDim(dims: Shape): Dim {
  return dims.some(isBatchDim) ? timesBatch(elementsPerSample(dims)) : elementsPerSample(dims)
}

/** Whether two shapes are equal. */
export function sameShape(a: Shape, b: Shape): boolean {
  return a.length === b.length && a.every((dim, d) => dim === b[d])
}

/** `[batch, 6, 28, 28]`, for messages and tables. */
export function formatShape(shape: Shape): string {
  return `[${shape.join(', ')}]`
}

/** Types of all values of a graph, by name. */
export function valueTypes(graph: Graph): Map<string, TensorType> {
  const types = new Map<string, TensorType>()
  for (const input of graph.inputs) types.set(input.name, input)
  for (const node of graph.nodes) types.set(node.id, node)
  return types
}

/**
 * The output with this name.
 * @throws {ConfigError} CONFIG if the graph has no such output
 */
export function outputNamed(graph: Graph, name: string): GraphOutput {
  const found = graph.outputs.find((output) => output.name === name)
  if (found === undefined) {
    const names = graph.outputs.map((output) => output.name).join(', ')
    throw new ConfigError(`graph: unknown output ${name} — expected one of ${names}`)
  }
  return found
}

/** Validates a deserialised graph: names are unique, and values are defined before they are used. @throws {ShapeError} */
export function checkGraph(graph: Graph): void {
  const types = new Map<string, TensorType>()
  const define = (name: string, type: TensorType): void => {
    if (types.has(name)) throw new ConfigError(`graph: the value ${name} is defined twice — expected unique names`)
    types.set(name, type)
  }
  const need = (name: string, user: string): TensorType => {
    const type = types.get(name)
    if (type === undefined) throw new ConfigError(`graph: ${user} uses ${name} — expected a value that was defined before`)
    return type
  }
  for (const input of graph.inputs) define(input.name, input)
  for (const node of graph.nodes) {
    for (const name of node.inputs) need(name, `node ${node.id} (${node.op})`)
    define(node.id, node)
  }
  for (const output of graph.outputs) {
    const type = need(output.value, `output ${output.name}`)
    if (!sameShape(type.shape, output.shape)) {
      throw new ShapeError(
        `graph: output ${output.name} does not have the shape of its value — expected ${formatShape(type.shape)}, got ${formatShape(output.shape)}`,
      )
    }
  }
}

/** A shape with another extent in dimension `dim`. */
export function withExtent<D extends Dim>(shape: readonly D[], dim: number, extent: D): D[] {
  return shape.map((each, d) => (d === dim ? extent : each))
}

/** Nodes that read each value. */
export function consumersOf(graph: Graph): Map<string, Node[]> {
  const consumers = new Map<string, Node[]>()
  for (const node of graph.nodes) for (const id of new Set(node.inputs)) consumers.set(id, [...(consumers.get(id) ?? []), node])
  return consumers
}
