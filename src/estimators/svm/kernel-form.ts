import { comparedVectors, type KernelMachine, machineFrom, machineState, pairsOf } from '../../systems/svm/parts/kernel-machine.ts'
import {
  kernelMachineOf,
  leastWeight,
  otherColumns,
  spatialFrom,
  type SpatialMachine,
  spatialState,
} from '../../systems/svm/parts/spatial-machine.ts'
import { Doubles } from '../doubles.ts'
import { defineForm, type Graph, type Lowered } from '../form.ts'
import { lowerCoupling, sigmoidsOf } from './pair-sigmoids.ts'
import { transposed } from '../matrix.ts'

const [id, arrays] = ['kernel-machine', ['vectors', 'coef', 'intercept', 'kernel']]

/** One SVR, or the local SVRs of `svm-spatial`. */
export const ofValues = defineForm<KernelMachine | SpatialMachine>(
  id,
  arrays,
  (state) => ('grid' in state ? spatialFrom(state) : machineFrom(state)),
  (model) => ('locals' in model ? spatialState(model) : machineState(model)),
  (model, graph) => ({ values: 'locals' in model ? lowerVote(model, graph) : lowerDecisions(model, graph), columns: 1 }),
)

export const ofClasses = defineForm(id, arrays, machineFrom, machineState, (machine, graph) => {
  const { sigmoids } = machine
  const answers = lowerDecisions(machine, graph)
  const { onnx, dtype, classes, method } = graph
  if (!sigmoids || method === 'predict' || method === 'decisionFunction') return votesOf(answers, graph)
  const doubles = new Doubles(onnx)
  const probabilities = doubles.cast(lowerCoupling(doubles.cast(answers), sigmoidsOf(sigmoids), classes, doubles), dtype)
  return method ? { probabilities } : { votes: Object.values(votesOf(answers, graph))[0], probabilities }
})

/** With more than two classes, each pair of classes casts one vote. */
function votesOf(answers: string, { onnx, dtype, classes, method }: Graph): Lowered {
  const node = (kind: string, ...inputs: string[]): string => onnx.emit(kind, inputs)
  const number = (value: number): string => onnx.constant([value], [1], dtype)
  if (classes === 2) {
    if (method === 'decisionFunction') return { values: answers, columns: 1 }
    return { scores: onnx.emit('Concat', [node('Neg', answers), answers], { axis: 1 }) }
  }
  const pairs = pairsOf(classes)
  const signs = pairs.flatMap(([first, second]) => Array.from({ length: classes }, (_, c) => Number(c === second) - Number(c === first)))
  const toClasses = (ofPairs: string): string => node('MatMul', ofPairs, onnx.constant(signs, [pairs.length, classes], dtype))
  const forFirst = Array.from({ length: classes }, (_, c) => pairs.filter(([first]) => first === c).length)
  const ones = node('Where', node('Greater', answers, number(0)), number(1), number(0))
  const votes = node('Add', toClasses(ones), onnx.constant(forFirst, [classes], dtype))
  if (method !== 'decisionFunction') return { scores: votes }
  const sums = toClasses(answers)
  return {
    values: node('Add', votes, node('Div', sums, node('Mul', node('Add', node('Abs', sums), number(1)), number(3)))),
    columns: classes,
  }
}

/** Adds the weighted vote of the local SVRs to an ONNX graph, in float64. Returns the name of the predictions, `[batch, 1]`. */
function lowerVote({ kernel, grid, bandwidth, locals }: SpatialMachine, graph: Graph): string {
  const doubles = new Doubles(graph.onnx)
  const node = (kind: string, ...inputs: (string | number)[]): string => doubles.node(kind, inputs)
  const list = (values: Iterable<number>): string => doubles.constant([...values])
  const x = doubles.cast(graph.x)

  const [across, down] = grid.columns.map((column, axis) => {
    const position = node('Mul', node('Sub', doubles.column(x, column), grid.low[axis]), grid.scale[axis])
    const apart = node('Sub', position, list(locals.map(({ centre }) => centre[axis])))
    return node('Mul', apart, apart)
  })
  const squares = node('Add', across, down)
  const exponents = node('Div', node('Sub', doubles.node('ReduceMin', [squares], { axes: [1] }), squares), 2 * bandwidth ** 2)
  const weights = node('Relu', node('Sub', node('Exp', exponents), leastWeight))

  const others = doubles.node('Gather', [x, doubles.integers(...otherColumns(grid, graph.width))], { axis: 1 })
  const votes = locals.map((local) => {
    const standardised = node('Div', node('Sub', others, list(local.means)), list(local.scales))
    return lowerDecisions(kernelMachineOf(kernel, local), { ...graph, x: standardised, dtype: 'float64' })
  })
  return doubles.cast(doubles.rowSums(node('Mul', doubles.normalised(weights), doubles.join(votes))), graph.dtype)
}

/** Adds the decision function of every pair of classes, and returns the name of its output, `[batch, pairs]`. */
function lowerDecisions(machine: KernelMachine, { onnx, x: given, dtype }: Graph): string {
  const { width: d, coef, intercepts, counts, ...kernel } = machine
  const constant = (values: readonly number[], ...shape: number[]) => onnx.constant(values, shape, dtype)
  const node = (kind: string, ...inputs: string[]): string => onnx.emit(kind, inputs)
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
  const origin = compared.isMoved && compared.isFar ? compared.origin : undefined
  const vectors = origin ? Float64Array.from(machine.vectors, (value, at) => value - origin[at % d]) : machine.vectors
  const x = origin ? node('Sub', given, constant([...origin], d)) : given
  let k = node('MatMul', x, constant([...transposed(vectors, m)], d, m))
  if (kernel.kernel === 'rbf') {
    const squares = Array.from({ length: m }, (_, i) =>
      Array.from(vectors.subarray(i * d, (i + 1) * d)).reduce((sum, value) => sum + value ** 2, 0),
    )
    const own = node('MatMul', node('Mul', x, x), constant(Array<number>(d).fill(1), d, 1))
    const apart = node('Sub', node('Add', own, constant(squares, m)), node('Mul', k, constant([2], 1)))
    const exponent = node('Mul', node('Relu', apart), constant([-gamma], 1))
    k = compared.isNear() ? lessThanOne(exponent) : node('Exp', exponent)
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
    factors.reduce((sum, own, i) => sum + (origin ? own[pair] * compared.atOrigin[i] : 0), intercept),
  )
  return node('Add', node('MatMul', k, constant(factors.flat(), m, pairs.length)), constant(offsets, pairs.length))
}
