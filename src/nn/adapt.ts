/**
 * Low-rank adapters (LoRA) as a transform of the forward graph. An adapted layer computes `layer(x) + up(scale · down(x))`, so the backward
 * pass never forms a gradient of the size of the weight. The sum takes over the id of the layer's node. Every id of the plain graph thus
 * names the same value in the adapted graph, and the plain graph can be recovered from the adapted one.
 * @see Hu et al., LoRA: low-rank adaptation of large language models, ICLR 2022
 */
import { ConfigError } from '../base/errors.ts'
import { GraphBuilder, type Value } from './graph/builder.ts'
import { elementCount, type Graph, type Node, type NodeOf, parameterPrefix } from './graph/graph.ts'
import { prune } from './graph/prune.ts'
import { type Kind, kinds, required, requireOptions } from '../base/option-checks.ts'
import { matcherOf } from './freeze.ts'
import { initialise } from './initialise.ts'
import { type InputShapes, Model } from './model.ts'
import { init, parameterLength, type ParameterSpec } from './parameter.ts'
import type { Weighted } from './replace-head.ts'
import { derivedFrom } from '../base/memory/mapped.ts'

/** Options of {@link adapt}. */
export interface AdaptOptions {
  /** Rank of the change of each weight, such as 8. A weight with fewer inputs or outputs gets that lower rank. */
  readonly rank: number
  /** The output of an adapter is multiplied by `alpha / rank` (default: twice the rank). */
  readonly alpha?: number
  /**
   * The layers that get adapters, in which `*` matches any characters: `['*.query', '*.value']` (default: all dense layers and convolutions
   * that are not frozen, or all of them if all are frozen).
   */
  readonly layers?: string | readonly string[]
  /** Seed of the initial values of the adapters (default: 1). */
  readonly seed?: number
}

/** Whether a parameter belongs to a layer from `replaceHead`, or to the classifier of a pretrained model. */
export const isOfHead = (name: string): boolean => /^head(-\d+)?\.(weight|bias)$/.test(name)

/** A dense layer or a convolution. Its second input is the weight. */
type Product = NodeOf<'matmul'> | NodeOf<'conv'>

/** A weight, and all products that share it. */
interface Target {
  readonly weight: ParameterSpec
  readonly layer: string
  readonly products: readonly Product[]
}

/**
 * Returns the model with low-rank adapters (LoRA) on its dense layers and convolutions. At first, it computes the same as before. Training
 * changes only the adapters, `<layer>.adapter.down` and `<layer>.adapter.up`, and a head from `replaceHead`, which may be called before or
 * after. Batch norms use their running statistics. Layers that share a weight share one adapter. A weight that is tied to an embedding table
 * gets none.
 * @throws {ConfigError} CONFIG if an option is invalid, no layer can be adapted, or the model already has adapters
 */
export function adapt<I extends InputShapes>({ model, values }: Weighted<I>, options: AdaptOptions): Weighted<I> {
  requireOptions('adapt', options, { rank: required(kinds.count), alpha: kinds.positive, layers: layersKind, seed: kinds.wholeNumber })
  if (hasAdapters(model)) throw new ConfigError(`adapt: ${model.name} already has adapters — expected a plain model (merge them first)`)
  const { rank, alpha = 2 * rank, layers, seed = 1 } = options
  const head = model.parameters.findLast(({ name }) => isOfHead(name) && name.endsWith('.weight'))?.name.replace(/\.weight$/, '')
  const targets = chosen(model, targetsOf(model, head), layers)
  const factors = new Map(targets.map((target) => [target.weight.name, factorsOf(target, rank)]))
  const added = [...factors.values()].flat()
  const fresh = Object.fromEntries(added.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  initialise(added, seed, fresh)

  const builder = GraphBuilder.from(model.graph)
  for (const { name, shape } of added) builder.input(parameterPrefix + name, shape, 'float32')
  const replaced = new Map<string, Node[]>()
  for (const { weight, products } of targets) {
    const [left, right] = factors.get(weight.name)!.map(({ name }) => builder.value(parameterPrefix + name)) as [Value, Value]
    for (const product of products) replaced.set(product.id, adapted(builder, product, left, right, alpha / rank))
  }
  const graph = {
    ...model.graph,
    inputs: builder.build().inputs,
    nodes: model.graph.nodes.flatMap((node) => replaced.get(node.id) ?? [node]),
  }
  const isHead = ({ name }: ParameterSpec): boolean => head !== undefined && [`${head}.weight`, `${head}.bias`].includes(name)
  const parameters = model.parameters.flatMap((spec) => [isHead(spec) ? spec : held(spec), ...(factors.get(spec.name) ?? [])])
  const result = new Model({ ...model.toJSON(), inputs: model.inputs, graph, parameters })
  return { model: result, values: { ...values, ...fresh } }
}

/**
 * Adds the adapters to their weights. The result has the graph and the parameter names from before {@link adapt}, can be trained in full
 * again, and predicts the same as the adapted model, up to rounding. A model without adapters stays as it is.
 */
export function merge<I extends InputShapes>(adapted: Weighted<I>): Weighted<I> {
  return mergeSome(adapted, () => true)
}

/** Like {@link merge}, but the result has only the values that are needed. */
export function mergeSome<I extends InputShapes>({ model, values }: Weighted<I>, isNeeded: (name: string) => boolean): Weighted<I> {
  const plain = withoutAdapters(model)
  const merged = Object.fromEntries(plain.parameters.filter(({ name }) => isNeeded(name)).map(({ name }) => [name, values[name]!]))
  const valuesOf = (node: Product): Float32Array => values[node.inputs[1]!.slice(parameterPrefix.length)]!
  for (const { product, first, factor, second } of adaptersOf(model.graph)) {
    const name = product.inputs[1]!.slice(parameterPrefix.length)
    // Products that share a weight have the same adapter, which is added once.
    if (merged[name] !== values[name]) continue
    const [left, right] = storesOutputsFirst(product) ? [second, first] : [first, second]
    const rows = plain.parameters.find((spec) => spec.name === name)!.shape[0]!
    merged[name] = plusProduct(valuesOf(product), valuesOf(left), valuesOf(right), { rows, groups: groupsOf(product), factor })
  }
  return { model: plain, values: merged }
}

/** Whether the model has adapters from {@link adapt}. */
export function hasAdapters(model: Pick<Model, 'graph'>): boolean {
  return adaptersOf(model.graph).length > 0
}

/** The factor `alpha / rank` of a model with adapters. All of them have the same. */
export const adapterScale = (model: Pick<Model, 'graph'>): number => adaptersOf(model.graph)[0]!.factor

/** The model before {@link adapt}. The ids of its nodes name the corresponding values of the adapted model. */
export function withoutAdapters<I extends InputShapes>(model: Model<I>): Model<I> {
  const adapters = adaptersOf(model.graph)
  const restored = new Map(adapters.map(({ id, product }) => [id, { ...product, id }]))
  const gone = new Set(adapters.flatMap(({ first, second }) => [first.inputs[1], second.inputs[1]]))
  const nodes = model.graph.nodes.map((node) => restored.get(node.id) ?? node)
  const inputs = model.graph.inputs.filter(({ name }) => !gone.has(name))
  const graph = { ...prune({ ...model.graph, nodes }), inputs }
  const parameters = model.parameters.filter(({ name }) => !gone.has(parameterPrefix + name)).map(released)
  return new Model({ ...model.toJSON(), inputs: model.inputs, graph, parameters })
}

const layersKind: Kind = {
  expected: 'a name or an array of names, such as *.query',
  fits: (value) => [value].flat().length > 0 && [value].flat().every((each) => typeof each === 'string'),
}

/** Freezes a parameter, and notes what `merge` restores. */
function held(spec: ParameterSpec): ParameterSpec {
  return spec.update === 'nothing' ? spec : { ...spec, update: 'nothing', updateAfterMerge: spec.update ?? 'optimizer' }
}

function released(spec: ParameterSpec): ParameterSpec {
  const { updateAfterMerge, update: _, ...rest } = spec
  if (updateAfterMerge === undefined) return spec
  return updateAfterMerge === 'optimizer' ? rest : { ...rest, update: updateAfterMerge }
}

const groupsOf = (product: Product): number => (product.op === 'conv' ? product.attrs.groups : 1)

/** Whether the weight is `[out, in, …]`. The other layout of a dense layer is `[in, out]`. */
const storesOutputsFirst = (product: Product): boolean => product.op === 'conv' || product.attrs.transposeB

/** The weights that only products read. Any other reader, such as an embedding, would change when the adapter is merged. */
function targetsOf({ graph, parameters }: Model, head: string | undefined): Target[] {
  return parameters.flatMap((weight) => {
    const id = parameterPrefix + weight.name
    const readers = graph.nodes.filter(({ inputs }) => inputs.includes(id))
    const products = readers.filter((node) => node.op === 'matmul' || node.op === 'conv').filter(({ inputs }) => inputs[0] !== id)
    const layer = weight.name.replace(/\.weight$/, '')
    // The importer stores large constants as frozen parameters with this suffix.
    const isConstant = weight.update === 'nothing' && /\.constant(-\d+)?$/.test(weight.name)
    const fits = products.length === readers.length && new Set(products.map(groupsOf)).size === 1 && weight.shape.length >= 2
    return fits && layer !== head && !isConstant ? [{ weight, layer, products }] : []
  })
}

function chosen(model: Model, targets: readonly Target[], layers: AdaptOptions['layers']): readonly Target[] {
  if (targets.length === 0) {
    throw new ConfigError(`adapt: ${model.name} has no layer to adapt — expected a dense layer or a convolution besides the head`)
  }
  if (layers === undefined) {
    const trained = targets.filter(({ weight }) => weight.update !== 'nothing')
    return trained.length > 0 ? trained : targets
  }
  const matches = [layers].flat().flatMap((pattern) => {
    const matching = (each: string): Target[] => targets.filter(({ layer, weight }) => [layer, weight.name].some(matcherOf(each)))
    const found = matching(pattern)
    if (found.length > 0) return found
    const names = [...targets.slice(0, 8).map(({ layer }) => layer), ...(targets.length > 8 ? ['…'] : [])]
    const near = [`*.${pattern}`, `${pattern}.*`].find((each) => matching(each).length > 0)
    const hint = near === undefined ? '* matches any characters' : `did you mean ${near}?`
    throw new ConfigError(`adapt: no layer that can be adapted matches '${pattern}' — expected one of ${names.join(', ')} (${hint})`)
  })
  return targets.filter((target) => matches.includes(target))
}

/**
 * The two factors of the change of a weight, left and right, in the layout of the weight. The factor that is applied last starts at zero.
 * Each group of a convolution has its own factors.
 */
function factorsOf({ weight, layer, products }: Target, wanted: number): [ParameterSpec, ParameterSpec] {
  const [rows, ...rest] = weight.shape as [number, ...number[]]
  const [groups, columns] = [groupsOf(products[0]!), elementCount(rest)]
  const rank = Math.min(wanted, rows / groups, columns)
  const left = [rows, rank, ...rest.slice(1).map(() => 1)]
  const right = [groups * rank, ...rest]
  const up = (shape: number[]): ParameterSpec => ({ name: `${layer}${upSuffix}`, shape, init: init.zeros(), decay: true })
  const down = (shape: number[], fanIn: number): ParameterSpec => ({
    name: `${layer}.adapter.down`,
    shape,
    init: init.uniform(1 / Math.sqrt(fanIn)),
    decay: true,
  })
  return storesOutputsFirst(products[0]!) ? [up(left), down(right, columns)] : [down(left, rows), up(right)]
}

const upSuffix = '.adapter.up'

/** The nodes that replace a product. The narrow value between the factors is the cheapest one to scale. */
function adapted(builder: GraphBuilder, product: Product, left: Value, right: Value, factor: number): Node[] {
  const start = builder.nodes.length
  const { layer } = product
  const inputs = product.inputs.map((id) => builder.value(id))
  const [first, second] = storesOutputsFirst(product) ? [right, left] : [left, right]
  const plain = builder.add(product.op, inputs, product.attrs, layer)
  const narrow = builder.add('scale', [builder.add(product.op, [inputs[0]!, first], product.attrs, layer)], { factor }, layer)
  const change = builder.add(product.op, [narrow, second], secondAttributes(product), layer)
  const sum = builder.add('add', [plain, change], {}, layer)
  return builder.nodes.slice(start).map((node) => (node.id === sum.id ? { ...node, id: product.id } : node))
}

/** The first factor has applied the window of a convolution, so the second one only mixes channels. */
function secondAttributes({ op, attrs }: Product): Product['attrs'] {
  if (op === 'matmul') return { ...attrs, transposeA: false }
  const ones = attrs.stride.map(() => 1)
  return { stride: ones, dilation: ones, padding: ones.map(() => 0), groups: attrs.groups }
}

/** The nodes from {@link adapted}. `id` is that of the sum. */
interface Adapter {
  readonly id: string
  readonly product: Product
  readonly first: Product
  readonly factor: number
  readonly second: Product
}

function adaptersOf(graph: Graph): Adapter[] {
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]))
  const input = (node: Node | undefined, at: number): Node | undefined => nodes.get(node?.inputs[at] ?? '')
  const isProduct = (node: Node | undefined): node is Product => node?.op === 'matmul' || node?.op === 'conv'
  return graph.nodes.flatMap((sum) => {
    const [product, second] = [input(sum, 0), input(sum, 1)]
    const narrow = input(second, 0)
    const first = input(narrow, 0)
    if (sum.op !== 'add' || narrow?.op !== 'scale' || !isProduct(product) || !isProduct(first) || !isProduct(second)) return []
    const isAdapter = [first, second].some(({ inputs }) => inputs[1]!.endsWith(upSuffix)) && first.inputs[0] === product.inputs[0]
    return isAdapter ? [{ id: sum.id, product, first, factor: narrow.attrs.factor, second }] : []
  })
}

/** weight + factor · left · right, in which each group of rows has its own rows of `right`. */
function plusProduct(
  weight: Float32Array,
  left: Float32Array,
  right: Float32Array,
  { rows, groups, factor }: { readonly rows: number; readonly groups: number; readonly factor: number },
): Float32Array {
  const [columns, rank] = [weight.length / rows, left.length / rows]
  const result = new Float32Array(weight.length)
  const sums = new Float64Array(columns)
  for (let row = 0; row < rows; row++) {
    sums.set(weight.subarray(row * columns, (row + 1) * columns))
    const group = Math.floor(row / (rows / groups))
    for (let k = 0; k < rank; k++) {
      const [times, from] = [factor * left[row * rank + k]!, (group * rank + k) * columns]
      for (let column = 0; column < columns; column++) sums[column]! += times * right[from + column]!
    }
    result.set(sums, row * columns)
  }
  return derivedFrom(weight, result)
}
