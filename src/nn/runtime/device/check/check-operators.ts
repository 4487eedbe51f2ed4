/**
 * Compares each distinct operator of a graph, and its gradients, with the CPU. Both get the same random operands, so no other layer
 * amplifies the rounding. The limits are therefore tight, however deep the network is.
 */
import type { NumericArray } from '../../../../base/memory/dtype.ts'
import { u } from '../../../../base/rng.ts'
import { GraphBuilder, type Value } from '../../../graph/builder.ts'
import { backward } from '../../../graph/grad.ts'
import { edgePrefix, gradientPrefix, type Graph, isBatchDim, type Node, rowGradientPrefix, valueTypes } from '../../../graph/graph.ts'
import { ruleOf } from '../../../graph/ops/table.ts'
import { ancestorsOf } from '../../../graph/prune.ts'
import type { TensorInfo } from '../../executable.ts'
import { DeviceProgram } from '../device-program.ts'
import type { ScaledAttributes } from '../hlo/attention.ts'
import { withFusedAttention } from '../hlo/fuse-short-attention.ts'
import { type CheckOptions, distance, emptyArrays, onCpu, requireClose } from './on-cpu.ts'

const limits = { float32: 1e-3, tf32: 4e-3, bfloat16: 2e-2 }

/** A prime, so that no two rows of an operand are equal. */
const period = 65_537

/** @returns the largest relative difference @throws {BackendError} BACKEND with the operator and the layer that differ */
export async function checkOperators(
  graph: Graph,
  { mirror, batchSize, precision = 'float32', compileForCpu }: CheckOptions,
): Promise<number> {
  const probe = probeOf(precision === 'bfloat16' ? withFusedAttention(graph) : graph)
  if (probe.outputs.length === 0) return 0
  const options = { mirror, batchSize, precision, compileForCpu }
  using program = DeviceProgram.of(probe, options)
  const weights = new Set(probe.inputs.filter(({ shape }) => !shape.some(isBatchDim)).map(({ name }) => name))
  const all = [...program.signature.inputs, ...program.signature.fed]
  const pattern = Float32Array.from({ length: period }, (_, at) => Math.round(256 * u(1, 0, at, 0)) / 128 - 1)
  const inputs = Object.fromEntries(all.map((input, at) => [input.name, operand(input, weights.has(input.name), pattern, at)]))
  const found = emptyArrays(program.signature.outputs)
  program.bind({ ...inputs, ...found }).run()
  mirror.forget([...Object.values(inputs), ...Object.values(found)])
  const { outputs } = await onCpu(probe, inputs, options)
  const names = Object.keys(outputs)
  const errors = names.map((name) => distance(outputs[name], found[name]) / (distance(outputs[name]) + 1e-6))
  requireClose(names, errors, () => limits[precision], mirror.device.name)
  return Math.max(...errors)
}

/** A graph with one of each kind of forward node. Its gradients take the place of the backward pass. */
function probeOf(graph: Graph): Graph {
  const types = valueTypes(graph)
  const isGradient = ({ name }: { readonly name: string }): boolean => name.startsWith(gradientPrefix) || name.startsWith(rowGradientPrefix)
  const learns = graph.outputs.some((output) => isGradient(output) || output.name.startsWith(edgePrefix))
  const forward = ancestorsOf(
    graph.nodes,
    graph.outputs.filter((output) => !isGradient(output)),
  ).nodes
  const computes = ({ op, inputs, dtype }: Node): boolean =>
    dtype === 'float32' &&
    op !== 'reshape' &&
    inputs.some((id) => types.get(id)!.shape.some(isBatchDim)) &&
    ruleOf(op).gradient !== undefined
  const kindOf = ({ op, attrs, inputs }: Node): string => JSON.stringify([op, attrs, inputs.map((id) => types.get(id)!.shape)])
  const repeated = new Map(forward.flatMap(({ op, id, inputs }) => (op === 'broadcastTo' ? [[id, inputs[0]]] : [])))
  const builder = new GraphBuilder()
  for (const [node] of Map.groupBy(forward.filter(computes), kindOf).values()) {
    const title = `${node.op} (${node.layer ?? 'loss'}, ${node.id})`
    const ids = node.inputs.map((id) => (node.op === 'attention' && repeated.get(id)) || id)
    const operands = ids.map((id, at) => builder.input(`${title}:${at}`, types.get(id)!.shape, types.get(id)!.dtype))
    const value = node.op === 'attention' ? attend(operands, node.attrs) : builder.add(node.op, operands, node.attrs)
    builder.output(title, value)
    const wanted = learns ? operands.filter(({ dtype }) => dtype === 'float32') : []
    const gradients = backward(value, () => builder.input(`${title}:upstream`, value.shape, 'float32'), wanted)
    for (const [at, gradient] of gradients.entries()) builder.output(`gradient ${at} of ${title}`, gradient)
  }
  return builder.build()
}

/** Attention in the form of a model, so that cuDNN gets the same factor and the same kind of mask. */
function attend([q, k, v, ...masks]: readonly Value[], { causal, factor = 1 }: ScaledAttributes): Value {
  const { builder } = q
  const shape = [...q.shape.slice(0, -2), 1, k.shape.at(-2)!]
  const biases = masks.map((mask) => builder.add('broadcastTo', [mask], { shape }))
  return builder.add('attention', [builder.add('scale', [q], { factor }), k, v, ...biases], { causal })
}

/** Numbers that bfloat16 holds exactly. Vectors may be variances, so they are positive. Weights are small, and all ids are 0. */
function operand({ dtype, shape, length }: TensorInfo, isWeight: boolean, pattern: Float32Array, number: number): NumericArray {
  if (dtype === 'int32') return new Int32Array(length)
  const scale = isWeight && shape.length > 1 ? 2 ** -Math.round(Math.log2(length / shape[0]) / 2) : 1
  const values = new Float32Array(length)
  for (let at = 0; at < Math.min(length, period); at++) {
    const drawn = pattern[(at + 7919 * number) % period]
    values[at] = shape.length < 2 ? 0.5 + Math.abs(drawn) : scale * drawn
  }
  for (let done = period; done < length; done *= 2) values.copyWithin(done, 0, done)
  return values
}
