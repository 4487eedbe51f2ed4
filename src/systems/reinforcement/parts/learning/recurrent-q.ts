import { ConfigError } from '../../../../base/errors.ts'
import type { F32 } from '../../../../base/memory/dtype.ts'
import type { OptimizerSpec } from '../../../../nn/optimizer-spec.ts'
import type { Network } from '../../../../engine/roles/network.ts'
import type { Site, Task } from '../../../../engine/roles/role.ts'
import { bestAction } from '../acting/choose.ts'
import { outputWidthOf } from '../acting/greedy-play.ts'
import { timed } from '../agent.ts'
import { diverged } from '../not-finite.ts'
import type { Sequences } from '../replay/sequences.ts'
import { rescaled, unscaled } from './rescaling.ts'
import { sequenceGradientGraph, sequenceGraph } from './sequence-graph.ts'

/** The settings of a {@link RecurrentQ}. */
export interface RecurrentQOptions {
  readonly actions: number
  /** The first steps of a sequence only refresh its stored memory, and have no loss. */
  readonly burnIn: number
  /** The length of the n-step returns. They are shorter at the end of a sequence. */
  readonly n: number
  readonly gamma: number
}

/** η, the weight of the largest error in a priority. */
const eta = 0.9

/** The graphs have one copy of the model for each step, so longer sequences would take minutes to compile. */
const mostSteps = 256

/**
 * Double Q-learning on sequences (R2D2, Kapturowski et al. 2019). Both networks start from the memory that the actor had.
 *
 *   δ_t = h(Σ_{k<n} γ^k r_{t+k} + γ^n h⁻¹(Q⁻(x_{t+n}, argmax Q(x_{t+n}, ·)))) − Q(x_t, a_t),   p = η max |δ| + (1 − η) mean |δ|
 */
export class RecurrentQ {
  /** The priority p of each sequence, after {@link learn}. */
  readonly priorities: F32
  readonly #network: Network
  readonly #target: Network
  readonly #batch: Sequences
  readonly #options: RecurrentQOptions
  readonly #outputs: number
  /** Q and Q⁻, each with the next memory, `[steps + 1, batch, outputs]`. */
  readonly #online: F32
  readonly #frozen: F32
  /** The memory after the burn-in, and the derivative of the loss by the outputs after the burn-in. */
  readonly #warm: F32
  readonly #slope: F32
  #passes: readonly (() => Task)[] = []

  /** @throws {ConfigError} if the sequences are too long */
  static *open(
    site: Pick<Site, 'advance'>,
    network: Network,
    target: Network,
    batch: Sequences,
    options: RecurrentQOptions,
  ): Task<RecurrentQ> {
    if (batch.steps > mostSteps)
      throw new ConfigError(`r2d2: the sequences are too long — expected burnIn + unroll of at most ${mostSteps}, got ${batch.steps}`)
    const learner = new RecurrentQ(network, target, batch, options)
    const { steps, count, width, state, memory, valid } = batch
    const [first, end] = [options.burnIn * count, steps * count]
    const forward = sequenceGraph(network.model, steps + 1)
    const online = yield* network.bind(forward, count, { state, memory, valid, output: learner.#online })
    const frozen = yield* target.bind(forward, count, { state, memory, valid, output: learner.#frozen })
    const backward = yield* network.bind(sequenceGradientGraph(network.model, steps - options.burnIn), count, {
      state: state.subarray(first * width, end * width),
      valid: valid.subarray(first, end),
      memory: learner.#warm,
      slope: learner.#slope,
    })
    learner.#passes = [timed(site, online, end + count), timed(site, frozen, end + count), timed(site, backward, end - first, 3)]
    return learner
  }

  private constructor(network: Network, target: Network, batch: Sequences, options: RecurrentQOptions) {
    const { steps, count, memory } = batch
    this.#network = network
    this.#target = target
    this.#batch = batch
    this.#options = options
    this.#outputs = outputWidthOf(network.model)
    this.#online = new Float32Array((steps + 1) * count * this.#outputs)
    this.#frozen = new Float32Array(this.#online.length)
    this.#warm = new Float32Array(memory.length)
    this.#slope = new Float32Array((steps - options.burnIn) * count * this.#outputs)
    this.priorities = new Float32Array(count)
  }

  /** Takes one optimiser step for the mean of ½·weight·δ² over the batch. @throws {DivergedError} if an error is not finite */
  *learn(optimizer: OptimizerSpec, learningRate: number, clipNorm: number): Task {
    const [online, frozen, backward] = this.#passes
    yield* online()
    yield* frozen()
    this.#takeWarmMemory()
    this.#slope.fill(0)
    for (let b = 0; b < this.#batch.count; b++) this.#judge(b, this.#batch.sample.weights[b])
    yield* backward()
    this.#network.update(optimizer, learningRate, { gradClipNorm: clipNorm })
  }

  /** θ⁻ ← θ */
  copyToTarget(): void {
    this.#target.memory.parameters.set(this.#network.memory.parameters)
  }

  #takeWarmMemory(): void {
    const { count, memory, memoryWidth, valid } = this.#batch
    const last = (this.#options.burnIn - 1) * count
    if (last < 0) return this.#warm.set(memory)
    for (let b = 0; b < count; b++) {
      const from = (last + b + 1) * this.#outputs - memoryWidth
      for (let i = 0; i < memoryWidth; i++) this.#warm[b * memoryWidth + i] = this.#online[from + i] * valid[last + b]
    }
  }

  /** Fills the slopes and the priority of one sequence. */
  #judge(b: number, weight: number): void {
    const { steps, count, action, valid } = this.#batch
    const { burnIn } = this.#options
    const outputs = this.#outputs
    let most = 0
    let sum = 0
    let taken = 0
    for (let row = burnIn * count + b; row < steps * count; row += count) {
      if (valid[row] === 0) continue
      const at = row * outputs + action[row]
      const error = this.#targetOf(row) - this.#online[at]
      this.#slope[at - burnIn * count * outputs] = (-weight * error) / (count * (steps - burnIn))
      most = Math.max(most, Math.abs(error))
      sum += Math.abs(error)
      taken++
    }
    this.priorities[b] = eta * most + ((1 - eta) * sum) / Math.max(1, taken)
    if (!Number.isFinite(sum)) throw diverged('r2d2', sum, this.#network.updates)
  }

  #targetOf(first: number): number {
    const { steps, count, reward, bootstrap, valid } = this.#batch
    const { n, gamma, actions } = this.#options
    const end = Math.min(first + n * count, steps * count)
    let sum = 0
    let discount = 1
    let row = first
    for (; row < end && valid[row] !== 0; row += count) {
      sum += discount * reward[row]
      discount *= gamma * bootstrap[row]
    }
    const from = row * this.#outputs
    return rescaled(sum + discount * unscaled(this.#frozen[from + bestAction(this.#online, from, actions)]))
  }
}
