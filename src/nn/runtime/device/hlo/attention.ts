/** Chooses between cuDNN's attention and the loop. */
import { elementCount } from '../../../graph/graph.ts'
import type { OpAttributes } from '../../../graph/ops/attributes.ts'
import type { LowerContext } from '../../../graph/ops/rule.ts'
import type { Precision } from '../../choice/driver-plan.ts'
import type { Lowerings } from '../../lower.ts'
import type { HloBuilder } from './builder.ts'
import { cudnnAttention, fitsCudnn } from './cudnn-attention.ts'
import { type Attention, loopedAttention, loopedGradients } from './looped-attention.ts'

/** `withFusedAttention` moves the factor of the scores into the operator. */
export type ScaledAttributes = OpAttributes['attention'] & { readonly factor?: number }

/** @param capability - The compute capability of the GPU, or 0 for a software device */
export function attentionRules(hlo: HloBuilder, precision: Precision, capability: number): Lowerings {
  /** For a value that only repeats a mask `[rows, 1, …, 1, keys]` for each head: that mask. */
  const repeated = new Map<string, string>()

  /** The backward pass reuses the call of the forward pass. If that is in another subgraph, it calls it again. */
  function prepare({ inputs: [q, k, v], attrs, shared }: LowerContext<ScaledAttributes>, bias: string | undefined) {
    const attention: Attention = { q, k, v, bias, isCausal: attrs.causal, factor: attrs.factor ?? 1 }
    if (precision !== 'bfloat16' || !fitsCudnn(hlo, attention, capability)) return { attention }
    const call = () => cudnnAttention(hlo, { ...attention, bias: bias && (repeated.get(bias) ?? bias) })
    return { attention, fused: shared(`attention ${JSON.stringify(attention)}`, call) }
  }

  return {
    broadcastTo({ inputs: [x], type }) {
      const [own, shape] = [hlo.shapeOf(x), type.shape.map(Number)]
      const result = hlo.spread(x, shape)
      if (own.length === shape.length && own[0] === shape[0] && elementCount(own) === shape[0] * shape.at(-1)!) repeated.set(result, x)
      return result
    },
    attention(context) {
      const { attention, fused } = prepare(context, context.inputs.at(3))
      return fused?.result ?? loopedAttention(hlo, attention, precision)
    },
    attentionGradient(context) {
      const [, , , upstream, sums, bias] = context.inputs
      const { attention, fused } = prepare(context, bias)
      return hlo.concat(fused?.gradients(upstream) ?? loopedGradients(hlo, attention, upstream, sums, precision), -2)
    },
  }
}
