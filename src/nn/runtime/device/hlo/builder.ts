/**
 * Writes StableHLO as text. It takes the place of the ONNX builder, so that most operators keep their lowerings.
 * @see OpenXLA, StableHLO specification
 */
import { BackendError } from '../../../../base/errors.ts'
import { OnnxBuilder } from '../../../../base/files/onnx.ts'
import { upTo } from '../../../../base/up-to.ts'

export type Dims = readonly number[]
export type Element = 'f32' | 'bf16' | 'i32' | 'ui8' | 'ui32' | 'ui64' | 'i1'

export interface Type {
  readonly shape: Dims
  readonly element: Element
}

/** The attributes of the ONNX nodes that the lowerings emit. Each node has only some of them. */
export interface NodeAttributes {
  readonly axis: number
  readonly axes: Dims
  readonly perm: Dims
  readonly keepdims?: number
  readonly upper?: number
  readonly transA?: number
  readonly transB?: number
  readonly to: number
  readonly alpha: { readonly float: number }
  readonly beta: { readonly float: number }
  readonly epsilon: { readonly float: number }
}

/** Writes one kind of ONNX node. */
export type Translation = (hlo: HloBuilder, inputs: readonly string[], attributes: NodeAttributes, numOutputs: number) => string | string[]

/** The result of an operation has the type of its first operand, except for the fields that are set here. */
interface Operation extends Partial<Type> {
  readonly attributes?: string
  readonly regions?: readonly string[]
}

const typeText = ({ shape, element }: Type): string => `tensor<${[...shape, element].join('x')}>`

export const elementOf = (dtype: string): Element => (dtype === 'float32' ? 'f32' : 'i32')

/** The operations that only move the elements of their operands. */
const moving = new Set(['broadcast_in_dim', 'concatenate', 'reshape', 'reverse', 'slice', 'transpose'])

/** Positions that a program follows. */
export interface Lookup {
  readonly layer: string
  readonly size: number
  /** An int32 scalar: one of the positions that are out of range, or 0. */
  readonly outside: string
}

/** An attribute that lists integers. */
export const integers = (name: string, values: Dims): string => `${name} = array<i64${values.length > 0 ? `: ${values.join()}` : ''}>`

/** The shape to which all these shapes broadcast. */
export function commonShape(shapes: readonly Dims[]): Dims {
  const rank = Math.max(...shapes.map(({ length }) => length))
  return upTo(rank).map((dim) => Math.max(...shapes.map((shape) => shape.at(dim - rank) ?? 1)))
}

export class HloBuilder extends OnnxBuilder {
  readonly #translations: Readonly<Record<string, Translation>>
  readonly #types = new Map<string, Type>()
  readonly #constants = new Map<string, Dims>()
  readonly #arguments: string[] = []
  /** The bfloat16 values behind the float32 values that were widened from them. */
  readonly #narrow = new Map<string, string>()
  readonly lookups: Lookup[] = []
  /** The layer that is being lowered. */
  layer = ''
  /** The values that the lowering has given a name. */
  readonly named = new Map<string, string>()
  #lines: string[] = []

  constructor(translations: Readonly<Record<string, Translation>> = {}) {
    super()
    this.#translations = translations
  }

  readonly typeOf = (x: string): Type => this.#types.get(x)!
  readonly shapeOf = (x: string): Dims => this.typeOf(x).shape
  /** Undefined unless x is a constant. */
  readonly valuesOf = (x: string): Dims | undefined => this.#constants.get(x)
  /** A negative dimension counts from the end. */
  readonly dimOf = (x: string, dim: number): number => (dim < 0 ? dim + this.shapeOf(x).length : dim)

  /** Adds an argument of the program. @param reusedBy - The number of the result that takes over its memory */
  argument(type: Type, reusedBy?: number): string {
    const name = this.#newValue(type)
    this.#arguments.push(`${name}: ${typeText(type)}${reusedBy === undefined ? '' : ` {tf.aliasing_output = ${reusedBy} : i32}`}`)
    return name
  }

  override constant(values: Dims, shape: Dims, dtype: string): string {
    const distinct = values.every((value) => Object.is(value, values[0])) ? values.slice(0, 1) : values
    const hex = Buffer.from((dtype === 'float32' ? Float32Array.from(distinct) : Int32Array.from(distinct)).buffer).toString('hex')
    const name = this.#literal(hex && `"0x${hex}"`, { shape, element: elementOf(dtype) })
    this.#constants.set(name, values)
    return name
  }

  scalar(value: number, element: Element = 'f32'): string {
    return element === 'f32' ? this.constant([value], [], 'float32') : this.#literal(String(value), { shape: [], element })
  }

  /** @throws {BackendError} if the node has no translation */
  override node(opType: string, inputs: readonly string[], attributes: object, outputs: number | readonly string[]): readonly string[] {
    const translate = this.#translations[opType]
    if (translate === undefined) throw new BackendError(`gpu: ${opType} has no translation`)
    const results = [translate(this, [...inputs], attributes as NodeAttributes, typeof outputs === 'number' ? outputs : 1)].flat()
    if (typeof outputs !== 'number') this.named.set(outputs[0], results[0])
    return results
  }

  /** Adds an operation with one result. */
  op(name: string, inputs: readonly string[], operation: Operation = {}): string {
    if (moving.has(name) && inputs.every(this.isNarrow)) return this.widen(this.op(name, inputs.map(this.narrow), operation))
    const { shape = this.shapeOf(inputs[0]), element = this.typeOf(inputs[0]).element } = operation
    return this.opWithResults(name, inputs, [{ shape, element }], operation)[0]
  }

  opWithResults(name: string, inputs: readonly string[], types: readonly Type[], { attributes = '', regions }: Operation): string[] {
    const results = types.map((type) => this.#newValue(type))
    const call = `"${name.includes('.') ? name : `stablehlo.${name}`}"(${inputs.join()}) ${regions ? `(${regions.join()})` : ''}`
    this.#lines.push(`${results.join()} = ${call} {${attributes}} : (${this.#typesOf(inputs)}) -> (${types.map(typeText).join()})`)
    return results
  }

  /** The body of a loop, a reduction or a comparison. It may read the values around it. */
  region(types: readonly Type[], build: (values: string[]) => readonly string[]): string {
    const outer = this.#lines
    const values = types.map((type) => this.#newValue(type))
    this.#lines = [`{^bb0(${values.map((name) => `${name}: ${this.#typesOf([name])}`).join()}):`]
    const results = build(values)
    const text = [...this.#lines, `"stablehlo.return"(${results.join()}) : (${this.#typesOf(results)}) -> ()}`].join('\n')
    this.#lines = outer
    return text
  }

  /** The whole program. */
  text(results: readonly string[]): string {
    const types = this.#typesOf(results)
    const body = [...this.#lines, `"func.return"(${results.join()}) : (${types}) -> ()`].join('\n')
    return `module @step {\nfunc.func @main(${this.#arguments.join()}) -> (${types}) {\n${body}\n}\n}`
  }

  /** Broadcasts x. By default, its dimensions become the last ones. */
  spread(x: string, shape: Dims, dims: Dims = upTo(shape.length).slice(shape.length - this.shapeOf(x).length)): string {
    if (this.shapeOf(x).join() === shape.join()) return x
    return this.op('broadcast_in_dim', [x], { shape, attributes: integers('broadcast_dimensions', dims) })
  }

  /** An element-wise operation that broadcasts its operands. */
  each(name: string, inputs: readonly string[], operation: Operation = {}): string {
    const shape = commonShape(inputs.map(this.shapeOf))
    const wide = inputs.map((x) => this.spread(x, shape))
    return this.op(name, wide, { element: this.typeOf(inputs.at(-1)!).element, ...operation })
  }

  readonly add = (a: string, b: string): string => this.each('add', [a, b])
  readonly sub = (a: string, b: string): string => this.each('subtract', [a, b])
  readonly mul = (a: string, b: string): string => this.each('multiply', [a, b])
  readonly div = (a: string, b: string): string => this.each('divide', [a, b])
  readonly times = (factor: number, x: string): string => (factor === 1 ? x : this.mul(x, this.scalar(factor)))
  readonly select = (condition: string, a: string, b: string): string => this.each('select', [condition, a, b])
  readonly convert = (x: string, element: Element): string =>
    this.typeOf(x).element === element ? x : this.op('convert', [x], { element })
  /** Whether a float32 value is stored as bfloat16. Lowerings compute in float32, and XLA fuses the conversion into their kernels. */
  readonly isNarrow = (x: string): boolean => this.#narrow.has(x)
  /** A float32 value as bfloat16. */
  readonly narrow = (x: string): string => this.#narrow.get(x) ?? this.convert(x, 'bf16')
  /** Rounds a float32 value, so that it is stored as bfloat16. */
  readonly round = (x: string): string => (this.isNarrow(x) ? x : this.widen(this.narrow(x)))
  readonly reshape = (x: string, shape: Dims): string => this.op('reshape', [x], { shape })

  /** Any value as float32. */
  widen(x: string): string {
    const wide = this.convert(x, 'f32')
    if (this.typeOf(x).element === 'bf16') this.#narrow.set(wide, x)
    return wide
  }

  /** Applies an operation that computes nothing to a value in the format in which it is stored. */
  asStored(x: string, apply: (stored: string) => string): string {
    return this.isNarrow(x) ? this.widen(apply(this.narrow(x))) : apply(x)
  }

  compare(a: string, relation: 'EQ' | 'GT' | 'GE' | 'LT' | 'LE', b: string): string {
    // Without the kind, XLA compares constant integers as if they had no sign.
    const { element } = this.typeOf(a)
    const kind = element === 'f32' ? 'FLOAT' : element === 'i32' ? 'SIGNED' : 'UNSIGNED'
    const attributes = `comparison_direction = #stablehlo<comparison_direction ${relation}>, compare_type = #stablehlo<comparison_type ${kind}>`
    return this.each('compare', [a, b], { element: 'i1', attributes })
  }

  /** The body of an operation that combines two numbers. */
  combining(name: string, element: Element = 'f32'): string {
    const number: Type = { shape: [], element }
    return this.region([number, number], (pair) => [this.op(name, pair)])
  }

  /** A reduction of integers starts at 0. @param keepsDims - The reduced dimensions stay, with length 1 */
  reduce(name: 'add' | 'maximum' | 'minimum', x: string, axes: Dims, keepsDims = false): string {
    const dims = axes.map((dim) => this.dimOf(x, dim))
    const { element } = this.typeOf(x)
    const extreme = { add: 0, maximum: Number.NEGATIVE_INFINITY, minimum: Number.POSITIVE_INFINITY }[name]
    const start = this.scalar(element === 'f32' ? extreme : 0, element)
    const shape = this.shapeOf(x).filter((_, dim) => !dims.includes(dim))
    const regions = [this.combining(name, element)]
    const reduced = this.op('reduce', [x, start], { shape, attributes: integers('dimensions', dims), regions })
    const kept = this.shapeOf(x).map((extent, dim) => (dims.includes(dim) ? 1 : extent))
    return keepsDims ? this.reshape(reduced, kept) : reduced
  }

  slice(x: string, axis: number, start: number, end: number): string {
    const [whole, dim] = [this.shapeOf(x), this.dimOf(x, axis)]
    const starts = integers('start_indices', whole.map(() => 0).with(dim, start))
    const strides = integers(
      'strides',
      whole.map(() => 1),
    )
    const attributes = [starts, integers('limit_indices', whole.with(dim, end)), strides].join()
    return this.op('slice', [x], { shape: whole.with(dim, end - start), attributes })
  }

  /** Cuts x into equal parts. */
  split(x: string, axis: number, count: number): string[] {
    const length = this.shapeOf(x).at(axis)! / count
    return upTo(count).map((part) => this.slice(x, axis, part * length, (part + 1) * length))
  }

  concat(parts: readonly string[], axis: number): string {
    const dim = this.dimOf(parts[0], axis)
    const extent = parts.reduce((sum, x) => sum + this.shapeOf(x)[dim], 0)
    return this.op('concatenate', parts, { shape: this.shapeOf(parts[0]).with(dim, extent), attributes: `dimension = ${dim} : i64` })
  }

  transpose(x: string, order: Dims): string {
    return this.op('transpose', [x], { shape: order.map((dim) => this.shapeOf(x)[dim]), attributes: integers('permutation', order) })
  }

  /** @param between - The padding between neighbouring elements */
  pad(x: string, low: Dims, high: Dims, between: Dims = low.map(() => 0), value = this.scalar(0)): string {
    const shape = this.shapeOf(x).map((extent, dim) => low[dim] + extent + (extent - 1) * between[dim] + high[dim])
    const widths = [integers('edge_padding_low', low), integers('edge_padding_high', high), integers('interior_padding', between)]
    return this.op('pad', [x, value], { shape, attributes: widths.join() })
  }

  /** The position of every element along one dimension. */
  positions(shape: Dims, dim: number, element: Element = 'i32'): string {
    return this.op('iota', [], { shape, element, attributes: `iota_dimension = ${dim < 0 ? dim + shape.length : dim} : i64` })
  }

  #literal(text: string, type: Type): string {
    return this.op('constant', [], { ...type, attributes: `value = dense<${text}> : ${typeText(type)}` })
  }

  #newValue(type: Type): string {
    const name = `%v${this.#types.size}`
    this.#types.set(name, type)
    return name
  }

  #typesOf(values: readonly string[]): string {
    return values.map((x) => typeText(this.typeOf(x))).join()
  }
}
