/** An LSTM layer and its gradient, step by step. The formulas are in `nn/graph/ops/lstm.ts` and `lstm-gradient.ts`. */
import type { Slot } from '../../partition/step.ts'
import { Blocks } from './blocks.ts'
import { isLarge, isMeasuredPacked } from './matmul.ts'
import type { DnnRule } from './rule.ts'

/** Inputs: projected, recurrent, state. Also outputs the gates. */
export const lstm: DnnRule<'lstm'> = {
  anchors: (node, [projected = []]) => isLarge(projected, Number(node.shape[3])),
  emit(context) {
    const { node, record, fusions } = context
    const [projected, recurrent, state] = node.inputs as [string, string, string?]
    const [, steps, batch, hidden] = node.shape.map(Number) as [number, number, number, number]
    const blocks = new Blocks(context, batch, hidden)
    const gates = blocks.copy(record.plainSlot(projected), blocks.make(4 * steps))
    const addProduct = blocks.forwardSideBySide(recurrent, 4, isMeasuredPacked(context) ?? false)
    const value = record.defineNew(node.id)
    const first = blocks.initial(state, 2)
    for (let t = 0; t < steps; t++) {
      const own = blocks.at(gates, 4 * t, 4)
      const result = blocks.at(value, t)
      const cell = blocks.at(value, steps + t)
      addProduct(t > 0 ? blocks.at(value, t - 1) : blocks.at(first, 0), own)
      blocks.activate('sigmoid', own, own)
      blocks.loop(fillCells(hidden), { gates: own, before: t > 0 ? blocks.at(value, steps + t - 1) : blocks.at(first, 1), cell })
      blocks.activate('sigmoid', cell, result)
      blocks.loop(gateResults(hidden), { gates: own, result })
    }
    const [companion] = fusions.companionsOf.get(node.id) ?? []
    if (companion !== undefined) blocks.arrange([steps, 4], gates, blocks.sideBySide(4), record.defineNew(companion), blocks.byGate(steps))
  },
}

type Arrays<Name extends string> = Readonly<Record<Name, Float32Array>>

/** tanh(x), given the sigmoid of x, within 3e-7. So one call activates all gates, and oneDNN's tanh is also far slower on some processors. */
const tanhBySigmoid = (p: number): number => (2 * p - 1) / (1 - 2 * p * (1 - p))

/** Computes the cells of one step from the sigmoids of its gates, which are side by side. It also corrects the candidates to their tanh. */
const fillCells =
  (hidden: number) =>
  ({ gates, before, cell }: Arrays<'gates' | 'before' | 'cell'>): void => {
    for (let first = 0; first < cell.length; first += hidden) {
      for (let at = first, gate = 4 * first; at < first + hidden; at++, gate++) {
        const candidate = tanhBySigmoid(gates[gate + 2 * hidden]!)
        gates[gate + 2 * hidden] = candidate
        cell[at] = gates[gate + hidden]! * before[at]! + gates[gate]! * candidate
      }
    }
  }

/** Turns the sigmoids of the cells into the results of the step. */
const gateResults =
  (hidden: number) =>
  ({ gates, result }: Arrays<'gates' | 'result'>): void => {
    for (let first = 0; first < result.length; first += hidden) {
      for (let at = first, gate = 4 * first + 3 * hidden; at < first + hidden; at++, gate++)
        result[at] = gates[gate]! * tanhBySigmoid(result[at]!)
    }
  }

/** Inputs: gates, recurrent, the layer's value, dL/dvalue, state. Also computes dL/dstate. */
export const lstmGradient: DnnRule<'lstmGradient'> = {
  anchors: (node, [gates]) => isLarge(node.shape.map(Number), gates?.[3]),
  emit(context) {
    const { node, record, fusions } = context
    const [gates, recurrent, value, upstream, state] = node.inputs as [string, string, string, string, string?]
    const [, steps, batch, hidden] = record.shapeOf(value) as [number, number, number, number]
    const blocks = new Blocks(context, batch, hidden)
    const [input, forget, candidate, output] = blocks.gatesIn(record.plainSlot(gates), 0, steps)
    const cells = blocks.at(record.plainSlot(value), steps, steps)
    const firstCell = blocks.at(blocks.initial(state, 2), 1)
    const squashed = blocks.make(steps)
    blocks.activate('sigmoid', cells, squashed)

    const given = record.plainSlot(upstream)
    const ofHidden = blocks.copy(blocks.at(given, 0, steps), blocks.make(steps))
    const carried = blocks.initial(undefined, 1)
    const sums = record.defineNew(node.id)
    const sumsOf = (t: number): Slot => blocks.at(sums, 4 * t, 4)
    const addProduct = blocks.backward(recurrent, 4, isMeasuredPacked(context) ?? false)
    for (let t = steps - 1; t >= 0; t--) {
      const now = (slot: Slot): Slot => blocks.at(slot, t)
      if (t < steps - 1) addProduct(sumsOf(t + 1), now(ofHidden))
      blocks.loop(stepBack(hidden), {
        input: now(input),
        forget: now(forget),
        candidate: now(candidate),
        output: now(output),
        before: t > 0 ? blocks.at(cells, t - 1) : firstCell,
        squashed: now(squashed),
        ofHidden: now(ofHidden),
        ofCell: blocks.at(given, steps + t),
        carried,
        sums: sumsOf(t),
      })
    }
    const [companion] = fusions.companionsOf.get(node.id) ?? []
    if (companion === undefined) return
    const ofState = record.defineNew(companion)
    record.clear(ofState)
    addProduct(sumsOf(0), blocks.at(ofState, 0))
    blocks.copy(carried, blocks.at(ofState, 1))
  },
}

type Gate = 'input' | 'forget' | 'candidate' | 'output'
type BackArrays = Arrays<Gate | 'before' | 'squashed' | 'ofHidden' | 'ofCell' | 'carried' | 'sums'>

/**
 * Writes the gradients of the gates of one step side by side into `sums`. `carried` is the gradient that a cell gets from the next one.
 * With oneDNN, this would take seven calls, each of which costs more than the loop of a narrow layer.
 */
const stepBack =
  (hidden: number) =>
  ({ input, forget, candidate, output, before, squashed, ofHidden, ofCell, carried, sums }: BackArrays): void => {
    for (let first = 0; first < carried.length; first += hidden) {
      for (let at = first, to = 4 * first; at < first + hidden; at++, to++) {
        const i = input[at]!
        const f = forget[at]!
        const g = candidate[at]!
        const o = output[at]!
        const s = tanhBySigmoid(squashed[at]!)
        const dh = ofHidden[at]!
        const dc = ofCell[at]! + carried[at]! + dh * o * (1 - s * s)
        sums[to] = dc * g * i * (1 - i)
        sums[to + hidden] = dc * before[at]! * f * (1 - f)
        sums[to + 2 * hidden] = dc * i * (1 - g * g)
        sums[to + 3 * hidden] = dh * s * o * (1 - o)
        carried[at] = dc * f
      }
    }
  }
