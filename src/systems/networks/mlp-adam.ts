import { DataError } from '../../base/errors.ts'
import { ofAllRows, ordersOf, partOfBatch, partSizes, rowsFor } from './parts/batch-shares.ts'
import { layersOf, shapeArrays } from './parts/fitted-perceptron.ts'
import { WeightedBatches, weightOf } from './parts/weighted-batches.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { activationNames, perceptron, type PerceptronShape } from '../../nn/models/perceptron.ts'
import { optim } from '../../nn/optim.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import { learningRateAt, schedule } from '../../nn/schedule.ts'
import { viewsByName } from '../../engine/parameters/layout.ts'
import { type Learning, type LearningMemory, layOutLearning } from '../../engine/roles/local-training.ts'
import type { RoleShape, Site, State, Task } from '../../engine/roles/role.ts'
import { defineInput, defineRoleSystem, option, type OptionValues } from '../define.ts'

/** The random stream of the held-out rows. */
const stream = 1

const options = {
  units: option.integer({ default: 100, min: 1, doc: 'width of the hidden layer' }),
  activation: option.choice(activationNames, { default: 'relu', doc: 'activation of the hidden layers' }),
  dropout: option.number({ default: 0, min: 0, max: 0.99, doc: 'dropout rate after each hidden layer' }),
  alpha: option.number({ default: 1e-4, min: 0, doc: 'L2 penalty, relative to the summed loss of a batch' }),
  weightDecay: option.number({ default: 0, min: 0, doc: 'decoupled weight decay as in AdamW; if above 0, it replaces alpha' }),
  batchSize: option.integer({ default: 200, min: 1, doc: 'rows of all workers in one update' }),
  learningRate: option.choice(['constant', 'cosine'], { default: 'constant', doc: 'learning rate schedule' }),
  learningRateInit: option.number({ default: 1e-3, min: 0, doc: 'highest learning rate' }),
  beta1: option.number({ default: 0.9, min: 0, doc: 'decay rate of the mean gradient' }),
  beta2: option.number({ default: 0.999, min: 0, doc: 'decay rate of the mean squared gradient' }),
  epsilon: option.number({ default: 1e-8, min: 0, doc: 'added to the denominator of Adam' }),
  shuffle: option.boolean({ default: true, doc: 'whether to shuffle the rows in every epoch' }),
  heldOut: option.number({ default: 0, min: 0, max: 0.99, doc: 'fraction of the rows whose score selects the best epoch' }),
  tol: option.number({ default: 1e-4, min: 0, doc: 'minimum change of the loss or score that counts as an improvement' }),
  patience: option.integer({ default: 10, min: 1, doc: 'stop after more epochs than this without improvement; not used with cosine' }),
}

type Options = OptionValues<typeof options>
type Input = Partial<Pick<PerceptronShape, 'hidden' | 'bins'>>

/** Several workers add their losses and look for a stop only after this many batches, because that takes another all-reduce. */
const batchesPerAgreement = 8
/** The fraction of the updates over which the cosine schedule warms up. */
const warmupShare = 0.05

/**
 * Use this system for small networks on tables, like MLPClassifier and MLPRegressor in scikit-learn. One step is one epoch.
 *
 *   for each batch:   g ← Σ over workers of the gradient of their part of the batch;   w ← Adam(w, g)
 *   after the epoch:  score the held-out rows, keep the best weights, and stop if the score no longer improves
 *
 * If a table has more than 2²² values and `shuffle` is on, each process stores only its own rows. The batches stay the same.
 */
export const mlpAdam = defineRoleSystem({
  id: 'mlp-adam',
  title: 'Multilayer perceptron by Adam',
  family: 'data-parallel',
  module: import.meta.url,
  learns: 'perceptron',
  summary: 'Trains the networks of the MLP estimators. The workers split each batch and add their gradients.',
  reference: { authors: 'Kingma, Ba', title: 'Adam: A Method for Stochastic Optimization', venue: 'ICLR', year: 2015 },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'metric',
  maxStaleness: '0',
  evaluates: 'the mean loss of an epoch, measured before each update, plus the penalty at its end',
  bytesPerStep: '4n·2(p−1)/p for each batch; with `shuffle`, one worker also broadcasts 4 for each row',
  faultOutcome: 2,
  workloads: ['perceptron/waveform'],
  deviations: [],
  tuning: 'Scale the columns first. More workers help only with wide layers and large batches.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  rowsOf: rowsFor,
  options,
  input: defineInput<Input>(),
  metric: { name: 'loss', better: 'lower' },
  statisticLength: () => 1,
  layOut: (shape, allocate): LearningMemory => layOutLearning(learningOf(shape), allocate),
  roles: {
    *site(site) {
      const { heldOut, tol, patience, learningRate } = site.options
      const local = new WeightedBatches(site, learningOf(site), partSizes(site))
      const { network } = local
      const { layout, parameters, slots } = network.memory
      const { training, validation } = yield* heldOutRows(site, heldOut)
      const weights = site.data.weight && (yield* ofAllRows(site, site.data.weight))
      const resumed = (name: string): number[] => Array.from(site.resumed?.[name].values ?? [])
      const [losses, scores] = [resumed('lossCurve'), resumed('validationScores')]
      const best = parameters.slice(0, heldOut > 0 ? undefined : 0)
      /** The summed loss of the batches of this epoch so far. */
      const sum = new Float64Array(1)
      const arrays = { parameters, best, sum, ...Object.fromEntries(slots.map((slot, at) => [`slot ${at}`, slot])) }
      for (const [name, values] of Object.entries(arrays)) if (site.resumed) values.set(site.resumed[`mlp:${name}`].values)
      network.updates = resumed('mlp:updates')[0] ?? 0
      const curves = (): State => ({ lossCurve: listOf(losses), validationScores: listOf(scores) })
      const saved = (): State => ({
        ...Object.fromEntries(Object.entries(arrays).map(([name, values]) => [`mlp:${name}`, { shape: [values.length], values }])),
        'mlp:updates': listOf([network.updates]),
        ...curves(),
      })

      const trainEpoch = epochsOf(site, local, training, weights, sum)
      for (let epoch = site.firstStep, goesOn = epoch < site.maxSteps; goesOn; epoch++) {
        const loss = yield* trainEpoch(epoch)
        if (loss === undefined) break
        if (!Number.isFinite(loss))
          throw new DataError(
            `mlp-adam: the loss is not finite in epoch ${epoch + 1} — expected scaled columns and targets (scale them, or lower learningRateInit)`,
          )
        losses.push(loss)
        if (heldOut > 0) {
          const score = yield* local.score(validation)
          if (scores.every((earlier) => score > earlier)) best.set(parameters)
          scores.push(score)
        }
        const isOver = learningRate === 'constant' && idleEpochs(heldOut > 0 ? scores : losses.map((each) => -each), tol) > patience
        site.endIf(isOver)
        goesOn = yield* site.step(loss, saved)
      }
      const views = viewsByName(layout, scores.length > 0 ? best : parameters)
      const learned = layout.ranges.map(({ name, shape }) => [name, { shape, values: views[name] }] as const)
      return { state: { ...Object.fromEntries(learned), ...shapeArrays(shapeOf(site)), ...curves() } }
    },
  },
})

function shapeOf({ width, classes, options, input }: RoleShape<Options, Input>): PerceptronShape {
  const { units, activation, dropout } = options
  const { hidden = [units], bins = [] } = input
  return { features: width, hidden, outputs: classes > 2 ? classes : 1, activation, dropout, bins }
}

function learningOf(shape: RoleShape<Options>): Learning {
  const { classes } = shape
  return {
    model: perceptron(shapeOf(shape)),
    loss: classes > 2 ? 'cross-entropy' : classes > 0 ? 'binary-cross-entropy' : 'mean-squared-error',
    metric: 'loss',
    optimizer: optimizerOf(shape.options, 0),
    batchSize: Math.max(...partSizes(shape)),
  }
}

/** @param l2 - The penalty relative to the mean loss */
function optimizerOf({ weightDecay, beta1, beta2, epsilon }: Options, l2: number): OptimizerSpec {
  return weightDecay > 0 ? optim.adamW({ beta1, beta2, epsilon, weightDecay }) : optim.adam({ beta1, beta2, epsilon, weightDecay: l2 })
}

/**
 * Returns a function that trains the rest of an epoch. It returns the loss, or undefined if the user asks for a stop.
 * @param sum - The summed loss of the epoch so far
 */
function epochsOf(
  site: Site<LearningMemory, Options>,
  local: WeightedBatches,
  rows: Int32Array,
  weights: ArrayLike<number> | undefined,
  sum: Float64Array,
): (epoch: number) => Task<number | undefined> {
  const { worldSize, statistic, options } = site
  const { network } = local
  const size = Math.min(options.batchSize, rows.length)
  const batches = Math.ceil(rows.length / size)
  const updates = batches * site.maxSteps
  const rates =
    options.learningRate === 'cosine' ? schedule.warmup(Math.ceil(warmupShare * updates), schedule.cosine()) : schedule.constant()
  // The loss of regression is half the squared error, as in scikit-learn.
  const halved = site.classes > 0 ? 1 : 2
  const total = weightOf(weights, rows) || 1
  const l2 = options.weightDecay > 0 ? 0 : (options.alpha * rows.length) / (size * total)
  const optimizer = optimizerOf(options, l2)
  const partOf = partOfBatch(site, size)
  const orderOf = ordersOf(site, rows)
  return function* (epoch) {
    const order = yield* orderOf(epoch)
    statistic[0] = 0
    for (let at = network.updates - epoch * batches; at < batches; at++) {
      const batch = order.subarray(at * size, (at + 1) * size)
      const weight = weightOf(weights, batch)
      statistic[0] += weight * (yield* local.gradient(partOf(batch), halved * weight || 1))
      if (worldSize > 1) yield* site.sum(network.memory.gradients)
      network.update(optimizer, learningRateAt(rates, options.learningRateInit, network.updates, updates))
      if (worldSize > 1 && at + 1 < batches && (at + 1) % batchesPerAgreement > 0) continue
      const goesOn = worldSize > 1 ? yield* site.sumStatistic('tree') : !site.stopRequested()
      sum[0] += statistic[0]
      statistic[0] = 0
      if (!goesOn) return undefined
    }
    const loss = sum[0] / total + (l2 / 2) * squaredWeights(network.state)
    sum[0] = 0
    return loss
  }
}

function squaredWeights(state: State): number {
  let sum = 0
  for (const { weight } of layersOf(state)) for (let i = 0; i < weight.values.length; i++) sum += (weight.values as F32)[i] ** 2
  return sum
}

/** The number of epochs since the score last exceeded all earlier ones by `tol`. */
function idleEpochs(scores: readonly number[], tol: number): number {
  let [idle, best] = [0, Number.NEGATIVE_INFINITY]
  for (const score of scores) {
    idle = score < best + tol ? idle + 1 : 0
    best = Math.max(best, score)
  }
  return idle
}

const listOf = (values: readonly number[]) => ({ shape: [values.length], values: Float64Array.from(values) })

/**
 * Splits the rows at random. Each class keeps its share, and at least one training row.
 * @returns the training rows of all workers, and the validation rows of this one
 */
function* heldOutRows(site: Site<unknown, Options>, fraction: number): Task<Record<'training' | 'validation', Int32Array>> {
  const { rows, classes, data } = site
  const order = Int32Array.from({ length: rows }, (_, row) => row)
  if (fraction === 0) return { training: order, validation: new Int32Array(0) }
  site.sharedRng(stream).shuffle(order)
  const targets = classes > 0 ? yield* ofAllRows(site, data.targets) : undefined
  const seen = new Int32Array(Math.max(1, classes))
  const isHeld = new Uint8Array(rows)
  for (const row of order) {
    const before = seen[targets?.[row] ?? 0]++
    isHeld[row] = Math.floor((before + 1) * fraction) - Math.floor(before * fraction)
  }
  const validation = order.filter((row) => isHeld[row] === 1)
  if (validation.length < 2)
    throw new DataError(
      `earlyStopping: too few validation rows — expected at least 2, got ${validation.length} of ${rows} (raise validationFraction, or turn earlyStopping off)`,
    )
  const { start, end } = site.blocks[site.rank]
  return { training: order.filter((row) => isHeld[row] === 0), validation: validation.filter((row) => row >= start && row < end) }
}
