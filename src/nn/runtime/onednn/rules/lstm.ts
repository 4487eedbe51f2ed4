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
    const gates = blocks.make(4 * steps)
    blocks.arrange([steps, 4], record.plainSlot(projected), blocks.sideBySide(4), gates, blocks.byStep(4))
    const addProduct = blocks.forward(recurrent, [0, 4], isMeasuredPacked(context) ?? false)
    const value = record.defineNew(node.id)
    const before = blocks.initial(state, 2)
    let [h, c] = [blocks.at(before, 0), blocks.at(before, 1)]
    const squashed = blocks.make(1)
    for (let t = 0; t < steps; t++) {
      addProduct(h, blocks.at(gates, 4 * t, 4))
      const [input, forget, candidate, output] = blocks.gatesIn(gates, 4 * t)
      const both = blocks.at(gates, 4 * t, 2)
      blocks.activate('sigmoid', both, both)
      blocks.activate('tanh', candidate, candidate)
      blocks.activate('sigmoid', output, output)
      const cell = blocks.at(value, steps + t)
      blocks.combine('mul', [forget, c], cell)
      blocks.combine('mul', [input, candidate], cell, true)
      blocks.activate('tanh', cell, squashed)
      ;[h, c] = [blocks.at(value, t), cell]
      blocks.combine('mul', [output, squashed], h)
    }
    const [companion] = fusions.companionsOf.get(node.id) ?? []
    if (companion !== undefined) blocks.arrange([steps, 4], gates, blocks.byStep(4), record.defineNew(companion), blocks.byGate(steps))
  },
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

    // The factors for the cell and output gradients, computed for all steps at once.
    const factors = [blocks.make(steps), blocks.make(steps), blocks.make(steps), blocks.make(steps)] as const
    const [ofInput, ofForget, ofCandidate, ofOutput] = factors
    const [squashed, intoCell] = [blocks.make(steps), blocks.make(steps)]
    blocks.activate('tanh', cells, squashed)
    blocks.activationGradient('sigmoid', input, candidate, ofInput)
    blocks.activationGradient('sigmoid', blocks.at(forget, 0), firstCell, blocks.at(ofForget, 0))
    if (steps > 1) {
      const later = (slot: Slot): Slot => blocks.at(slot, 1, steps - 1)
      blocks.activationGradient('sigmoid', later(forget), blocks.at(cells, 0, steps - 1), later(ofForget))
    }
    blocks.activationGradient('tanh', candidate, input, ofCandidate)
    blocks.activationGradient('sigmoid', output, squashed, ofOutput)
    blocks.activationGradient('tanh', squashed, output, intoCell)

    const gradients = blocks.copy(record.plainSlot(upstream), blocks.make(2 * steps))
    const sums = record.defineNew(node.id)
    const sumsOf = (t: number): Slot => blocks.at(sums, 4 * t, 4)
    const addProduct = blocks.backward(recurrent, 4, isMeasuredPacked(context) ?? false)
    const own = blocks.make(4)
    for (let t = steps - 1; t >= 0; t--) {
      const [ofHidden, ofCell] = [blocks.at(gradients, t), blocks.at(gradients, steps + t)]
      if (t < steps - 1) {
        addProduct(sumsOf(t + 1), ofHidden)
        blocks.combine('mul', [blocks.at(gradients, steps + t + 1), blocks.at(forget, t + 1)], ofCell, true)
      }
      blocks.combine('mul', [ofHidden, blocks.at(intoCell, t)], ofCell, true)
      for (const [gate, factor] of factors.entries()) {
        blocks.combine('mul', [gate === 3 ? ofHidden : ofCell, blocks.at(factor, t)], blocks.at(own, gate))
      }
      blocks.arrange([1, 4], own, blocks.byStep(4), sumsOf(t), blocks.sideBySide(4))
    }
    const [companion] = fusions.companionsOf.get(node.id) ?? []
    if (companion === undefined) return
    const ofState = record.defineNew(companion)
    record.clear(ofState)
    addProduct(sumsOf(0), blocks.at(ofState, 0))
    blocks.combine('mul', [blocks.at(gradients, steps), blocks.at(forget, 0)], blocks.at(ofState, 1))
  },
}
