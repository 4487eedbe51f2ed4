import { ConfigError } from '../../base/errors.ts'
import { type Graph, isBatchDim, perSample, type Shape, type TensorType, valueTypes } from '../graph/graph.ts'
import type { OpAttributes, OpName } from '../graph/ops/attributes.ts'
import type { LowerContext } from '../graph/ops/rule.ts'
import { ruleOf } from '../graph/ops/table.ts'
import { type Layout, type Layouts, planLayouts, storedShape } from '../graph/layouts.ts'
import { OnnxBuilder } from '../../base/files/onnx.ts'

/** Lowerings that replace those of the operators' rules. */
export type Lowerings = { readonly [Op in OpName]?: (context: LowerContext<OpAttributes[Op]>) => string }

/** Options of {@link lowerGraph}. */
export interface LowerOptions {
  readonly lowerings?: Lowerings
  /** See {@link LowerContext.target}. */
  readonly target: 'native' | 'portable'
  /** Maps the name of an input to its ONNX name (default: unchanged). */
  readonly rename?: (input: string) => string
  /** Values of inputs that are stored in the file instead of being fed. */
  readonly initializers?: Readonly<Record<string, Float32Array>>
  /**
   * Embeds the graph in an existing ONNX graph. `inputs` names the ONNX values that feed it. Its outputs become inner values, named by
   * `rename`.
   */
  readonly within?: { readonly onnx: OnnxBuilder; readonly inputs: Readonly<Record<string, string>> }
}

/** Converts an operator graph to ONNX nodes, using the lowering rule of each operator. */
export function lowerGraph(graph: Graph, options: LowerOptions): OnnxBuilder {
  const { target, rename = (name) => name, initializers = {}, within } = options
  const lowering = new Lowering(graph, target, within?.onnx ?? new OnnxBuilder())
  for (const input of graph.inputs) {
    const values = initializers[input.name]
    lowering.input(input.name, within?.inputs[input.name] ?? rename(input.name), values, input.name in (within?.inputs ?? {}))
  }
  for (const node of graph.nodes) lowering.node(node, options.lowerings)
  for (const output of graph.outputs) lowering.output(output, within && rename(output.name))
  return lowering.onnx
}

/** The state of one lowering. */
class Lowering {
  readonly onnx: OnnxBuilder
  readonly #types: Map<string, TensorType>
  readonly #layouts: Layouts
  readonly #target: LowerOptions['target']
  readonly #uses: ReadonlySet<string>
  /** ONNX names by value and layout; the first entry is the one that was computed. */
  readonly #names = new Map<string, Map<Layout | undefined, string>>()
  readonly #shared = new Map<string, unknown>()
  /** An input with a batch dimension, from which an exported graph reads the batch size. */
  #rows: { readonly name: string; readonly dim: number; readonly perSample: number } | undefined

  constructor(graph: Graph, target: LowerOptions['target'], onnx: OnnxBuilder) {
    this.onnx = onnx
    this.#types = valueTypes(graph)
    this.#target = target
    this.#layouts = target === 'native' ? (graph.layouts ?? planLayouts(graph)) : {}
    this.#uses = new Set(graph.nodes.flatMap((node) => node.inputs.map((id, i) => useKey(node.op, i, id))))
  }

  input(name: string, onnxName: string, values: Float32Array | undefined, isComputed: boolean): void {
    const { shape, dtype } = this.#typeOf(name)
    this.#names.set(name, new Map([[this.#layouts[name], onnxName]]))
    if (values === undefined) {
      if (!isComputed) this.onnx.input(onnxName, this.#storedShape(name, shape), dtype)
      const dim = shape.findIndex(isBatchDim)
      if (dim >= 0) this.#rows ??= { name: onnxName, dim, perSample: perSample(shape[dim] ?? 1) }
    } else this.onnx.initializer(onnxName, values, shape.map(Number))
  }

  node(node: Graph['nodes'][0], lowerings: Lowerings | undefined): void {
    const { onnx } = this
    const layout = this.#layouts[node.id]
    // Getters convert lazily, so an input that the rule reads in its own layout is never converted.
    const inputs: string[] = []
    node.inputs.forEach((id, i) => {
      Object.defineProperty(inputs, i, { get: () => this.#stored(id, undefined), enumerable: true })
    })
    const context: LowerContext<unknown> = {
      inputs,
      inputTypes: node.inputs.map((id) => this.#typeOf(id)),
      inputLayouts: node.inputs.map((id) => this.#layouts[id]),
      type: node,
      attrs: node.attrs,
      layout,
      target: this.#target,
      inputAs: (input, wanted) => this.#stored(node.inputs[input] ?? '', wanted),
      toTiles: (name, shape, side) => this.#toTiles(name, shape, side),
      fromTiles: (name, shape, side) => this.#fromTiles(name, shape, side),
      shapeTensor: this.#shapeTensor,
      usedBy: (op, input) => this.#uses.has(useKey(op, input, node.inputs[0] ?? '')),
      emit: onnx.emit,
      emitMany: (opType, inputs, attributes, outputs) => [...onnx.node(opType, inputs, attributes, outputs)],
      constant: (values, shape, dtype) => onnx.constant(values, shape, dtype),
      scalar: (value) => onnx.constant([value], [], 'float32'),
      integers: this.#integers,
      reshape: this.#reshape,
      sumOver: (name, ...dims) => onnx.emit('ReduceSum', [name, this.#integers(dims)], { keepdims: 0 }),
      shared: <T>(key: string, make: () => T) => this.#shared.getOrInsertComputed(key, make) as T,
    }
    const name = lowerings?.[node.op]?.(context as never) ?? ruleOf(node.op).lower(context as LowerContext<typeof node.attrs>)
    this.#names.set(node.id, new Map([[layout, name]]))
  }

  /** Every output gets its own Identity node, because a value may be several outputs, or an input. */
  output({ name, value, shape, dtype }: Graph['outputs'][0], innerName?: string): void {
    this.onnx.node('Identity', [this.#stored(value, this.#layouts[name])], {}, [innerName ?? name])
    if (innerName !== undefined) return
    this.onnx.output(name, this.#storedShape(name, shape), dtype)
  }

  /** The ONNX name of a value in a layout. Each conversion is emitted only once. */
  #stored(id: string, layout: Layout | undefined): string {
    const names = this.#names.get(id)
    if (names === undefined) throw new ConfigError(`lower: unknown value ${id} — expected a complete graph`)
    if (names.has(layout)) return names.get(layout)!
    const [[from, name]] = names as unknown as [[Layout | undefined, string]]
    const shape = this.#typeOf(id).shape.map(Number)
    const transposed = (x: string): string => this.onnx.emit('Transpose', [x], { perm: [1, 0] })
    const plain = names.getOrInsertComputed(undefined, () =>
      from === 'transposed' ? transposed(name) : this.#fromTiles(name, shape, from as number),
    )
    return names.getOrInsertComputed(layout, () =>
      layout === 'transposed' ? transposed(plain) : this.#toTiles(plain, shape, layout as number),
    )
  }

  #toTiles(name: string, shape: readonly number[], side: number): string {
    const [batch, channels, height, width] = shape as [number, number, number, number]
    const [tiles, pixels] = [(height * width) / side ** 2, side ** 2 * channels]
    const deep = side === 1 ? name : this.onnx.emit('SpaceToDepth', [name], { blocksize: side })
    const moved = this.onnx.emit('Transpose', [this.#reshape(deep, [batch, pixels, tiles])], { perm: [0, 2, 1] })
    return this.#reshape(moved, [batch * tiles, pixels])
  }

  #fromTiles(name: string, shape: readonly number[], side: number): string {
    const [batch, channels, height, width] = shape as [number, number, number, number]
    const [tiles, pixels] = [(height * width) / side ** 2, side ** 2 * channels]
    const moved = this.onnx.emit('Transpose', [this.#reshape(name, [batch, tiles, pixels])], { perm: [0, 2, 1] })
    const deep = this.#reshape(moved, [batch, pixels, height / side, width / side])
    return side === 1 ? deep : this.onnx.emit('DepthToSpace', [deep], { blocksize: side })
  }

  /** Edges between the segments of a cut graph keep their layouts. */
  #storedShape(name: string, shape: TensorType['shape']): TensorType['shape'] {
    const layout = this.#layouts[name]
    return layout === undefined ? shape : storedShape(shape.map(Number), layout)
  }

  readonly #integers = (values: readonly number[]): string => this.onnx.constant(values, [values.length], 'int64')

  readonly #reshape = (name: string, shape: readonly number[]): string => this.onnx.emit('Reshape', [name, this.#integers(shape)])

  readonly #shapeTensor = (shape: Shape): string => {
    const [extents, rows] = [this.#integers, this.#rows]
    if (!shape.some(isBatchDim)) return extents(shape.map(Number))
    if (rows === undefined) throw new ConfigError('lower: no input has a batch dimension — expected at least one')
    const batch = this.#shared.getOrInsertComputed('batch extent', () => {
      const extent = this.onnx.emit('Gather', [this.onnx.emit('Shape', [rows.name]), extents([rows.dim])], { axis: 0 })
      return rows.perSample === 1 ? extent : this.onnx.emit('Div', [extent, extents([rows.perSample])])
    }) as string
    const timesBatch = (times: number): string => (times === 1 ? batch : this.onnx.emit('Mul', [batch, extents([times])]))
    const parts = shape.map((dim) => (isBatchDim(dim) ? timesBatch(perSample(dim)) : extents([dim])))
    return parts.length === 1 ? (parts[0] as string) : this.onnx.emit('Concat', parts, { axis: 0 })
  }

  #typeOf(id: string): TensorType {
    const type = this.#types.get(id)
    if (type === undefined) throw new ConfigError(`lower: unknown value ${id} — expected a complete graph`)
    return type
  }
}

function useKey(op: string, input: number, id: string): string {
  return `${op} ${input} ${id}`
}
