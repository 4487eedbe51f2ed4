import { type SgdKernels, type SgdOutput, schedules, settingWords, sgdKernels, sgdLosses, sgdState } from '../../kernels/sgd-rows.ts'
import { classWeightsOf, outputsOf } from '../../learners/linear/design.ts'
import { copyFloats, rowsInPlace } from '../../learners/float-rows.ts'
import { Segment } from '../../memory/segment.ts'
import { drawnOrder } from '../../data/order.ts'
import {
  objectiveOf,
  orderStream,
  outputLength,
  positiveClass,
  sgdSettings,
  startOutputs,
  stateOfOutputs,
} from '../../learners/linear/sgd-models.ts'
import type { F64, I32 } from '../../memory/dtype.ts'
import { ShuffledPasses } from '../../train/rows/shuffled-passes.ts'
import { partsOf, visibleRows } from '../../train/rows/row-window.ts'
import type { Allocate } from '../../memory/allocate.ts'
import type { RoleShape, Site, State } from '../../train/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'

interface Memory {
  readonly settings: F64
  readonly targets: F64
  readonly order: I32
  /** The row weights for one output. Empty without class weights. */
  readonly weights: F64
  /** A buffer for rows that the kernel cannot read in place. */
  readonly block: { readonly values: F64; readonly targets: F64; readonly weights: F64; readonly order: I32 }
  /** For each output: its state, then its weights. */
  readonly outputs: F64
}

const blockRows = 256
/** Indexes in the state of an output, after those of the kernel: the best objective, epochs without improvement, and a finished flag. */
const [best, idle, ended] = [8, 9, 10] as const

/**
 * Use this system for linear models on very many rows, like SGDClassifier and SGDRegressor in scikit-learn.
 *
 *   for each row:   w ← w − η·loss′(w·x_i, y_i)·x_i
 *
 * Every worker has all rows, so the result does not depend on the number of workers. With `passes`, the rows stay on disk, and each epoch
 * reads short blocks in random order.
 */
export const linSgd = defineRoleSystem({
  id: 'lin-sgd',
  title: 'Linear models by SGD',
  family: 'linear',
  module: import.meta.url,
  learns: 'linear',
  summary: 'Linear models by SGD, one-vs-rest. Each worker trains some of the classes.',
  reference: {
    authors: 'Bottou',
    title: 'Large-scale machine learning with stochastic gradient descent',
    venue: 'COMPSTAT',
    year: 2010,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the mean loss of an epoch, measured before each update, plus the penalty at its end',
  bytesPerStep: '(3d + 16)·K·8·2(p−1)/p',
  faultOutcome: 2,
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: ['Regression and two classes need only one model, so one worker trains and the others wait.'],
  tuning: 'Scale the columns first. Lower `eta0` if the loss jumps. Raise `alpha` if the model overfits.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'shuffled',
  rows: 'all',
  options: {
    loss: option.choice(['auto', ...sgdLosses], { default: 'auto', doc: 'auto: hinge for classes, squaredError for values' }),
    epsilon: option.number({ default: 0.1, min: 0, doc: 'ε, for the losses that have this parameter' }),
    alpha: option.number({ default: 1e-4, min: 0, doc: 'λ, penalty relative to the mean loss' }),
    penalised: option.boolean({ default: true, doc: 'whether to apply the penalty' }),
    l1Ratio: option.number({ default: 0, min: 0, max: 1, doc: 'fraction of the penalty that is L1; the rest is L2' }),
    fitIntercept: option.boolean({ default: true, doc: 'whether to fit an intercept' }),
    shuffle: option.boolean({ default: true, doc: 'whether to shuffle the rows in every epoch' }),
    learningRate: option.choice(schedules, { default: 'invscaling', doc: 'learning rate schedule' }),
    eta0: option.number({ default: 0.01, min: 0, doc: 'initial learning rate; not used by the schedule optimal' }),
    powerT: option.number({ default: 0.5, doc: 'exponent p of invscaling: the learning rate is eta0 / tᵖ' }),
    average: option.integer({ default: 0, min: 0, doc: 'average the weights from this update on; 0: use the last weights' }),
    tol: option.number({ default: 1e-3, min: 0, doc: 'minimum decrease of the objective that counts as an improvement' }),
    patience: option.integer({ default: 5, min: 1, doc: 'stop after this number of epochs without improvement' }),
  },
  metric: { name: 'loss', better: 'lower' },
  layOut(shape: RoleShape, allocate: Allocate): Memory {
    const { width: d, options } = shape
    const rows = shape.windowRows ?? shape.rows
    return {
      settings: allocate('float64', settingWords, 'settings'),
      targets: allocate('float64', rows, 'targets'),
      order: allocate('int32', rows, 'order of rows'),
      weights: allocate('float64', classWeightsOf(options) ? rows : 0, 'weights for an output'),
      block: {
        values: allocate('float64', shape.isSparse ? 0 : blockRows * d, 'block of rows'),
        targets: allocate('float64', blockRows, 'targets of a block'),
        weights: allocate('float64', blockRows, 'weights of a block'),
        order: allocate('int32', blockRows, 'rows of a block'),
      },
      outputs: allocate('float64', outputsOf(shape).outputs * outputLength(d), 'models'),
    }
  },
  roles: {
    *site(site) {
      const { data, rows: n, width: d, classes, rank, worldSize, memory } = site
      const { loss, average, learningRate, eta0 } = site.options
      const options = { ...site.options, loss: loss === 'auto' ? (classes > 0 ? 'hinge' : 'squaredError') : loss } as const
      const kernels = sgdKernels(Segment.of(memory.outputs) as Segment)
      const { outputs } = outputsOf(site)
      const length = outputLength(d)
      const models = startOutputs(memory.outputs, d, eta0)
      for (const { state } of models) state[best] = Number.POSITIVE_INFINITY
      if (site.resumed) memory.outputs.set(site.resumed['sgd:models'].values as F64)
      memory.settings.set(sgdSettings(options))
      const classWeights = classWeightsOf(options)
      const { targets, weight } = visibleRows(data)
      const visit = visitorOf(site, kernels, classWeights ? memory.weights : weight)
      const ordersOf = ordersFor(site, options.shuffle)

      /** Trains some models for one epoch. They share each window, so that the rows are read only once. */
      function learn(own: readonly number[], epoch: number): void {
        const losses = new Float64Array(outputs)
        for (const order of ordersOf(epoch)) {
          for (let row = 0; row < memory.targets.length; row++) memory.targets[row] = targets[row]
          for (const k of own) {
            for (let row = 0; row < memory.weights.length; row++)
              memory.weights[row] = (weight?.[row] ?? 1) * (targets[row] === k ? classWeights![k] : 1)
            losses[k] += visit(order, positiveClass(classes, k), models[k])
          }
        }
        for (const k of own) judge(models[k], objectiveOf(models[k], losses[k] / n, options))
      }

      /** Stops a model, or lowers its learning rate, if its objective no longer falls. */
      function judge({ state }: SgdOutput, objective: number): void {
        state[idle] = objective > state[best] - options.tol ? state[idle] + 1 : 0
        state[best] = Math.min(state[best], objective)
        if (state[idle] < options.patience) return
        const isSmall = learningRate !== 'adaptive' || state[sgdState.rate] <= 1e-6
        if (isSmall) state[ended] = 1
        else state.set([state[sgdState.rate] / 5], sgdState.rate)
        state[idle] = isSmall ? state[idle] : 0
      }
      const state = (): State => stateOfOutputs(models, d, average)

      for (let step = site.firstStep, goesOn = step < site.maxSteps; goesOn; step++) {
        const own = [...models.keys()].filter((k) => k % worldSize === rank && models[k].state[ended] === 0)
        if (own.length > 0) learn(own, step)
        for (const k of models.keys()) if (k % worldSize !== rank) memory.outputs.fill(0, k * length, (k + 1) * length)
        // Each worker has zeros in place of the models of the others, so the sum gathers all models exactly.
        if (worldSize > 1) yield* site.sum(memory.outputs)
        const isOver = models.every(({ state }) => state[ended] === 1)
        const score = models.reduce((sum, { state }) => sum + state[best], 0) / outputs
        const saved = (): State => ({ ...state(), 'sgd:models': { shape: [outputs, length], values: memory.outputs } })
        goesOn = (yield* site.step(score, saved)) && !isOver
      }
      return { state: state() }
    },
  },
})

/** For each epoch, loads one window after the other, and yields the indexes of its rows in training order. */
function ordersFor({ data, rows, seed, memory: { order } }: Site<Memory>, shuffle: boolean): (epoch: number) => Iterable<Int32Array> {
  const all = { start: 0, end: rows }
  for (let place = 0; place < order.length; place++) order[place] = place
  if (!shuffle)
    return function* () {
      for (const { start, end } of partsOf(data, all)) yield order.subarray(start, end)
    }
  if (!data.window) return (epoch) => [drawnOrder(seed, orderStream, epoch, rows, order)]
  const passes = new ShuffledPasses(data.window, all, seed)
  const load = (epoch: number, first: number): Int32Array => {
    const some = order.subarray(0, passes.endOf(first) - first)
    for (let i = 0; i < some.length; i++) some[i] = passes.placeAt(epoch, first + i)
    return some
  }
  return function* (epoch) {
    for (let first = 0; first < rows; first = passes.endOf(first)) yield load(epoch, first)
  }
}

/** Trains on rows in place if the kernel can read them there. Otherwise it copies them to float64, block by block. */
function visitorOf(
  { data, width: d, memory }: Site<Memory>,
  kernels: SgdKernels,
  weight: F64 | undefined,
): (order: Int32Array, positive: number, of: SgdOutput) => number {
  const { features, scale, shift } = visibleRows(data)
  const { settings, targets, block } = memory
  const rows = rowsInPlace(visibleRows(data))
  if (rows) return (order, positive, of) => kernels.visit(rows, order, targets, weight, positive, settings, of)
  const { values, targets: own, weights, order: places } = block
  return (order, positive, of) => {
    let sum = 0
    for (let start = 0; start < order.length; start += blockRows) {
      const count = Math.min(blockRows, order.length - start)
      for (let i = 0; i < count; i++) {
        const row = order[start + i]
        copyFloats(features.subarray(row * d, (row + 1) * d), scale, shift, values.subarray(i * d, (i + 1) * d))
        own[i] = targets[row]
        weights[i] = weight?.[row] ?? 1
        places[i] = i
      }
      sum += kernels.visit({ values, width: d }, places.subarray(0, count), own, weights, positive, settings, of)
    }
    return sum
  }
}
