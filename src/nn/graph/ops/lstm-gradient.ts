/**
 * Backpropagation through time for an LSTM layer. All factors that do not depend on the gradient are computed for all steps before the
 * loop. With dc the gradient of a cell and dh the gradient of its output, the gradients of the gate pre-activations are
 *
 *   [dc dc dc dh] · [g·i(1−i)  c_{t−1}·f(1−f)  i(1−g²)  tanh(c)·o(1−o)],   dc_t = dh_t·o(1−tanh²c) + dc_{t+1}·f_{t+1}
 */
import { concatenate } from '../../../base/memory/concatenate.ts'
import type { NoAttributes } from './attributes.ts'
import { gatesOf, lstmReference, type LstmStep, stepsKey } from './lstm.ts'
import { addProductBack, requireGates, requireRecurrent, Rows } from './recurrent.ts'
import { float32, type LowerContext, type OpRule, type ReferenceTensor } from './rule.ts'

/**
 * Inputs: projected, recurrent, the value of `lstm`, state (optional). Value `[4, steps, batch, hidden]`: the gates i, f, g and o after
 * their activations, for all steps. If the `lstm` is in the same graph, this costs only one copy.
 */
export const lstmGates: OpRule<NoAttributes> = {
  arity: [3, 4],
  infer: (inputs, _, { layer }) => {
    const { steps, batch, hidden } = requireRecurrent(inputs, 4, layer)
    return float32([4, steps, batch, hidden])
  },
  lower(context) {
    const { inputs, type, shared, reshape } = context
    const [, steps, batch, hidden] = type.shape.map(Number)
    const rows = new Rows(context)
    const [projected, recurrent, value, state] = inputs as [string, string, string, string?]
    const known = shared<readonly LstmStep[] | undefined>(stepsKey(projected, recurrent, state), () => undefined)
    const joined = (gates: readonly string[]): string => reshape(rows.join(gates, 0), [4, steps, -1, hidden])
    if (known !== undefined) return joined([0, 1, 2, 3].flatMap((gate) => known.map(({ gates }) => gates[gate])))
    const hiddens = rows.blocks(rows.flat(value, hidden), 2 * steps).slice(0, steps - 1)
    const [initial] = initialState(rows, state, batch, hidden)
    const sums = rows.productOfSteps([initial, ...hiddens], recurrent, rows.flat(projected, 4 * hidden), batch)
    return joined(gatesOf(rows, sums, hidden, context))
  },
  evaluate({ inputs: [projected, recurrent, value, state], shape }) {
    return concatenate(Float64Array, lstmReference([projected, recurrent, state], shape, value.data).gates)
  },
}

/** h and c before the first step. */
function initialState(rows: Rows, state: string | undefined, batch: number, hidden: number): [string, string] {
  if (state === undefined) return [rows.zeros(batch, hidden), rows.zeros(batch, hidden)]
  return rows.blocks(rows.flat(state, hidden), 2) as [string, string]
}

/** The results of the backward loop: the gradients of the gate pre-activations for all steps and for the first, and of the initial cell. */
interface Walk {
  readonly sums: string
  readonly firstSums: string
  readonly cell: string
}

/** Inputs: the gates, recurrent, the value of `lstm`, dL/dvalue, state (optional); value: dL/dprojected `[steps, batch, 4·hidden]`. */
export const lstmGradient: OpRule<NoAttributes> = {
  arity: [4, 5],
  infer: (inputs, _, { layer }) => {
    const { steps, batch, hidden } = requireGates(inputs, 4, layer)
    return float32([steps, batch, 4 * hidden])
  },
  lower(context) {
    const [steps, , width] = context.type.shape.map(Number)
    return context.reshape(walkOf(context).sums, [steps, -1, width])
  },
  evaluate: ({ inputs }) => walkReference(inputs).sums,
}

/** Inputs as {@link lstmGradient}, with the state; value: dL/dstate `[2, batch, hidden]`. */
export const lstmStateGradient: OpRule<NoAttributes> = {
  arity: [5, 5],
  infer: (inputs, _, { layer }) => {
    requireGates(inputs, 4, layer)
    return float32(inputs[4].shape)
  },
  lower(context) {
    const rows = new Rows(context)
    const { firstSums, cell } = walkOf(context)
    const both = rows.join([rows.productBack(firstSums, context.inputs[1]), cell], 0)
    return context.reshape(both, context.type.shape.map(Number))
  },
  evaluate: ({ inputs }) => walkReference(inputs).state,
}

function walkOf(context: LowerContext<NoAttributes>): Walk {
  return context.shared(`lstm walk ${context.inputs.join(' ')}`, () => walk(context))
}

function walk(context: LowerContext<NoAttributes>): Walk {
  const { inputs, inputTypes, emit } = context
  const [, steps, batch, hidden] = inputTypes[2].shape.map(Number)
  const rows = new Rows(context)
  const [input, forget, candidate, output] = rows.blocks(rows.flat(inputs[0], hidden), 4)
  const cells = rows.blocks(rows.flat(inputs[2], hidden), 2 * steps).slice(steps)
  const [, initial] = initialState(rows, inputs.at(4), batch, hidden)
  const cellBefore = rows.join([initial, ...cells.slice(0, -1)], 0)
  const tanhCell = emit('Tanh', [rows.join(cells, 0)])
  const factors = rows.join(
    [
      rows.mul(candidate, rows.bump(input)),
      rows.mul(cellBefore, rows.bump(forget)),
      rows.mul(input, rows.complementOfSquare(candidate)),
      rows.mul(tanhCell, rows.bump(output)),
    ],
    1,
  )
  const factorOf = rows.blocks(factors, steps)
  const intoCell = rows.blocks(rows.mul(output, rows.complementOfSquare(tanhCell)), steps)
  const forgetOf = rows.blocks(forget, steps)
  const upstream = rows.blocks(rows.flat(inputs[3], hidden), 2 * steps)
  const sums: string[] = []
  let [later, cellLater]: [string | undefined, string | undefined] = [undefined, undefined]
  for (let t = steps - 1; t >= 0; t--) {
    const [ofHidden, ofCell] = [upstream[t], upstream[steps + t]]
    const hiddenGradient = later === undefined ? ofHidden : rows.productBack(later, inputs[1], ofHidden)
    const carried: string = cellLater === undefined ? ofCell : rows.add(cellLater, ofCell)
    const cell = rows.add(rows.mul(hiddenGradient, intoCell[t]), carried)
    later = rows.mul(rows.join([cell, cell, cell, hiddenGradient], 1), factorOf[t])
    cellLater = rows.mul(cell, forgetOf[t])
    sums.unshift(later)
  }
  return { sums: rows.join(sums, 0), firstSums: later as string, cell: cellLater as string }
}

function walkReference([gates, recurrent, value, upstream, state]: readonly ReferenceTensor[]) {
  const [, steps, batch, hidden] = value.shape
  const size = batch * hidden
  const cells = value.data.subarray(steps * size)
  const sums = new Float64Array(4 * steps * size)
  const [hiddenLater, cellLater] = [new Float64Array(size), new Float64Array(size)]
  for (let t = steps - 1; t >= 0; t--) {
    for (let e = 0; e < size; e++) {
      const here = t * size + e
      const [i, f, g, o] = [0, 1, 2, 3].map((k) => gates.data[k * steps * size + here])
      const tanhCell = Math.tanh(cells[here])
      const before = (t === 0 ? state?.data[size + e] : cells[here - size]) ?? 0
      const dh = upstream.data[here] + hiddenLater[e]
      const dc = upstream.data[steps * size + here] + cellLater[e] + dh * o * (1 - tanhCell ** 2)
      const column = (t * batch + Math.floor(e / hidden)) * 4 * hidden + (e % hidden)
      sums[column] = dc * g * i * (1 - i)
      sums[column + hidden] = dc * before * f * (1 - f)
      sums[column + 2 * hidden] = dc * i * (1 - g * g)
      sums[column + 3 * hidden] = dh * tanhCell * o * (1 - o)
      cellLater[e] = dc * f
    }
    addProductBack(hiddenLater.fill(0), sums.subarray(4 * t * size), recurrent)
  }
  return { sums, state: concatenate(Float64Array, [hiddenLater, cellLater]) }
}
