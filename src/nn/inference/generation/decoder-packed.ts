/**
 * The step of generation for a model whose weights came from bfloat16, as those of the Llama family do. ONNX Runtime would read them as
 * float32, so tutti's kernels compute the dense layers. Loops compute the few values between them, and ONNX Runtime the attention.
 */
import { DataError } from '../../../base/errors.ts'
import { OnnxBuilder } from '../../../base/files/onnx.ts'
import { type Matrix, PackedMatrices } from '../../../base/kernels/packed-matrices.ts'
import type { F32, I32 } from '../../../base/memory/dtype.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { elementsPerSample, type Node, outputNamed, parameterPrefix } from '../../graph/graph.ts'
import { rotate, rotationTable } from '../../graph/ops/rotary.ts'
import type { Weighted } from '../../replace-head.ts'
import { OrtSession, type OrtTensor } from '../../runtime/ort.ts'
import { stepsOf } from '../../shorten.ts'
import { peekValues } from '../unseen-values.ts'
import { attentionOf, isAttention } from './decoder-attention.ts'
import { SharedWeights } from './shared-weights.ts'

/** The arrays of a step, with one row for each slot. */
export interface StepArrays {
  readonly tokens: I32
  readonly positions: I32
  readonly logits: F32
  /** The keys and the values of each attention, in the order of the graph. */
  readonly caches: readonly { readonly data: F32; readonly shape: readonly [heads: number, capacity: number, width: number] }[]
}

/** For a single token, these operators move nothing. The attention repeats the heads itself. */
const views = ['reshape', 'transpose', 'concat']
const known = [...views, 'embedding', 'matmul', 'add', 'mul', 'scale', 'silu', 'rmsNorm', 'rotary', 'batchMatmul', 'causalMask', 'softmax']

export class PackedStep implements Disposable {
  readonly #source: Weighted
  readonly #weights: SharedWeights<PackedMatrices>
  readonly #arrays: StepArrays
  readonly #nodes: ReadonlyMap<string, Node>
  readonly #buffers = new Map<string, F32>()
  readonly #sessions = new Map<string, OrtSession>()
  readonly #rotations = new Map<string, Float32Array>()
  #isOpen = true

  private constructor(source: Weighted, weights: SharedWeights<PackedMatrices>, arrays: StepArrays) {
    const { graph } = source.model
    this.#source = source
    this.#weights = weights
    this.#arrays = arrays
    this.#nodes = new Map(graph.nodes.map((node) => [node.id, node]))
    this.#buffers.set(outputNamed(graph, 'output').value, arrays.logits)
  }

  /** Undefined if the model has other layers, or other weights. */
  static open(source: Weighted, arrays: StepArrays): PackedStep | undefined {
    const { nodes } = source.model.graph
    if (nodes.some((node) => !known.includes(node.op) || (isAttention(node) && Number(node.shape.at(-1)) % 8 !== 0))) return undefined
    const weights = SharedWeights.of(source, 'packed', () => PackedMatrices.of(matricesOf(source.model, peekValues(source))))
    return weights && new PackedStep(source, weights, arrays)
  }

  /** Returns the step for the first `count` slots. */
  bind(count: number): () => void {
    const [{ model }, values] = [this.#source, peekValues(this.#source)]
    const calls: (() => void)[] = []
    const bound = new Map<string, F32>()
    const rowsOf = (id: string): F32 => {
      const node = this.#nodes.get(id)
      if (node === undefined) return values[id.slice(parameterPrefix.length)] as F32
      if (views.includes(node.op)) return rowsOf(node.inputs[0]!)
      return bound.getOrInsertComputed(id, () => {
        const width = elementsPerSample(node.shape) / stepsOf(model)
        const result = this.#buffers
          .getOrInsertComputed(id, () => new Float32Array(this.#arrays.tokens.length * width))
          .subarray(0, count * width)
        calls.push(isAttention(node) ? this.#attention(node, rowsOf, result, count) : this.#layer(node, rowsOf, result, count))
        return result
      })
    }
    rowsOf(outputNamed(model.graph, 'output').value)
    return () => {
      for (const call of calls) call()
    }
  }

  [Symbol.dispose](): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    for (const session of this.#sessions.values()) session.close()
    this.#weights.release()
  }

  #layer(node: Node, rowsOf: (id: string) => F32, result: F32, count: number): () => void {
    const { tokens, positions, caches } = this.#arrays
    const [x, other, bias] = node.inputs.map(rowsOf) as [F32, F32, F32?]
    const [width, last] = [result.length / count, Number(node.shape.at(-1))]
    const row = (array: Float32Array, at: number, length = width) => array.subarray(at * length, (at + 1) * length) as F32
    switch (node.op) {
      case 'embedding':
        return () => {
          for (let slot = 0; slot < count; slot++) result.set(tableRow(x, tokens[slot]!, width), slot * width)
        }
      case 'matmul': {
        const matrices = this.#weights.copy
        return () => {
          matrices.multiply(node.inputs[1]!, x, result)
          if (bias) add(result, bias, result)
        }
      }
      case 'rotary': {
        const { frequencies } = node.attrs
        const table = this.#rotations.getOrInsertComputed(frequencies.join(), () => rotationTable(caches[0]!.shape[1], frequencies))
        return () => {
          for (let slot = 0; slot < count; slot++) rotate(row(x, slot), row(table, positions[slot]!, last), last / 2, row(result, slot))
        }
      }
      case 'rmsNorm':
        return () => normalise(x, last, node.attrs.epsilon, result)
      case 'silu':
        return () => silu(x, result)
      case 'add':
        return () => add(x, other, result)
      default: {
        const factors = node.op === 'scale' ? Float32Array.of(node.attrs.factor) : other
        return () => multiply(x, factors, result)
      }
    }
  }

  #attention(mixed: Node, rowsOf: (id: string) => F32, result: F32, count: number): () => void {
    const layer = this.#source.model.graph.nodes.filter(isAttention).findIndex(({ id }) => id === mixed.id)
    const caches = this.#arrays.caches.slice(2 * layer, 2 * layer + 2)
    const capacity = caches[0]!.shape[1]
    const { operands, attributes } = attentionOf(mixed, this.#nodes, capacity)
    const sequence = (data: F32): OrtTensor => ({ shape: [count, 1, data.length / count], type: 'float32', data })
    const past = caches.map(({ data, shape }): OrtTensor => ({ shape: [count, ...shape], type: 'float32', data }))
    const positions: OrtTensor = { shape: [count], type: 'int32', data: this.#arrays.positions }
    const inputs = new Map([...operands.map(rowsOf).map(sequence), ...past, positions].map((tensor, at) => [`in${at}`, tensor]))
    const outputs = new Map([sequence(result), ...past].map((tensor, at) => [`out${at}`, tensor]))
    const session = this.#sessions.getOrInsertComputed(JSON.stringify(attributes), () => {
      const onnx = new OnnxBuilder()
      for (const [name, { shape, type }] of inputs) onnx.input(name, ['batch', ...shape.slice(1)], type)
      for (const [name, { shape, type }] of outputs) onnx.output(name, ['batch', ...shape.slice(1)], type)
      const longest = onnx.constant([capacity], [1], 'int32')
      onnx.node('GroupQueryAttention', [...inputs.keys(), longest], attributes, [...outputs.keys()], 'com.microsoft')
      return OrtSession.create(onnx.finish('attention'), { intraOpThreads: 1, arena: 'own' })
    })
    return session.bind(inputs, outputs)
  }
}

function matricesOf(model: Weighted['model'], values: Weighted['values']): Map<string, Matrix> {
  const read = new Set(model.graph.nodes.flatMap(({ op, inputs }) => (op === 'matmul' ? inputs[1]! : [])))
  const weights = model.parameters.filter(({ name }) => read.has(parameterPrefix + name))
  return new Map(
    weights.map(({ name, shape }) => [parameterPrefix + name, { values: values[name]!, units: shape[0]!, features: shape[1]! }]),
  )
}

function tableRow(table: F32, token: number, width: number): F32 {
  if (token >= 0 && token * width < table.length) return table.subarray(token * width, (token + 1) * width)
  throw new DataError(faultText('predict: a token is unknown', `0 to ${table.length / width - 1}`, token, "use the model's own tokenizer"))
}

/** A shorter `y` is repeated. */
function add(x: F32, y: F32, result: F32): void {
  for (let start = 0; start < x.length; start += y.length) for (let i = 0; i < y.length; i++) result[start + i] = x[start + i]! + y[i]!
}

/** A shorter `y` is repeated. */
function multiply(x: F32, y: F32, result: F32): void {
  for (let start = 0; start < x.length; start += y.length) for (let i = 0; i < y.length; i++) result[start + i] = x[start + i]! * y[i]!
}

function silu(x: F32, result: F32): void {
  for (let i = 0; i < x.length; i++) result[i] = x[i]! / (1 + Math.exp(-x[i]!))
}

function normalise(x: F32, width: number, epsilon: number, result: F32): void {
  for (let start = 0; start < x.length; start += width) {
    let squares = 0
    for (let i = start; i < start + width; i++) squares += x[i]! * x[i]!
    const scale = 1 / Math.sqrt(squares / width + epsilon)
    for (let i = start; i < start + width; i++) result[i] = x[i]! * scale
  }
}
