import type { ImpurityLimits } from '../../../base/kernels/impurity.ts'
import { exportsOn } from '../../../base/kernels/kernel-memory.ts'
import { word } from '../../../base/rng.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { I32 } from '../../../base/memory/dtype.ts'
import { sumOf } from '../../../base/sums.ts'
import type { RoleShape, Site, State, Task } from '../../../engine/roles/role.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { bestStump } from './best-stump.ts'
import { placeIn } from './coded-rows.ts'
import { committeeFrom, GrowingCommittee } from './committee.ts'
import { codeTogether, layOutForest } from './forest-site.ts'
import { drawByWeight, growTree, hard, wholeTree } from './grow-impurity.ts'
import { noBetterThanGuessing } from './samme.ts'
import { leafOf, type Tree } from './tree.ts'
import type { Values } from './value-kind.ts'

/** Options of AdaBoost, as its system declares them. */
export interface RoundOptions extends Readonly<Record<string, unknown>> {
  readonly depth: number
  readonly learningRate: number
  readonly power: 'linear' | 'square' | 'exponential'
}

/** The random stream for sampling rows. */
const drawStream = 10

export function layOutRounds(shape: RoleShape, allocate: Allocate) {
  const forest = layOutForest(shape, allocate, 0, shape.classes === 0)
  return {
    ...forest,
    /** Two counters take turns, so that one can be reset. */
    taken: [0, 1].map(() => allocate('int32', 1, 'taken columns')),
    ownWeights: forest.sums.map(() => allocate('float64', shape.classes > 0 ? 0 : shape.rows, 'weights of a regression')),
  }
}

/** AdaBoost, a round at a time. When resuming, it restores the row weights from the saved trees. */
export function* openRounds(site: Site<unknown, RoundOptions>) {
  const { data, rank, worldSize: p, rows: n, width: d, classes: K, options, seed, firstStep } = site
  const { ownWeights, taken } = site.shared.memory as ReturnType<typeof layOutRounds>
  const { kernels, Kind, rows, growth, sums } = yield* codeTogether(site)

  let x: Values | undefined
  const { targets } = data
  const centre = rows.origin[0]
  // The trees of classes read the weights in place. Those of values get a sample instead.
  const w = K > 0 ? growth.weights : ownWeights[rank]
  if (data.weight) w.set(data.weight.subarray(0, n))
  else w.fill(1)
  // The loss of each row is needed only while no tree grows.
  const off = growth.records
  let goesOn = true
  kernels.raiseWrong(w, off, 1)

  const before = site.resumed && committeeFrom(site.resumed)
  for (const [tree] of before?.groups ?? []) vote(tree)
  const learned = new GrowingCommittee(before, before ? undefined : centre)
  let round = firstStep
  return {
    /** Trains a tree, reweights the rows, and returns the tree's error. */
    *next(): Task<number> {
      const { tree, gains } = K > 0 ? yield* classTree(round++) : valueTree(round++)
      const { error, alpha } = vote(tree)
      // A tree that is no better than guessing has no vote.
      if (alpha !== undefined) learned.add([tree], alpha, gains)
      else if (learned.size === 0) {
        if (K > 0) throw noBetterThanGuessing('boost-adaboost')
        learned.add([tree], 1, gains)
      }
      return error
    },
    /** Whether another round can help. */
    goesOn: () => goesOn,
    state: (): State => learned.state,
  }

  /** Threads take one column after the other, so none waits for an interrupted one. Other workers have fixed columns. */
  function columnsOfRound(t: number): Pick<ImpurityLimits, 'columns' | 'taken'> {
    const [first, end] = [Math.floor((rank * d) / p), Math.floor(((rank + 1) * d) / p)]
    if (rank === 0) taken[(t + 1) % 2][0] = 0
    return site.inPlace ? { taken: taken[t % 2] } : { columns: { first, count: end - first } }
  }

  /** Grows a classification tree. For stumps, each worker searches some of the columns, and the best stump wins. */
  function* classTree(t: number): Task<{ readonly tree: Tree; readonly gains: Float64Array }> {
    const isSpread = options.depth === 1 && p > 1
    const limits = { ...wholeTree, features: d, depth: options.depth, ...(isSpread && columnsOfRound(t)) }
    const own = growTree(kernels, rows, K, growth, limits)
    if (!isSpread) return { tree: hard(own), gains: growth.gains.slice() }
    const score = own.feature.length > 0 ? exportsOn(w).lastSplitScore() : -1
    const { tree, gain } = yield* bestStump(site, { tree: hard(own), gain: sumOf(growth.gains) }, score)
    const gains = new Float64Array(d)
    for (const f of tree.feature) gains[f < 0 ? ~f : f] = gain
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
    x ??= rowsAs<Values>(Kind, data, 0, n)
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

  /** Like `errorOf`, but it reads one column of codes instead of all rows. */
  function stumpError({ feature, threshold, children, leaves }: Tree): number {
    const f = feature[0] < 0 ? ~feature[0] : feature[0]
    const values = rows.highest.subarray((f * rows.highest.length) / d)
    const near = placeIn(values.subarray(0, rows.numCodes[f]), threshold[0])
    const lastLeft = values[near] <= threshold[0] ? near : near - 1
    const sides = children.map((child) => leaves.subarray(~child * K).indexOf(1))
    return kernels.stumpError(rows.codes.subarray(2 * f * n), lastLeft, sides, rows.targets as I32, w, off)
  }

  /** Reweights the rows by the tree's errors. Returns its error, and its vote `alpha` if it has one. */
  function vote(tree: Tree): { readonly error: number; readonly alpha?: number } {
    const error = K > 0 && tree.feature.length === 1 ? stumpError(tree) : errorOf(tree)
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
    kernels.raiseWrong(w, off, K > 0 ? Math.exp(alpha) : 1)
    return { error, alpha }
  }
}
