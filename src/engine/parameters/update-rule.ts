import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { type OptimizerSpec, slotsOf } from '../../nn/optimizer-spec.ts'
import { type ParameterLayout, type ParameterRange, wholeLines } from './layout.ts'
import { lbfgsUpdate, norm } from './lbfgs.ts'

/** A table whose gradient is zero except in known rows. */
export interface TouchedRows {
  readonly range: ParameterRange
  /** The row numbers, which may repeat. There is one array for each use of the table. */
  readonly numbers: readonly Int32Array[]
}

/** Creates and initialises the optimiser's state arrays (slots), in the order in which its rule expects them. */
export function makeSlots(optimizer: OptimizerSpec, make: (name: string) => F32): F32[] {
  return slotsOf(optimizer).map(({ name, initial }) => {
    const slot = make(name)
    return initial === 0 ? slot : slot.fill(initial)
  })
}

/**
 * Applies an optimiser to the elements `[start, end)` of the flat parameters, on a worker or a parameter server. `update` counts from 1.
 * The layout determines which parts decay, and which are running statistics (w ← w − g with every optimiser). The gradient may be
 * overwritten.
 * @param loss - The loss at the current parameters, for line searches
 * @param touched - Tables in which only these rows are updated; `[start, end)` must then cover everything. Their gradient is zero
 * afterwards.
 */
export function applyRule(
  kernels: Kernels,
  optimizer: OptimizerSpec,
  layout: ParameterLayout,
  parameters: F32,
  gradient: F32,
  slots: readonly F32[],
  learningRate: number,
  update: number,
  start: number,
  end: number,
  loss = Number.NaN,
  touched?: readonly TouchedRows[],
): void {
  if (optimizer.kind === 'lbfgs') {
    const whole = (flat: F32): F32 => flat.subarray(start, end)
    lbfgsUpdate(kernels, optimizer, whole(parameters), whole(gradient), slots.map(whole), loss)
    return
  }
  const layerwise = optimizer.kind === 'lars' || optimizer.kind === 'lamb'
  for (const part of partsOf(layout, start, end, optimizer.weightDecay === 0, layerwise, touched)) {
    const w = parameters.subarray(part.start, part.end)
    const g = gradient.subarray(part.start, part.end)
    const ofPart = slots.map((slot) => slot.subarray(part.start, part.end))
    if (part.update === 'statistic') kernels.sgd(w, g, 1, 0)
    else if (part.touched !== undefined) applyToRows(kernels, optimizer, w, g, ofPart, learningRate, part.touched)
    else applyToPart(kernels, optimizer, w, g, ofPart, learningRate, update, part.decay)
  }
}

/** Whether a zero gradient leaves a parameter and its slots unchanged, so that unused rows can be skipped. */
export function passesOverZeros(optimizer: OptimizerSpec, { update, decay }: Pick<ParameterRange, 'update' | 'decay'>): boolean {
  if (update !== 'optimizer' || (decay && optimizer.weightDecay !== 0)) return false
  return optimizer.kind === 'adagrad' || (optimizer.kind === 'sgd' && optimizer.momentum === 0)
}

interface Part {
  readonly start: number
  end: number
  readonly update: ParameterRange['update']
  readonly decay: boolean
  /** Set for a table in which only some rows are updated. */
  readonly touched?: TouchedRows
}

/** A cached result of {@link partsOf}, with its arguments. */
interface KnownParts {
  readonly start: number
  readonly end: number
  readonly decaysNothing: boolean
  readonly layerwise: boolean
  readonly parts: readonly Part[]
}

/** The cache of {@link partsOf}, by touched tables or layout, so that a step allocates nothing. */
const known = new WeakMap<object, KnownParts[]>()

/** Splits `[start, end)` into as few parts as possible. Neighbouring parameters with the same treatment form one part. */
function partsOf(
  layout: ParameterLayout,
  start: number,
  end: number,
  decaysNothing: boolean,
  layerwise: boolean,
  touched?: readonly TouchedRows[],
): readonly Part[] {
  const owner = touched ?? layout
  const ofOwner = known.get(owner) ?? []
  for (const each of ofOwner)
    if (each.start === start && each.end === end && each.decaysNothing === decaysNothing && each.layerwise === layerwise) return each.parts
  const parts: Part[] = []
  known.set(owner, [...ofOwner, { start, end, decaysNothing, layerwise, parts }])
  for (const range of layout.ranges) {
    const from = Math.max(start, range.offset)
    const to = Math.min(end, range.offset + range.length)
    if (from >= to) continue
    const table = touched?.find((each) => each.range.name === range.name)
    if (table !== undefined) {
      parts.push({ start: from, end: to, update: range.update, decay: range.decay, touched: table })
      continue
    }
    const last = parts.at(-1)
    const alike = last !== undefined && last.update === range.update && (decaysNothing || last.decay === range.decay)
    if (alike && !layerwise && last.touched === undefined && from === wholeLines(last.end)) last.end = to
    else parts.push({ start: from, end: to, update: range.update, decay: range.decay })
  }
  return parts
}

function applyToRows(
  kernels: Kernels,
  optimizer: OptimizerSpec,
  w: F32,
  g: F32,
  slots: readonly F32[],
  learningRate: number,
  { range, numbers }: TouchedRows,
): void {
  const width = range.shape[1]
  for (const rows of numbers) {
    if (optimizer.kind === 'adagrad') kernels.adagradRows(w, g, slots[0], rows, width, learningRate, optimizer.epsilon)
    else kernels.sgdRows(w, g, rows, width, learningRate)
  }
}

function applyToPart(
  kernels: Kernels,
  optimizer: Exclude<OptimizerSpec, { kind: 'lbfgs' }>,
  w: F32,
  g: F32,
  slots: readonly F32[],
  learningRate: number,
  update: number,
  decays: boolean,
): void {
  const decay = decays ? optimizer.weightDecay : 0
  const [first, second, third] = slots
  switch (optimizer.kind) {
    case 'sgd':
      if (first === undefined) kernels.sgd(w, g, learningRate, decay)
      else kernels.momentum(w, g, first, learningRate, optimizer.momentum, decay, optimizer.nesterov)
      return
    case 'adam': {
      const { beta1, beta2, epsilon, decoupled } = optimizer
      kernels.adam(w, g, first, second, learningRate, beta1, beta2, epsilon, update, decay, decoupled)
      return
    }
    case 'adagrad':
      kernels.adagrad(w, g, first, learningRate, optimizer.epsilon, decay)
      return
    case 'rmsprop': {
      const { decay: rho, epsilon, epsilonPlacement, centered, momentum } = optimizer
      const [epsilonInside, epsilonOutside] = epsilonPlacement === 'inside' ? [epsilon, 0] : [0, epsilon]
      const velocity = momentum > 0 ? (centered ? third : second) : undefined
      const constants = { learningRate, rho, epsilonInside, epsilonOutside, momentum, decay }
      kernels.rmsprop(w, g, first, centered ? second : undefined, velocity, constants)
      return
    }
    case 'lars': {
      // v ← momentum·v + rate·λ·(g + decay·w), w ← w − v, with λ = η·|w| / (|g| + decay·|w|).
      const [ofWeight, ofGradient] = [norm(kernels, w), norm(kernels, g)]
      const lambda = decays && ofWeight > 0 && ofGradient > 0 ? (optimizer.trust * ofWeight) / (ofGradient + decay * ofWeight) : 1
      if (decay > 0) kernels.axpy(decay, w, g)
      kernels.scale(learningRate * lambda, g)
      kernels.momentum(w, g, first, 1, optimizer.momentum, 0, false)
      return
    }
    case 'lamb': {
      const { beta1, beta2, epsilon } = optimizer
      kernels.adamDirection(w, g, first, second, beta1, beta2, epsilon, update, decay)
      const [ofWeight, ofDirection] = [norm(kernels, w), norm(kernels, g)]
      kernels.sgd(w, g, decays && ofWeight > 0 && ofDirection > 0 ? (learningRate * ofWeight) / ofDirection : learningRate, 0)
    }
  }
}
