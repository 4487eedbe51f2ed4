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
import type { Allocate } from '../../train/buffers/buffers.ts'
import type { RoleShape, Site, State } from '../../train/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'

interface Memory {
  readonly settings: F64
  readonly targets: F64
  readonly order: I32
  /** Weights of all rows for one output; empty where they are the same for all. */
  readonly weights: F64
  /** Rows that the kernel cannot read where they lie, some at a time. */
  readonly block: { readonly values: F64; readonly targets: F64; readonly weights: F64; readonly order: I32 }
  /** Of every output: its state, then its weights. */
  readonly outputs: F64
}

const blockRows = 256
/** Words of an output after those of the kernel: the best objective, epochs without a better one, and whether it has ended. */
const [best, idle, ended] = [8, 9, 10] as const

/**
 * Linear models by stochastic gradient descent: w ← w − η·loss′(w·x_i, y_i)·x_i, row by row. Each class against all others is a model of its own, and ranks
 * share these out; all rows are on all ranks, so that the order of the rows, and with it every bit, does not depend on their number.
 * In passes, the rows stay on the disk, and each epoch reads short blocks of them in random order.
 */
export const linSgd = defineRoleSystem({
  id: 'lin-sgd',
  title: 'Linear models row by row, classes shared out over ranks',
  family: 'linear',
  module: import.meta.url,
  learns: 'linear',
  summary: 'Each class against all others is learned row by row on one rank; after every epoch all ranks have all models.',
  reference: {
    authors: 'Bottou',
    title: 'Large-scale machine learning with stochastic gradient descent',
    venue: 'COMPSTAT',
    year: 2010,
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the mean loss of an epoch, each row before its step, with the penalty at its end',
  bytesPerStep: '(3d + 16)·K·8·2(p−1)/p',
  faultOutcome: 2,
  workloads: ['linear/waveform', 'linear/a9a'],
  deviations: ['Values and two classes are one model, which one rank learns; the others wait.'],
  tuning:
    'Scale the columns first. Lower eta0 when the loss jumps; raise alpha when rows that were held out are answered worse than the others.',
  replicated: true,
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'shuffled',
  rows: 'all',
  options: {
    loss: option.choice(['auto', ...sgdLosses], { default: 'auto', doc: 'auto: hinge for classes, squaredError for values' }),
    epsilon: option.number({ default: 0.1, min: 0, doc: 'ε of the losses that have one' }),
    alpha: option.number({ default: 1e-4, min: 0, doc: 'λ beside the mean loss' }),
    penalised: option.boolean({ default: true, doc: 'whether there is a penalty at all' }),
    l1Ratio: option.number({ default: 0, min: 0, max: 1, doc: 'share of the penalty on sizes; the rest is on half the squares' }),
    fitIntercept: option.boolean({ default: true, doc: 'whether to fit an intercept' }),
    shuffle: option.boolean({ default: true, doc: 'whether every epoch visits the rows in an order of its own' }),
    learningRate: option.choice(schedules, { default: 'invscaling', doc: 'how steps grow smaller' }),
    eta0: option.number({ default: 0.01, min: 0, doc: 'first step, but of optimal' }),
    powerT: option.number({ default: 0.5, doc: 'p of invscaling: steps are eta0 / tᵖ' }),
    average: option.integer({ default: 0, min: 0, doc: 'the answer is the average of all weights from this step on (0: the last)' }),
    tol: option.number({ default: 1e-3, min: 0, doc: 'least fall of the objective that counts' }),
    patience: option.integer({ default: 5, min: 1, doc: 'epochs without one that end the learning' }),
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

      /** One epoch of some models. They share each window, so that the rows are read once. */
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

      /** Ends a model, or lowers its rate, if its objective no longer falls. */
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
        // Others have zeros where a rank has its models: their sum is all models, to the last bit.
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

/** For each epoch: loads one window after the other, and gives the places of its rows in the order of their visits. */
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

/** Visits rows where they lie, or, where the kernel cannot read them there, copied as numbers, some at a time. */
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
