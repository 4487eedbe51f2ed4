/** Clipping and one step of an optimiser as a graph. `parameters/update-rule.ts` does the same on the host. */
import { GraphBuilder, type Value } from '../../nn/graph/builder.ts'
import { gradientPrefix, type Graph, parameterPrefix, rowGradientPrefix, rowsPrefix } from '../../nn/graph/graph.ts'
import { type OptimizerSpec, slotsOf } from '../../nn/optimizer-spec.ts'
import { nextPrefix } from '../../nn/runtime/device/hlo/signature.ts'
import type { TensorInfo } from '../../nn/runtime/executable.ts'
import type { ClipLimits } from '../parameters/clip-gradient.ts'
import type { UpdatedRange } from './packs.ts'

export interface UpdateSpec extends ClipLimits {
  readonly optimizer: Exclude<OptimizerSpec, { kind: 'lbfgs' }>
  /** Adds μ·(w − anchor) to the gradient. */
  readonly mu?: number | undefined
}

/** The inputs besides the parameters and their gradients. `UpdateArrays` provides them. */
export const updateInputs = { numbers: 'update numbers', anchor: 'anchor:', kinds: 'kinds:', slot: (at: number): string => `slot${at}:` }

function arithmetic(builder: GraphBuilder) {
  const binary = (op: 'add' | 'sub' | 'mul' | 'div') => (a: Value, b: Value) => builder.add(op, [a, b], {})
  const [add, sub, mul, div] = [binary('add'), binary('sub'), binary('mul'), binary('div')]
  const number = (value: number): Value => builder.add('fill', [], { value, shape: [] })
  const times = (factor: number, x: Value): Value => builder.add('scale', [x], { factor })
  const sqrt = (x: Value): Value => builder.add('sqrt', [x], {})
  const squares = (x: Value): Value => builder.add('reduceSum', [mul(x, x)], { dims: [0] })
  const numbers = builder.input(updateInputs.numbers, [3], 'float32')
  const [rate, ofMean, ofSquare] = [0, 1, 2].map((start) => builder.add('slice', [numbers], { dim: 0, start, end: start + 1 }))
  return {
    ...{ add, sub, mul, div, number, times, sqrt, squares, rate: rate!, ofMean: ofMean!, ofSquare: ofSquare! },
    norm: (x: Value): Value => sqrt(squares(x)),
    plus: (x: Value, value: number): Value => (value === 0 ? x : add(x, number(value))),
    /** A moving average. */
    mix: (kept: number, old: Value, fresh: Value): Value => add(times(kept, old), times(1 - kept, fresh)),
    /** `value` if the condition is positive, and otherwise 1. */
    orOne: (condition: Value, value: Value): Value => builder.add('select', [condition, value, number(1)], {}),
    positivePart: (x: Value): Value => builder.add('relu', [x], {}),
  }
}

type Arithmetic = ReturnType<typeof arithmetic>

/** The values that an update reads of one parameter, and the function that outputs a change of one of them. */
interface Updated {
  readonly w: Value
  readonly g: Value
  readonly slots: readonly Value[]
  write(name: string, before: Value, after: Value): void
}

/**
 * The outputs replace the parameters and the slots.
 * @param given - The outputs of the training graph. If they have the gradient of a table as rows, only those rows are read and written
 */
export function updateGraph(ranges: readonly UpdatedRange[], spec: UpdateSpec, given: readonly TensorInfo[] = []): Graph {
  const builder = new GraphBuilder()
  const math = arithmetic(builder)
  const { add, sub, mul, div, times } = math
  const { optimizer, mu, gradClipValue, gradClipNorm } = spec
  const select = (condition: Value, a: Value, b: Value): Value => builder.add('select', [condition, a, b], {})
  const tensors = ranges.map((range) => {
    const input = (prefix: string): Value => builder.input(prefix + range.name, [range.length], 'float32')
    const prefixes = range.update === 'statistic' ? [] : slotsOf(optimizer).map((_, at) => updateInputs.slot(at))
    const [w, slots] = [input(parameterPrefix), prefixes.map(input)]
    const write = (name: string, _: Value, after: Value): void => builder.output(nextPrefix + name, after)
    const updated = usedRows(range, w, slots, given) ?? { w, g: input(gradientPrefix), slots, write }
    const kinds = range.parts && input(updateInputs.kinds)
    const own = kinds ? select(kinds, updated.g, math.number(0)) : updated.g
    const whole = mu === undefined || range.update === 'statistic' ? own : add(own, times(mu, sub(w, input(updateInputs.anchor))))
    const clipped = gradClipValue === undefined ? whole : builder.add('clip', [whole], { min: -gradClipValue, max: gradClipValue })
    return { ...updated, range, kinds, clipped, names: [w, ...slots].map(({ id }) => id) }
  })
  const trained = tensors.filter(({ range }) => range.update === 'optimizer')
  const norm =
    gradClipNorm !== undefined && trained.length > 0 && math.sqrt(trained.map(({ clipped }) => math.squares(clipped)).reduce(add))
  const shrink = norm && math.orOne(math.plus(norm, -gradClipNorm), div(math.number(gradClipNorm), norm))
  for (const { range, w, g, slots, write, kinds, clipped, names } of tensors) {
    const decaying = kinds ? mul(w, math.positivePart(math.plus(kinds, -1))) : w
    const step =
      range.update === 'optimizer' && stepOf(math, optimizer, range.decay, decaying, shrink ? mul(clipped, shrink) : clipped, slots)
    // The gradient of a running statistic is its change.
    const { change, next } = step || { change: g, next: [] }
    write(names[0]!, w, sub(w, kinds ? select(kinds, change, g) : change))
    for (const [at, value] of next.entries()) write(names[1 + at]!, slots[at]!, value)
  }
  return builder.build()
}

/**
 * The rows of a table that a batch has used. The last use of a row gets the gradients of all its uses. The other uses get zeros, for which
 * the optimiser changes nothing, so all changes can be added to the table. Undefined if the gradient is dense.
 */
function usedRows({ name, shape }: UpdatedRange, table: Value, slots: readonly Value[], given: readonly TensorInfo[]): Updated | undefined {
  const { builder } = table
  const shaped = (x: Value, ...extents: number[]): Value => builder.add('reshape', [x], { shape: extents })
  const joined = (prefix: string): Value[] =>
    given
      .filter((output) => output.name.startsWith(prefix) && output.name.slice(prefix.length).replace(/^\d+:/, '') === name)
      .map((output) => builder.input(output.name, [output.length], output.dtype))
  const uses = joined(rowsPrefix)
  if (uses.length === 0) return undefined
  const [ids, gradients] = [uses, joined(rowGradientPrefix)].map((parts) => builder.add('concat', parts, { dim: 0 })) as [Value, Value]
  const [[rows, width], count] = [shape as [number, number], Number(ids.shape[0])]
  const summed = (places: Value, values: Value, into: number): Value =>
    builder.add('embeddingGradient', [places, shaped(values, count, width)], { rows: into })
  const used = (all: Value): Value => shaped(builder.add('embedding', [shaped(all, rows, width), ids], {}, name), count * width)
  return {
    w: used(table),
    g: shaped(summed(builder.add('lastUses', [ids], { rows }), gradients, count), count * width),
    slots: slots.map(used),
    write(input, before, after) {
      const changes = summed(ids, builder.add('sub', [after, before], {}), rows)
      builder.output(nextPrefix + input, builder.add('add', [shaped(builder.value(input), rows, width), changes], {}))
    },
  }
}

/** The amount that a step subtracts from a parameter, and the new values of its slots. @param w - Is 0 where a pack does not decay */
function stepOf(math: Arithmetic, optimizer: UpdateSpec['optimizer'], decays: boolean, w: Value, g: Value, slots: readonly Value[]) {
  const { add, sub, mul, div, times, sqrt, plus, mix, norm, rate } = math
  const decay = decays ? optimizer.weightDecay : 0
  const decayed = (x: Value): Value => (decay === 0 ? x : add(x, times(decay, w)))
  const [first, second] = slots as [Value, Value]
  const adam = (d: Value, { beta1, beta2, epsilon }: Record<'beta1' | 'beta2' | 'epsilon', number>) => {
    const [mean, square] = [mix(beta1, first, d), mix(beta2, second, mul(d, d))]
    return { direction: div(mul(mean, math.ofMean), plus(mul(sqrt(square), math.ofSquare), epsilon)), next: [mean, square] }
  }
  /** The rate of a layer, which is the usual one if a norm is 0, or if the parameter does not decay. */
  const trusted = (ofWeight: Value, ofStep: Value, ratio: Value): Value =>
    decays ? mul(rate, math.orOne(ofWeight, math.orOne(ofStep, ratio))) : rate
  const d = decayed(g)
  switch (optimizer.kind) {
    case 'sgd': {
      if (slots.length === 0) return { change: mul(rate, d), next: [] }
      const velocity = add(times(optimizer.momentum, first), d)
      return { change: mul(rate, optimizer.nesterov ? add(d, times(optimizer.momentum, velocity)) : velocity), next: [velocity] }
    }
    case 'adam': {
      const { direction, next } = adam(optimizer.decoupled ? g : d, optimizer)
      return { change: mul(rate, optimizer.decoupled ? decayed(direction) : direction), next }
    }
    case 'adagrad': {
      const sum = add(first, mul(d, d))
      // Without any epsilon, the rows that no batch has used would be 0 / 0.
      return { change: div(mul(rate, d), plus(sqrt(sum), optimizer.epsilon || 2 ** -126)), next: [sum] }
    }
    case 'rmsprop': {
      const { decay: kept, epsilon, epsilonPlacement, centered, momentum } = optimizer
      const [square, mean] = [mix(kept, first, mul(d, d)), centered ? mix(kept, second, d) : undefined]
      const variance = mean ? math.positivePart(sub(square, mul(mean, mean))) : square
      const step = div(d, epsilonPlacement === 'inside' ? sqrt(plus(variance, epsilon)) : plus(sqrt(variance), epsilon))
      const velocity = momentum > 0 ? add(times(momentum, slots.at(-1)!), step) : undefined
      return { change: mul(rate, velocity ?? step), next: [square, mean, velocity].filter((slot) => slot !== undefined) }
    }
    case 'lars': {
      const [ofWeight, ofGradient] = [norm(w), norm(g)]
      const ratio = div(times(optimizer.trust, ofWeight), add(ofGradient, times(decay, ofWeight)))
      const velocity = add(times(optimizer.momentum, first), mul(trusted(ofWeight, ofGradient, ratio), d))
      return { change: velocity, next: [velocity] }
    }
    case 'lamb': {
      const { direction, next } = adam(g, optimizer)
      const whole = decayed(direction)
      const [ofWeight, ofWhole] = [norm(w), norm(whole)]
      return { change: mul(trusted(ofWeight, ofWhole, div(ofWeight, ofWhole)), whole), next }
    }
  }
}
