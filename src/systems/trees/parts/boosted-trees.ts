import type { F64 } from '../../../base/memory/dtype.ts'
import { groupScores, suitsGroups } from './group-scores.ts'
import { decodeTrees, encodeTree, leafOf, type Tree, treesIn } from './tree.ts'
import { TreeBytes } from './tree-bytes.ts'
import type { State } from '../../../engine/roles/role.ts'

/** A gradient-boosted model. Each score is a prior plus a sum of trees, and tree i adds to score i mod outputs. */
export interface BoostedTrees {
  readonly trees: readonly Tree[]
  /** `[outputs]`: one value for a regression, the log-odds of class 1 for two classes, or else one score per class. */
  readonly prior: Float64Array
  /** Loss after each round. */
  readonly losses: Float64Array
  /** Loss of the prior. Without it, early stopping counts the first round as a gain. */
  readonly lossOfPrior?: number
  /** The total gain of the splits on each column. */
  readonly gains?: Float64Array
  /** Whether the scores are logarithms of the predictions. */
  readonly isLog?: boolean
}

/** F(x) of every row of `x` `[n, d]`: `[n, outputs]`. */
export function scoresOf({ trees, prior }: BoostedTrees, x: ArrayLike<number>, d: number): Float64Array {
  const outputs = prior.length
  const rows = x.length / d
  if (suitsGroups(trees, rows, d)) return groupScores(trees, prior, x, d)
  const scores = new Float64Array(rows * outputs)
  for (let row = 0; row < rows; row++) scores.set(prior, row * outputs)
  // Loop over trees first, because one tree fits into the cache and all of them do not.
  for (let t = 0; t < trees.length; t++) {
    const tree = trees[t]
    for (let row = 0, at = t % outputs; row < rows; row++, at += outputs) scores[at] = scores[at] + tree.leaves[leafOf(tree, x, row * d)]
  }
  return scores
}

/** Adds trees to the scores of rows `x` `[n, d]`. Sums in float32 and in order, to get the same scores as during training. */
export function addTrees(trees: readonly Tree[], x: ArrayLike<number>, d: number, scores: readonly Float32Array[], first: number): void {
  for (const [t, tree] of trees.entries()) {
    const F = scores[t % scores.length]
    for (let row = 0; row < x.length / d; row++) F[first + row] = F[first + row] + tree.leaves[leafOf(tree, x, row * d)]
  }
}

/** The model in the learned state of a run. */
export function boostedTreesFrom(state: State): BoostedTrees {
  const valuesOf = (name: string) => state[name].values
  return {
    trees: decodeTrees(valuesOf('trees') as Uint8Array),
    prior: valuesOf('prior') as Float64Array,
    losses: valuesOf('losses') as Float64Array,
    ...(state['gains'] && { gains: valuesOf('gains') as Float64Array }),
    ...(state['lossOfPrior'] && { lossOfPrior: valuesOf('lossOfPrior')[0] }),
    ...(state['log'] && { isLog: true }),
  }
}

/** {@link BoostedTrees} during training. */
export class GrowingTrees {
  readonly #prior: Float64Array
  readonly #lossOfPrior: number | undefined
  readonly #losses: number[] = []
  readonly #trees = new TreeBytes()
  readonly #gains: F64
  readonly #isLog: boolean
  #canLearn = true

  /** @param gains - The gain of each column, which growing trees add to. @param before - The model from which a run resumes */
  constructor(
    { prior, isLog = false, lossOfPrior }: Pick<BoostedTrees, 'prior' | 'isLog' | 'lossOfPrior'>,
    gains: F64,
    before?: BoostedTrees,
  ) {
    this.#prior = prior
    this.#lossOfPrior = before ? before.lossOfPrior : lossOfPrior
    this.#gains = gains
    this.#isLog = isLog
    if (before?.gains) gains.set(before.gains)
    for (const tree of before?.trees ?? []) this.#trees.add(encodeTree(tree))
    this.#losses.push(...(before?.losses ?? []))
  }

  /**
   * Adds a round: an encoded tree for each score, and the loss after it. @param drawsRows - The next round samples other rows, so it may find new
   * splits
   */
  add(round: readonly Uint8Array[], loss: number, drawsRows = false): void {
    for (const tree of round) this.#trees.add(tree)
    const before = this.#losses.at(-1)
    this.#losses.push(loss)
    // A tree with a single leaf may still help. With the loss huber, for example, the limit changes in each round, so the loss may also
    // rise.
    const changes = before === undefined || Math.abs(loss - before) > 1e-6 * Math.abs(before)
    const helps = ({ feature, leaves }: Tree): boolean => feature.length > 0 || (changes && leaves[0] !== 0)
    this.#canLearn = drawsRows || round.some((tree) => treesIn(tree).some(helps))
  }

  /**
   * Whether another round may help: leaves could still be split, and the loss has fallen by more than `least` within the last `patience`
   * rounds. A `patience` of 0 ignores the loss.
   */
  mayImprove(patience: number, least: number): boolean {
    if (patience === 0 || this.#losses.length < patience) return this.#canLearn
    const earlier = this.#losses.at(-patience - 1) ?? this.#lossOfPrior ?? Number.POSITIVE_INFINITY
    return this.#canLearn && Math.min(...this.#losses.slice(-patience)) + least < earlier
  }

  /** The model as the learned state of a run. */
  get state(): State {
    return {
      trees: this.#trees.tensor,
      prior: { shape: [this.#prior.length], values: this.#prior as F64 },
      losses: { shape: [this.#losses.length], values: Float64Array.from(this.#losses) },
      gains: { shape: [this.#gains.length], values: this.#gains },
      ...(this.#lossOfPrior !== undefined && { lossOfPrior: { shape: [1], values: Float64Array.of(this.#lossOfPrior) } }),
      ...(this.#isLog && { log: { shape: [1], values: Uint8Array.of(1) } }),
    }
  }
}
