/** Activations whose gradients are computed from x: GELU, SiLU, leaky ReLU. */
import { erf } from './erf.ts'
import { activationGradient, logistic, unary } from './activations.ts'
import type { OpAttributes, OpName } from './attributes.ts'
import type { LowerContext, OpRule } from './rule.ts'

/** The activation and its gradient operator (inputs x and dL/dy) from formulas for one element. */
function pairOf<A extends object>(
  gradientOp: OpName,
  compute: (x: number, attrs: A) => number,
  derivative: (x: number, attrs: A) => number,
  lower: (x: string, context: LowerContext<A>) => string,
  lowerGradient: (x: string, dy: string, context: LowerContext<A>) => string,
): readonly [OpRule<A>, OpRule<A>] {
  return [
    unary(lower, compute, ({ add, upstream, attrs }, x) => add(gradientOp, [x, upstream], attrs as never)),
    activationGradient<A>((x, dy, attrs) => derivative(x, attrs) * dy, lowerGradient),
  ]
}

/**
 * gelu: x·Φ(x), with the exact normal distribution function Φ; geluGradient: dy·(Φ(x) + x·φ(x)).
 * @see Hendrycks, Gimpel, Gaussian error linear units (GELUs), arXiv 1606.08415, 2016
 */
export const [gelu, geluGradient] = pairOf<OpAttributes['gelu']>(
  'geluGradient',
  (x) => (x * (1 + erf(x * Math.SQRT1_2))) / 2,
  (x) => (1 + erf(x * Math.SQRT1_2)) / 2 + (x * Math.exp((-x * x) / 2)) / Math.sqrt(2 * Math.PI),
  (x, { emit, scalar, target }) => {
    if (target === 'native') return emit('Gelu', [x], {}, 'com.microsoft')
    const scaled = emit('Erf', [emit('Mul', [x, scalar(Math.SQRT1_2)])])
    const sum = emit('Add', [scaled, scalar(1)])
    return emit('Mul', [emit('Mul', [x, scalar(0.5)]), sum])
  },
  (x, dy, { emit, scalar }) => {
    // With u = x/√2, Φ = (1 + erf u)/2 and xφ = u·e^(−u²)/√π. HardSigmoid scales and shifts in one pass, and its clipping has no effect
    // here.
    const u = emit('Mul', [x, scalar(Math.SQRT1_2)])
    const bell = emit('Exp', [emit('Neg', [emit('Mul', [u, u])])])
    const slope = emit('Mul', [emit('Mul', [u, bell]), scalar(1 / Math.sqrt(Math.PI))])
    const share = emit('HardSigmoid', [emit('Erf', [u])], { alpha: { float: 0.5 }, beta: { float: 0.5 } })
    return emit('Mul', [dy, emit('Add', [share, slope])])
  },
)

/** The tanh approximation of Φ(x) is (1 + tanh(linear·x + cubic·x³))/2. */
const linear = Math.sqrt(2 / Math.PI)
const cubic = 0.044715 * linear

const approximateShare = (x: number): number => (1 + Math.tanh(x * (linear + cubic * x * x))) / 2

/** Emits a + b·x², from `square` = x². */
function emitEven(square: string, a: number, b: number, { emit, scalar }: LowerContext<object>): string {
  return emit('Add', [emit('Mul', [square, scalar(b)]), scalar(a)])
}

/** Emits the approximation of Φ(x). HardSigmoid scales and shifts in one pass, and its clipping has no effect here. */
function emitShare(x: string, square: string, context: LowerContext<object>): string {
  const bent = context.emit('Tanh', [context.emit('Mul', [x, emitEven(square, linear, cubic, context)])])
  return context.emit('HardSigmoid', [bent], { alpha: { float: 0.5 }, beta: { float: 0.5 } })
}

/** geluTanh: x·s, with the tanh approximation s of Φ(x), as in GPT-2; geluTanhGradient: dy·(s + 2x·s·(1 − s)·(linear + 3·cubic·x²)). */
export const [geluTanh, geluTanhGradient] = pairOf<OpAttributes['geluTanh']>(
  'geluTanhGradient',
  (x) => x * approximateShare(x),
  (x) => approximateShare(x) * (1 + 2 * x * (1 - approximateShare(x)) * (linear + 3 * cubic * x * x)),
  (x, context) => {
    const { emit, target } = context
    if (target === 'native') return emit('FastGelu', [x], {}, 'com.microsoft')
    return emit('Mul', [x, emitShare(x, emit('Mul', [x, x]), context)])
  },
  (x, dy, context) => {
    const { emit } = context
    const square = emit('Mul', [x, x])
    const share = emitShare(x, square, context)
    const bell = emit('Sub', [share, emit('Mul', [share, share])])
    const slope = emit('Mul', [emit('Mul', [x, bell]), emitEven(square, 2 * linear, 6 * cubic, context)])
    return emit('Mul', [dy, emit('Add', [share, slope])])
  },
)

/**
 * silu: x·σ(x), also called swish; siluGradient: dy·σ(x)·(1 + x·(1 − σ(x))).
 * @see Elfwing, Uchibe, Doya, Sigmoid-weighted linear units for neural network function approximation, Neural Networks 107, 2018
 */
export const [silu, siluGradient] = pairOf<OpAttributes['silu']>(
  'siluGradient',
  (x) => x * logistic(x),
  (x) => logistic(x) * (1 + x * (1 - logistic(x))),
  (x, { emit }) => emit('Mul', [x, emit('Sigmoid', [x])]),
  (x, dy, { emit, scalar }) => {
    const one = scalar(1)
    const s = emit('Sigmoid', [x])
    const slope = emit('Add', [emit('Mul', [x, emit('Sub', [one, s])]), one])
    return emit('Mul', [dy, emit('Mul', [s, slope])])
  },
)

/**
 * leakyRelu: x where x > 0, else slope·x; the derivative at 0 is `slope`.
 * @see Maas, Hannun, Ng, Rectifier nonlinearities improve neural network acoustic models, ICML 2013
 */
export const [leakyRelu, leakyReluGradient] = pairOf<OpAttributes['leakyRelu']>(
  'leakyReluGradient',
  (x, { slope }) => (x > 0 ? x : slope * x),
  (x, { slope }) => (x > 0 ? 1 : slope),
  (x, { emit, attrs }) => emit('LeakyRelu', [x], { alpha: { float: attrs.slope } }),
  (x, dy, { emit, scalar, attrs }) => {
    const factor = emit('Where', [emit('Greater', [x, scalar(0)]), scalar(1), scalar(attrs.slope)])
    return emit('Mul', [dy, factor])
  },
)
