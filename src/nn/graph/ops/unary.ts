/** Element-wise functions of one value. */
import { ConfigError } from '../../../base/errors.ts'
import { activationGradient, inferLike, unary } from './activations.ts'
import type { OpAttributes } from './attributes.ts'
import { erf as errorFunction } from './erf.ts'
import type { OpRule } from './rule.ts'

/** e^x */
export const exp = unary('Exp', Math.exp, ({ add, output, upstream }) => add('mul', [upstream, output], {}))

/** Natural logarithm; −∞ at 0. */
export const log = unary('Log', Math.log, ({ add, upstream }, x) => add('div', [upstream, x], {}))

/** √x. Its derivative at 0 is very large instead of infinite, so that norms and powers, which multiply it by 0, get 0 instead of NaN. */
export const sqrt = unary('Sqrt', Math.sqrt, ({ add, output, upstream }) =>
  add('scale', [add('div', [upstream, add('clip', [output], { min: 1e-20, max: Number.MAX_VALUE })], {})], { factor: 0.5 }),
)

/** 1/x */
export const reciprocal = unary(
  'Reciprocal',
  (x) => 1 / x,
  ({ add, output, upstream }) => add('scale', [add('mul', [upstream, add('mul', [output, output], {})], {})], { factor: -1 }),
)

/** 2/√π · ∫ e^(−t²) dt from 0 to x. */
export const erf = unary('Erf', errorFunction, ({ add, upstream }, x) => {
  const bell = add('exp', [add('scale', [add('square', [x], {})], { factor: -1 })], {})
  return add('scale', [add('mul', [upstream, bell], {})], { factor: 2 / Math.sqrt(Math.PI) })
})

/** sin x */
export const sin = unary('Sin', Math.sin, ({ add, upstream }, x) => add('mul', [upstream, add('cos', [x], {})], {}))

/** cos x */
export const cos = unary('Cos', Math.cos, ({ add, upstream }, x) =>
  add('scale', [add('mul', [upstream, add('sin', [x], {})], {})], { factor: -1 }),
)

const noGradient = (): undefined => undefined

/** Rounds down. */
export const floor = unary('Floor', Math.floor, noGradient)

/** The nearest integer; a tie goes to the even one. */
export const round = unary('Round', (x) => (Math.abs(x % 1) === 0.5 ? 2 * Math.round(x / 2) : Math.round(x)), noGradient)

/** x, which the backward pass treats as a constant. */
export const stopGradient = unary('Identity', (x) => x, noGradient)

/** |x|; the derivative at 0 is 0. */
export const abs = unary('Abs', Math.abs, ({ add, upstream }, x) => add('absGradient', [x, upstream], {}))

/** Inputs: x and dL/dy of {@link abs}; value: dy·sign x. */
export const absGradient = activationGradient(
  (x, dy) => Math.sign(x) * dy,
  (x, dy, { emit }) => emit('Mul', [dy, emit('Sign', [x])]),
)

/** x² */
export const square = unary(
  (x, { emit }) => emit('Mul', [x, x]),
  (x) => x * x,
  ({ add, upstream }, x) => add('scale', [add('mul', [upstream, x], {})], { factor: 2 }),
)

/** Clips x to `min` and `max`. The derivative is 1 strictly between them, otherwise 0. */
export const clip: OpRule<OpAttributes['clip']> = {
  ...unary<OpAttributes['clip']>(
    (x, { emit, scalar, attrs }) => emit('Clip', [x, scalar(attrs.min), scalar(attrs.max)]),
    (x, { min, max }) => Math.min(Math.max(x, min), max),
    ({ add, output, upstream, attrs }) => add('clipGradient', [output, upstream], attrs),
  ),
  infer(inputs, { min, max }, context) {
    if (!(min < max)) throw new ConfigError(`${context.layer}: the bounds cannot be used — expected min < max, got ${min} and ${max}`)
    return inferLike(inputs, {}, context)
  },
}

/** Inputs: the value y of {@link clip} and dL/dy; value: dy where min < y < max, else 0. */
export const clipGradient = activationGradient<OpAttributes['clipGradient']>(
  (y, dy, { min, max }) => (y > min && y < max ? dy : 0),
  (y, dy, { emit, scalar, attrs }) => {
    const isInside = emit('And', [emit('Greater', [y, scalar(attrs.min)]), emit('Less', [y, scalar(attrs.max)])])
    return emit('Mul', [dy, emit('Cast', [isInside], { to: 1 })])
  },
)
