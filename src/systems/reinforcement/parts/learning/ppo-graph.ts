import type { Value } from '../../../../nn/graph/builder.ts'
import type { Graph } from '../../../../nn/graph/graph.ts'
import type { Model } from '../../../../nn/model.ts'
import { type ActionSpace, logRootTwoPi } from '../acting/stochastic-policy.ts'
import { arithmeticOf, outputGradients, outputOf } from './gradient-graph.ts'

/** The terms of the loss of {@link ppoGraph}. */
export interface PpoLoss {
  /** What keeps the policy near the one that acted: a clipped ratio, a penalty on the KL divergence, or nothing. */
  readonly objective: 'clip' | 'penalty' | 'none'
  /** c_v. */
  readonly valueCost: number
  /** β. */
  readonly entropyCost: number
  /** How far a value may move from the one of acting before its error stops to count (default: 0, which sets no limit). */
  readonly valueClipRange?: number
  /** The KL divergence that the penalty aims at (default: 0.01). */
  readonly klTarget?: number
  /** ξ, the weight of max(0, KL − 2 · klTarget)² with the penalty (default: 0). */
  readonly excessCost?: number
}

/** log π(a|x), the entropy and KL(π_old ‖ π) of each row. Only the terms that the loss uses become part of the graph. */
interface Distribution {
  readonly logProbability: Value
  readonly entropy: Value
  divergence(): Value
}

/**
 * The gradient graph of PPO (Schulman et al. 2017) for an actor-critic model. With q = π(a|x)/π_old(a|x), the loss is
 *
 *   L = Σ weight · (−J + c_v · ½ (V − v)² − β H),   J = min(q A, ceiling)  or  q A − λ KL(π_old ‖ π)  or  q A
 *
 * With ceiling = A + ε |A|, the first form equals the paper's min(q A, clip(q, 1 − ε, 1 + ε) A).
 *
 * Besides the inputs of the model, it reads `weight`, `advantage`, `value` and `oldLogProbability` (`[batch]`), and `action` (`[batch,
 * actions]`, one-hot if discrete). Some settings add `ceiling`, `oldValue`, `oldOutput` and the scalar `penalty`, which is λ.
 * It writes `loss`, and with the penalty also `divergence`.
 */
export function ppoGraph(model: Model, space: ActionSpace, settings: PpoLoss): Graph {
  const { objective, valueCost, entropyCost, valueClipRange = 0, klTarget = 0.01, excessCost = 0 } = settings
  const output = outputOf(model)
  const { builder } = output
  const { add, sub, mul, scale, apply, number, input, batchSum } = arithmeticOf(builder)
  const weight = input('weight')
  const mean = (rows: Value): Value => batchSum(mul(rows, weight))
  const policy = (space.bounds === undefined ? softmax : gaussian)(output, space.actions)

  const gain = mul(apply('exp', sub(policy.logProbability, input('oldLogProbability'))), input('advantage'))
  const surrogate = objective === 'clip' ? sub(gain, apply('relu', sub(gain, input('ceiling')))) : gain

  const value = builder.add('reshape', [columns(output, space.actions, space.actions + 1)], { shape: ['batch'] })
  const target = input('value')
  let error = apply('square', sub(value, target))
  if (valueClipRange > 0) {
    const old = input('oldValue')
    const clipped = add(old, builder.add('clip', [sub(value, old)], { min: -valueClipRange, max: valueClipRange }))
    error = add(error, apply('relu', sub(apply('square', sub(clipped, target)), error)))
  }

  const cost = sub(scale(error, valueCost / 2), surrogate)
  let loss = mean(entropyCost > 0 ? sub(cost, scale(policy.entropy, entropyCost)) : cost)
  if (objective === 'penalty') {
    const divergence = mean(policy.divergence())
    builder.output('divergence', divergence)
    loss = add(loss, mul(divergence, builder.input('penalty', [], 'float32')))
    if (excessCost > 0) loss = add(loss, scale(apply('square', apply('relu', sub(divergence, number(2 * klTarget)))), excessCost))
  }
  builder.output('loss', loss)
  const learned = model.parameters.filter(({ update }) => update !== 'nothing')
  outputGradients(learned, loss)
  return builder.build()
}

function softmax(output: Value, actions: number): Distribution {
  const { builder } = output
  const { sub, mul, scale, apply, input, rowSums } = arithmeticOf(builder)
  const log = apply('logSoftmax', columns(output, 0, actions))
  return {
    logProbability: rowSums(mul(log, input('action', actions))),
    entropy: scale(rowSums(mul(apply('exp', log), log)), -1),
    divergence() {
      const old = apply('logSoftmax', columns(builder.input('oldOutput', output.shape, 'float32'), 0, actions))
      return rowSums(mul(apply('exp', old), sub(old, log)))
    },
  }
}

function gaussian(output: Value, actions: number): Distribution {
  const { builder } = output
  const { add, sub, mul, scale, apply, number, input, rowSums } = arithmeticOf(builder)
  const partsOf = (of: Value) => [columns(of, 0, actions), columns(of, actions + 1, 2 * actions + 1)] as const
  const [mean, logDeviation] = partsOf(output)
  const precision = apply('exp', scale(logDeviation, -2))
  const squares = apply('square', sub(input('action', actions), mean))
  return {
    logProbability: sub(number(-actions * logRootTwoPi), rowSums(add(scale(mul(squares, precision), 0.5), logDeviation))),
    entropy: add(rowSums(logDeviation), number(actions * (logRootTwoPi + 0.5))),
    divergence() {
      const [oldMean, oldLogDeviation] = partsOf(builder.input('oldOutput', output.shape, 'float32'))
      const spread = add(apply('exp', scale(oldLogDeviation, 2)), apply('square', sub(oldMean, mean)))
      return rowSums(add(sub(logDeviation, oldLogDeviation), scale(sub(mul(spread, precision), number(1)), 0.5)))
    },
  }
}

/** The columns `[start, end)`. If they are one input of a concatenation, it returns that input, which saves copies in both passes. */
function columns(of: Value, start: number, end: number): Value {
  const { builder } = of
  const node = builder.node(of.id)
  let at = 0
  for (const id of node?.op === 'concat' && node.attrs.dim === 1 ? node.inputs : []) {
    const part = builder.value(id)
    if (at === start && part.shape[1] === end - start) return part
    at += Number(part.shape[1])
  }
  return builder.add('slice', [of], { dim: 1, start, end })
}
