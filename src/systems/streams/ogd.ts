import { ConfigError, DivergedError } from '../../base/errors.ts'
import { lossAt, type OnlineLoss, onlineLosses, outputsFor, predictLinear, slopeOf, withOutputs } from './parts/linear-outputs.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import type { State, Task } from '../../engine/roles/role.ts'
import { option, type OptionValues } from '../define.ts'
import { defineStreamSystem } from './parts/define-stream.ts'
import { type StreamBlock, type StreamLearner, type StreamShape, type StreamSite, vectors } from './parts/stream-code.ts'

const options = {
  loss: option.choice(['auto', ...onlineLosses], { default: 'auto', doc: 'auto: logLoss for classes, squaredError for values' }),
  learningRate: option.choice(['invscaling', 'constant', 'optimal'], {
    default: 'invscaling',
    doc: 'η of batch t: eta0 / t^powerT, eta0, or 1 / (alpha·(t₀ + t))',
  }),
  eta0: option.number({ default: 0, min: 0, doc: 'first learning rate; 0: 0.5 for classes, and 0.1 for values' }),
  powerT: option.number({ default: 0.5, min: 0, doc: 'exponent of invscaling' }),
  radius: option.number({ default: 0, min: 0, doc: 'R, the largest norm of the weights; 0: no limit' }),
  alpha: option.number({ default: 0, min: 0, doc: 'strength of the L2 penalty' }),
  fitIntercept: option.boolean({ default: true, doc: 'learn an intercept' }),
  batchRows: option.integer({ default: 0, min: 0, doc: 'b, size of the global batch; 0: one row for one worker, and 32 for several' }),
  delay: option.integer({ default: 0, min: 0, max: 4096, doc: 'τ, number of batches between computing a gradient and applying it' }),
}
type Options = OptionValues<typeof options>

/**
 * Use this system for a linear model that learns from each row of a stream as it arrives.
 *
 *   for each batch t of b rows:
 *     g_t = mean of ∇loss(w_t; x, y)                  worker r for the rows r, r + p, r + 2p, …
 *     w_{t+1} = P_R(w_t − η_t·g_{t−τ})                P_R scales the weights down to the norm R
 *
 * With b = 1 and τ = 0, this is Zinkevich's algorithm. Larger batches follow Dekel et al. (2012), and the delay follows Langford et al.
 * (2009). A delayed gradient is not needed for τ batches, so the workers sum τ + 1 gradients in one all-reduce.
 */
export const stOgd = defineStreamSystem({
  id: 'st-ogd',
  title: 'Online gradient descent',
  module: import.meta.url,
  learns: 'linear',
  summary:
    'A linear model predicts each row and then takes a gradient step. Workers share the rows of a batch, and gradients may be delayed.',
  reference: {
    authors: 'Zinkevich',
    title: 'Online convex programming and generalized infinitesimal gradient ascent',
    venue: 'ICML',
    year: 2003,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-9',
  maxStaleness: '`delay` batches',
  evaluates: 'the accuracy or R² of the predictions that were made before learning from each row',
  bytesPerStep:
    'K(d+1)·8·2(p−1)/p per batch for K outputs; rank 0 receives 8(p−1)/p per row for the scores (up to 16 with a live source or two workers)',
  lacks: ['average', 'tol', 'nIterNoChange', 'classWeight'],
  faultOutcome: 2,
  recovery: { fixedWorkers: 'each worker has its own gradients of the current batch' },
  workloads: ['stream/sea', 'stream/sea-drift', 'stream/logistic'],
  deviations: [
    'With `squaredError`, the gradient of a row is divided by η·|x|² if that exceeds 1, so that a step cannot overshoot the target.',
    'The claim about a short delay misses its limit on the generated rows. The factor depends on the rows: an implementation in NumPy gives the same 1.32 on them, and 1.05 to 1.22 on four other samples.',
    'With a delay, the workers still wait for each other, but only once in τ + 1 batches.',
  ],
  tuning:
    'Lower `eta0` if the window score jumps; the regret bound needs 2·`radius` / G for gradients up to G. If the data drifts, use `learningRate=constant` with `eta0=0.01`, or `onDrift=reset`. Raise `batchRows` or `delay` if the workers mostly wait.',
  tasks: ['classification', 'regression'],
  takes: 'scaled',
  predictedBy: 'turns',
  options,
  open: (site, saved) => new Descent(site, saved),
  predict({ coef, intercept }, block, shape) {
    const { width: d } = shape
    const scores = new Float64Array(intercept.values.length)
    const weights = Float64Array.from({ length: scores.length * (d + 1) }, (_, at) => {
      const k = Math.floor(at / (d + 1))
      return at % (d + 1) === d ? intercept.values[k] : coef.values[at - k]
    })
    for (let row = 0; row < block.rows; row++) predictLinear(weights, block, row, lossOf(shape), scores)
  },
})

function lossOf({ task, options: { loss } }: StreamShape<Options>): OnlineLoss {
  if (loss === 'auto') return task === 'regression' ? 'squaredError' : 'logLoss'
  if (task === 'regression' && loss !== 'squaredError')
    throw new ConfigError(`st-ogd: the loss ${loss} needs classes — expected squaredError for a target of numbers`)
  return loss
}

/** The positions in the counters: finished batches, rows in the current batch, and the total loss of this worker's rows. */
const [batches, filled, losses] = [0, 1, 2] as const

class Descent implements StreamLearner {
  readonly #site: StreamSite<Options>
  readonly #loss: OnlineLoss
  readonly #batchRows: number
  readonly #counters: F64
  #weights: F64
  /** The gradients of the last τ + 1 batches, as a ring. Those of the current round cover only this worker's rows. */
  #gradients: F64
  #scores: F64
  /** η of the current batch. */
  #rate: number

  constructor(site: StreamSite<Options>, saved: State | undefined) {
    const { width: d, options, worldSize } = site
    if (options.learningRate === 'optimal' && options.alpha === 0)
      throw new ConfigError('st-ogd: learningRate optimal divides by alpha — expected alpha above 0, got 0')
    const restored = (name: string, length: number): F64 => Float64Array.from(saved?.[name].values ?? new Float64Array(length))
    this.#site = site
    this.#loss = lossOf(site)
    this.#batchRows = options.batchRows || (worldSize === 1 ? 1 : 32)
    this.#counters = restored('counters', 3)
    this.#weights = restored('weights', d + 1)
    this.#gradients = restored('gradients', (options.delay + 1) * (d + 1))
    this.#scores = new Float64Array(this.#weights.length / (d + 1))
    this.#rate = rateAt(site, this.#counters[batches] + 1)
  }

  *process(block: StreamBlock): Task {
    const { rank, worldSize, options } = this.#site
    const counters = this.#counters
    this.#makeRoom(outputsFor(block.classes))
    for (let row = 0, owner = block.first % worldSize; row < block.rows; row++, owner = owner + 1 === worldSize ? 0 : owner + 1) {
      if (owner === rank) predictLinear(this.#weights, block, row, this.#loss, this.#scores)
      if (Number.isNaN(block.targets[row])) continue
      const slot = options.delay === 0 ? 0 : counters[batches] % (options.delay + 1)
      if (owner === rank) this.#addGradient(block, row, slot)
      if (++counters[filled] < this.#batchRows) continue
      if (slot === options.delay && worldSize > 1) yield* this.#site.sum(this.#gradients)
      this.#descend(this.#weights, this.#gradients, slot === options.delay ? 0 : slot + 1)
      counters[filled] = 0
      this.#rate = rateAt(this.#site, ++counters[batches] + 1)
    }
    if (!this.#weights.every(Number.isFinite))
      throw new DivergedError('st-ogd: the weights grew without bound — expected finite numbers (lower eta0, or set radius)')
  }

  state(): State {
    return vectors({ counters: this.#counters, weights: this.#weights, gradients: this.#gradients })
  }

  /** Without a delay, the model includes the rows of an incomplete batch. `loss` is the sum of the losses before each step. */
  *model(): Task<State> {
    const { width: d, options } = this.#site
    const weights = this.#weights.slice()
    if (this.#counters[filled] > 0 && options.delay === 0) {
      const gradient = this.#gradients.slice()
      yield* this.#site.sum(gradient)
      this.#descend(weights, gradient, 0)
    }
    const { length: outputs } = this.#scores
    return {
      coef: { shape: [outputs, d], values: weights.filter((_, at) => at % (d + 1) < d) },
      intercept: { shape: [outputs], values: weights.filter((_, at) => at % (d + 1) === d) },
      ...vectors({ loss: Float64Array.of(yield* this.#site.sumOf(this.#counters[losses])) }),
    }
  }

  #makeRoom(outputs: number): void {
    const { length: before } = this.#scores
    if (outputs === before) return
    this.#weights = withOutputs(this.#weights, this.#site.width + 1, before, outputs)
    this.#gradients = withOutputs(this.#gradients, this.#site.width + 1, before, outputs)
    this.#scores = new Float64Array(outputs)
  }

  /** Adds the gradient of the row that was just predicted to a slot of the ring. */
  #addGradient({ features, targets, classes }: StreamBlock, row: number, slot: number): void {
    const [scores, gradients] = [this.#scores, this.#gradients]
    const d = this.#site.width
    let damping = 1
    if (this.#loss === 'squaredError') {
      let squares = 1
      for (let j = 0; j < d; j++) squares += features[row * d + j] ** 2
      damping = Math.max(1, this.#rate * squares)
    }
    for (let k = 0; k < scores.length; k++) {
      const y = classes === 0 ? targets[row] : targets[row] === (classes > 2 ? k : 1) ? 1 : -1
      const slope = slopeOf(this.#loss, scores[k], y) / damping
      this.#counters[losses] += lossAt(this.#loss, scores[k], y)
      const at = (slot * scores.length + k) * (d + 1)
      for (let j = 0; j < d; j++) gradients[at + j] += slope * features[row * d + j]
      gradients[at + d] += slope
    }
  }

  /** w ← P_R(w − η·g) with the gradient in a slot of the ring, which then becomes free. */
  #descend(weights: F64, gradients: F64, slot: number): void {
    const { width: d, options } = this.#site
    const { alpha, radius, fitIntercept } = options
    const step = this.#rate / this.#batchRows
    const kept = Math.max(0, 1 - this.#rate * alpha)
    for (let at = 0, from = slot * weights.length; at < weights.length; at += d + 1, from += d + 1) {
      let squares = 0
      for (let j = 0; j < d; j++) {
        weights[at + j] = kept * weights[at + j] - step * gradients[from + j]
        gradients[from + j] = 0
        squares += weights[at + j] ** 2
      }
      if (fitIntercept) weights[at + d] -= step * gradients[from + d]
      gradients[from + d] = 0
      if (radius > 0 && squares > radius ** 2) for (let j = 0, scale = radius / Math.sqrt(squares); j < d; j++) weights[at + j] *= scale
    }
  }
}

/** η of batch t, which counts from 1. `optimal` starts where scikit-learn does. */
function rateAt({ task, options }: StreamShape<Options>, t: number): number {
  const { learningRate, powerT, alpha } = options
  const eta0 = options.eta0 || (task === 'regression' ? 0.1 : 0.5)
  if (learningRate === 'optimal') return 1 / (alpha ** 0.25 + alpha * (t - 1))
  return learningRate === 'constant' ? eta0 : eta0 / (powerT === 0.5 ? Math.sqrt(t) : t ** powerT)
}
