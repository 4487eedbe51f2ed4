import type { AdagradOptions, AdamOptions, LambOptions, LarsOptions, LbfgsOptions, RmspropOptions, SgdOptions } from './optim.ts'

/** Stochastic gradient descent: v ← momentum·v + g, w ← w − rate·v (Nesterov: w ← w − rate·(g + momentum·v)). */
export interface SgdSpec extends Required<SgdOptions> {
  readonly kind: 'sgd'
}

/** Adam. With `decoupled` (AdamW), weight decay shrinks the parameter directly instead of being added to the gradient. */
export interface AdamSpec extends Required<AdamOptions> {
  readonly kind: 'adam'
  readonly decoupled: boolean
}

/** Adagrad: a ← a + g², w ← w − rate·g / (√a + epsilon). */
export interface AdagradSpec extends Required<AdagradOptions> {
  readonly kind: 'adagrad'
}

/**
 * RMSProp: s ← decay·s + (1 − decay)·g², w ← w − rate·g / √s. The published variants differ in where they add ε and in whether they
 * subtract the squared mean. They are not interchangeable.
 */
export interface RmspropSpec extends Required<RmspropOptions> {
  readonly kind: 'rmsprop'
}

/** Layer-wise learning rates from a trust ratio. `lars` applies them to SGD with momentum, and `lamb` to Adam. */
export interface LarsSpec extends Required<LarsOptions> {
  readonly kind: 'lars'
}

/** See {@link LarsSpec}. */
export interface LambSpec extends Required<LambOptions> {
  readonly kind: 'lamb'
}

/** Full-batch L-BFGS with a weak Wolfe line search. */
export interface LbfgsSpec extends Required<LbfgsOptions> {
  readonly kind: 'lbfgs'
  /** Initial step size of each line search; normally 1. */
  readonly learningRate: number
}

/** An optimiser as plain data. The worker that stores the parameters applies the update rule. */
export type OptimizerSpec = SgdSpec | AdamSpec | AdagradSpec | RmspropSpec | LarsSpec | LambSpec | LbfgsSpec

/** A state array of an optimiser, with one element per parameter value. */
export interface Slot {
  readonly name: string
  /** Initial value of its elements. */
  readonly initial: number
}

/** The state arrays of an optimiser, in the order in which its update rule takes them. */
export function slotsOf(spec: OptimizerSpec): readonly Slot[] {
  const zero = (name: string): Slot => ({ name, initial: 0 })
  switch (spec.kind) {
    case 'adam':
    case 'lamb':
      return [zero('first-moment'), zero('second-moment')]
    case 'adagrad':
      return [{ name: 'squared-sum', initial: spec.initialAccumulator }]
    case 'rmsprop':
      return [zero('mean-square'), ...(spec.centered ? [zero('mean')] : []), ...(spec.momentum > 0 ? [zero('momentum')] : [])]
    case 'lbfgs': {
      const pairs = (name: string): Slot[] => Array.from({ length: spec.history }, (_, k) => zero(`${name}-${k}`))
      return [
        zero('search'),
        zero('origin'),
        zero('origin-gradient'),
        zero('direction'),
        ...pairs('point-difference'),
        ...pairs('gradient-difference'),
      ]
    }
    case 'lars':
      return [zero('momentum')]
    case 'sgd':
      return spec.momentum === 0 ? [] : [zero('momentum')]
  }
}

/** The names of an optimiser's state arrays. */
export function slotNames(spec: OptimizerSpec): readonly string[] {
  return slotsOf(spec).map(({ name }) => name)
}

/** Whether the optimiser needs norms of complete parameters, so that a parameter cannot be split across shards. */
export function needsWholeParameters(spec: OptimizerSpec): boolean {
  return spec.kind === 'lars' || spec.kind === 'lamb' || spec.kind === 'lbfgs'
}
