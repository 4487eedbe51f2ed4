/**
 * Lowers a graph to StableHLO. All arguments and results are flat, so they have the same layout on every device. Each of them costs time in
 * every run, so the small inputs of a batch share one argument, the *feed*, and small parameters can share a *pack*.
 *
 *   arguments   inputs … │ feed │ stored rows │ ids out of range
 *   results     outputs … │ ids out of range
 */
import { sumOf } from '../../../../base/sums.ts'
import { bindBatch } from '../../../graph/bind.ts'
import { consumersOf, type Graph, type GraphInput } from '../../../graph/graph.ts'
import { summedPrefix } from '../../../graph/transforms/micro.ts'
import { interfaceOf, tensorInfos } from '../../bind-buffers.ts'
import type { Precision } from '../../choice/driver-plan.ts'
import type { TensorInfo } from '../../executable.ts'
import { lowerGraph } from '../../lower.ts'
import { elementOf, HloBuilder, type Lookup } from './builder.ts'
import { type DrawnMask, lowerMask, maskInputs } from './dropout.ts'
import { withFusedAttention } from './fuse-short-attention.ts'
import { onnxNodes } from './onnx-nodes.ts'
import { withRecomputation } from './recompute.ts'
import { rulesFor } from './rules.ts'
import { lowerRows, rowInputs, type StoredRows } from './stored-rows.ts'

/** An output with this prefix replaces the input of the same name, and takes over its memory. */
export const nextPrefix = 'next:'

/** Copying a larger input into the feed would cost more than its own upload. In elements. */
const largestFed = 2 ** 16

/** One array that holds several tensors of a graph, with zeros between them. */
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

export interface HloProgram {
  readonly code: string
  readonly inputs: readonly (TensorInfo & { readonly isNarrow: boolean; readonly isReused: boolean })[]
  readonly fed: readonly (TensorInfo & { readonly start: number })[]
  readonly feedLength: number
  readonly outputs: readonly TensorInfo[]
  readonly lookups: readonly Omit<Lookup, 'outside'>[]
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
  const signature = signatureOf(graph, options)
  const hlo = new HloBuilder(onnxNodes)
  const values = readArguments(hlo, signature, interfaceOf(bindBatch(graph, batchSize)).inputs, options)

  function lower(stage: Graph): void {
    const bound = bindBatch(stage, batchSize)
    const inputs = Object.fromEntries(tensorInfos(bound.inputs).map(({ name, shape }) => [name, hlo.reshape(values.get(name)!, shape)]))
    lowerGraph(bound, { target: 'portable', within: { onnx: hlo, inputs }, lowerings: rulesFor(hlo, stage, precision, capability) })
    for (const { name } of stage.outputs) values.set(name, hlo.named.get(name)!)
  }
  lower(graph)
  for (const pack of packs) if (!values.has(pack.name)) values.set(pack.name, joined(hlo, pack, values))
  if (update) lower(update)

  const results = signature.outputs.map(({ name, length }) => hlo.reshape(values.get(name)!, [length]))
  const lookups = hlo.lookups.map(({ layer, size }) => ({ layer, size }))
  return { ...signature, lookups, code: hlo.text(lookups.length > 0 ? [...results, idsOutside(hlo, results.length)] : results) }
}

type Signature = Omit<HloProgram, 'code' | 'lookups'>

const reusingOutput = (outputs: readonly TensorInfo[]): Map<string, number> =>
  new Map(outputs.map(({ name }, at) => [name.startsWith(nextPrefix) ? name.slice(nextPrefix.length) : summedPrefix + name, at]))

function signatureOf(graph: Graph, options: HloOptions): Signature {
  const { batchSize, update, packs } = options
  const infos = (inputs: readonly GraphInput[]) => interfaceOf(bindBatch({ inputs, nodes: [], outputs: [] }, batchSize)).inputs
  const [all, outputs] = [infos(programInputs(graph, options)), infos([...packed(graph.outputs, packs), ...(update?.outputs ?? [])])]
  const [reused, narrow] = [reusingOutput(outputs), narrowInputs(graph, options)]
  // Everything that may stay on the device has a prefix.
  const small = all.filter(({ name, length }) => !name.includes(':') && length <= largestFed)
  const lengthOf = (inputs: readonly TensorInfo[]): number => sumOf(inputs.map(({ length }) => length))
  const others = all.filter((input) => !small.includes(input))
  return {
    inputs: others.map((input) => ({ ...input, isNarrow: narrow.has(input.name), isReused: reused.has(input.name) })),
    fed: small.map((input, at) => ({ ...input, start: lengthOf(small.slice(0, at)) })),
    feedLength: lengthOf(small),
    outputs,
  }
}

/** The frozen weights that only products and lookups read. */
function narrowInputs(graph: Graph, { precision, isFrozen }: HloOptions): Set<string> {
  if (precision !== 'bfloat16' || isFrozen === undefined) return new Set()
  const consumers = consumersOf(graph)
  const readers = ['matmul', 'conv', 'convInputGradient', 'embedding']
  const weights = graph.inputs.filter(({ name, shape }) => shape.length > 1 && isFrozen(name)).map(({ name }) => name)
  return new Set(weights.filter((name) => consumers.get(name)?.every(({ op }) => readers.includes(op))))
}

/** Declares the arguments. @param needed - The inputs of the graph @returns the value of each input by its name, in any shape */
function readArguments(hlo: HloBuilder, signature: Signature, needed: readonly TensorInfo[], options: HloOptions): Map<string, string> {
  const { batchSize, masks = {}, rows, packs = [] } = options
  const values = new Map<string, string>()
  const reused = reusingOutput(signature.outputs)
  for (const { name, dtype, length, isNarrow } of signature.inputs) {
    const argument = hlo.argument({ shape: [length], element: isNarrow ? 'bf16' : elementOf(dtype) }, reused.get(name))
    values.set(name, isNarrow ? hlo.widen(argument) : argument)
  }
  const feed = signature.feedLength > 0 ? hlo.argument({ shape: [signature.feedLength], element: 'i32' }) : ''
  for (const { name, dtype, start, length } of signature.fed)
    values.set(name, hlo.op('bitcast_convert', [hlo.slice(feed, 0, start, start + length)], { element: elementOf(dtype) }))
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
  return values
}

function joined(hlo: HloBuilder, pack: Pack, values: ReadonlyMap<string, string>): string {
  const parts = pack.parts.map(({ name, start, length }, at) => {
    const gap = (pack.parts[at + 1]?.start ?? pack.length) - start - length
    const flat = hlo.reshape(values.get(name)!, [length])
    return gap === 0 ? flat : hlo.pad(flat, [0], [gap])
  })
  return hlo.concat(parts, 0)
}

/** The first id that was out of range stays, so the host need not look after every run. @param result - The number of this result */
function idsOutside(hlo: HloBuilder, result: number): string {
  const before = hlo.argument({ shape: [hlo.lookups.length], element: 'i32' }, result)
  const now = hlo.lookups.map(({ outside }) => hlo.reshape(outside, [1]))
  return hlo.select(hlo.compare(before, 'EQ', hlo.scalar(0, 'i32')), hlo.concat(now, 0), before)
}
