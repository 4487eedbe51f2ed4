import type { Kernels } from '../../../../base/kernels/kernels.ts'
import type { F32 } from '../../../../base/memory/dtype.ts'
import type { Graph } from '../../../../nn/graph/graph.ts'
import type { Model } from '../../../../nn/model.ts'
import type { OptimizerSpec } from '../../../../nn/optimizer-spec.ts'
import type { Network } from '../../../../engine/roles/network.ts'
import type { Site, Task } from '../../../../engine/roles/role.ts'
import { arithmeticOf, outputGradients, outputOf } from './gradient-graph.ts'
import { timed } from '../agent.ts'
import { logProbability } from '../acting/choose.ts'
import { outputWidthOf } from '../acting/greedy-play.ts'
import type { Targets } from './returns.ts'
import type { Unrolls } from '../replay/unrolls.ts'

/** c_v and β of the loss. */
type Costs = { readonly valueCost: number; readonly entropyCost: number }

/** A network with actor and critic, `[batch, actions + 1]`, that learns from unrolls. */
export class ActorCritic {
  readonly network: Network
  readonly unrolls: Unrolls
  /** V(x) of all rows, after {@link judge}. */
  readonly values: F32
  /** The importance ratios π(a|x)/μ(a|x) of all rows, after {@link judge}. */
  readonly ratios: F32
  /** The value targets and advantages. Fill them before {@link learn}. */
  readonly targets: Targets
  readonly #kernels: Kernels
  readonly #actions: number
  readonly #output: F32
  #forward!: () => Task
  #backward!: () => Task

  static *open(site: Pick<Site, 'advance'>, kernels: Kernels, network: Network, unrolls: Unrolls, costs: Costs): Task<ActorCritic> {
    const { rows, state, action, valid } = unrolls
    const learner = new ActorCritic(kernels, network, unrolls)
    learner.#forward = timed(site, yield* network.forward(rows, { state }, learner.#output), rows)
    const arrays = { state, action, valid, ...(learner.targets as Record<keyof Targets, F32>), loss: new Float32Array(1) }
    learner.#backward = timed(site, yield* network.bind(actorCriticGraph(network.model, costs), rows, arrays), rows, 3)
    return learner
  }

  private constructor(kernels: Kernels, network: Network, unrolls: Unrolls) {
    const outputs = outputWidthOf(network.model)
    this.#kernels = kernels
    this.network = network
    this.unrolls = unrolls
    this.targets = { value: new Float32Array(unrolls.rows), advantage: new Float32Array(unrolls.rows) }
    this.values = new Float32Array(unrolls.rows)
    this.ratios = new Float32Array(unrolls.rows)
    this.#actions = outputs - 1
    this.#output = new Float32Array(unrolls.rows * outputs)
  }

  /** Evaluates the current network on the unrolls, and fills `values` and `ratios`. */
  *judge(): Task {
    const { action, logProbability: log } = this.unrolls
    const actions = this.#actions
    yield* this.#forward()
    for (let row = 0; row < this.values.length; row++) {
      const from = row * (actions + 1)
      this.values[row] = this.#output[from + actions]
      this.ratios[row] = Math.exp(logProbability(this.#output, from, actions, action[row]) - log[row])
    }
  }

  /** Computes the mean gradient over all steps, divided by the number of `learners` that will sum theirs. */
  *gradient(learners = 1): Task {
    const { count, steps, environments } = this.unrolls
    yield* this.#backward()
    this.#kernels.scale(1 / (learners * count * steps * environments), this.network.memory.gradients)
  }

  /**
   * Takes one optimiser step with the mean gradient over all steps. @param parameters - The parameters to update (default: the network's
   * own)
   */
  *learn(optimizer: OptimizerSpec, learningRate: number, clipNorm: number, parameters?: F32): Task {
    yield* this.gradient()
    this.network.update(optimizer, learningRate, { gradClipNorm: clipNorm }, parameters)
  }
}

/**
 * The gradient graph of L = Σ −log π(a_i|x_i)·A_i + c_v·½ Σ (v_i − V(x_i))² − β Σ H(π(·|x_i)), for a model that outputs actor and critic as
 * `[batch, actions + 1]`. Its extra inputs are `action` (int32) and `advantage`, `value` and `valid` (float32), all `[batch]`. A3C,
 * IMPALA and SEED differ only in A and v.
 */
function actorCriticGraph(model: Model, { valueCost, entropyCost }: Costs): Graph {
  const output = outputOf(model)
  const { builder } = output
  const { add, sub, mul, scale, apply, number, input, batchSum, rowSums } = arithmeticOf(builder)
  const actions = Number(output.shape[1]) - 1
  const action = builder.input('action', ['batch'], 'int32')
  const [advantage, target, valid] = [input('advantage'), input('value'), input('valid')]
  const logits = builder.add('slice', [output], { dim: 1, start: 0, end: actions })
  const value = builder.add('reshape', [builder.add('slice', [output], { dim: 1, start: actions, end: actions + 1 })], { shape: ['batch'] })

  const policy = builder.add('softmaxCrossEntropy', [logits, action, advantage, number(1)], {})
  const error = apply('square', sub(target, value))
  const critic = batchSum(mul(error, valid))
  const surprise = mul(builder.add('softmax', [logits], {}), apply('logSoftmax', logits))
  const negative = batchSum(mul(rowSums(surprise), valid))
  const loss = add(policy, add(scale(critic, valueCost / 2), scale(negative, entropyCost)))
  builder.output('loss', loss)
  outputGradients(model.parameters, loss)
  return builder.build()
}
