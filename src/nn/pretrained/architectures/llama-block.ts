/** The block of Llama and its relatives: RMS norms, attention with rotary positions and grouped keys, and a gated feed-forward layer. */
import { upTo } from '../../../base/up-to.ts'
import { hiddenScore } from '../../graph/transforms/fuse-attention.ts'
import { add, dense, mul, parameter } from '../../layers/index.ts'
import { init } from '../../parameter.ts'
import type { Tensor } from '../../trace.ts'
import type { RotarySettings } from './rotary-settings.ts'

export interface LlamaBlock {
  readonly heads: number
  /** The number of heads of the keys and the values. Each serves a group of consecutive heads of the queries. */
  readonly keyHeads: number
  readonly headWidth: number
  readonly feedForward: number
  readonly activation: 'silu' | 'gelu' | 'geluTanh' | 'relu'
  readonly epsilon: number
  readonly rotary: RotarySettings
  /** Which dense layers have a bias. `projections` are those of the queries, keys and values. */
  readonly biases: Readonly<Record<'projections' | 'out' | 'feedForward', boolean>>
  /** Whether each head of the queries and the keys is normalised. */
  readonly normalisesHeads: boolean
  /** The number of keys that a query sees, including its own. */
  readonly window: number
}

/** @param x - `[batch, steps, width]` */
export function llamaBlock(x: Tensor, name: string, block: LlamaBlock): Tensor {
  const { epsilon, feedForward, activation } = block
  const bias = block.biases.feedForward
  const mixed = add(x, attention(rmsNorm(x, `${name}.norm1`, epsilon), `${name}.attention`, block), { name: `${name}.add1` })
  const input = rmsNorm(mixed, `${name}.norm2`, epsilon)
  const gate = x.builder.add(activation, [dense(input, feedForward, { name: `${name}.gate`, bias })], {}, `${name}.${activation}`)
  const inner = mul(gate, dense(input, feedForward, { name: `${name}.ffn1`, bias }), { name: `${name}.gated` })
  return add(mixed, dense(inner, Number(x.shape[2]), { name: `${name}.ffn2`, bias }), { name: `${name}.add2` })
}

/** Normalises the last dimension. Parameter: `<name>.gain`. */
export function rmsNorm(x: Tensor, name: string, epsilon: number): Tensor {
  const gain = parameter(x, `${name}.gain`, [Number(x.shape.at(-1))], { init: init.constant(1), decay: false })
  return mul(x.builder.add('rmsNorm', [x], { epsilon }, name), gain, { name })
}

/** The heads are `[batch, keyHeads, group, steps, headWidth]`, so that tensor parallelism keeps each group with its keys. */
function attention(x: Tensor, name: string, block: LlamaBlock): Tensor {
  const { heads, keyHeads, headWidth, rotary, biases, window } = block
  const { builder } = x
  const [batch, steps, width] = x.shape as ['batch', number, number]
  const group = heads / keyHeads
  const project = (role: 'query' | 'key' | 'value', perGroup: number): Tensor => {
    const layer = `${name}.${role}`
    const projected = dense(x, keyHeads * perGroup * headWidth, { name: layer, bias: biases.projections })
    const split = builder.add('reshape', [projected], { shape: [batch, steps, keyHeads, perGroup, headWidth] }, layer)
    const byHead = builder.add('transpose', [split], { permutation: [0, 2, 3, 1, 4] }, layer)
    return block.normalisesHeads && role !== 'value' ? rmsNorm(byHead, `${layer}Norm`, block.epsilon) : byHead
  }
  const turned = (value: Tensor): Tensor => builder.add('rotary', [value], { frequencies: rotary.frequencies }, name)
  const repeated = (value: Tensor): Tensor => {
    const copies = upTo(group).map(() => value)
    return group === 1 ? value : builder.add('concat', copies, { dim: 2 }, name)
  }

  const [queries, keys, values] = [project('query', group), project('key', 1), project('value', 1)]
  const scoring = { transposeA: false, transposeB: true, factor: rotary.gain ** 2 / Math.sqrt(headWidth) }
  const scores = builder.add('batchMatmul', [turned(queries), repeated(turned(keys))], scoring, name)
  const weights = builder.add('softmax', [builder.add('causalMask', [scores], { window, bias: hiddenScore }, name)], {}, name)
  const mixed = builder.add('batchMatmul', [weights, repeated(values)], { transposeA: false, transposeB: false, factor: 1 }, name)
  const byStep = builder.add('transpose', [mixed], { permutation: [0, 3, 1, 2, 4] }, name)
  const joined = builder.add('reshape', [byStep], { shape: [batch, steps, heads * headWidth] }, name)
  return dense(joined, width, { name: `${name}.out`, bias: biases.out })
}
