/** The interface of an operator: shape inference, gradient, lowering to ONNX, and a float64 reference. `table.ts` lists all operators. */
import type { DType } from '../../../base/memory/dtype.ts'
import type { OnnxAttributes } from '../../../base/files/onnx.ts'
import { bindShape, type Shape, type TensorType } from '../graph.ts'
import type { Value } from '../builder.ts'
import type { Layout } from '../layouts.ts'
import type { OpAttributes, OpName } from './attributes.ts'

/** The context of shape inference. */
export interface ShapeContext {
  /** The name for errors: the layer, or the operator if it has no layer. */
  readonly layer: string
}

/** The node that a gradient rule differentiates. */
export interface GradientContext<A> {
  /** Adds a node to the graph, in the same layer as the differentiated node. */
  add<O extends OpName>(op: O, inputs: readonly Value[], attrs: OpAttributes[O]): Value
  readonly inputs: readonly Value[]
  /** The node's value. Some gradients, such as that of tanh, are cheapest to compute from it. */
  readonly output: Value
  /** Gradient of the loss with respect to the node's value; same shape. */
  readonly upstream: Value
  readonly attrs: A
  /** Whether the gradient with respect to this input is needed. A rule should skip the others. */
  needs(input: number): boolean
}

/** The context of a layout rule (see `../layouts.ts`). */
export interface LayoutContext<A> {
  readonly type: TensorType
  readonly inputTypes: readonly TensorType[]
  readonly attrs: A
  /** The layouts that have been chosen for the inputs so far. */
  readonly inputLayouts: readonly (Layout | undefined)[]
  /** The layout that a later node prefers for the value. */
  readonly wanted: Layout | undefined
}

/** The context of a lowering. All names refer to ONNX values. */
export interface LowerContext<A> {
  /** The inputs in the plain layout. An input is converted when its entry is read. */
  readonly inputs: readonly string[]
  /** The layout that the result must have (see `../layouts.ts`); undefined for the plain layout. */
  readonly layout: Layout | undefined
  /** The layouts of the inputs. */
  readonly inputLayouts: readonly (Layout | undefined)[]
  /** Returns an input in a layout, and converts it if necessary. */
  inputAs(input: number, layout: Layout | undefined): string
  /** Converts the image `name`, of shape `[batch, c, h, w]`, to tiles. */
  toTiles(name: string, shape: readonly number[], tile: number): string
  /** Converts tiles to an image of shape `[batch, c, h, w]`. */
  fromTiles(name: string, shape: readonly number[], tile: number): string
  readonly inputTypes: readonly TensorType[]
  /** The type of the result. Shapes are concrete, except for `'batch'` in an exported model. */
  readonly type: TensorType
  readonly attrs: A
  /**
   * `'native'` is for tutti's own sessions: shapes are concrete, and any operator of ONNX Runtime may be used. `'portable'` is for exported
   * files: the batch size is dynamic, and only standard ONNX operators may be used.
   */
  readonly target: 'native' | 'portable'
  /** A shape as an int64 tensor. A dynamic batch size is read from an input at run time. */
  shapeTensor(shape: Shape): string
  /** Whether a node of type `op` in the same graph reads this node's first input as its input number `input`. */
  usedBy(op: string, input: number): boolean
  /** Adds an ONNX node and returns its first output. */
  emit(opType: string, inputs: readonly string[], attributes?: OnnxAttributes, domain?: string): string
  /** Adds an ONNX node with several outputs. */
  emitMany(opType: string, inputs: readonly string[], attributes: OnnxAttributes, outputs: number): string[]
  /** Adds an initialiser. Equal ones are stored once. */
  constant(values: readonly number[], shape: readonly number[], dtype: 'float32' | 'int32' | 'int64' | 'bool'): string
  /** Adds a float32 scalar. */
  scalar(value: number): string
  /** Adds an int64 vector, such as a shape or a list of dimensions. */
  integers(values: readonly number[]): string
  /** Adds a `Reshape` to a constant shape. */
  reshape(name: string, shape: readonly number[]): string
  /** Adds the sum over `dims`, which are removed. */
  sumOver(name: string, ...dims: number[]): string
  /** Calls `make` once per graph and key, and returns the cached result afterwards. */
  shared<T>(key: string, make: () => T): T
}

/** A tensor of the float64 reference. */
export interface ReferenceTensor {
  readonly shape: readonly number[]
  readonly data: Float64Array
}

/** The arguments of the float64 reference. */
export interface EvaluateContext<A> {
  readonly inputs: readonly ReferenceTensor[]
  /** Shape of the result. */
  readonly shape: readonly number[]
  readonly attrs: A
}

/** The definition of one operator. */
export interface OpRule<A> {
  /** The minimum and maximum number of inputs. */
  readonly arity: readonly [number, number]
  /** Infers the type of the result from the types of the inputs. @throws {ShapeError} naming the layer and the mismatch */
  infer(inputs: readonly TensorType[], attrs: A, context: ShapeContext): TensorType
  /** Returns one gradient per input, or undefined for inputs without one. Absent if the operator cannot be differentiated. */
  gradient?(context: GradientContext<A>): readonly (Value | undefined)[]
  /** Chooses the layout of the result; undefined for the plain layout. If it returns undefined, it is called again in the next sweep. */
  layout?(context: LayoutContext<A>): Layout | undefined
  /** The preferred layouts of the inputs, given the layout of the result. */
  wants?(context: LayoutContext<A> & { readonly layout: Layout | undefined }): readonly (Layout | undefined)[]
  /** Emits ONNX nodes, and returns the name of the result, which must be in `context.layout`. */
  lower(context: LowerContext<A>): string
  /** Computes the value in float64, as plainly as possible. */
  evaluate(context: EvaluateContext<A>): Float64Array
  /** Replaces `'batch'` in attributes that contain shapes. */
  bind?(attrs: A, batchSize: number): A
  /** Floating-point operations per sample; a multiply-add counts as two. Element-wise operators omit it and count as 0. */
  flopsPerSample?(inputs: readonly TensorType[], type: TensorType, attrs: A): number
}

/** A float32 type. */
export function float32(shape: Shape): TensorType {
  return { shape, dtype: 'float32' satisfies DType }
}

/** {@link OpRule.bind} of operators whose attribute `shape` is the shape of their value. */
export function bindShapeAttribute<A extends { readonly shape: Shape }>(attrs: A, batchSize: number): A {
  return { ...attrs, shape: bindShape(attrs.shape, batchSize) }
}
