import type { F32 } from '../../../../base/memory/dtype.ts'
import type { Value } from '../../../../nn/graph/builder.ts'
import type { Graph } from '../../../../nn/graph/graph.ts'
import type { Model } from '../../../../nn/model.ts'
import type { Support } from '../../../../nn/models/dqn.ts'
import type { Network } from '../../../../engine/roles/network.ts'
import type { Site, Task } from '../../../../engine/roles/role.ts'
import { bestAction } from '../acting/choose.ts'
import { timed } from '../agent.ts'
import type { EnvironmentInfo } from '../environment.ts'
import { diverged } from '../not-finite.ts'
import { type TransitionField, transitionFields } from '../replay/n-step.ts'
import { emptySample, type Sample } from '../replay/rows.ts'
import { project, softmaxInto } from './categorical.ts'
import { outputGradients, outputOf } from './gradient-graph.ts'

/** The settings of a {@link QLearner}. */
export interface QLearnerOptions {
  /** The number of transitions per gradient. */
  readonly batch: number
  /** Chooses the next action with θ instead of θ⁻ (van Hasselt et al. 2016; default: false). */
  readonly double?: boolean
  /** The loss of δ: the Huber loss, or δ² (default: `huber`). */
  readonly loss?: 'huber' | 'squared'
  /** Learns distributions of returns by cross-entropy. The model's action values are then followed by `[actions, atoms]` logits. */
  readonly support?: Support | undefined
}

/**
 * Computes the gradient of Q-learning with a target network θ⁻. Sample into `sample`, call `gradient`, and apply or send the gradient.
 *
 *   δ = R + Γ Q(x′, a′; θ⁻) − Q(x, a; θ),   a′ = argmax Q(x′, ·; θ⁻), or with `double` argmax Q(x′, ·; θ)
 */
export class QLearner {
  readonly sample: Sample<TransitionField>
  /** The new priority of each transition: |δ|, or the Kullback–Leibler divergence of its distribution from the target. */
  readonly errors: F32
  readonly #network: Network
  readonly #targetNetwork: Network
  readonly #support: Support | undefined
  readonly #actions: number
  readonly #outputs: number
  /** The outputs for the next states, of θ⁻ and of the network that chooses a′. */
  readonly #next: F32
  readonly #choosing: F32
  readonly #probabilities: F32
  readonly #target: F32
  readonly #weight: F32
  readonly #fit: F32
  readonly #passes: (() => Task)[] = []
  #backward!: () => Task

  /** @param target - θ⁻. It starts as a copy of θ, and only {@link copyToTarget} changes it. */
  static *open(
    site: Pick<Site, 'advance'>,
    network: Network,
    target: Network,
    environment: EnvironmentInfo,
    options: QLearnerOptions,
  ): Task<QLearner> {
    const { batch, double, loss = 'huber', support } = options
    const learner = new QLearner(network, target, environment, options)
    const { state, next } = learner.sample.rows
    learner.#passes.push(timed(site, yield* target.forward(batch, { state: next }, learner.#next), batch))
    if (double) learner.#passes.push(timed(site, yield* network.forward(batch, { state: next }, learner.#choosing), batch))
    const graph = support ? categoricalGraph(network.model, environment.actions, support.atoms) : valueGraph(network.model, loss)
    const arrays = { state, target: learner.#target, weight: learner.#weight, fit: learner.#fit }
    learner.#backward = timed(site, yield* network.bind(graph, batch, arrays), batch, 3)
    learner.copyToTarget()
    return learner
  }

  private constructor(network: Network, target: Network, environment: EnvironmentInfo, { batch, double, support }: QLearnerOptions) {
    const { actions } = environment
    const atoms = support?.atoms ?? 1
    this.sample = emptySample(transitionFields(environment), batch)
    this.errors = new Float32Array(batch)
    this.#network = network
    this.#targetNetwork = target
    this.#support = support
    this.#actions = actions
    this.#outputs = support ? actions * (1 + atoms) : actions
    this.#next = new Float32Array(batch * this.#outputs)
    this.#choosing = double ? new Float32Array(batch * this.#outputs) : this.#next
    this.#probabilities = new Float32Array(atoms)
    this.#target = new Float32Array(batch * atoms)
    this.#weight = new Float32Array(batch * actions)
    this.#fit = new Float32Array(batch * actions * atoms)
  }

  /**
   * Writes the gradient of the mean weighted loss of `sample` to the network's `memory.gradients`, and fills `errors`.
   * @returns the mean of `errors`
   * @throws {DivergedError} if it is not finite
   */
  *gradient(): Task<number> {
    for (const pass of this.#passes) yield* pass()
    this.#setTargets()
    yield* this.#backward()
    const mean = this.#setErrors()
    if (Number.isFinite(mean)) return mean
    throw diverged('Q-learning', mean, this.#network.updates)
  }

  /** θ⁻ ← θ. */
  copyToTarget(): void {
    this.#targetNetwork.memory.parameters.set(this.#network.memory.parameters)
  }

  #setTargets(): void {
    const { action, reward, discount } = this.sample.rows
    const actions = this.#actions
    const support = this.#support
    this.#weight.fill(0)
    for (let i = 0; i < action.length; i++) {
      const row = i * this.#outputs
      const best = bestAction(this.#choosing, row, actions)
      this.#weight[i * actions + action[i]] = this.sample.weights[i] / action.length
      if (support === undefined) this.#target[i] = reward[i] + discount[i] * this.#next[row + best]
      else {
        softmaxInto(this.#next, row + actions + best * support.atoms, this.#probabilities)
        project(support, this.#probabilities, reward[i], discount[i], this.#target, i * support.atoms)
      }
    }
  }

  #setErrors(): number {
    const { action } = this.sample.rows
    let sum = 0
    for (let i = 0; i < action.length; i++) {
      const chosen = i * this.#actions + action[i]
      this.errors[i] = this.#support === undefined ? Math.abs(this.#fit[chosen]) : this.#divergence(i, chosen, this.#support.atoms)
      sum += this.errors[i]
    }
    return sum / action.length
  }

  #divergence(i: number, chosen: number, atoms: number): number {
    let sum = 0
    for (let j = 0; j < atoms; j++) {
      const wanted = this.#target[i * atoms + j]
      // A probability can round to 0.
      if (wanted !== 0) sum += wanted * Math.log(wanted / (this.#fit[chosen * atoms + j] + 1e-30))
    }
    return sum
  }
}

/**
 * The gradient of Σ weight · ℓ(Q − target) with `target` `[batch]`, where ℓ(δ) is the Huber loss, or δ². The output `fit` is Q − target,
 * `[batch, actions]`. The input `weight` has that shape too, and is 0 except at the action of a transition. The derivative of the loss is
 * written out, because a small network spends its time on the number of operators.
 */
function valueGraph(model: Model, loss: 'huber' | 'squared'): Graph {
  const output = outputOf(model)
  const { builder } = output
  const error = builder.add('sub', [output, builder.input('target', ['batch', 1], 'float32')], {})
  const slope = loss === 'huber' ? builder.add('clip', [error], { min: -1, max: 1 }) : builder.add('add', [error, error], {})
  builder.output('fit', error)
  return finish(model, output, builder.add('mul', [slope, builder.input('weight', output.shape, 'float32')], {}))
}

/**
 * Like {@link valueGraph}, for the cross-entropy of the logits that follow the action values, with `target` `[batch, atoms]`. The output
 * `fit` holds the probabilities, `[batch, actions, atoms]`.
 */
function categoricalGraph(model: Model, actions: number, atoms: number): Graph {
  const output = outputOf(model)
  const { builder } = output
  const columns = builder.add('slice', [output], { dim: 1, start: actions, end: actions * (1 + atoms) })
  // If the model joins values and logits, the backward pass starts at the logits, because the values have no gradient.
  const last = builder.node(output.id)
  const part = last?.op === 'concat' && last.inputs.length === 2 ? builder.value(last.inputs[1]) : undefined
  const flat = part?.shape[1] === actions * atoms ? part : columns
  const logits = builder.add('reshape', [flat], { shape: ['batch', actions, atoms] })
  const probabilities = builder.add('softmax', [logits], {})
  const slope = builder.add('sub', [probabilities, builder.input('target', ['batch', 1, atoms], 'float32')], {})
  builder.output('fit', probabilities)
  return finish(model, logits, builder.add('mul', [slope, builder.input('weight', ['batch', actions, 1], 'float32')], {}))
}

function finish({ parameters }: Model, value: Value, upstream: Value): Graph {
  const learned = parameters.filter(({ update = 'optimizer' }) => update === 'optimizer')
  outputGradients(learned, value, upstream)
  return value.builder.build()
}
