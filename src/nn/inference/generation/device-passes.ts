/**
 * The programs of generation on a device. A *pass* adds some tokens to some texts: many tokens to one text for a prompt, or one token to
 * every text for a step. The key-value cache is `[slots, heads, capacity, width]` for each layer, and is written in place.
 */
import { elementCount, type NodeOf, outputNamed, parameterPrefix } from '../../graph/graph.ts'
import type { Model } from '../../model.ts'
import { tensorInfos } from '../../runtime/bind-buffers.ts'
import type { Precision } from '../../runtime/choice/driver-plan.ts'
import { HloBuilder, integers, type Translation } from '../../runtime/device/hlo/builder.ts'
import { scatterRows, slicesAt } from '../../runtime/device/hlo/indexing.ts'
import { onnxNodes } from '../../runtime/device/hlo/onnx-nodes.ts'
import { product } from '../../runtime/device/hlo/products.ts'
import { type HloProgram, nextPrefix, Signature } from '../../runtime/device/hlo/signature.ts'
import type { TensorInfo } from '../../runtime/executable.ts'
import { ruleOf } from '../../graph/ops/table.ts'
import { attentionOf, headsOf, isAttention } from './decoder-attention.ts'
import { TokenGraph } from './token-graph.ts'

/** The sizes for which the programs are compiled. */
export interface PassSizes {
  readonly slots: number
  readonly capacity: number
  /** The step returns at least this many of the most likely tokens. */
  readonly topK: number
}

/** The tokens of a prompt in one pass. With more, arithmetic would limit the pass instead of memory, and padding would cost time. */
export const promptTokens = 64

/** A step returns the logits of whole groups of this many neighbouring tokens, because sorting the best of each group is cheap. */
export const groupTokens = 32

/** The groups that a step returns for each text. */
export const groupsOf = (model: Model, topK: number): number => Math.min(topK, Math.ceil(vocabularyOf(model) / groupTokens))

export const vocabularyOf = ({ graph }: Model): number => Number(outputNamed(graph, 'output').shape[1])

/** The keys and the values of every layer. */
export function cachesOf({ graph }: Model, { slots, capacity }: PassSizes): TensorInfo[] {
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]))
  const caches = graph.nodes.filter(isAttention).flatMap(({ id, inputs, shape }) => {
    const type = { shape: [slots, headsOf(inputs[1]!, nodes), capacity, shape.at(-1)!], dtype: 'float32' } as const
    return [`keys:${id}`, `values:${id}`].map((name) => ({ name, ...type }))
  })
  return tensorInfos(caches)
}

/** The program that fills new caches with zeros. Masked positions have no weight, but a NaN there would still spread. */
export function lowerClearing(model: Model, sizes: PassSizes, precision: Precision): HloProgram {
  const [hlo, caches] = [new HloBuilder(), cachesOf(model, sizes)]
  const signature = new Signature(hlo, [], caches, new Set(precision === 'bfloat16' ? caches.map(({ name }) => name) : []))
  for (const { name, length } of caches) signature.values.set(name, hlo.spread(hlo.scalar(0), [length]))
  return signature.finish()
}

/**
 * Inputs: the parameters, the caches, `tokens`, `positions`, and `slots`, which is beyond the last slot for padding. Outputs: the caches,
 * and for a step, `candidates`. They are, for each text and group, the number of the group and its logits.
 */
export function lowerPass(model: Model, sizes: PassSizes, precision: Precision, kind: 'prompt' | 'step'): HloProgram {
  const count = kind === 'prompt' ? promptTokens : sizes.slots
  const caches = cachesOf(model, sizes)
  const weights = tensorInfos(model.graph.inputs.filter(({ name }) => name.startsWith(parameterPrefix)))
  const numbers = tensorInfos(['tokens', 'positions', 'slots'].map((name) => ({ name, shape: [count], dtype: 'int32' })))
  const written = caches.map((cache) => ({ ...cache, name: nextPrefix + cache.name }))
  const groups = groupsOf(model, sizes.topK)
  const chosen = tensorInfos(kind === 'step' ? [{ name: 'candidates', shape: [count, groups, 1 + groupTokens], dtype: 'float32' }] : [])
  const narrow = precision === 'bfloat16' ? [...weights.filter(({ shape }) => shape.length > 1), ...caches, ...written] : []
  const hlo = new HloBuilder({ ...onnxNodes, ...runtimeNodes })
  const signature = new Signature(
    hlo,
    [...weights, ...caches, ...numbers],
    [...written, ...chosen],
    new Set(narrow.map(({ name }) => name)),
  )
  const pass = new Pass(hlo, model, signature.values, { ...sizes, precision, texts: kind === 'prompt' ? 1 : count })
  const logits = pass.logits(outputNamed(model.graph, 'output').value)
  if (kind === 'step') signature.values.set('candidates', candidatesOf(hlo, logits, groups))
  return signature.finish()
}

/** The operators of ONNX Runtime that a {@link TokenGraph} emits. */
const runtimeNodes: Readonly<Record<string, Translation>> = {
  Gelu: activation('gelu'),
  FastGelu: activation('geluTanh'),
  QuickGelu: activation('silu'),
  SimplifiedLayerNormalization(hlo, [x], { epsilon }) {
    const squares = hlo.emit('ReduceMean', [hlo.mul(x!, x!)], { axes: [-1] })
    return hlo.mul(x!, hlo.op('rsqrt', [hlo.add(squares, hlo.scalar(epsilon.float))]))
  },
}

function activation(op: 'gelu' | 'geluTanh' | 'silu'): Translation {
  return (hlo, inputs) => {
    const context = {
      emit: hlo.emit,
      scalar: (value: number) => hlo.scalar(value),
      inputTypes: inputs,
      inputAs: (at: number) => inputs[at],
    }
    return ruleOf(op).lower(context as never)
  }
}

/** The most likely tokens are all in the groups with the highest maxima. */
function candidatesOf(hlo: HloBuilder, logits: string, groups: number): string {
  const [texts, vocabulary] = hlo.shapeOf(logits) as [number, number]
  const all = Math.ceil(vocabulary / groupTokens)
  const padded = hlo.pad(logits, [0, 0], [0, all * groupTokens - vocabulary], undefined, hlo.scalar(Number.NEGATIVE_INFINITY))
  const maxima = hlo.reduce('maximum', hlo.reshape(padded, [texts, all, groupTokens]), [2])
  const count = hlo.constant([groups], [1], 'int64')
  const found = groups === 1 ? hlo.emit('ArgMax', [maxima], { axis: 1 }) : hlo.node('TopK', [maxima, count], { axis: 1 }, 2)[1]!
  // If a score is NaN, no group equals the maximum.
  const best = hlo.each('minimum', [found, hlo.scalar(all - 1, 'i32')])
  const places = hlo.add(best, hlo.mul(hlo.positions([texts, groups], 0), hlo.scalar(all, 'i32')))
  const values = slicesAt(hlo, hlo.reshape(padded, [texts * all, groupTokens]), 0, places)
  return hlo.concat([hlo.reshape(hlo.convert(best, 'f32'), [texts, groups, 1]), values], 2)
}

interface PassOptions extends PassSizes {
  readonly precision: Precision
  readonly texts: number
}

class Pass extends TokenGraph<HloBuilder> {
  protected readonly tokens: string
  protected readonly positions: string
  readonly #values: Map<string, string>
  readonly #options: PassOptions

  constructor(hlo: HloBuilder, model: Model, values: Map<string, string>, options: PassOptions) {
    super(hlo, model)
    this.tokens = values.get('tokens')!
    this.positions = values.get('positions')!
    this.#values = values
    this.#options = options
  }

  /** It also adds the new caches to the values. */
  logits(output: string): string {
    return this.lowered(output)
  }

  protected override weight(id: string, shape: readonly number[]): string {
    return this.onnx.reshape(this.#values.get(id)!, shape)
  }

  protected override product(x: string, weight: string): string {
    return product(this.onnx, x, this.lowered(weight), { transposeB: true, precision: this.#options.precision })
  }

  protected override attention(mixed: NodeOf<'batchMatmul'>): string {
    const hlo = this.onnx
    const { texts, capacity, precision } = this.#options
    const { operands, factor, window } = attentionOf(mixed, this.nodes, capacity)
    const [queries, newKeys, newValues] = operands.map((id) => this.byHead(id)) as [string, string, string]
    const [keys, values] = [this.#append(`keys:${mixed.id}`, newKeys), this.#append(`values:${mixed.id}`, newValues)]
    const [count, heads, width] = hlo.shapeOf(queries) as [number, number, number]
    const keyHeads = hlo.shapeOf(keys)[1]!
    // The queries that share their keys form one matrix.
    const byToken = [texts, count / texts, keyHeads, heads / keyHeads, width]
    const byKey = hlo.transpose(hlo.reshape(queries, byToken), [0, 2, 1, 3, 4])
    const rows = [texts, keyHeads, (count / texts) * (heads / keyHeads)]
    const scores = hlo.times(factor, product(hlo, hlo.reshape(byKey, [...rows, width]), keys, { transposeB: true, precision }))
    const pairs = hlo.shapeOf(byKey).with(-1, capacity)
    const back = hlo.sub(hlo.spread(hlo.reshape(this.positions, byToken.slice(0, 2)), pairs, [0, 2]), hlo.positions(pairs, -1))
    const isSeen = hlo.each('and', [hlo.compare(back, 'GE', hlo.scalar(0, 'i32')), hlo.compare(back, 'LT', hlo.scalar(window, 'i32'))])
    const masked = hlo.select(hlo.reshape(isSeen, [...rows, capacity]), scores, hlo.scalar(Number.NEGATIVE_INFINITY))
    const result = product(hlo, hlo.emit('Softmax', [masked], { axis: -1 }), values, { precision })
    return hlo.reshape(hlo.transpose(hlo.reshape(result, hlo.shapeOf(byKey)), [0, 2, 1, 3, 4]), [count, heads * width])
  }

  /** Writes `[tokens, heads, width]` into a cache. @returns the part of the cache that belongs to the texts of this pass */
  #append(name: string, fresh: string): string {
    const hlo = this.onnx
    const { slots, texts, capacity } = this.#options
    const [count, heads, width] = hlo.shapeOf(fresh) as [number, number, number]
    const whole = (value: number): string => hlo.scalar(value, 'i32')
    const ofToken = (numbers: string): string => hlo.spread(numbers, [count, heads], [0])
    const own = this.#values.get('slots')!
    const head = hlo.add(hlo.mul(ofToken(own), whole(heads)), hlo.positions([count, heads], 1))
    const places = hlo.reshape(hlo.add(hlo.mul(head, whole(capacity)), ofToken(this.positions)), [count * heads, 1])
    const shape = [slots, heads, capacity, width]
    const after = hlo.asStored(hlo.reshape(this.#values.get(name)!, [elementCount(shape) / width, width]), (cache) => {
      const rows = hlo.convert(hlo.reshape(fresh, [count * heads, width]), hlo.typeOf(cache).element)
      return hlo.reshape(scatterRows(hlo, cache, places, rows, 'replace'), shape)
    })
    this.#values.set(nextPrefix + name, after)
    if (texts === slots) return after
    const start = [hlo.reshape(hlo.slice(own, 0, 0, 1), []), whole(0), whole(0), whole(0)]
    const one = { shape: shape.with(0, 1), attributes: integers('slice_sizes', shape.with(0, 1)) }
    return hlo.asStored(after, (cache) => hlo.op('dynamic_slice', [cache, ...start], one))
  }
}
