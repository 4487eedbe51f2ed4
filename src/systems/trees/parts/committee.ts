import type { F64 } from '../../../base/memory/dtype.ts'
import { addAnswers, sharesOfSum } from './forest.ts'
import { decodeTrees, encodeTree, leafOf, type Tree } from './tree.ts'
import { TreeBytes } from './tree-bytes.ts'
import type { State } from '../../../engine/roles/role.ts'

/**
 * An ensemble of trees that vote in groups. The members of a group, for example one tree per worker, predict together and have one vote.
 */
export interface Committee {
  readonly groups: readonly (readonly Tree[])[]
  readonly votes: Float64Array
  /** An offset for predicted values, as in a forest (default: 0). */
  readonly centre?: number
  /** The sum over the groups of each column's relative importance times the group's vote. Empty if it was not computed. */
  readonly importances: Float64Array
}

/**
 * Writes h(x, ·) of a group for every row of `x` `[n, d]` to `into` `[n, classes]`: the class fractions over the training rows in the
 * members' leaves. So a member with few rows in its leaf, or none of a class, cannot outvote the others.
 */
export function groupShares(group: readonly Tree[], x: ArrayLike<number>, d: number, into: Float64Array): void {
  const classes = into.length / (x.length / d)
  into.fill(0)
  for (const tree of group) addAnswers(tree, x, d, into)
  for (let at = 0; at < into.length; at += classes) {
    let sum = 0
    for (let c = 0; c < classes; c++) sum += into[at + c]
    for (let c = 0; c < classes; c++) into[at + c] = sum > 0 ? into[at + c] / sum : 1 / classes
  }
}

/** The class probabilities Σ_t vote_t · h_t(x, y) / Σ_t vote_t for every row of `x` `[n, d]`, as `[n, classes]`. */
export function committeeShares({ groups, votes }: Committee, x: ArrayLike<number>, d: number): Float64Array {
  const classes = groups[0]?.[0]?.outputs ?? 1
  const shares = new Float64Array((x.length / d) * classes)
  const sum = new Float64Array(shares.length)
  const all = votes.reduce((a, b) => a + b, 0)
  for (const [t, group] of groups.entries()) {
    groupShares(group, x, d, shares)
    for (let i = 0; i < sum.length; i++) sum[i] = sum[i] + (votes[t] / all) * shares[i]
  }
  return sum
}

/** The median of the predictions for every row of `x` `[n, d]`, weighted by the votes. */
export function committeeMedians({ groups, votes, centre = 0 }: Committee, x: ArrayLike<number>, d: number): Float64Array {
  const medians = new Float64Array(x.length / d)
  const half = votes.reduce((a, b) => a + b, 0) / 2
  const answers = new Float64Array(groups.length)
  const order = Array.from(groups.keys())
  for (let row = 0; row < medians.length; row++) {
    for (const [t, [tree]] of groups.entries()) answers[t] = tree.leaves[leafOf(tree, x, row * d)]
    order.sort((a, b) => answers[a] - answers[b])
    let sum = 0
    for (const t of order) {
      sum += votes[t]
      medians[row] = centre + answers[t]
      if (sum >= half) break
    }
  }
  return medians
}

/** The committee in the learned state of a run. */
export function committeeFrom(state: State): Committee {
  const valuesOf = (name: string) => state[name].values
  const trees = decodeTrees(valuesOf('trees') as Uint8Array)
  return {
    groups: Array.from(valuesOf('members') as Int32Array, (members) => trees.splice(0, members)),
    votes: valuesOf('votes') as Float64Array,
    ...(state['centre'] && { centre: valuesOf('centre')[0] }),
    importances: state['importances'] ? (valuesOf('importances') as Float64Array) : new Float64Array(),
  }
}

/** A {@link Committee} during training. */
export class GrowingCommittee {
  readonly #trees = new TreeBytes()
  readonly #members: number[] = []
  readonly #votes: number[] = []
  #importances: F64 = new Float64Array()

  readonly #centre: number

  /** @param before - The committee from which a run resumes */
  constructor(before?: Committee, centre = before?.centre ?? 0) {
    this.#centre = centre
    for (const [t, group] of before?.groups.entries() ?? []) this.add(group, before?.votes[t] as number)
    if (before) this.#importances = Float64Array.from(before.importances)
  }

  /** Adds a group with its vote. @param gains - The impurity decrease of each column, if known */
  add(group: readonly Tree[], vote: number, gains?: Float64Array): void {
    if (gains) {
      const own = sharesOfSum(gains)
      this.#importances = own.map((each, f) => vote * each + (this.#importances[f] ?? 0))
    }
    for (const tree of group) this.#trees.add(encodeTree(tree))
    this.#members.push(group.length)
    this.#votes.push(vote)
  }

  /** The number of groups. */
  get size(): number {
    return this.#votes.length
  }

  /** The committee as the learned state of a run. */
  get state(): State {
    return {
      trees: this.#trees.tensor,
      members: { shape: [this.#members.length], values: Int32Array.from(this.#members) },
      votes: { shape: [this.#votes.length], values: Float64Array.from(this.#votes) },
      importances: { shape: [this.#importances.length], values: this.#importances },
      ...(this.#centre !== 0 && { centre: { shape: [1], values: Float64Array.of(this.#centre) } }),
    }
  }
}
