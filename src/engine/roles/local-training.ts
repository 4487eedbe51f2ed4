/** Trains a network on one worker, without communication. Federated clients and the trials of a search use it. */
import { textLength } from '../../data/text-length.ts'
import { blockRange } from '../../base/block-range.ts'
import { ConfigError } from '../../base/errors.ts'
import { elementCount, elementsPerSample, type Graph } from '../../nn/graph/graph.ts'
import type { F32, F64 } from '../../base/memory/dtype.ts'
import { usesBatchStatistics } from '../../nn/batch-norm-form.ts'
import { compileByLength } from '../../nn/compile-by-length.ts'
import type { LossName } from '../../nn/losses.ts'
import { type MetricName, metricOf } from '../../nn/metrics.ts'
import { inputType, type Model, modelFromJSON, type ModelJSON } from '../../nn/model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ScheduleSpec } from '../../nn/schedule.ts'
import { evaluationGraph, targetOf, trainingGraph } from '../../nn/training-graph.ts'
import type { Rng } from '../../base/rng.ts'
import type { Bound, Executable } from '../../nn/runtime/executable.ts'
import { gatherRows, type PlacedRows, unitsOf } from '../rows/batch-source.ts'
import { type BatchBuffers, batchBuffers, tallyLength } from '../buffers/buffers.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import type { ClipLimits } from '../parameters/clip-gradient.ts'
import type { PartitionSpec } from '../job/job.ts'
import { driverFor, layOutNetwork, Network, type NetworkMemory } from './network.ts'
import { type Judged, type RoleShape, type Site, type Task, waitFor } from './role.ts'
import type { DeviceUpdate, WorkerDevice } from '../device/worker-device.ts'
import { fillMasks, type MaskBuffer, maskBuffers } from '../buffers/masks.ts'

/** The model, and how it is trained and evaluated. */
export interface Learning extends ClipLimits {
  readonly model: Model
  readonly loss: LossName
  readonly metric: MetricName
  readonly optimizer: OptimizerSpec
  /** Rows per step. */
  readonly batchSize: number
  /** Initial values of parameters, by name. The other parameters are initialised from the seed. */
  readonly initial?: Readonly<Record<string, Float32Array>> | undefined
  /** The shape of one row of the dataset, such as `[3, 32, 32]`. */
  readonly rowShape?: readonly number[]
  /** For texts: the token that fills a row. A batch then has texts of similar length, and is computed only up to the longest. */
  readonly padding?: number | undefined
  /** Pretrained models run on oneDNN if it is installed, because it is faster for their large products. */
  readonly isPretrained?: boolean
}

/** A {@link Learning} as plain data. */
export interface LearningSpec extends Omit<Learning, 'model'> {
  readonly model: ModelJSON
  readonly schedule: ScheduleSpec
  readonly partition: PartitionSpec
}

/** The input that `train` gives a system with roles. */
export type LearningInput = { readonly learning?: LearningSpec }

/** Reads the settings of `train` from `site.input`. @throws {ConfigError} if the system was started without a network */
export function learningIn(input: LearningInput): Learning & Pick<LearningSpec, 'schedule' | 'partition'> {
  const { learning } = input
  if (learning === undefined)
    throw new ConfigError(
      'roles: there is no network to learn — expected train({ model, data, system }), got fit (or --workload mlp/mnist)',
    )
  return { ...learning, model: modelFromJSON(learning.model) }
}

/** The settings of `train`, with one worker's part of the global batch as `batchSize`. */
export function ownLearning({ input, worldSize }: RoleShape): ReturnType<typeof learningIn> {
  const learning = learningIn(input)
  return { ...learning, batchSize: Math.ceil(learning.batchSize / worldSize) }
}

/** The arrays of the network and of its current batch, in the data segment. */
export interface LearningMemory extends NetworkMemory {
  readonly batch: BatchBuffers
  readonly masks: readonly MaskBuffer[]
}

/**
 * Allocates the arrays of a {@link LocalTraining}. Call it in the system's `layOut`.
 * @throws {ConfigError} for a model that carries state between batches, because local batches have no order, or one that uses batch
 * statistics, because the last batch of an epoch is padded
 */
export function layOutLearning({ model, loss, optimizer, batchSize: B }: Learning, allocate: Allocate): LearningMemory {
  if (model.carried.length > 0)
    throw new ConfigError(`${model.name}: carries a state from batch to batch — expected a network that computes each row independently`)
  if (usesBatchStatistics(model))
    throw new ConfigError(
      `${model.name}: normalises by statistics of its batches — expected a network that computes each row independently (freeze its batch norms, or train adapters with adapt)`,
    )
  if (optimizer.kind === 'lbfgs')
    throw new ConfigError(
      'lbfgs: its line search needs one loss function, but every client has its own — expected another optimiser, such as sgd',
    )
  const { dtype, shape } = inputType(Object.values(model.inputs)[0]!)
  const target = targetOf(model, loss)
  const targets = { dtype: target.dtype as 'int32' | 'float32', width: elementsPerSample(target.shape) }
  return {
    ...layOutNetwork(model, optimizer, allocate),
    batch: batchBuffers(B, { dtype, width: elementCount(shape) }, targets, allocate),
    masks: maskBuffers({ model: model.toJSON() }, B, allocate),
  }
}

/** The options of {@link LocalTraining.learn}. */
export interface Passes {
  readonly epochs: number
  readonly learningRate: number
  /** Shuffles the rows and draws the dropout masks of each epoch. */
  readonly rng: Rng
  /** Replaces the optimiser of the {@link Learning}. It must be of the same kind, but its hyperparameters may differ. */
  readonly optimizer?: OptimizerSpec
  /** Adds μ/2·‖w − anchor‖² to the objective. `anchor` is in the data segment, and has the layout of the trainable parameters. */
  readonly proximal?: { readonly mu: number; readonly anchor: F32 }
}

type Scores = Required<Pick<Judged, 'loss' | 'metric'>>

type TrainingSite = Pick<Site, 'data' | 'judged' | 'kernels' | 'seed' | 'device'> & Partial<Pick<Site, 'now'>>

/** Compiles a network once, and trains or evaluates it on any rows. */
export class LocalTraining {
  readonly network: Network
  readonly #learning: Learning
  readonly #memory: LearningMemory
  readonly #site: TrainingSite
  readonly #divisor = new Float32Array(1)
  readonly #loss = new Float32Array(1)
  readonly #tally: F32
  #step: Bound | undefined
  #judge: Bound | undefined
  /** The compiled optimisers of a device, by their settings. */
  readonly #updates = new Map<string, Promise<DeviceUpdate | undefined>>()

  constructor(site: TrainingSite, memory: LearningMemory, learning: Learning) {
    this.#site = site
    this.#memory = memory
    this.#learning = learning
    this.#tally = new Float32Array(tallyLength({ ...learning, model: learning.model.toJSON() }))
    this.network = new Network(learning.model, memory, site.kernels, site.seed, learning.initial)
    this.network.device = site.device
    site.device?.keepFrozen(memory.layout, memory.parameters)
  }

  /** Trains on `rows` in batches, starting from the current parameters of `network`. @returns the mean loss of the last epoch */
  *learn(rows: Int32Array, passes: Passes): Task<number> {
    const { epochs, rng, proximal } = passes
    const { batchSize } = this.#learning
    const { layout, parameters, gradients, slots, masks, batch } = this.#memory
    const { device, kernels, seed } = this.#site
    const onDevice = device && (yield* waitFor(this.#compiledUpdate(device, passes)))
    // Roles read and write these arrays directly, so they stay on the device only during this call.
    const takeBack = onDevice && device.keepTrained(layout, [parameters, gradients, ...slots, ...(proximal ? [proximal.anchor] : [])])
    const order = Int32Array.from(rows)
    let mean = 0
    for (let epoch = 0; epoch < epochs; epoch++) {
      rng.shuffle(order)
      if (this.#learning.padding !== undefined) this.#groupByLength(order, this.#learning.padding, rng)
      mean = 0
      for (let from = 0; from < order.length; from += batchSize) {
        const count = Math.min(batchSize, order.length - from)
        this.#divisor[0] = Math.max(1, this.#fill(this.#site.data, order, from, count))
        if (device) device.chooseMasks(seed, rng.integer(2 ** 31))
        else fillMasks(masks, kernels, seed, rng.integer(2 ** 31), batch.rows)
        mean += (yield* this.#differentiate()) * (count / order.length)
        if (onDevice) {
          yield onDevice(passes.learningRate, ++this.network.updates)
          device.mirror.log.endStep()
        } else this.#update(passes)
      }
    }
    takeBack?.()
    return mean
  }

  #update({ learningRate, optimizer = this.#learning.optimizer, proximal }: Passes): void {
    const { layout, parameters, gradients } = this.#memory
    if (proximal) {
      const gradient = gradients.subarray(0, layout.length)
      this.#site.kernels.axpy(proximal.mu, parameters.subarray(0, layout.length), gradient)
      this.#site.kernels.axpy(-proximal.mu, proximal.anchor, gradient)
    }
    this.network.update(optimizer, learningRate, this.#learning)
  }

  #compiledUpdate(device: WorkerDevice, { optimizer = this.#learning.optimizer, proximal }: Passes): Promise<DeviceUpdate | undefined> {
    const { gradClipNorm, gradClipValue } = this.#learning
    const spec = { optimizer, gradClipNorm, gradClipValue, mu: proximal?.mu }
    const arrays = { ...this.#memory, anchor: proximal?.anchor }
    return this.#updates.getOrInsertComputed(JSON.stringify(spec), () => device.compileUpdate(this.#memory.layout, arrays, spec))
  }

  /** Computes the loss and the gradient of at most one batch of rows, both divided by `units`. The gradient is in `network.memory`. */
  *gradient(rows: Int32Array, units: number): Task<number> {
    this.#fill(this.#site.data, rows, 0, rows.length)
    this.#divisor[0] = units
    const loss = yield* this.#differentiate()
    this.#site.device?.mirror.log.endStep()
    return loss
  }

  /** Computes the loss and the metric on rows of `source`. */
  *judge(source: PlacedRows, rows: Int32Array): Task<Scores> {
    return this.#scoresOf(yield* this.#totals(source, rows))
  }

  /** The summed loss of rows of `source`, their weight, and the tallies of the metric. */
  *#totals(source: PlacedRows, rows: Int32Array): Task<F64> {
    const { batchSize, metric, loss } = this.#learning
    const tallies = new Float64Array(this.#tally.length)
    const { device } = this.#site
    const takeBack = device?.keepTrained(this.#memory.layout, [this.#memory.parameters])
    let [sum, weight] = [0, 0]
    for (let from = 0; from < rows.length; from += batchSize) {
      weight += this.#fill(source, rows, from, Math.min(batchSize, rows.length - from))
      this.#judge ??= yield* this.#bind((each) => evaluationGraph(each, loss, metric), false)
      yield this.#judge.run()
      sum += this.#loss[0] as number
      for (const [i, value] of this.#tally.entries()) tallies[i] = (tallies[i] as number) + value
    }
    takeBack?.()
    device?.mirror.log.leaveOut()
    return Float64Array.from([sum, weight, ...tallies])
  }

  #scoresOf(totals: F64): Scores {
    const [sum = 0, weight = 0] = totals
    return { loss: sum / weight, metric: metricOf(this.#learning.metric).value(sum / weight, totals.subarray(2), weight) }
  }

  /**
   * Evaluates the network on the validation or test rows of the run, if it has any.
   * @param together - Divides the rows among the workers. All of them must then call it, with the same parameters
   */
  *score(together?: Pick<Site, 'rank' | 'worldSize' | 'sum'>): Task<Judged | undefined> {
    const { judged, now = () => 0 } = this.#site
    if (judged === undefined) return undefined
    const { start, end } = blockRange(judged.rows, together?.worldSize ?? 1, together?.rank ?? 0)
    const own = Int32Array.from({ length: end - start }, (_, i) => start + i)
    const from = now()
    const totals = yield* this.#totals(judged, own)
    if (together) yield* together.sum(totals)
    return { split: judged.split, ...this.#scoresOf(totals), seconds: now() - from }
  }

  /** Loss and gradient of the batch. */
  *#differentiate(): Task<number> {
    this.#step ??= yield* this.#bind((each) => trainingGraph(each, this.#learning.loss), true)
    yield this.#step.run()
    return this.#loss[0] as number
  }

  *#bind(graphOf: (model: Model) => Graph, isTraining: boolean): Task<Bound> {
    const { batch, masks } = this.#memory
    const { features, target, weight } = batch
    const { model, batchSize, padding, isPretrained } = this.#learning
    const [input = ''] = Object.keys(model.inputs)
    const named = { [input]: features, target, weight, loss: this.#loss }
    const others = isTraining
      ? { divisor: this.#divisor, ...Object.fromEntries(masks.map(({ name, values }) => [name, values])) }
      : { tally: this.#tally }
    const driver = driverFor(model.graph, batchSize, isPretrained)
    const { device } = this.#site
    const executable = (yield compileByLength(model, graphOf, padding, { batchSize, driver, ...device?.compiling(masks) })) as Executable
    return this.network.bindCompiled(executable, { ...named, ...others, ...device?.maskArrays(batch.rows) })
  }

  /** Reorders shuffled rows so that each full batch has texts of similar length. The batches stay in random order. */
  #groupByLength(order: Int32Array, padding: number, rng: Rng): void {
    const { batchSize } = this.#learning
    const { features, width } = this.#site.data
    const batches = Int32Array.from({ length: Math.floor(order.length / batchSize) }, (_, batch) => batch)
    const sorted = Array.from(order.subarray(0, batches.length * batchSize), (row) => ({
      row,
      length: textLength(features, row, width, padding),
    }))
      .sort((a, b) => a.length - b.length)
      .map(({ row }) => row)
    rng.shuffle(batches)
    for (const [at, batch] of batches.entries()) order.set(sorted.slice(batch * batchSize, (batch + 1) * batchSize), at * batchSize)
  }

  /** Gathers a batch and pads it with rows of weight 0. @returns the number of positions that count in the loss */
  #fill(source: PlacedRows, rows: Int32Array, from: number, count: number): number {
    const { batch } = this.#memory
    for (let i = 0; i < batch.rows.length; i++) batch.rows[i] = rows[from + (i < count ? i : 0)] as number
    batch.weight.fill(0).fill(1, 0, count)
    gatherRows(this.#site.kernels, source, batch)
    return unitsOf(source, batch.rows, count)
  }
}
