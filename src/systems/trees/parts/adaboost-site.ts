import { growthKernels } from '../../../base/kernels/impurity.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { word } from '../../../base/rng.ts'
import type { Site, State, Task } from '../../../engine/roles/role.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { codeRows } from './coded-rows.ts'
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
  const w = Float64Array.from({ length: n }, (_, i) => data.weight?.[i] ?? 1)
  const off = new Float64Array(n)
  const committee = new GrowingCommittee(undefined, centre)
  let goesOn = true
  normalize()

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
    growth.weights.set(w)
    const limits = { ...wholeTree, features: d, depth: options.depth, columns: { first, count: end - first } }
    const own = growTree(kernels, rows, K, growth, limits)
    if (!isSpread) return { tree: hard(own), gains: growth.gains.slice() }
    const gains = new Float64Array(d * p)
    gains.set(growth.gains, rank * d)
    yield* site.sum(gains)
    const trees = (yield* site.gather(encodeTree(hard(own)))).flatMap(decodeTrees)
    const gainOf = (of: number): number => gains.subarray(of * d, (of + 1) * d).reduce((a, b) => a + b, 0)
    const best = trees.reduce((most, { feature }, of) => {
      if (feature.length === 0) return most
      return trees[most].feature.length === 0 || gainOf(of) > gainOf(most) ? of : most
    }, 0)
    return { tree: trees[best], gains: gains.slice(best * d, (best + 1) * d) }
  }

  /** Grows a regression tree on rows that are sampled by their weight. */
  function valueTree(t: number): { readonly tree: Tree; readonly gains: Float64Array } {
    drawByWeight(kernels, w, sums, growth, [word(seed, drawStream, t, 0), word(seed, drawStream, t, 1)])
    const limits = { ...wholeTree, criterion: 'squared_error', features: d, depth: options.depth } as const
    return { tree: growTree(kernels, rows, 0, growth, limits), gains: growth.gains.slice() }
  }

  /** Reweights the rows by the tree's errors. Returns its error, and its vote `alpha` if it has one. */
  function vote(tree: Tree): { readonly error: number; readonly alpha?: number } {
    const { learningRate, power } = options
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
    if (error <= 0) {
      goesOn = false
      return { error: 0, alpha: 1 }
    }
    if (error >= (K > 0 ? 1 - 1 / K : 0.5)) {
      goesOn = false
      return { error }
    }
    const odds = Math.log((1 - error) / error)
    const alpha = learningRate * (K > 0 ? odds + Math.log(K - 1) : odds)
    for (let i = 0; i < n; i++) {
      const own = w[i]
      if (own > 0) w[i] = own * Math.exp(K > 0 ? alpha * off[i] : -alpha * (1 - off[i]))
    }
    normalize()
    return { error, alpha }
  }

  function normalize(): void {
    const sum = w.reduce((a, b) => a + b, 0)
    for (let i = 0; i < n; i++) if (w[i] > 0) w[i] = Math.max(w[i] / sum, leastWeight)
  }
}
