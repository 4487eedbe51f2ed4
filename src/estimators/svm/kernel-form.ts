import { comparedVectors, type KernelMachine, machineFrom, machineState, pairsOf } from '../../learners/svm/kernel-machine.ts'
import { defineForm, type Form, type Graph, type Lowered } from '../form.ts'

function kernelForm(lower: (answers: string, graph: Graph) => Lowered): Form<KernelMachine> {
  const arrays = ['vectors', 'coef', 'intercept', 'kernel']
  return defineForm('kernel-machine', arrays, machineFrom, machineState, (machine, graph) => lower(decisionsOf(machine, graph), graph))
}

export const ofValues = kernelForm((values) => ({ values, columns: 1 }))

/** With more than two classes, each pair of classes casts one vote. */
export const ofClasses = kernelForm((answers, { onnx, dtype, classes }) => {
  if (classes === 2) {
    const [others] = onnx.node('Neg', [answers], {}, 1) as [string]
    return { scores: onnx.node('Concat', [others, answers], { axis: 1 }, 1)[0] }
  }
  const pairs = pairsOf(classes)
  const votes = pairs.flatMap(([first, second]) => Array.from({ length: classes }, (_, c) => Number(c === second) - Number(c === first)))
  const forFirst = Array.from({ length: classes }, (_, c) => pairs.filter(([first]) => first === c).length)
  const [isSecond] = onnx.node('Greater', [answers, onnx.constant([0], [1], dtype)], {}, 1) as [string]
  const [ones] = onnx.node('Where', [isSecond, onnx.constant([1], [1], dtype), onnx.constant([0], [1], dtype)], {}, 1) as [string]
  const [moved] = onnx.node('MatMul', [ones, onnx.constant(votes, [pairs.length, classes], dtype)], {}, 1) as [string]
  return { scores: onnx.node('Add', [moved, onnx.constant(forFirst, [classes], dtype)], {}, 1)[0] }
})

/** Adds the decision function of every pair of classes, and returns the name of its output, `[batch, pairs]`. */
function decisionsOf(machine: KernelMachine, { onnx, x: given, dtype }: Graph): string {
  const { width: d, coef, intercepts, counts, ...kernel } = machine
  const constant = (values: readonly number[], ...shape: number[]) => onnx.constant(values, shape, dtype)
  const node = (kind: string, ...inputs: string[]): string => onnx.node(kind, inputs, {}, 1)[0]
  /** Computes exp(z) − 1, which is precise for a small z. Subtracting 1 does not change the result, because the coefficients sum to 0. */
  const lessThanOne = (z: string): string => {
    const series = [4, 3, 2].reduce((sum, divisor) => node('Add', node('Mul', node('Mul', z, constant([1 / divisor], 1)), sum), one), one)
    return node('Where', node('Greater', z, constant([-(2 ** -10)], 1)), node('Mul', z, series), node('Sub', node('Exp', z), one))
  }
  const { gamma, coef0, degree } = kernel
  const m = machine.vectors.length / d
  const one = constant([1], 1)
  // Rows far from 0 are shifted to an origin near the support vectors, so that squares and products keep their precision.
  const compared = comparedVectors(machine)
  const origin = compared?.isMoved && compared.origin.some((value) => value !== 0) ? compared.origin : undefined
  const vectors = origin ? Float64Array.from(machine.vectors, (value, at) => value - origin[at % d]) : machine.vectors
  const x = origin ? node('Sub', given, constant([...origin], d)) : given
  const columns = Array.from({ length: d * m }, (_, i) => vectors[(i % m) * d + Math.floor(i / m)])
  let k = node('MatMul', x, constant(columns, d, m))
  if (kernel.kernel === 'rbf') {
    const squares = Array.from({ length: m }, (_, i) =>
      Array.from(vectors.subarray(i * d, (i + 1) * d)).reduce((sum, value) => sum + value ** 2, 0),
    )
    const own = node('MatMul', node('Mul', x, x), constant(Array<number>(d).fill(1), d, 1))
    const apart = node('Sub', node('Add', own, constant(squares, m)), node('Mul', k, constant([2], 1)))
    const exponent = node('Mul', node('Relu', apart), constant([-gamma], 1))
    k = compared?.isNear ? lessThanOne(exponent) : node('Exp', exponent)
  } else if (kernel.kernel !== 'linear') {
    const scaled = node('Add', node('Mul', k, constant([gamma], 1)), constant([coef0], 1))
    k = kernel.kernel === 'poly' ? node('Pow', scaled, constant([degree], 1)) : node('Tanh', scaled)
  }
  const pairs = counts ? pairsOf(counts.length) : [[0, 1] as const]
  const classOf = counts && Array.from(counts).flatMap((count, c) => Array<number>(count).fill(c))
  const factors = Array.from({ length: m }, (_, i) =>
    pairs.map(([first, second]) => {
      if (!classOf) return coef[i]
      return classOf[i] === first ? coef[(second - 1) * m + i] : classOf[i] === second ? coef[first * m + i] : 0
    }),
  )
  const offsets = Array.from(intercepts, (intercept, pair) =>
    factors.reduce((sum, own, i) => sum + (origin ? own[pair] * compared!.atOrigin[i] : 0), intercept),
  )
  return node('Add', node('MatMul', k, constant(factors.flat(), m, pairs.length)), constant(offsets, pairs.length))
}
