/** Finds the best split of a leaf of a Hoeffding tree from its statistics. */
import type { TreeRules } from './hoeffding-tree.ts'
import type { LeafStatistics } from './leaf-statistics.ts'
import { normalBelow, normalDensity } from '../../search/parts/normal.ts'

const reach = 8
const perUnit = 64
/** Φ and φ at each point. A point is computed when it is first needed, so that loading this file takes no time. */
const below = new Float64Array(2 * reach * perUnit + 1)
const density = new Float64Array(below.length)

/** The tests of a node. `atMost` and `equal` send a row that passes to branch 0, and others to branch 1. `each` has a branch per category. */
export const tests = { atMost: 0, equal: 1, each: 2 } as const

/** The best split among some columns. */
export interface Split {
  readonly gain: number
  /** The gain of the second-best column, or 0, which is the gain of not splitting. */
  readonly secondGain: number
  /** −1 if no split gains anything. */
  readonly column: number
  /** One of {@link tests}. */
  readonly test: number
  /** The threshold or the category. */
  readonly value: number
  /** The branch for missing values. */
  readonly missing: number
  /** The rows of each class in each branch, `[branches, classes]`. */
  readonly counts: Float64Array
}

/** The settings of a search. */
type SplitRules = Pick<TreeRules, 'splitCriterion' | 'nSplits' | 'binarySplit' | 'minBranchFraction'>

/** Smaller differences between gains are rounding errors, and count as ties. */
const tolerance = 1e-10

const noSplit: Split = { gain: 0, secondGain: 0, column: -1, test: 0, value: 0, missing: 0, counts: new Float64Array() }

/** Combines the results of two blocks of columns. A tie goes to `later`, as in river. */
export function betterSplit(earlier: Split, later: Split): Split {
  const [best, other] = later.column >= 0 && later.gain > earlier.gain - tolerance ? [later, earlier] : [earlier, later]
  return { ...best, secondGain: Math.max(best.secondGain, other.gain) }
}

/** A search with its scratch arrays. */
export class SplitSearch {
  readonly #rules: SplitRules
  #classes = 0
  /** The candidate, `[branches, classes]`. */
  #counts = new Float64Array()
  /** For each class: its rows that lack the current column, and 1/σ. */
  #lacking = new Float64Array()
  #scales = new Float64Array()
  #hasMissing = false
  #rows = 0
  #impurity = 0
  /** The best candidate of the current column. */
  readonly #found = { gain: 0, test: 0, value: 0, missing: 0, branches: 0, counts: new Float64Array() }

  constructor(rules: SplitRules) {
    this.#rules = rules
  }

  /** The best split of a leaf among the columns of `statistics`. */
  best(statistics: LeafStatistics, leaf: number): Split {
    const { classes, stride, categories, starts } = statistics
    const records = statistics.of(leaf)
    this.#makeRoom(classes)
    const found = this.#found
    this.#rows = 0
    for (let c = 0; c < classes; c++) {
      this.#counts[c] = records[c * stride]
      this.#rows += records[c * stride]
    }
    this.#impurity = this.#impurityOf(0, this.#rows)
    let best = noSplit
    let secondGain = 0
    for (let j = 0; j < categories.length; j++) {
      found.gain = 0
      this.#hasMissing = false
      for (let c = 0; c < classes; c++) {
        this.#lacking[c] = records[c * stride] - records[c * stride + starts[j]]
        if (this.#lacking[c] > 0) this.#hasMissing = true
      }
      if (categories[j] === 0) this.#tryThresholds(records, starts[j], stride)
      else this.#tryCategories(records, starts[j], stride, categories[j])
      const { gain, test, value, missing, branches } = found
      const wins = gain > 0 && gain > best.gain - tolerance
      secondGain = Math.max(secondGain, wins ? best.gain : gain)
      if (!wins) continue
      const counts = found.counts.slice(0, branches * classes)
      best = { gain, secondGain, column: statistics.columns.start + j, test, value, missing, counts }
    }
    return { ...best, secondGain }
  }

  #makeRoom(classes: number, branches = 2): void {
    if (classes === this.#classes && this.#counts.length >= branches * classes) return
    if (classes !== this.#classes) {
      this.#lacking = new Float64Array(classes)
      this.#scales = new Float64Array(classes)
    }
    this.#classes = classes
    this.#counts = new Float64Array(branches * classes)
    this.#found.counts = new Float64Array(branches * classes)
  }

  /** Tries equally spaced thresholds. Each class is taken as normal between its minimum and its maximum. */
  #tryThresholds(records: Float64Array, start: number, stride: number): void {
    const classes = this.#classes
    const counts = this.#counts
    const scales = this.#scales
    const { nSplits } = this.#rules
    let low = Number.POSITIVE_INFINITY
    let high = Number.NEGATIVE_INFINITY
    for (let c = 0, p = start; c < classes; c++, p += stride) {
      if (records[p] === 0) continue
      low = Math.min(low, records[p + 3])
      high = Math.max(high, records[p + 4])
      scales[c] = Math.sqrt((records[p] - 1) / records[p + 2])
    }
    for (let i = 1; i <= nSplits && low < high; i++) {
      const value = low + ((high - low) / (nSplits + 1)) * i
      for (let c = 0, p = start; c < classes; c++, p += stride) {
        const n = records[p]
        const share = value < records[p + 3] ? 0 : value >= records[p + 4] ? 1 : tabulatedNormalBelow((value - records[p + 1]) * scales[c])
        counts[c] = n * share
        counts[classes + c] = n - n * share
      }
      if (value > low && value < high) this.#tryBinary(tests.atMost, value)
    }
  }

  #tryCategories(records: Float64Array, start: number, stride: number, categories: number): void {
    const classes = this.#classes
    this.#makeRoom(classes, categories)
    const counts = this.#counts
    if (!this.#rules.binarySplit) {
      let branches = 0
      for (let category = 0; category < categories; category++)
        for (let c = 0; c < classes; c++) {
          counts[category * classes + c] = records[c * stride + start + 1 + category]
          if (counts[category * classes + c] > 0) branches = category + 1
        }
      if (branches > 1) this.#try(tests.each, 0, branches, this.#largest(branches))
    }
    for (let category = 0; category < categories; category++) {
      for (let c = 0, p = start; c < classes; c++, p += stride) {
        counts[c] = records[p + 1 + category]
        counts[classes + c] = records[p] - counts[c]
      }
      if (this.#rowsOf(0) > 0) this.#tryBinary(tests.equal, category)
    }
  }

  /** Missing values go to the better branch. If there have been none, they go to the larger one. */
  #tryBinary(test: number, value: number): void {
    const larger = this.#largest(2)
    this.#try(test, value, 2, larger)
    if (this.#hasMissing) this.#try(test, value, 2, 1 - larger)
  }

  #try(test: number, value: number, branches: number, missing: number): void {
    const found = this.#found
    if (this.#hasMissing) this.#addLacking(missing, 1)
    let rest = this.#impurity
    let large = 0
    for (let branch = 0; branch < branches; branch++) {
      const rows = this.#rowsOf(branch)
      if (rows > this.#rules.minBranchFraction * this.#rows) large++
      rest -= this.#impurityOf(branch, rows)
    }
    const gain = rest / this.#rows
    if (large >= 2 && gain > found.gain + tolerance) {
      found.gain = gain
      found.test = test
      found.value = value
      found.missing = missing
      found.branches = branches
      for (let at = 0; at < branches * this.#classes; at++) found.counts[at] = this.#counts[at]
    }
    if (this.#hasMissing) this.#addLacking(missing, -1)
  }

  #addLacking(branch: number, sign: number): void {
    for (let c = 0; c < this.#classes; c++) this.#counts[branch * this.#classes + c] += sign * this.#lacking[c]
  }

  #largest(branches: number): number {
    let largest = 0
    for (let branch = 1; branch < branches; branch++) if (this.#rowsOf(branch) > this.#rowsOf(largest) + 1e-6) largest = branch
    return largest
  }

  #rowsOf(branch: number): number {
    let rows = 0
    for (let at = branch * this.#classes; at < (branch + 1) * this.#classes; at++) rows += this.#counts[at]
    return rows
  }

  /** The entropy in bits or the Gini impurity of a branch, times its rows. */
  #impurityOf(branch: number, rows: number): number {
    const isGini = this.#rules.splitCriterion === 'gini'
    let sum = 0
    for (let at = branch * this.#classes; at < (branch + 1) * this.#classes; at++) {
      const count = this.#counts[at]
      if (count > 0) sum += isGini ? count * (1 - count / rows) : count * Math.log(rows / count) * Math.LOG2E
    }
    return sum
  }
}

/** Φ(z) to within 1e-12, by a Taylor series around the nearest point of a table. The series of `normalBelow` is too slow for split searches. */
export function tabulatedNormalBelow(z: number): number {
  if (!(Math.abs(z) < reach)) return z > 0 ? 1 : 0
  const at = ((z + reach) * perUnit + 0.5) | 0
  const point = at / perUnit - reach
  if (density[at] === 0) {
    below[at] = normalBelow(point)
    density[at] = normalDensity(point)
  }
  const h = z - point
  const square = point * point
  return below[at] + density[at] * h * (1 + h * (-0.5 * point + h * ((square - 1) * (1 / 6) + h * point * (3 - square) * (1 / 24))))
}
