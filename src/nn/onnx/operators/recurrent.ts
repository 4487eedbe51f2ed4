/** Imports LSTM and GRU nodes that use the default activations and have time-major sequences. */
import type { Value } from '../../graph/builder.ts'
import { type Dim, formatShape, isBatchDim, perSample, timesBatch } from '../../graph/graph.ts'
import { progression } from '../fold.ts'
import { known, type Static } from '../operand.ts'
import type { FileNode } from '../proto.ts'
import type { Reader, Step } from '../step.ts'
import { picked } from './pieces.ts'

/** The ONNX index of each of tutti's gates. LSTM: i f g o in tutti, i o f c in ONNX. GRU: r z n in tutti, z r h in ONNX. */
export const gates = { LSTM: [0, 2, 3, 1], GRU: [1, 0, 2] } as const

type Kind = keyof typeof gates

const usual: Readonly<Record<Kind, readonly string[]>> = { LSTM: ['Sigmoid', 'Tanh', 'Tanh'], GRU: ['Sigmoid', 'Tanh'] }

/** Names the unsupported attribute or input of a recurrent node. Undefined if the node is supported or not recurrent. */
export function unreadVariant({ op, domain, inputs, attributes }: FileNode): string | undefined {
  if (domain !== '' || !(op === 'LSTM' || op === 'GRU')) return undefined
  const read: Readonly<Record<string, number | string>> = { layout: 0, input_forget: 0, clip: 0 }
  for (const [name, value] of Object.entries(read)) {
    const given = attributes.get(name) ?? value
    if (given !== value) return `${name} ${String(given)}`
  }
  if (op === 'GRU' && attributes.get('linear_before_reset') !== 1) return 'linear_before_reset 0'
  const activations = attributes.get('activations') as readonly string[] | undefined
  if (activations?.some((name, i) => name !== usual[op][i % usual[op].length])) return `activations ${activations.join(', ')}`
  if ((inputs[4] ?? '') !== '') return 'sequence_lens'
  return (inputs[7] ?? '') === '' ? undefined : 'peepholes'
}

/** The elements from row `from` on, with the gates in tutti's order. Each row has `width` elements. */
function inOurOrder({ data }: Static, kind: Kind, hidden: number, width: number, from = 0): number[] {
  return gates[kind].flatMap((gate) => Array.from({ length: hidden * width }, (_, i) => Number(data[(from + gate * hidden) * width + i])))
}

/** Converts W or R to a parameter in tutti's gate order. */
function matrixOf(step: Step, input: 1 | 2, kind: Kind, hidden: number): Value {
  const tensor = step.operand(input) as Static
  const [, rows, width] = tensor.shape as [number, number, number]
  const ours = { ...tensor, shape: [rows, width], data: inOurOrder(tensor, kind, hidden, width) }
  return step.network.parameter(ours, 'weight', step.layer, { name: `${step.layer}.${input === 1 ? 'weight' : 'recurrent'}` })
}

/** The input bias and the recurrent bias in tutti's gate order, or zeros if the file has none. */
function biasesOf(step: Step, kind: Kind, hidden: number): readonly [number[], number[]] {
  const count = gates[kind].length * hidden
  const tensor = step.has(3) ? (step.operand(3) as Static) : known('float32', [1, 2 * count], new Float32Array(2 * count))
  return [inOurOrder(tensor, kind, hidden, 1), inOurOrder(tensor, kind, hidden, 1, count)]
}

function biasParameter(step: Step, role: string, data: readonly number[]): Value {
  return step.network.parameter(known('float32', [data.length], data), 'bias', step.layer, { name: `${step.layer}.${role}` })
}

/** The input projection of all steps, `[steps, batch, gates·hidden]`. */
function projected(step: Step, x: Value, { weight, bias }: Weights): Value {
  const [steps, batch, features] = x.shape as [Dim, Dim, Dim]
  if (typeof steps !== 'number' || !isBatchDim(batch)) {
    throw step.fault('needs time-major sequences of fixed length', '[steps, batch, features]', formatShape(x.shape))
  }
  const rows = step.reshape(x, [timesBatch(steps * perSample(batch)), features])
  const product = step.add('matmul', [rows, weight, bias], { transposeA: false, transposeB: true })
  return step.reshape(product, [steps, batch, weight.shape[0] as number])
}

/** An initial state `[directions, batch, hidden]`. Undefined if it is absent or all zeros. */
function initial(step: Step, input: 5 | 6): Value | undefined {
  const operand = step.inputs[input]
  if (operand === undefined) return undefined
  if (operand.kind === 'static' && operand.weight !== undefined && step.network.module) return step.value(input)
  if (operand.kind === 'static') return Array.from(operand.data).every((element) => element === 0) ? undefined : step.value(input)
  return isZero(step, operand.value.id) ? undefined : operand.value
}

/** Whether a value is constant zero, in any shape. */
function isZero(step: Step, id: string): boolean {
  const node = step.network.builder.node(id)
  switch (node?.op) {
    case 'fill':
      return node.attrs.value === 0
    case 'constant':
      return node.attrs.values.every((value) => value === 0)
    case 'reshape':
    case 'slice':
    case 'transpose':
    case 'broadcastTo':
      return isZero(step, node.inputs[0] as string)
    default:
      return false
  }
}

/** The weights of one direction, in tutti's gate order. */
interface Weights {
  readonly weight: Value
  readonly recurrent: Value
  /** The sum of the two biases. */
  readonly bias: Value
  /** The recurrent bias of a GRU's candidate. It is not in the sum, because the reset gate multiplies it. */
  readonly candidateBias?: Value
}

/** Converts stored tensors to the parameters of tutti's own recurrent layers. */
function storedWeights(step: Step, kind: Kind, hidden: number): Weights {
  const [ofInput, ofState] = biasesOf(step, kind, hidden)
  const [weight, recurrent] = [matrixOf(step, 1, kind, hidden), matrixOf(step, 2, kind, hidden)]
  const sum = ofInput.map((value, i) => value + (kind === 'LSTM' || i < 2 * hidden ? ofState[i]! : 0))
  const common = { weight, recurrent, bias: biasParameter(step, 'bias', sum) }
  return kind === 'LSTM' ? common : { ...common, candidateBias: biasParameter(step, 'candidateBias', ofState.slice(2 * hidden)) }
}

/** Derives the weights in the graph. The parameters thus stay those of the file, and both biases are trained, as in PyTorch. */
function computedWeights(step: Step, kind: Kind, hidden: number, direction: number): Weights {
  const count = gates[kind].length * hidden
  const part = (input: number, from = 0): Value => {
    if (!step.has(input)) return step.filled(0, [count])
    const all = step.parameter(input, input === 3 ? 'bias' : 'weight')
    const rows = gates[kind].flatMap((gate) => progression(from + gate * hidden, hidden, 1))
    return picked(step, step.reshape(step.slice(all, 0, direction, direction + 1), all.shape.slice(1)), 0, rows)
  }
  const [weight, recurrent, ofInput, ofState] = [part(1), part(2), part(3), part(3, count)]
  if (kind === 'LSTM') return { weight, recurrent, bias: step.add('add', [ofInput, ofState], {}) }
  const outer = step.add('pad', [step.slice(ofState, 0, 0, 2 * hidden)], { before: [0], after: [hidden] })
  return { weight, recurrent, bias: step.add('add', [ofInput, outer], {}), candidateBias: step.slice(ofState, 0, 2 * hidden, count) }
}

/** The states after every step, each `[steps, batch, hidden]`: h, and for an LSTM also c. */
function statesOf(step: Step, x: Value, weights: Weights, direction: number): Value[] {
  const { recurrent, candidateBias } = weights
  const sums = projected(step, x, weights)
  const shape = sums.shape.with(2, recurrent.shape[1]!)
  const [h, c] = [initial(step, 5), initial(step, 6)].map((all) => all && step.slice(all, 0, direction, direction + 1))
  if (candidateBias) return [step.add('gru', [sums, recurrent, candidateBias, ...(h ? [step.reshape(h, shape.slice(1))] : [])], {})]
  const zeros = (): Value => step.filled(0, shape.with(0, 1))
  const before = h === undefined && c === undefined ? [] : [step.add('concat', [h ?? zeros(), c ?? zeros()], { dim: 0 })]
  const both = step.add('lstm', [sums, recurrent, ...before], {})
  return [0, 1].map((start) => step.reshape(step.slice(both, 0, start, start + 1), shape))
}

/** Outputs Y `[steps, directions, batch, hidden]`, and the last states `[directions, batch, hidden]`. */
export const recurrence: Reader = (step) => {
  step.attributes.require('direction', 'forward', ['forward', 'reverse', 'bidirectional'])
  const given = step.attributes.string('direction', 'forward')
  const directions = given === 'bidirectional' ? ['forward', 'reverse'] : [given]
  const [kind, hidden, steps] = [step.node.op as Kind, Number(step.shape(2)[2]), Number(step.shape(0)[0])]
  const isStored = given === 'forward' && !step.network.module && step.inputs.slice(1, 4).every((operand) => operand?.kind !== 'computed')
  const results = directions.map((direction, d) => {
    const inOrder = (value: Value): Value => (direction === 'forward' ? value : picked(step, value, 0, progression(steps - 1, steps, -1)))
    const weights = isStored ? storedWeights(step, kind, hidden) : computedWeights(step, kind, hidden, d)
    const states = statesOf(step, inOrder(step.value(0)), weights, d)
    const all = inOrder(states[0]!)
    return [step.reshape(all, all.shape.toSpliced(1, 0, 1)), ...states.map((state) => step.slice(state, 0, steps - 1, steps))]
  })
  const [first = [], second] = results
  return second ? first.map((value, i) => step.add('concat', [value, second[i]!], { dim: i === 0 ? 1 : 0 })) : first
}
