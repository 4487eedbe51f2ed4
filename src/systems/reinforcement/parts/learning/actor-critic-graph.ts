import type { Graph } from '../../../../nn/graph/graph.ts'
import type { Model } from '../../../../nn/model.ts'
import { arithmeticOf, outputGradients, outputOf } from './gradient-graph.ts'

/**
 * The gradient graph of L = Σ −log π(a_i|x_i)·A_i + c_v·½ Σ (v_i − V(x_i))² − β Σ H(π(·|x_i)), for a model that outputs actor and critic as
 * `[batch, actions + 1]`. Its extra inputs are `action` (int32) and `advantage`, `value` and `valid` (float32), all `[batch]`. A3C, A2C,
 * IMPALA and SEED differ only in A and v.
 */
export function actorCriticGraph(
  model: Model,
  { valueCost, entropyCost }: { readonly valueCost: number; readonly entropyCost: number },
): Graph {
  const output = outputOf(model)
  const { builder } = output
  const { add, sub, mul, scale, apply, number, rowSums } = arithmeticOf(builder)
  const actions = Number(output.shape[1]) - 1
  const input = (name: string, dtype: 'float32' | 'int32' = 'float32') => builder.input(name, ['batch'], dtype)
  const [action, advantage, target, valid] = [input('action', 'int32'), input('advantage'), input('value'), input('valid')]
  const logits = builder.add('slice', [output], { dim: 1, start: 0, end: actions })
  const value = builder.add('reshape', [builder.add('slice', [output], { dim: 1, start: actions, end: actions + 1 })], { shape: ['batch'] })

  const policy = builder.add('softmaxCrossEntropy', [logits, action, advantage, number(1)], {})
  const error = apply('square', sub(target, value))
  const critic = builder.add('reduceSum', [mul(error, valid)], { dims: [0] })
  const surprise = mul(builder.add('softmax', [logits], {}), apply('logSoftmax', logits))
  const negative = builder.add('reduceSum', [mul(rowSums(surprise), valid)], { dims: [0] })
  const loss = add(policy, add(scale(critic, valueCost / 2), scale(negative, entropyCost)))
  builder.output('loss', loss)
  outputGradients(model.parameters, loss)
  return builder.build()
}
