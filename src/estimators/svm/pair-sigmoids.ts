/** The probabilities of `SVC`: a sigmoid for each pair of classes, fitted to held-out decisions as in LIBSVM. */
import type { Dataset } from '../../data/dataset.ts'
import { warn } from '../../base/warn.ts'
import { rowsBy, rowsOfFolds, stratifiedFolds } from '../../data/rows/fold-numbers.ts'
import { drawnOrder } from '../../data/rows/order.ts'
import { take } from '../../data/rows/take.ts'
import { fitSigmoid, type Sigmoid, sigmoidAt } from '../ensemble/calibration/sigmoid.ts'
import { deciderOf, type KernelMachine, pairsOf } from '../../systems/svm/parts/kernel-machine.ts'
import type { Doubles } from '../doubles.ts'
import { blocksOf } from '../matrix.ts'
import { solvePositive } from '../../base/solve-positive.ts'

const foldCount = 5
const foldStream = 49

/**
 * Fits the sigmoids, and returns their parameters, `[pairs, 2]`.
 * @param fitOn - Fits a machine on the rows with these numbers
 */
export async function fitPairSigmoids(
  data: Dataset,
  { seed, weights }: { readonly seed: number; readonly weights: ArrayLike<number> | undefined },
  fitOn: (rows: Int32Array) => Promise<KernelMachine>,
): Promise<Float64Array> {
  const labels = data.target!.values
  const pairs = pairsOf(data.classes!.length)
  const byClass = rowsBy<number>(labels)
  const folds = stratifiedFolds([...byClass.values()], foldCount, (numbers, j) => drawnOrder(seed, foldStream, j, numbers))
  const decisions = new Float64Array(data.rows * pairs.length)
  for (const [train, test] of rowsOfFolds(folds, foldCount).filter(([, own]) => own.length > 0)) {
    const known = new Set(Array.from(weights ? train.filter((row) => weights[row] > 0) : train, (row) => labels[row]))
    if (known.size > 1) {
      const decide = deciderOf(await fitOn(train))
      for (const { first, values } of blocksOf(take(data, test))) {
        const found = decide(values)
        for (let at = 0, i = first; at < found.length; at += pairs.length, i++)
          decisions.set(found.subarray(at, at + pairs.length), test[i] * pairs.length)
      }
    }
    // If the training rows lack one class of a pair, the other class wins.
    for (const [pair, [first, second]] of pairs.entries())
      if (!known.has(first) || !known.has(second))
        for (const row of test) decisions[row * pairs.length + pair] = Number(known.has(second)) - Number(known.has(first))
  }
  const sigmoids = pairs.flatMap(([first, second], pair) => {
    const rows = [first, second].flatMap((label) => byClass.get(label) ?? [])
    const scores = Float64Array.from(rows, (row) => decisions[row * pairs.length + pair])
    const isSecond = rows.map((row) => Number(labels[row] === second))
    return fitSigmoid(scores, isSecond, weights && rows.map((row) => weights[row]))
  })
  const all = Float64Array.from(sigmoids)
  const isRare = (label: number): boolean => (byClass.get(label)?.length ?? 0) < foldCount
  if (sigmoidsOf(all).some(([slope], pair) => slope > 0 && pairs[pair].some(isRare)))
    warn(
      `SVC: some probabilities contradict the votes — expected at least ${foldCount} rows of each class (add rows, or turn probability off)`,
    )
  return all
}

/** The result of {@link fitPairSigmoids} as a list. */
export const sigmoidsOf = (all: Float64Array): Sigmoid[] =>
  Array.from({ length: all.length / 2 }, (_, pair) => [all[2 * pair], all[2 * pair + 1]])

/** The probability of a class within a pair stays this far from 0 and 1. */
const leastPairShare = 1e-7

/**
 * Converts the decisions of all pairs of classes to probabilities, `[rows, classes]`.
 *
 * With r_ij the probability of class i within the pair (i, j), the result p minimises pᵀQp = Σ (r_ji·p_i − r_ij·p_j)² and sums to 1. It is
 * therefore proportional to the solution of (Q + 11ᵀ)·p = 1, whose matrix is positive definite.
 * @param decisions - `[rows, pairs]`
 * @param sigmoids - For each pair, the probability of its second class
 * @see Wu, Lin, Weng, Probability estimates for multi-class classification by pairwise coupling, JMLR 2004
 */
export function couplePairs(decisions: Float64Array, sigmoids: readonly Sigmoid[], classes: number): Float64Array {
  const pairs = pairsOf(classes)
  const shares = new Float64Array((decisions.length / pairs.length) * classes)
  const matrix = new Float64Array(classes * classes)
  const solution = new Float64Array(classes)
  const sides = [solution]
  for (let from = 0, to = 0; to < shares.length; to += classes) {
    matrix.fill(1)
    for (let pair = 0; pair < pairs.length; pair++) {
      const [first, second] = pairs[pair]
      const share = Math.min(1 - leastPairShare, Math.max(leastPairShare, sigmoidAt(sigmoids[pair], decisions[from++])))
      matrix[first * classes + first] += share * share
      matrix[second * classes + second] += (1 - share) * (1 - share)
      matrix[second * classes + first] -= share * (1 - share)
    }
    solution.fill(1)
    solvePositive(matrix, classes, sides, 1e-15)
    let sum = 0
    for (let c = 0; c < classes; c++) sum += Math.abs(solution[c])
    for (let c = 0; c < classes; c++) shares[to + c] = Math.abs(solution[c]) / sum
  }
  return shares
}

/** `couplePairs` in an ONNX graph. ONNX has no solver, so the graph has one step of Gauss–Jordan elimination per class. */
export function lowerCoupling(decisions: string, sigmoids: readonly Sigmoid[], classes: number, graph: Doubles): string {
  const { node } = graph
  const [slopes, offsets] = [0, 1].map((at) => graph.constant(sigmoids.map((sigmoid) => sigmoid[at])))
  const exact = graph.fallingSigmoid(node('Add', [node('Mul', [decisions, slopes]), offsets]))
  const ofSecond = node('Min', [node('Max', [exact, leastPairShare]), 1 - leastPairShare])
  const ofFirst = node('Sub', [1, ofSecond])
  if (classes === 2) return graph.join([ofFirst, ofSecond])
  const places = Array<number>(classes * classes).fill(0)
  for (const [pair, [first, second]] of pairsOf(classes).entries()) {
    places[first * classes + second] = pair
    places[second * classes + first] = sigmoids.length + pair
  }
  const identity = places.map((_, at) => Number(at % (classes + 1) === 0))
  const diagonal = graph.constant(identity, [classes, classes])
  const picked = node('Gather', [graph.join([ofFirst, ofSecond]), graph.onnx.constant(places, [classes, classes], 'int64')], { axis: 1 })
  const r = node('Mul', [picked, node('Sub', [1, diagonal])])
  const squares = node('Mul', [graph.rowSums(node('Mul', [r, r])), diagonal])
  let matrix = node('Add', [node('Sub', [squares, node('Mul', [r, node('Transpose', [r], { perm: [0, 2, 1] })])]), 1])
  let side = graph.constant(Array<number>(classes).fill(1), [1, classes, 1])
  for (let c = 0; c < classes; c++) {
    const column = node('Gather', [matrix, graph.integers(c)], { axis: 2 })
    const unit = graph.constant(identity.slice(c * classes, (c + 1) * classes), [classes, 1])
    const factors = node('Div', [node('Sub', [column, unit]), graph.column(column, c)])
    const eliminated = (x: string): string => node('Sub', [x, node('Mul', [factors, graph.column(x, c)])])
    side = eliminated(side)
    if (c < classes - 1) matrix = eliminated(matrix)
  }
  return graph.normalised(node('Abs', [node('Squeeze', [side, graph.integers(2)])]))
}
