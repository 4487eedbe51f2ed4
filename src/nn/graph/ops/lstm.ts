/**
 * An LSTM layer over a sequence. The input projection is computed beforehand:
 *
 *   [i f g o] = projected_t + h_{t−1}·Rᵀ,   c_t = σ(f)·c_{t−1} + σ(i)·tanh(g),   h_t = σ(o)·tanh(c_t)
 *
 * @see Hochreiter, Schmidhuber, Long short-term memory, Neural Computation 9(8), 1997
 * @see Gers, Schmidhuber, Cummins, Learning to forget, Neural Computation 12(10), 2000 (the gate f)
 */
import { perSample, type Shape } from '../graph.ts'
import type { Value } from '../builder.ts'
import { logistic } from './activations.ts'
import type { NoAttributes } from './attributes.ts'
import { dot, requireRecurrent, Rows } from './recurrent.ts'
import { requireSameShape } from './require-shape.ts'
import { float32, type GradientContext, type LowerContext, type OpRule, type ReferenceTensor } from './rule.ts'

/** The ONNX names of the results of one forward step, all `[batch, hidden]`. */
export interface LstmStep {
  /** i, f, g, o after their activations. */
  readonly gates: readonly [string, string, string, string]
  readonly cell: string
  readonly hidden: string
}

/** The key under which the lowering caches its steps, so that `lstmGates` in the same graph can reuse them. */
export function stepsKey(projected: string, recurrent: string, state: string | undefined): string {
  return `lstm steps ${projected} ${recurrent} ${state}`
}

/** Computes the gates of one step from their pre-activations. */
export function gatesOf(rows: Rows, sums: string, hidden: number, { emit }: Pick<LowerContext<unknown>, 'emit'>): LstmStep['gates'] {
  const [input, forget, , output] = rows.columns(emit('Sigmoid', [sums]), [hidden, hidden, hidden, hidden])
  const [, candidate] = rows.columns(sums, [2 * hidden, hidden, hidden])
  return [input, forget, emit('Tanh', [candidate]), output]
}

/**
 * Inputs: projected `[steps, batch, 4·hidden]` (i, f, g and o concatenated, with their bias), recurrent `[4·hidden, hidden]`, and the
 * initial h and c, `[2, batch, hidden]` (default: zeros). Value `[2, steps, batch, hidden]`: h for all steps, then c for all steps.
 */
export const lstm: OpRule<NoAttributes> = {
  arity: [2, 3],
  infer(inputs, _, { layer }) {
    const { steps, batch, hidden } = requireRecurrent(inputs, 4, layer)
    const state = inputs[2]
    if (state !== undefined) requireSameShape([2, batch, hidden], state.shape, layer)
    return float32([2, steps, batch, hidden])
  },
  gradient(context) {
    const { add, inputs, output, upstream, needs } = context
    const [projected, recurrent, state] = inputs as [Value, Value, Value?]
    const initial = state === undefined ? [] : [state]
    const gates = add('lstmGates', [projected, recurrent, output, ...initial], {})
    const walk = [gates, recurrent, output, upstream, ...initial]
    const sums = add('lstmGradient', walk, {})
    return [
      sums,
      needs(1) ? recurrentGradient(context, sums) : undefined,
      state !== undefined && needs(2) ? add('lstmStateGradient', walk, {}) : undefined,
    ]
  },
  lower(context) {
    const { emit, inputs, type, shared, reshape } = context
    const [steps, hidden] = [Number(type.shape[1]), Number(type.shape[3])]
    const rows = new Rows(context)
    const state = inputs.at(2)
    let [h, c] = state === undefined ? [] : rows.blocks(rows.flat(state, hidden), 2)
    const walked = rows.blocks(rows.flat(inputs[0], 4 * hidden), steps).map((projected): LstmStep => {
      const sums = h === undefined ? projected : rows.product(h, inputs[1], projected)
      const gates = gatesOf(rows, sums, hidden, context)
      const [input, forget, candidate, output] = gates
      const written = rows.mul(input, candidate)
      c = c === undefined ? written : rows.add(rows.mul(forget, c), written)
      h = rows.mul(output, emit('Tanh', [c]))
      return { gates, cell: c, hidden: h }
    })
    shared(stepsKey(inputs[0], inputs[1], state), () => walked)
    const all = rows.join([...walked.map((step) => step.hidden), ...walked.map((step) => step.cell)], 0)
    return reshape(all, [2, steps, -1, hidden])
  },
  evaluate: ({ inputs, shape }) => lstmReference(inputs, shape).value,
  flopsPerSample([, recurrent], type) {
    const [rows, hidden] = recurrent.shape as [number, number]
    return 2 * perSample(type.shape[1]) * rows * hidden
  },
}

/** dL/dR = Σ over the steps of (dL/dsums)ᵀ·h_{t−1}, as one product. */
function recurrentGradient({ add, inputs, output }: GradientContext<NoAttributes>, sums: Value): Value | undefined {
  const [, steps, batch, hidden] = output.shape as [number, number, 'batch', number]
  const state = inputs[2]
  const first = add('reshape', [add('slice', [output], { dim: 0, start: 0, end: 1 })], { shape: [steps, batch, hidden] })
  return recurrentProduct(add, sums, first, state === undefined ? undefined : add('slice', [state], { dim: 0, start: 0, end: 1 }))
}

/**
 * Σ over the steps of sums_tᵀ·h_{t−1}.
 * @param hiddens - h of all steps `[steps, batch, hidden]`
 * @param initial - h before the first step `[1, batch, hidden]`; undefined for zeros
 */
export function recurrentProduct(
  add: GradientContext<unknown>['add'],
  sums: Value,
  hiddens: Value,
  initial: Value | undefined,
): Value | undefined {
  const [steps, batch] = sums.shape as [number, 'batch', number]
  if (steps === 1 && initial === undefined) return undefined
  const earlier = steps === 1 ? [] : [add('slice', [hiddens], { dim: 0, start: 0, end: steps - 1 })]
  const previous = initial === undefined ? earlier : [initial, ...earlier]
  const before = previous.length === 1 ? previous[0] : add('concat', previous, { dim: 0 })
  const after = initial === undefined ? add('slice', [sums], { dim: 0, start: 1, end: steps }) : sums
  const flat = (value: Value): Value => add('reshape', [value], { shape: [flatRows(value.shape[0] as number, batch), value.shape[2]] })
  return add('matmul', [flat(after), flat(before)], { transposeA: true, transposeB: false })
}

/** Merges the steps and the batch into one dimension. */
function flatRows(steps: number, batch: Shape[number]): Shape[number] {
  return typeof batch === 'number' ? steps * batch : `batch*${steps * perSample(batch)}`
}

/**
 * The forward pass in float64, step by step. Returns the value of `lstm`, and the gates i, f, g and o, each `[steps, batch, hidden]`.
 * @param inputs - projected, recurrent, state
 * @param value - The value of `lstm`, if it is known. Only the gates are then computed
 */
export function lstmReference(inputs: readonly ReferenceTensor[], [, steps, batch, hidden]: readonly number[], value?: Float64Array) {
  const [projected, recurrent, state] = inputs as [ReferenceTensor, ReferenceTensor, ReferenceTensor?]
  const size = batch * hidden
  const both = value ?? new Float64Array(2 * steps * size)
  const [hiddens, cells] = [both.subarray(0, steps * size), both.subarray(steps * size)]
  const gates = [0, 1, 2, 3].map(() => new Float64Array(steps * size))
  for (let t = 0; t < steps; t++) {
    const before = t === 0 ? state?.data.subarray(0, size) : hiddens.subarray((t - 1) * size, t * size)
    const cellBefore = t === 0 ? state?.data.subarray(size) : cells.subarray((t - 1) * size, t * size)
    for (let e = 0; e < size; e++) {
      const [b, j] = [Math.floor(e / hidden), e % hidden]
      gates.forEach((gate, k) => {
        let sum = projected.data[(t * batch + b) * 4 * hidden + k * hidden + j]
        if (before !== undefined) sum += dot(recurrent.data, k * hidden + j, hidden, before, b * hidden)
        gate[t * size + e] = k === 2 ? Math.tanh(sum) : logistic(sum)
      })
      const [i, f, g, o] = gates.map((gate) => gate[t * size + e])
      if (value !== undefined) continue
      const cell = f * (cellBefore?.[e] ?? 0) + i * g
      cells[t * size + e] = cell
      hiddens[t * size + e] = o * Math.tanh(cell)
    }
  }
  return { value: both, gates }
}
