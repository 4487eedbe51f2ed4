/** The interface of the rules that run graph operators on oneDNN. `table.ts` lists all rules. */
import { elementCount, type Node, type NodeOf } from '../../../graph/graph.ts'
import type { OpName } from '../../../graph/ops/attributes.ts'
import type { Products } from '../../choice/driver-plan.ts'
import type { Recorder } from '../../partition/recorder.ts'
import type { LoopOperand, Operand, Slot } from '../../partition/step.ts'
import type { Pointer } from '../operations.ts'
import type { Primitive, Resources } from '../resources.ts'

/** The context in which a rule records its node. */
export interface EmitContext<O extends OpName> {
  readonly node: NodeOf<O>
  readonly record: Recorder
  readonly resources: Resources
  readonly fusions: Fusions
  /** The formulations of the measured products. */
  readonly products: Products
  /** The forward poolings in this executable, by input, for use by their gradients. */
  readonly pools: Map<string, RememberedPool>
  /** The layer norms in this executable, by input. Their gradients reuse the statistics. */
  readonly norms: Map<string, RememberedNorm>
  /** The masks of the batch norms with a fused ReLU, by the id of the ReLU. */
  readonly rectified: Map<string, Operand>
  /** The tables of rotary positions in this executable, which all layers share. */
  readonly rotations: Map<string, readonly Operand[]>
  readonly nodes: ReadonlyMap<string, Node>
  /** True when a node of `op` in the same graph takes the value `id` as its input number `input`. */
  usedBy(id: string, op: OpName, input: number): boolean
}

/** A forward pooling, and the workspace with the positions of its maxima. */
export interface RememberedPool {
  readonly primitive: Primitive
  readonly workspace: Operand | undefined
}

/** Statistics of normalised rows. */
export interface RememberedNorm {
  readonly hint: Pointer
  readonly mean: Operand
  readonly variance: Operand
}

/** The nodes that are fused into others. */
export interface Fusions {
  /** The fused activation of a node, by node id. */
  readonly activationOf: ReadonlyMap<string, { readonly id: string; readonly op: 'relu' | 'tanh' | 'sigmoid' }>
  /** The companions of a node, by node id: other nodes whose values its primitive also computes. */
  readonly companionsOf: ReadonlyMap<string, readonly string[]>
  /** The fused sum of a product and another value, by the product's id. */
  readonly sumOf: ReadonlyMap<string, { readonly id: string; readonly input: string }>
  /** The ReLU gradients that the gradient of a batch norm applies itself, by their ids. */
  readonly masks: ReadonlyMap<string, { readonly relu: string; readonly upstream: string }>
  /** The gradient of a loss that adds the bias of the last layer, and overwrites its product, by the product's id. */
  readonly lossOf: ReadonlyMap<string, string>
  /** All fused nodes, which need no step of their own. */
  readonly absorbed: ReadonlySet<string>
}

/** How one operator runs on oneDNN. */
export interface DnnRule<O extends OpName> {
  /**
   * Whether the node is an anchor, which gains enough to move to oneDNN by itself (default: false). Other nodes are followers. They move
   * only if a neighbouring node does, because their operands then have layouts that only oneDNN reads.
   */
  anchors?(node: NodeOf<O>, shapes: readonly (readonly number[])[]): boolean
  /** Whether oneDNN has a primitive for this node (default: true). Shapes are concrete. */
  supports?(node: NodeOf<O>, shapes: readonly (readonly number[])[]): boolean
  /** Records the primitives. */
  emit(context: EmitContext<O>): void
}

/** The rules by operator. */
export type DnnRules = { readonly [O in OpName]?: DnnRule<O> }

/** Whether a shape is `[batch, channels, …]` with two or three spatial dimensions. */
export function isImage(shape: readonly number[] | undefined): boolean {
  return shape !== undefined && (shape.length === 4 || shape.length === 5)
}

/** The shape as a matrix, with all dimensions except the last merged. */
export function rowsOf(shape: readonly number[]): readonly [number, number] {
  return [elementCount(shape.slice(0, -1)), shape.at(-1) ?? 1]
}

/** A slot as a float32 array for a loop. */
export const floats = (slot: Slot): LoopOperand => ({ slot, shape: [slot.bytes / Float32Array.BYTES_PER_ELEMENT], dtype: 'float32' })

/** The inputs of a node, typed as always present. */
export function inputsOf(node: { readonly inputs: readonly string[] }): readonly [string, string, string] {
  return node.inputs as readonly [string, string, string]
}

/** For rules that need an image as their first input. */
export const firstIsImage = (_: unknown, [shape]: readonly (readonly number[])[]): boolean => isImage(shape)

/** For rules that need a first input with two or more dimensions. */
export const hasRows = (_: unknown, [shape]: readonly (readonly number[])[]): boolean => (shape?.length ?? 0) >= 2
