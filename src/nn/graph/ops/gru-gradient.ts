/**
 * Backpropagation through time for a GRU layer. Let dh be the gradient of a step's output. Every other gradient is dh times a factor, and
 * these factors are computed for all steps before the loop:
 *
 *   dn = dh·(1−z)(1−n²),  dz = dh·(h_{t−1}−n)·z(1−z),  dr = dn·q·r(1−r),  dq = dn·r,  dh_{t−1} = dh·z + [dr dz dq]·R
 */
import { concatenate } from '../../../base/memory/concatenate.ts'
import type { NoAttributes } from './attributes.ts'
import { gruReference, type GruStep, gruStepsKey } from './gru.ts'
import { addProductBack, requireGates, requireRecurrent, Rows } from './recurrent.ts'
import { float32, type LowerContext, type OpRule, type ReferenceTensor } from './rule.ts'

/**
 * Inputs: projected, recurrent, bias, the value of `gru`, state (optional). Value `[4, steps, batch, hidden]`: r, z and n after their
 * activations, and q, for all steps. If the `gru` is in the same graph, this costs only one copy.
 */
export const gruGates: OpRule<NoAttributes> = {
  arity: [4, 5],
  infer(inputs, _, { layer }) {
    const { steps, batch, hidden } = requireRecurrent(inputs, 3, layer)
    return float32([4, steps, batch, hidden])
  },
  lower(context) {
    const { inputs, type, shared, emit, constant, reshape } = context
    const [, steps, batch, hidden] = type.shape.map(Number)
    const rows = new Rows(context)
    const [projected, recurrent, bias, value, state] = inputs as [string, string, string, string, string?]
    const joined = (gates: readonly string[]): string => reshape(rows.join(gates, 0), [4, steps, -1, hidden])
    const known = shared<readonly GruStep[] | undefined>(gruStepsKey(projected, recurrent, bias, state), () => undefined)
    if (known !== undefined) {
      // Without an initial state, the first product is just the bias, which is a single row.
      const whole = (name: string): string => (name === bias ? rows.add(rows.zeros(batch, hidden), bias) : name)
      return joined([0, 1, 2, 3].flatMap((gate) => known.map(({ gates }) => whole(gates[gate]))))
    }
    const before = [state ?? rows.zeros(batch, hidden), ...rows.blocks(rows.flat(value, hidden), steps).slice(0, -1)]
    const [opening, own] = rows.columns(rows.flat(projected, 3 * hidden), [2 * hidden, hidden])
    const padded = rows.join([constant(new Array<number>(2 * hidden).fill(0), [2 * hidden], 'float32'), bias], 0)
    const products = rows.productOfSteps(before, recurrent, padded, batch, true)
    const [sums, product] = rows.columns(products, [2 * hidden, hidden])
    const [reset, update] = rows.columns(emit('Sigmoid', [rows.add(sums, opening)]), [hidden, hidden])
    return joined([reset, update, emit('Tanh', [rows.add(rows.mul(reset, product), own)]), product])
  },
  evaluate({ inputs: [projected, recurrent, bias, value, state], shape }) {
    return concatenate(Float64Array, gruReference([projected, recurrent, bias, state], shape.slice(1), value.data).gates)
  },
}

/** The results of the backward loop: [dr dz dq] and dn for all steps, and the gradient of the initial state. */
interface Walk {
  readonly sums: string
  readonly candidates: string
  readonly state: string
}

function rule(
  lower: (rows: Rows, walk: Walk, context: LowerContext<NoAttributes>) => string,
  part: 'projected' | 'products' | 'state',
): OpRule<NoAttributes> {
  return {
    arity: part === 'state' ? [5, 5] : [4, 5],
    infer(inputs, _, { layer }) {
      const { steps, batch, hidden } = requireGates(inputs, 3, layer)
      return float32(part === 'state' ? inputs[4].shape : [steps, batch, 3 * hidden])
    },
    lower: (context) => lower(new Rows(context), walkOf(context), context),
    evaluate: ({ inputs }) => walkReference(inputs)[part],
  }
}

/** Inputs: the gates, recurrent, the value of `gru`, dL/dvalue, state (optional); value: dL/dprojected, of r, z, n, `[steps, batch, 3·hidden]`. */
export const gruGradient = rule((rows, { sums, candidates }, { type, reshape }) => {
  const [steps, , width] = type.shape.map(Number)
  const [gates] = rows.columns(sums, [(2 * width) / 3, width / 3])
  return reshape(rows.join([gates, candidates], 1), [steps, -1, width])
}, 'projected')

/** Inputs as {@link gruGradient}; value: the gradient of h_{t−1}·Rᵀ of all steps, `[steps, batch, 3·hidden]`. */
export const gruRecurrentGradient = rule((_, { sums }, { type, reshape }) => {
  const [steps, , width] = type.shape.map(Number)
  return reshape(sums, [steps, -1, width])
}, 'products')

/** Inputs as {@link gruGradient}, with the state; value: dL/dstate `[batch, hidden]`. */
export const gruStateGradient = rule((_, { state }) => state, 'state')

function walkOf(context: LowerContext<NoAttributes>): Walk {
  return context.shared(`gru walk ${context.inputs.join(' ')}`, () => walk(context))
}

function walk(context: LowerContext<NoAttributes>): Walk {
  const { inputs, inputTypes } = context
  const [steps, batch, hidden] = inputTypes[2].shape.map(Number)
  const rows = new Rows(context)
  const [reset, update, candidate, product] = rows.blocks(rows.flat(inputs[0], hidden), 4)
  const initial = inputs.at(4) ?? rows.zeros(batch, hidden)
  const before = rows.join([initial, ...rows.blocks(rows.flat(inputs[2], hidden), steps).slice(0, -1)], 0)
  const ofCandidate = rows.mul(rows.complement(update), rows.complementOfSquare(candidate))
  const factors = rows.join(
    [
      rows.mul(rows.mul(ofCandidate, product), rows.bump(reset)),
      rows.mul(rows.sub(before, candidate), rows.bump(update)),
      rows.mul(ofCandidate, reset),
    ],
    1,
  )
  const factorOf = rows.blocks(factors, steps)
  const updateOf = rows.blocks(update, steps)
  const upstream = rows.blocks(rows.flat(inputs[3], hidden), steps)
  const [sums, hiddens]: [string[], string[]] = [[], []]
  let earlier: string | undefined
  for (let t = steps - 1; t >= 0; t--) {
    const ofHidden = upstream[t]
    const gradient: string = earlier === undefined ? ofHidden : rows.add(earlier, ofHidden)
    const ofSums = rows.mul(rows.join([gradient, gradient, gradient], 1), factorOf[t])
    earlier = rows.productBack(ofSums, inputs[1], rows.mul(gradient, updateOf[t]))
    sums.unshift(ofSums)
    hiddens.unshift(gradient)
  }
  return { sums: rows.join(sums, 0), candidates: rows.mul(rows.join(hiddens, 0), ofCandidate), state: earlier as string }
}

function walkReference([gates, recurrent, value, upstream, state]: readonly ReferenceTensor[]) {
  const [steps, batch, hidden] = value.shape
  const size = batch * hidden
  const [ofProjected, ofProducts] = [new Float64Array(3 * steps * size), new Float64Array(3 * steps * size)]
  const later = new Float64Array(size)
  for (let t = steps - 1; t >= 0; t--) {
    for (let e = 0; e < size; e++) {
      const here = t * size + e
      const dh = upstream.data[here] + later[e]
      const [r, z, n, q] = [0, 1, 2, 3].map((k) => gates.data[k * steps * size + here])
      const before = (t === 0 ? state?.data[e] : value.data[here - size]) ?? 0
      const dn = dh * (1 - z) * (1 - n * n)
      const column = (t * batch + Math.floor(e / hidden)) * 3 * hidden + (e % hidden)
      ofProjected[column] = ofProducts[column] = dn * q * r * (1 - r)
      ofProjected[column + hidden] = ofProducts[column + hidden] = dh * (before - n) * z * (1 - z)
      ofProjected[column + 2 * hidden] = dn
      ofProducts[column + 2 * hidden] = dn * r
      later[e] = dh * z
    }
    addProductBack(later, ofProducts.subarray(3 * t * size), recurrent)
  }
  return { projected: ofProjected, products: ofProducts, state: later }
}
