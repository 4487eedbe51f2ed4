import { drawnOrder } from '../../../data/rows/order.ts'
import { type SgdOutput, settingWords, sgdKernels, sgdState } from '../../../base/kernels/sgd-rows.ts'
import { conversionWords, convertedRows } from '../../../base/kernels/stored-rows.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { partsOf, visibleRows } from '../../../engine/rows/row-window.ts'
import { ShuffledPasses } from '../../../engine/rows/shuffled-passes.ts'
import { rowsInPlace } from '../../shared/float-rows.ts'
import { type LinearInput, outputsOf } from './design.ts'
import {
  objectiveOf,
  orderStream,
  outputLength,
  packOutput,
  positiveClass,
  sgdSettings,
  startOutputs,
  stateOfOutputs,
  unpackOutput,
} from './sgd-models.ts'
import type { OptionValues } from '../../define.ts'
import type { sgdOptions } from './sgd-options.ts'

export type SgdMemory = ReturnType<typeof layOutSgd>

/** Indexes in the state of an output, after those of the kernel: the best objective, epochs without improvement, and a finished flag. */
const [best, idle, ended] = [8, 9, 10] as const

/** @param rows - The number of rows that a worker visits at a time */
export function layOutSgd(shape: RoleShape<RoleShape['options'], LinearInput>, allocate: Allocate, rows: number) {
  const { width: d, input } = shape
  return {
    settings: allocate('float64', settingWords, 'settings'),
    targets: allocate('float64', rows, 'targets'),
    order: allocate('int32', rows, 'order of rows'),
    /** The row weights for one output. Empty without class weights. */
    weights: allocate('float64', input.classWeights ? rows : 0, 'weights for an output'),
    conversion: allocate('float64', shape.isSparse ? 0 : conversionWords(d), 'converted row'),
    /** For each output: its state, then its weights. */
    outputs: allocate('float64', outputsOf(shape).outputs * outputLength(d), 'models'),
  }
}

/** SGD visits the `range` of `data`, which has `rows` rows. */
type SgdSite = Site<SgdMemory, OptionValues<typeof sgdOptions>, LinearInput>

/** The one-vs-rest models of a worker, which SGD trains epoch by epoch. They are stored in `memory.outputs`. */
export function openSgd(site: SgdSite) {
  const { data, rows: n, width: d, classes, memory } = site
  const { loss, average, learningRate, eta0 } = site.options
  const options = { ...site.options, loss: loss === 'auto' ? (classes > 0 ? 'hinge' : 'squaredError') : loss } as const
  const kernels = sgdKernels(Segment.of(memory.outputs) as Segment)
  const { outputs } = outputsOf(site)
  const models = startOutputs(memory.outputs, d, eta0)
  for (const { state } of models) state[best] = Number.POSITIVE_INFINITY
  if (site.resumed) memory.outputs.set(site.resumed['sgd:models'].values as F64)
  memory.settings.set(sgdSettings(options))
  const { classWeights } = site.input
  const { targets, weight } = visibleRows(data)
  const rows = rowsInPlace(visibleRows(data)) ?? convertedRows(visibleRows(data), memory.conversion)
  const weights = classWeights ? memory.weights : weight
  const ordersOf = ordersFor(site, options.shuffle)
  const places = Math.min(memory.targets.length, targets.length)

  /** Visits all rows with some models. @returns their objectives */
  function epochOf(own: readonly number[], epoch: number): number[] {
    const losses = new Float64Array(outputs)
    for (const order of ordersOf(epoch)) {
      for (let row = 0; row < places; row++) memory.targets[row] = targets[row]
      for (const k of own) {
        if (classWeights)
          for (let row = 0; row < places; row++) memory.weights[row] = (weight?.[row] ?? 1) * (targets[row] === k ? classWeights[k] : 1)
        losses[k] += kernels.visit(rows, order, memory.targets, weights, positiveClass(classes, k), memory.settings, models[k])
      }
    }
    return own.map((k) => objectiveOf(models[k], losses[k] / Math.max(1, n), options))
  }

  /** Stops a model, or lowers its learning rate, if its objective no longer falls. */
  function judge({ state }: SgdOutput, objective: number): void {
    state[idle] = objective > state[best] - options.tol ? state[idle] + 1 : 0
    state[best] = Math.min(state[best], objective)
    if (state[idle] < options.patience) return
    if (learningRate === 'adaptive' && state[sgdState.rate] > 1e-6) {
      state[sgdState.rate] /= 5
      state[idle] = 0
    } else state[ended] = 1
  }

  /** For each output: its objective, and the numbers of `packOutput`. */
  const mixedLength = (average > 0 ? 2 : 1) * (d + 1) + 2
  let mixed: F64 | undefined

  const state = (): State => stateOfOutputs(models, d, average)
  return {
    /** The indexes of the models that have not stopped. */
    left: () => [...models.keys()].filter((k) => models[k].state[ended] === 0),
    /** Trains some models for one epoch. They share each window, so that the rows are read only once. */
    learn(own: readonly number[], epoch: number): void {
      if (own.length > 0) for (const [at, objective] of epochOf(own, epoch).entries()) judge(models[own[at]], objective)
    },
    /**
     * Like `learn`, but then replaces the models by their mean over all workers. As in `partialFit`, the sums of the L1 penalty restart.
     * @param share - This worker's weight in the mean
     */
    *learnTogether(left: readonly number[], epoch: number, share: number): Task {
      mixed ??= new Float64Array(outputs * mixedLength)
      const sums = mixed.subarray(0, left.length * mixedLength)
      const partOf = (at: number): F64 => sums.subarray(at * mixedLength, (at + 1) * mixedLength)
      for (const [at, objective] of epochOf(left, epoch).entries()) {
        packOutput(models[left[at]], average, partOf(at).subarray(1))
        partOf(at)[0] = objective
      }
      for (let at = 0; at < sums.length; at++) sums[at] *= share
      yield* site.sum(sums)
      for (const [at, k] of left.entries()) {
        unpackOutput(models[k], average, partOf(at).subarray(1))
        judge(models[k], partOf(at)[0])
      }
    },
    /** The lowest objective of an epoch, averaged over the models. */
    score: () => models.reduce((sum, model) => sum + model.state[best], 0) / outputs,
    /** The objective of other weights on the same rows, averaged over the models. */
    scoreOf({ coef, intercept, nextStep }: State): number {
      const before = memory.outputs.slice()
      // An epoch with a learning rate of 0 only adds up the losses.
      startOutputs(memory.outputs, d, 0, { coef, intercept, nextStep })
      memory.settings.set(sgdSettings({ ...options, learningRate: 'constant', penalised: false, average: 0 }))
      const objectives = epochOf([...models.keys()], 0)
      memory.outputs.set(before)
      memory.settings.set(sgdSettings(options))
      return objectives.reduce((a, b) => a + b) / outputs
    },
    /** The learned arrays. */
    state,
    /** The learned arrays, and what a resumed run needs. */
    saved: (): State => ({ ...state(), 'sgd:models': { shape: [outputs, outputLength(d)], values: memory.outputs } }),
  }
}

/** For each epoch, loads one window after the other, and yields the indexes of its rows in training order. */
function ordersFor({ data, rows, range: all, seed, memory }: SgdSite, shuffle: boolean): (epoch: number) => Iterable<Int32Array> {
  const order = memory.order.subarray(0, rows)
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
