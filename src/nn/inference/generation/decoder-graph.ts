/** The ONNX graphs of generation on the CPU. The weights are inputs, so ONNX Runtime reads them where they are. */
import { ConfigError } from '../../../base/errors.ts'
import { elementCount, type NodeOf, outputNamed, parameterPrefix } from '../../graph/graph.ts'
import type { Weighted } from '../../replace-head.ts'
import { OnnxBuilder } from '../../../base/files/onnx.ts'
import type { OrtTensor } from '../../runtime/ort.ts'
import { upTo } from '../../../base/up-to.ts'
import { peekValues } from '../unseen-values.ts'
import { attentionOf, headsOf, isAttention } from './decoder-attention.ts'
import { microsoft, TokenGraph } from './token-graph.ts'

/**
 * `prompt` writes the tokens of one text into the cache. Its inputs are `tokens` `[capacity]`, and their number, `length`.
 * `step` adds one token to each text, and returns `logits`. Its inputs are `tokens` and `positions`, both `[batch]`.
 * `wideStep` does the same faster for many texts, but rounds differently.
 */
export type Phase = 'prompt' | 'step' | 'wideStep'

/** The keys or the values of one layer, `[batch, heads, capacity, width]`. Both names must be bound to the same memory. */
export interface Cache {
  readonly input: string
  readonly output: string
  readonly shape: readonly [heads: number, capacity: number, width: number]
}

/** The dense layers of a step read their weight in tiles of about this many elements, which stay in the processor's cache. */
const tileElements = 2 ** 14

/** One graph of generation, and the tensors that it needs. */
export class DecoderGraph extends TokenGraph<OnnxBuilder> {
  /** The inputs that are parameters, or parts of them. */
  readonly weights = new Map<string, OrtTensor>()
  readonly caches: Cache[] = []
  readonly #source: Weighted
  readonly #phase: Phase
  readonly #capacity: number
  protected readonly tokens: string
  protected readonly positions: string

  /** @param capacity - The most tokens of one text @throws {ConfigError} if a layer cannot be computed token by token */
  constructor(source: Weighted, phase: Phase, capacity: number) {
    super(new OnnxBuilder(), source.model)
    const { graph } = source.model
    this.#source = source
    this.#phase = phase
    this.#capacity = capacity
    if (phase !== 'prompt') {
      this.tokens = this.#input('tokens', 'batch')
      this.positions = this.#input('positions', 'batch')
      const { value, shape } = outputNamed(graph, 'output')
      this.onnx.node('Identity', [this.lowered(value)], {}, ['logits'])
      this.onnx.output('logits', ['batch', shape[1]!], 'float32')
    } else {
      // The inputs have a fixed shape, so that prompts of all lengths share one binding.
      const range = [this.#integers(0), this.#input('length', 1)]
      this.tokens = this.onnx.emit('Slice', [this.#input('tokens', capacity), ...range])
      this.positions = this.onnx.emit('Slice', [this.#integers(...upTo(capacity)), ...range])
      for (const node of graph.nodes) if (isAttention(node)) this.lowered(node.id)
    }
  }

  protected override product(x: string, weight: string): string {
    return this.#phase === 'step' ? this.#rowByRow(x, weight) : this.#allRows(x, this.lowered(weight))
  }

  /** x·Wᵀ, as (W·xᵀ)ᵀ, because ONNX Runtime packs a copy of the second operand. */
  #allRows(x: string, weight: string): string {
    return this.onnx.emit('Transpose', [this.onnx.emit('Gemm', [weight, x], { transB: 1 })], { perm: [1, 0] })
  }

  /**
   * x·Wᵀ. A matrix product would round differently for each batch size, and one different token changes the rest of a text. So each row
   * gets its own matrix-vector product. All rows use one tile before the next is read, so a step still reads the weight only once.
   */
  #rowByRow(x: string, weight: string): string {
    const [units, features] = this.shapeOf(weight) as [number, number]
    // The kernel computes four outputs at once.
    const height = 4 * Math.ceil(tileElements / features / 4)
    const rest = units % height
    const columns = this.reshape(x, -1, features, 1)
    const part = (first: number, tiles: number, rows: number): string[] => {
      if (tiles * rows === 0) return []
      const products = this.onnx.emit('MatMul', [this.weight(weight, [tiles, 1, rows, features], first * features), columns])
      return [this.reshape(this.onnx.emit('Transpose', [products], { perm: [1, 0, 2, 3] }), -1, tiles * rows)]
    }
    const parts = [...part(0, (units - rest) / height, height), ...part(units - rest, 1, rest)]
    return parts.length === 1 ? parts[0]! : this.onnx.emit('Concat', parts, { axis: 1 })
  }

  /** Appends `more` zeros to each head of `[tokens, heads, width]`. A negative number removes elements. */
  #padHeads(x: string, more: number): string {
    return more === 0 ? x : this.onnx.emit('Pad', [x, this.onnx.constant([0, 0, 0, 0, 0, more], [6], 'int64')])
  }

  protected override attention(mixed: NodeOf<'batchMatmul'>): string {
    const { operands, attributes } = attentionOf(mixed, this.nodes, this.#capacity)
    const [heads, keyHeads] = [headsOf(mixed.id, this.nodes), headsOf(mixed.inputs[1]!, this.nodes)]
    // The operator needs heads whose width is a multiple of 8.
    const ownWidth = Number(mixed.shape.at(-1))
    const width = 8 * Math.ceil(ownWidth / 8)
    const isStep = this.#phase !== 'prompt'
    const sequences = operands.map((id) =>
      this.reshape(this.#padHeads(this.byHead(id), width - ownWidth), ...(isStep ? [-1, 1] : [1, -1]), headsOf(id, this.nodes) * width),
    )
    const caches = ['keys', 'values'].map((kind): Cache => {
      const [input, output, shape] = [`${kind}${mixed.id}`, `more ${kind}${mixed.id}`, [keyHeads, this.#capacity, width] as const]
      this.onnx.input(input, ['batch', ...shape], 'float32')
      this.onnx.output(output, ['batch', ...shape], 'float32')
      return { input, output, shape }
    })
    this.caches.push(...caches)
    // The operator takes the last position of each text, and a bound for their lengths.
    const lengths = isStep
      ? [this.positions, this.#integers(this.#capacity)]
      : [this.onnx.emit('Sub', ['length', this.#integers(1)]), 'length']
    const [inputs, result] = [[...sequences, ...caches.map(({ input }) => input), ...lengths], `mixed${mixed.id}`]
    this.onnx.node('GroupQueryAttention', inputs, attributes, [result, ...caches.map(({ output }) => output)], microsoft)
    return this.reshape(this.#padHeads(this.reshape(result, -1, heads, width), ownWidth - width), -1, heads * ownWidth)
  }

  /** Declares an input for the elements of a parameter from `start` on. */
  protected override weight(id: string, shape: readonly number[], start = 0): string {
    const name = `${id} ${shape.join()} ${start}`
    const length = elementCount(shape)
    const data = peekValues(this.#source)[id.slice(parameterPrefix.length)]?.subarray(start, start + length) as Float32Array<ArrayBuffer>
    if (data?.length !== length)
      throw new ConfigError(`predict: the values of ${id} do not fit — expected the shape [${this.shapeOf(id).join(', ')}]`)
    this.onnx.input(name, shape, 'float32')
    this.weights.set(name, { shape, type: 'float32', data })
    return name
  }

  #input(name: string, length: number | 'batch'): string {
    this.onnx.input(name, [length], 'int32')
    return name
  }

  #integers(...values: number[]): string {
    return this.onnx.constant(values, [values.length], 'int32')
  }
}
