import { growthKernels } from '../../../base/kernels/impurity.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { word } from '../../../base/rng.ts'
import type { Site, State, Task } from '../../../engine/roles/role.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { type CodedRows, codeRows } from './coded-rows.ts'
import { committeeFrom, GrowingCommittee } from './committee.ts'
import type { ForestMemory } from './forest-site.ts'
import { drawByWeight, growTree, hard, wholeTree } from './grow-impurity.ts'
import { noBetterThanGuessing } from './samme.ts'
import { decodeTrees, encodeTree, leafOf, type Tree } from './tree.ts'
import { valueKindOf, type Values } from './value-kind.ts'

/** Options of AdaBoost, as its system declares them. */
export interface RoundOptions extends Readonly<Record<string, unknown>> {
  readonly depth: number
  readonly learningRate: number
  readonly power: 'linear' | 'square' | 'exponential'
}

/** AdaBoost, a round at a time. */
export interface Rounds {
  /** Trains a tree, reweights the rows, and returns the tree's error. */
  next(): Task<number>
  /** Whether another round can help. */
  readonly goesOn: boolean
  readonly state: State
}

/** The random stream for sampling rows. */
const drawStream = 10
/** A row with a positive weight never falls below this weight. */
const leastWeight = 2 ** -52

/** Encodes the rows together with the other workers of the process. When resuming, restores the row weights from the saved trees. */
export function* openRounds(site: Site<unknown, RoundOptions>): Task<Rounds> {
  const { data, rank, worldSize: p, rows: n, width: d, classes: K, options, seed, firstStep } = site
  const { rows: ofProcess, growth: ofRanks, sums: ofSums } = site.shared.memory as ForestMemory
  const [growth, sums] = [ofRanks[rank], ofSums[rank]]
  const kernels = growthKernels(Segment.of(ofProcess.codes) as Segment)
  const Kind = valueKindOf(data, 0, n)
  const rows = codeRows(kernels, data, { start: 0, end: n }, ofProcess, growth, Kind)
  yield* site.sumOf(0) // Wait until all columns are encoded.

  const x: Values = rowsAs<Values>(Kind, data, 0, n)
  const { targets } = data
  const centre = rows.origin[0]
  // The trees of classes read the weights in place. Those of values get a sample instead.
  const w = K > 0 ? growth.weights : new Float64Array(n)
  if (data.weight) w.set(data.weight.subarray(0, n))
  else w.fill(1)
  const off = new Float64Array(n)
  const committee = new GrowingCommittee(undefined, centre)
  let goesOn = true
  normalize(w, sumOf(w))

  const before = site.resumed && committeeFrom(site.resumed)
  for (const [tree] of before?.groups ?? []) vote(tree)
  if (before) return rounds(new GrowingCommittee(before))
  return rounds(committee)

  function rounds(learned: GrowingCommittee): Rounds {
    let t = firstStep
    return {
      *next() {
        const { tree, gains } = K > 0 ? yield* classTree() : valueTree(t)
        t++
        const { error, alpha } = vote(tree)
        // A tree that is no better than guessing has no vote.
        if (alpha === undefined) {
          if (learned.size === 0) {
            if (K > 0) throw noBetterThanGuessing('boost-adaboost')
            learned.add([tree], 1, gains)
          }
        } else learned.add([tree], alpha, gains)
        return error
      },
      get goesOn() {
        return goesOn
      },
      get state() {
        return learned.state
      },
    }
  }

  /** Grows a classification tree. For stumps, each worker searches some of the columns, and the best stump wins. */
  function* classTree(): Task<{ readonly tree: Tree; readonly gains: Float64Array }> {
    const isSpread = options.depth === 1 && p > 1
    const [first, end] = isSpread ? [Math.floor((rank * d) / p), Math.floor(((rank + 1) * d) / p)] : [0, d]
    const limits = { ...wholeTree, features: d, depth: options.depth, columns: { first, count: end - first } }
    const own = growTree(kernels, rows, K, growth, limits)
    if (!isSpread) return { tree: hard(own), gains: growth.gains.slice() }
    // Each worker fills its own part of a sum: the gain, and then the words of the stump.
    const size = 10 + 2 * K
    const offers = new Float64Array(size * p)
    const words = new Int32Array(encodeTree(hard(own)).buffer)
    offers.set([own.feature.length > 0 ? sumOf(growth.gains) : -1, words.length, ...words], rank * size)
    yield* site.sum(offers)
    let best = 0
    for (let at = size; at < offers.length; at += size) if (offers[at] > offers[best]) best = at
    const [tree] = decodeTrees(bytesOf(new Int32Array(offers.subarray(best + 2, best + 2 + offers[best + 1]))))
    const gains = new Float64Array(d)
    for (const f of tree.feature) gains[f < 0 ? ~f : f] = offers[best]
    return { tree, gains }
  }

  /** Grows a regression tree on rows that are sampled by their weight. */
  function valueTree(t: number): { readonly tree: Tree; readonly gains: Float64Array } {
    drawByWeight(kernels, w, sums, growth, [word(seed, drawStream, t, 0), word(seed, drawStream, t, 1)])
    const limits = { ...wholeTree, criterion: 'squared_error', features: d, depth: options.depth } as const
    return { tree: growTree(kernels, rows, 0, growth, limits), gains: growth.gains.slice() }
  }

  /** Writes the loss of each row to `off`, and returns their weighted sum. */
  function errorOf(tree: Tree): number {
    const { power } = options
    let most = 0
    for (let i = 0; i < n; i++) {
      const leaf = leafOf(tree, x, i * d)
      const y = targets[i]
      off[i] = K > 0 ? 1 - tree.leaves[leaf * K + y] : Math.abs(tree.leaves[leaf] - (y - centre))
      if (w[i] > 0) most = Math.max(most, off[i])
    }
    let error = 0
    for (let i = 0; i < n; i++) {
      if (K === 0 && most > 0) {
        const share = off[i] / most
        off[i] = power === 'linear' ? share : power === 'square' ? share * share : 1 - Math.exp(-share)
      }
      error += w[i] * off[i]
    }
    return error
  }

  /** Reweights the rows by the tree's errors. Returns its error, and its vote `alpha` if it has one. */
  function vote(tree: Tree): { readonly error: number; readonly alpha?: number } {
    const error = K > 0 && tree.feature.length === 1 ? stumpError(tree, rows, w, off) : errorOf(tree)
    if (error <= 0) {
      goesOn = false
      return { error: 0, alpha: 1 }
    }
    if (error >= (K > 0 ? 1 - 1 / K : 0.5)) {
      goesOn = false
      return { error }
    }
    const odds = Math.log((1 - error) / error)
    const alpha = options.learningRate * (K > 0 ? odds + Math.log(K - 1) : odds)
    for (let i = 0; K === 0 && i < n; i++) w[i] *= Math.exp(-alpha * (1 - off[i]))
    normalize(w, K > 0 ? raiseWrong(w, off, Math.exp(alpha)) : sumOf(w))
    return { error, alpha }
  }
}

// Every worker repeats the following loops, so they avoid branches that depend on a row.

/** Sets `off` to 1 for the rows that a stump misclassifies, and returns their weight. It reads one column of codes instead of all rows. */
function stumpError({ feature, threshold, children, leaves, outputs }: Tree, rows: CodedRows, w: Float64Array, off: Float64Array): number {
  const { codes, highest, numCodes, targets } = rows
  const f = feature[0] < 0 ? ~feature[0] : feature[0]
  const column = new Uint16Array(codes.buffer, codes.byteOffset + 2 * f * w.length, w.length)
  const values = highest.subarray((2 * f * highest.length) / numCodes.length)
  const lastLeft = values.subarray(0, numCodes[f]).findLastIndex((value) => value <= threshold[0])
  let error = 0
  for (let i = 0; i < w.length; i++) {
    off[i] = 1 - leaves[~children[(lastLeft - column[i]) >>> 31] * outputs + targets[i]]
    error += w[i] * off[i]
  }
  return error
}

/** Multiplies the weights of the rows whose `off` is 1, and returns the sum of all weights. */
function raiseWrong(w: Float64Array, off: Float64Array, factor: number): number {
  const factors = Float64Array.of(1, factor)
  let sum = 0
  for (let i = 0; i < w.length; i++) if (w[i] > 0) sum += w[i] *= factors[off[i] | 0]
  return sum
}

function sumOf(values: Float64Array): number {
  return values.reduce((a, b) => a + b, 0)
}

function normalize(w: Float64Array, sum: number): void {
  for (let i = 0; i < w.length; i++) if (w[i] > 0) w[i] = Math.max(w[i] / sum, leastWeight)
}
