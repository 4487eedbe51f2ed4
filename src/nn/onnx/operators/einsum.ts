/** Imports Einsum as transposes, sums and matrix products. */
import type { Value } from '../../graph/builder.ts'
import { type Dim, mergedDim } from '../../graph/graph.ts'
import type { Reader, Step } from '../step.ts'

/** A value with a label for each dimension. */
interface Term {
  readonly value: Value
  readonly labels: readonly string[]
}

/** The labels in a part of the equation. The dimensions of an ellipsis are numbered from its end, so that they broadcast. */
function labelsOf(text: string, hidden: number): string[] {
  const numbers = Array.from({ length: hidden }, (_, i) => String(hidden - i))
  return (text.match(/\.\.\.|[a-z]/gi) ?? []).flatMap((label) => (label === '...' ? numbers : label))
}

/** Multiplies the operands from left to right. */
export const einsum: Reader = (step) => {
  const equation = step.attributes.string('equation', '')
  const [left = '', right] = equation.split('->')
  const parts = left.split(',')
  const hidden = parts.map((part, i) => step.shape(i).length - labelsOf(part, 0).length)
  const terms = parts.map((part, i): Term => ({ value: step.value(i), labels: labelsOf(part, hidden[i]!) }))
  if (terms.some(({ value, labels }) => new Set(labels).size !== value.shape.length))
    throw step.fault('has an unsupported equation', 'a different letter for each dimension of an operand', equation)
  const single = labelsOf(left, 0).filter((label, _, all) => all.indexOf(label) === all.lastIndexOf(label))
  const wanted = labelsOf(right ?? `...${single.sort().join('')}`, Math.max(...hidden))
  const result = terms.reduce((a, b, i) => product(step, a, b, [...wanted, ...terms.slice(i + 1).flatMap(({ labels }) => labels)]))
  return arranged(step, result, wanted)
}

/** The value with these dimensions, summed over its others. */
function arranged(step: Step, { value, labels }: Term, wanted: readonly string[]): Value {
  const dims = labels.flatMap((label, d) => (wanted.includes(label) ? [] : d))
  const kept = labels.filter((label) => wanted.includes(label))
  const order = wanted.map((label) => kept.indexOf(label))
  return step.transpose(dims.length === 0 ? value : step.add('reduceSum', [value], { dims }), order)
}

function product(step: Step, a: Term, b: Term, needed: readonly string[]): Term {
  const sizeOf = (label: string): Dim =>
    [a, b].map(({ value, labels }) => value.shape[labels.indexOf(label)] ?? 1).find((size) => size !== 1) ?? 1
  const common = a.labels.filter((label) => b.labels.includes(label))
  const stack = common.filter((label) => needed.includes(label))
  const summed = common.filter((label) => !needed.includes(label))
  const own = ({ labels }: Term): string[] => labels.filter((label) => needed.includes(label) && !common.includes(label))
  const matrices = [a, b].map((term) => {
    const order = [...stack, ...own(term), ...summed]
    const whole = step.broadcast(arranged(step, term, order), order.map(sizeOf))
    return step.reshape(whole, [...stack.map(sizeOf), mergedDim(own(term).map(sizeOf)), mergedDim(summed.map(sizeOf))])
  })
  const flags = { transposeA: false, transposeB: true }
  const value = stack.length === 0 ? step.add('matmul', matrices, flags) : step.add('batchMatmul', matrices, { ...flags, factor: 1 })
  const labels = [...stack, ...own(a), ...own(b)]
  return { value: step.reshape(value, labels.map(sizeOf)), labels }
}
