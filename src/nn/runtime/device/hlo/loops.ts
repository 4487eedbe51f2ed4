/**
 * Recurrent layers and the CTC loss as loops, because XLA would need minutes to compile their unrolled steps.
 * `graph/ops/lstm.ts` and its neighbours have the formulas. A value of one step keeps its first dimension, with length 1.
 */
import { lowerCtc, lowerCtcGradient, type Walk } from '../../../graph/ops/ctc.ts'
import type { LowerContext } from '../../../graph/ops/rule.ts'
import type { Precision } from '../../choice/driver-plan.ts'
import type { Lowerings } from '../../lower.ts'
import { type Dims, type HloBuilder, integers } from './builder.ts'
import { product } from './products.ts'

interface Loop {
  /** The values that each step passes to the next. */
  readonly carried: readonly string[]
  /** The values with one row for each step. */
  readonly read: readonly string[]
  /** The shapes of the results, which have one row for each step. */
  readonly written: readonly Dims[]
  readonly isReversed?: boolean
}

type Step = (carried: string[], read: string[]) => { readonly carried: readonly string[]; readonly written: readonly string[] }

export function loop(hlo: HloBuilder, { carried, read, written, isReversed }: Loop, step: Step) {
  const [steps] = hlo.shapeOf(read[0])
  const whole = (value: number): string => hlo.scalar(value, 'i32')
  const first = [whole(0), ...carried, ...written.map((shape) => hlo.spread(hlo.scalar(0), shape))]
  const types = first.map(hlo.typeOf)
  const condition = hlo.region(types, ([count]) => [hlo.compare(count, 'LT', whole(steps))])
  const body = hlo.region(types, ([count, ...state]) => {
    const row = isReversed ? hlo.sub(whole(steps - 1), count) : count
    const startOf = (x: string): string[] => hlo.shapeOf(x).map((_, dim) => (dim === 0 ? row : whole(0)))
    const rows = read.map((x) => {
      const shape = hlo.shapeOf(x).with(0, 1)
      return hlo.op('dynamic_slice', [x, ...startOf(x)], { shape, attributes: integers('slice_sizes', shape) })
    })
    const next = step(state.slice(0, carried.length), rows)
    const results = state.slice(carried.length).map((all, at) => hlo.op('dynamic_update_slice', [all, next.written[at], ...startOf(all)]))
    return [hlo.add(count, whole(1)), ...next.carried, ...results]
  })
  const [, ...last] = hlo.opWithResults('while', first, types, { regions: [condition, body] })
  return { carried: last.slice(0, carried.length), written: last.slice(carried.length) }
}

export function ctcRules(hlo: HloBuilder): Lowerings {
  const walk: Walk = (scores, start, isReversed, move) => {
    const shape = hlo.shapeOf(scores)
    const steps = { carried: [hlo.spread(start, shape.with(0, 1))], read: [scores], written: [shape], isReversed }
    const [all] = loop(hlo, steps, ([before], [own]) => {
      const after = hlo.add(before, own)
      return { carried: [move(after)], written: [isReversed ? before : after] }
    }).written
    return { all: () => all, last: hlo.slice(all, 0, shape[0] - 1, shape[0]) }
  }
  return { ctc: (context) => lowerCtc(context, walk), ctcGradient: (context) => lowerCtcGradient(context, walk) }
}

/** The helpers that both kinds of recurrent layer need. */
function sequences(hlo: HloBuilder, precision: Precision) {
  const complement = (x: string): string => hlo.sub(hlo.scalar(1), x)
  return {
    complement,
    times: (a: string, b: string, transposeB = false): string => product(hlo, a, b, { transposeB, precision }),
    sigmoid: (x: string): string => hlo.op('logistic', [x]),
    tanh: (x: string): string => hlo.op('tanh', [x]),
    /** The slopes of both functions, from their values. */
    sigmoidSlope: (y: string): string => hlo.mul(y, complement(y)),
    tanhSlope: (y: string): string => complement(hlo.mul(y, y)),
    /** The parts of a value along its first dimension, without that dimension. */
    partsOf: (x: string): string[] => hlo.split(x, 0, hlo.shapeOf(x)[0]).map((part) => hlo.reshape(part, hlo.shapeOf(x).slice(1))),
    stacked: (parts: readonly string[]): string => hlo.reshape(hlo.concat(parts, 0), [parts.length, ...hlo.shapeOf(parts[0])]),
    /** The state before the first step. @param shape - That of all steps */
    initial: (state: string | undefined, shape: Dims): string => hlo.spread(state ?? hlo.scalar(0), shape.with(0, 1)),
    /** The state before each step. */
    earlier: (first: string, all: string): string => hlo.slice(hlo.concat([first, all], 0), 0, 0, hlo.shapeOf(all)[0]),
  }
}

export function lstmRules(hlo: HloBuilder, precision: Precision): Lowerings {
  const { add, mul } = hlo
  const { sigmoid, tanh, sigmoidSlope, tanhSlope, partsOf, stacked, initial, earlier, times } = sequences(hlo, precision)
  const initialPair = (state: string | undefined, shape: Dims): string[] =>
    (state === undefined ? [undefined, undefined] : partsOf(state)).map((part) => initial(part, shape))
  function gatesOf(projected: string, hidden: string, recurrent: string): string[] {
    const [input, forget, candidate, output] = hlo.split(add(projected, times(hidden, recurrent, true)), -1, 4)
    return [sigmoid(input), sigmoid(forget), tanh(candidate), sigmoid(output)]
  }
  const backward = ({ inputs, shared }: LowerContext<unknown>) =>
    shared(`lstm loop ${inputs.join()}`, () => {
      const [gates, recurrent, value, upstream] = inputs
      const [, cells] = partsOf(value)
      const shape = hlo.shapeOf(cells)
      const read = [...partsOf(gates), cells, earlier(initialPair(inputs.at(4), shape)[1], cells), ...partsOf(upstream)]
      const steps = { carried: initialPair(undefined, shape), read, written: [shape.with(2, 4 * shape[2])], isReversed: true }
      return loop(hlo, steps, ([laterHidden, laterCell], [input, forget, candidate, output, cell, before, ...own]) => {
        const ofHidden = add(own[0], laterHidden)
        const ofCell = add(add(own[1], laterCell), mul(mul(ofHidden, output), tanhSlope(tanh(cell))))
        const factors = [mul(candidate, sigmoidSlope(input)), mul(before, sigmoidSlope(forget)), mul(input, tanhSlope(candidate))]
        const sums = hlo.concat([...factors.map((factor) => mul(ofCell, factor)), mul(mul(ofHidden, tanh(cell)), sigmoidSlope(output))], -1)
        return { carried: [times(sums, recurrent), mul(ofCell, forget)], written: [sums] }
      })
    })
  return {
    lstm({ inputs: [projected, recurrent, state], type }) {
      const shape = type.shape.slice(1) as Dims
      const steps = { carried: initialPair(state, shape), read: [projected], written: [shape, shape] }
      const { written } = loop(hlo, steps, ([hidden, before], [own]) => {
        const [input, forget, candidate, output] = gatesOf(own, hidden, recurrent)
        const cell = add(mul(forget, before), mul(input, candidate))
        const next = [mul(output, tanh(cell)), cell]
        return { carried: next, written: next }
      })
      return stacked(written)
    },
    lstmGates({ inputs: [projected, recurrent, value, state] }) {
      const [hiddens] = partsOf(value)
      return stacked(gatesOf(projected, earlier(initialPair(state, hlo.shapeOf(hiddens))[0], hiddens), recurrent))
    },
    lstmGradient: (context) => backward(context).written[0],
    lstmStateGradient: (context) => hlo.concat(backward(context).carried, 0),
  }
}

export function gruRules(hlo: HloBuilder, precision: Precision): Lowerings {
  const { add, sub, mul } = hlo
  const { complement, sigmoid, tanh, sigmoidSlope, tanhSlope, partsOf, stacked, initial, earlier, times } = sequences(hlo, precision)
  function gatesOf(projected: string, hidden: string, recurrent: string, bias: string): string[] {
    const [own, sums] = [projected, times(hidden, recurrent, true)].map((x) => hlo.split(x, -1, 3))
    const [reset, update] = [0, 1].map((gate) => sigmoid(add(own[gate], sums[gate])))
    const inner = add(sums[2], bias)
    return [reset, update, tanh(add(own[2], mul(reset, inner))), inner]
  }
  const backward = ({ inputs, shared }: LowerContext<unknown>) =>
    shared(`gru loop ${inputs.join()}`, () => {
      const [gates, recurrent, hiddens, upstream] = inputs
      const shape = hlo.shapeOf(hiddens)
      const read = [...partsOf(gates), earlier(initial(inputs.at(4), shape), hiddens), upstream]
      const steps = { carried: [initial(undefined, shape)], read, written: [shape.with(2, 3 * shape[2]), shape], isReversed: true }
      return loop(hlo, steps, ([later], [reset, update, candidate, inner, before, own]) => {
        const ofHidden = add(own, later)
        const ofCandidate = mul(mul(ofHidden, complement(update)), tanhSlope(candidate))
        const ofUpdate = mul(mul(ofHidden, sub(before, candidate)), sigmoidSlope(update))
        const sums = hlo.concat([mul(mul(ofCandidate, inner), sigmoidSlope(reset)), ofUpdate, mul(ofCandidate, reset)], -1)
        return { carried: [add(mul(ofHidden, update), times(sums, recurrent))], written: [sums, ofCandidate] }
      })
    })
  return {
    gru({ inputs: [projected, recurrent, bias, state], type }) {
      const shape = type.shape as Dims
      return loop(hlo, { carried: [initial(state, shape)], read: [projected], written: [shape] }, ([hidden], [own]) => {
        const [, update, candidate] = gatesOf(own, hidden, recurrent, bias)
        const next = [add(candidate, mul(update, sub(hidden, candidate)))]
        return { carried: next, written: next }
      }).written[0]
    },
    gruGates: ({ inputs: [projected, recurrent, bias, hiddens, state] }) =>
      stacked(gatesOf(projected, earlier(initial(state, hlo.shapeOf(hiddens)), hiddens), recurrent, bias)),
    gruGradient(context) {
      const [sums, ofCandidate] = backward(context).written
      return hlo.concat([hlo.slice(sums, -1, 0, 2 * hlo.shapeOf(ofCandidate)[2]), ofCandidate], -1)
    },
    gruRecurrentGradient: (context) => backward(context).written[0],
    gruStateGradient: (context) => partsOf(backward(context).carried[0])[0],
  }
}
