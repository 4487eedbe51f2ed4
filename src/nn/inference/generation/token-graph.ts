/** Derives the computation of single tokens from the graph of a language model, so adapters work too. Every value is `[tokens, width]`. */
import { ConfigError } from '../../../base/errors.ts'
import type { OnnxBuilder } from '../../../base/files/onnx.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { type Node, type NodeOf, valueTypes } from '../../graph/graph.ts'
import { lowerRotation } from '../../graph/ops/rotary.ts'
import type { Model } from '../../model.ts'
import { headsOf } from './decoder-attention.ts'

/** The domain of ONNX Runtime's own operators. */
export const microsoft = 'com.microsoft'

/** A subclass provides the weights, the products and the attention of its backend. */
export abstract class TokenGraph<Builder extends OnnxBuilder> {
  readonly onnx: Builder
  protected readonly nodes: ReadonlyMap<string, Node>
  /** Both are int32 `[tokens]`. */
  protected abstract readonly tokens: string
  protected abstract readonly positions: string
  readonly #name: string
  readonly #types: ReturnType<typeof valueTypes>
  readonly #names = new Map<string, string>()
  readonly #rotations = new Map<string, (x: string) => string>()

  constructor(onnx: Builder, { name, graph }: Model) {
    this.onnx = onnx
    this.nodes = new Map(graph.nodes.map((node) => [node.id, node]))
    this.#name = name
    this.#types = valueTypes(graph)
  }

  protected abstract weight(id: string, shape: readonly number[]): string

  /** x·Wᵀ. @param weight - The id of W */
  protected abstract product(x: string, weight: string): string

  /** Appends to the key-value cache in place. @param mixed - The product of the attention weights and the values */
  protected abstract attention(mixed: NodeOf<'batchMatmul'>): string

  /** @throws {ConfigError} if a layer cannot be computed token by token */
  protected lowered(id: string): string {
    const node = this.nodes.get(id)
    return this.#names.getOrInsertComputed(id, () => (node ? this.#lower(node) : this.weight(id, this.shapeOf(id))))
  }

  #lower(node: Node): string {
    const input = (at: number): string => this.lowered(node.inputs[at]!)
    switch (node.op) {
      case 'reshape':
      case 'transpose':
      case 'dropout':
        return input(0)
      case 'embedding':
        return this.onnx.emit('Gather', [input(0), this.tokens])
      // Only the table of positions is sliced.
      case 'slice':
        return this.nodes.has(node.inputs[0]!) ? input(0) : this.onnx.emit('Gather', [input(0), this.positions])
      case 'add':
        return this.onnx.emit('Add', [input(0), input(1)])
      case 'mul':
        return this.onnx.emit('Mul', [input(0), input(1)])
      // Only the heads of keys and values are repeated, and the attention operator does that itself.
      case 'concat':
        return input(0)
      case 'rotary':
        return this.#rotation(node.attrs.frequencies)(this.byHead(node.inputs[0]!))
      case 'rmsNorm': {
        const width = Number(node.shape.at(-1))
        const ones = this.onnx.constant(new Array<number>(width).fill(1), [width], 'float32')
        const attributes = { epsilon: { float: node.attrs.epsilon } }
        return this.onnx.emit('SimplifiedLayerNormalization', [this.reshape(input(0), -1, width), ones], attributes)
      }
      case 'silu':
        return this.onnx.emit('QuickGelu', [input(0)], { alpha: { float: 1 } }, microsoft)
      case 'scale':
        return this.onnx.emit('Mul', [input(0), this.onnx.constant([node.attrs.factor], [], 'float32')])
      case 'layerNorm':
        return this.onnx.emit('LayerNormalization', [input(0), input(1), input(2)], { epsilon: { float: node.attrs.epsilon } })
      case 'relu':
        return this.onnx.emit('Relu', [input(0)])
      case 'gelu':
        return this.onnx.emit('Gelu', [input(0)], {}, microsoft)
      case 'geluTanh':
        return this.onnx.emit('FastGelu', [input(0)], {}, microsoft)
      case 'matmul': {
        const product = this.product(input(0), node.inputs[1]!)
        return node.inputs.length === 2 ? product : this.onnx.emit('Add', [product, input(2)])
      }
      case 'batchMatmul':
        return this.attention(node)
      default:
        throw this.#unsupported(node, 'the layers of GPT-2 or Llama', node.op)
    }
  }

  /** A value of attention as `[tokens, heads, width]`. */
  protected byHead(id: string): string {
    return this.reshape(this.lowered(id), -1, headsOf(id, this.nodes), this.shapeOf(id).at(-1)!)
  }

  #rotation(frequencies: readonly number[]): (x: string) => string {
    return this.#rotations.getOrInsertComputed(frequencies.join(), () => {
      const positions = this.reshape(this.onnx.emit('Cast', [this.positions], { to: 1 }), -1, 1, 1)
      return lowerRotation(this.onnx, positions, frequencies)
    })
  }

  protected shapeOf(id: string): number[] {
    return this.#types.get(id)!.shape.map(Number)
  }

  protected reshape(name: string, ...shape: number[]): string {
    return this.onnx.emit('Reshape', [name, this.onnx.constant(shape, [shape.length], 'int64')])
  }

  #unsupported({ layer, op }: Node, expected: string, got: string): ConfigError {
    const what = `predict: the layer ${layer ?? op} of ${this.#name} cannot generate text`
    return new ConfigError(faultText(what, expected, got, 'give rows of tokens to get their scores'))
  }
}
