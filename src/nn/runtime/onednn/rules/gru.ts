/** A GRU layer and its gradients, step by step. The formulas are in `nn/graph/ops/gru.ts` and `gru-gradient.ts`. */
import type { Slot } from '../../partition/step.ts'
import { Blocks } from './blocks.ts'
import { isLarge, isMeasuredPacked } from './matmul.ts'
import type { DnnRule } from './rule.ts'

/** Inputs: projected, recurrent, bias, state. Also outputs the gates. */
export const gru: DnnRule<'gru'> = {
  anchors: (node, [projected = []]) => isLarge(projected, Number(node.shape[2])),
  emit(context) {
    const { node, record, fusions } = context
    const [projected, recurrent, bias, state] = node.inputs as [string, string, string, string?]
    const [steps, batch, hidden] = node.shape.map(Number) as [number, number, number]
    const blocks = new Blocks(context, batch, hidden)
    const gates = blocks.make(4 * steps)
    blocks.arrange([steps, 3], record.plainSlot(projected), blocks.sideBySide(3), gates, blocks.byStep(4))
    const packs = isMeasuredPacked(context) ?? false
    const addOpening = blocks.forward(recurrent, [0, 2], packs)
    const productOf = blocks.forward(recurrent, [2, 1], packs, bias)
    const value = record.defineNew(node.id)
    const distance = blocks.make(1)
    let h = blocks.initial(state, 1)
    for (let t = 0; t < steps; t++) {
      const opening = blocks.at(gates, 4 * t, 2)
      const [reset, update, candidate, product] = blocks.gatesIn(gates, 4 * t)
      addOpening(h, opening)
      blocks.activate('sigmoid', opening, opening)
      productOf(h, product)
      blocks.combine('mul', [reset, product], candidate, true)
      blocks.activate('tanh', candidate, candidate)
      blocks.combine('sub', [h, candidate], distance)
      h = blocks.at(value, t)
      blocks.combine('mul', [update, distance], h)
      blocks.combine('add', [h, candidate], h)
    }
    const [companion] = fusions.companionsOf.get(node.id) ?? []
    if (companion !== undefined) blocks.arrange([steps, 4], gates, blocks.byStep(4), record.defineNew(companion), blocks.byGate(steps))
  },
}

/** Inputs: gates, recurrent, the layer's value, dL/dvalue, state. Also computes dL/dprojected and dL/dstate. */
export const gruRecurrentGradient: DnnRule<'gruRecurrentGradient'> = {
  anchors: (node, [gates]) => isLarge(node.shape.map(Number), gates?.[3]),
  emit(context) {
    const { node, record, fusions, nodes } = context
    const [gates, recurrent, value, upstream, state] = node.inputs as [string, string, string, string, string?]
    const [steps, batch, hidden] = record.shapeOf(value) as [number, number, number]
    const blocks = new Blocks(context, batch, hidden)
    const [reset, update, candidate, product] = blocks.gatesIn(record.plainSlot(gates), 0, steps)
    const companion = (op: 'gruGradient' | 'gruStateGradient'): Slot | undefined => {
      const id = fusions.companionsOf.get(node.id)?.find((other) => nodes.get(other)?.op === op)
      return id === undefined ? undefined : record.defineNew(id)
    }

    // The factors for the output gradients, computed for all steps at once.
    const factors = [blocks.make(steps), blocks.make(steps), blocks.make(steps)] as const
    const [ofReset, ofUpdate, ofProduct] = factors
    const [ofCandidate, kept] = [blocks.make(steps), blocks.make(steps)]
    blocks.activate('linear', update, kept, [-1, 1])
    blocks.activationGradient('tanh', candidate, kept, ofCandidate)
    blocks.combine('mul', [ofCandidate, product], kept)
    blocks.activationGradient('sigmoid', reset, kept, ofReset)
    blocks.combine('mul', [ofCandidate, reset], ofProduct)
    blocks.combine('sub', [blocks.initial(state, 1), blocks.at(candidate, 0)], blocks.at(kept, 0))
    if (steps > 1) {
      const later = (slot: Slot): Slot => blocks.at(slot, 1, steps - 1)
      blocks.combine('sub', [blocks.at(record.plainSlot(value), 0, steps - 1), later(candidate)], later(kept))
    }
    blocks.activationGradient('sigmoid', update, kept, ofUpdate)

    const gradients = blocks.copy(record.plainSlot(upstream), blocks.make(steps))
    const sums = record.defineNew(node.id)
    const ofState = companion('gruStateGradient')
    const addProduct = blocks.backward(recurrent, 3, isMeasuredPacked(context) ?? false)
    const own = blocks.make(3)
    for (let t = steps - 1; t >= 0; t--) {
      const gradient = blocks.at(gradients, t)
      for (const [gate, factor] of factors.entries()) {
        blocks.combine('mul', [gradient, blocks.at(factor, t)], blocks.at(own, gate))
      }
      const sumsOfStep = blocks.at(sums, 3 * t, 3)
      blocks.arrange([1, 3], own, blocks.byStep(3), sumsOfStep, blocks.sideBySide(3))
      const before = t > 0 ? blocks.at(gradients, t - 1) : ofState
      if (before === undefined) continue
      blocks.combine('mul', [gradient, blocks.at(update, t)], before, t > 0)
      addProduct(sumsOfStep, before)
    }
    const ofProjected = companion('gruGradient')
    if (ofProjected === undefined) return
    // The two gradients are equal for r and z. They differ for the candidate, because the reset gate does not multiply its input
    // projection.
    blocks.copy(sums, ofProjected)
    blocks.combine('mul', [gradients, ofCandidate], kept)
    blocks.arrange([steps, 1], kept, blocks.byStep(1), blocks.fromGate(ofProjected, 2), blocks.sideBySide(3))
  },
}
