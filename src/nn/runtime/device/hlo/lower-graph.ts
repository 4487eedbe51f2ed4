/** Lowers a graph to StableHLO, together with the steps around it that a device does itself. */
import { bindBatch } from '../../../graph/bind.ts'
import { consumersOf, type Graph, type GraphInput } from '../../../graph/graph.ts'
import { interfaceOf, tensorInfos } from '../../bind-buffers.ts'
import type { Precision } from '../../choice/driver-plan.ts'
import type { TensorInfo } from '../../executable.ts'
import { lowerGraph } from '../../lower.ts'
import { HloBuilder } from './builder.ts'
import { type DrawnMask, lowerMask, maskInputs } from './dropout.ts'
import { withFusedAttention } from './fuse-short-attention.ts'
import { onnxNodes } from './onnx-nodes.ts'
import { withRecomputation } from './recompute.ts'
import { rulesFor } from './rules.ts'
import { type HloProgram, Signature } from './signature.ts'
import { lowerRows, rowInputs, type StoredRows } from './stored-rows.ts'

/** One argument or result that holds several tensors of a graph, with zeros between them. */
export interface Pack {
  readonly name: string
  readonly length: number
  readonly parts: readonly { readonly name: string; readonly start: number; readonly length: number }[]
}

export interface HloOptions {
  readonly batchSize: number
  readonly precision?: Precision | undefined
  /** The compute capability of the GPU (default: 0, which has no kernels of cuDNN). */
  readonly capability?: number
  /** The masks that the program draws itself, by the name of their input. */
  readonly masks?: Readonly<Record<string, DrawnMask>> | undefined
  /** The rows from which the program makes its features itself. */
  readonly rows?: StoredRows | undefined
  /** Whether an input never changes, so that the device may hold it as bfloat16 (default: none). */
  readonly isFrozen?: ((input: string) => boolean) | undefined
  /** Whether the backward pass computes the activations again. */
  readonly recompute?: boolean | undefined
  /** A graph that follows in the same program. It reads the inputs and outputs of the first by their names. */
  readonly update?: Graph | undefined
  readonly packs?: readonly Pack[] | undefined
}

/** The inputs that a program reads by name, before its batch size is bound. */
export function programInputs(graph: Graph, { masks = {}, rows, update, packs }: HloOptions): GraphInput[] {
  const whole = (name: string, ...shape: GraphInput['shape']): GraphInput => ({ name, dtype: 'int32', shape })
  const given = graph.inputs.filter(({ name }) => !Object.hasOwn(masks, name) && name !== rows?.input)
  const computed = new Set(packed(graph.outputs, packs).map(({ name }) => name))
  const all = [
    ...packed(given, packs),
    ...(graph.inputs.some(({ name }) => Object.hasOwn(masks, name)) ? [whole(maskInputs.rows, 'batch'), whole(maskInputs.key, 2)] : []),
    ...(rows ? [whole(rowInputs.places, 'batch')] : []),
    ...(rows?.isAugmented ? [whole(rowInputs.moves, 'batch', 3)] : []),
    ...(update?.inputs.filter(({ name }) => !computed.has(name)) ?? []),
  ]
  return [...new Map(all.map((input) => [input.name, input])).values()]
}

/** Replaces the parts of each pack by the pack. */
function packed(tensors: readonly GraphInput[], packs: readonly Pack[] = []): GraphInput[] {
  const packOf = new Map(packs.flatMap((pack) => pack.parts.map(({ name }) => [name, pack])))
  return [...new Set(tensors.map((tensor) => packOf.get(tensor.name) ?? tensor))].map((each) =>
    'parts' in each ? { name: each.name, shape: [each.length], dtype: 'float32' } : each,
  )
}

/** @throws {BackendError} BACKEND with the name of an operator that has no lowering */
export function lowerToHlo(given: Graph, options: HloOptions): HloProgram {
  const { batchSize, precision = 'float32', capability = 0, update, packs = [] } = options
  const fused = precision === 'bfloat16' ? withFusedAttention(given) : given
  const graph = options.recompute ? withRecomputation(fused) : fused
  const infos = (inputs: readonly GraphInput[]) => interfaceOf(bindBatch({ inputs, nodes: [], outputs: [] }, batchSize)).inputs
  const outputs = infos([...packed(graph.outputs, packs), ...(update?.outputs ?? [])])
  const hlo = new HloBuilder(onnxNodes)
  const signature = new Signature(hlo, infos(programInputs(graph, options)), outputs, narrowInputs(graph, options))
  const { values } = signature
  deriveInputs(hlo, values, infos(graph.inputs), options)

  function lower(stage: Graph): void {
    const bound = bindBatch(stage, batchSize)
    const inputs = Object.fromEntries(tensorInfos(bound.inputs).map(({ name, shape }) => [name, hlo.reshape(values.get(name)!, shape)]))
    lowerGraph(bound, { target: 'portable', within: { onnx: hlo, inputs }, lowerings: rulesFor(hlo, stage, precision, capability) })
    for (const { name } of stage.outputs) values.set(name, hlo.named.get(name)!)
  }
  lower(graph)
  for (const pack of packs) if (!values.has(pack.name)) values.set(pack.name, joined(hlo, pack, values))
  if (update) lower(update)
  return signature.finish()
}

/** The frozen weights that only products and lookups read. */
function narrowInputs(graph: Graph, { precision, isFrozen }: HloOptions): Set<string> {
  if (precision !== 'bfloat16' || isFrozen === undefined) return new Set()
  const consumers = consumersOf(graph)
  const readers = ['matmul', 'conv', 'convInputGradient', 'embedding']
  const weights = graph.inputs.filter(({ name, shape }) => shape.length > 1 && isFrozen(name)).map(({ name }) => name)
  return new Set(weights.filter((name) => consumers.get(name)?.every(({ op }) => readers.includes(op))))
}

/** Adds the inputs that are no arguments: the parts of packs, the masks and the features. */
function deriveInputs(hlo: HloBuilder, values: Map<string, string>, needed: readonly TensorInfo[], options: HloOptions): void {
  const { batchSize, masks = {}, rows, packs = [] } = options
  for (const pack of packs.filter(({ name }) => values.has(name)))
    for (const { name, start, length } of pack.parts) values.set(name, hlo.slice(values.get(pack.name)!, 0, start, start + length))

  for (const { name, shape } of needed) {
    if (Object.hasOwn(masks, name))
      values.set(name, lowerMask(hlo, masks[name], shape, values.get(maskInputs.rows)!, values.get(maskInputs.key)!))
    if (name !== rows?.input) continue
    const stored = hlo.argument({ shape: [rows.stored.length], element: rows.stored instanceof Uint8Array ? 'ui8' : 'f32' })
    const moves = rows.isAugmented ? hlo.reshape(values.get(rowInputs.moves)!, [batchSize, 3]) : undefined
    values.set(name, lowerRows(hlo, rows, shape, stored, values.get(rowInputs.places)!, moves))
  }
}

function joined(hlo: HloBuilder, pack: Pack, values: ReadonlyMap<string, string>): string {
  const parts = pack.parts.map(({ name, start, length }, at) => {
    const gap = (pack.parts[at + 1]?.start ?? pack.length) - start - length
    const flat = hlo.reshape(values.get(name)!, [length])
    return gap === 0 ? flat : hlo.pad(flat, [0], [gap])
  })
  return hlo.concat(parts, 0)
}
