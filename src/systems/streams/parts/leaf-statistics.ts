/**
 * The statistics that the leaves of a Hoeffding tree collect about the columns. A leaf has one record for each class:
 *
 *   rows | for each numeric column: n, mean, Σ(x − mean)², min, max | for each nominal column: n, and the rows of each category
 *
 * n leaves out missing values.
 */
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { F64 } from '../../../base/memory/dtype.ts'

/** The number of classes, and for each column its number of categories, or 0 if it is numeric. Both can grow during a stream. */
export interface TableShape {
  readonly classes: number
  readonly categories: Int32Array
}

/** A category with a code from this number on counts as a missing value. The sets of an ONNX tree have the same limit. */
export const categoryLimit = 255

/** The probability of a value that none of the n rows of a class had. It counts as half a row. */
export const unseenShare = (n: number): number => 0.5 / (n + 1)

/** The length of the record of one class. */
export function recordLength(categories: Int32Array): number {
  return categories.reduce((sum, count) => sum + (count === 0 ? 5 : 1 + count), 1)
}

/** The records of all leaves that collect, for a block of consecutive columns. */
export class LeafStatistics {
  /** The records of each node, `[classes, stride]`. They are allocated when the first row arrives. */
  readonly #leaves: (Float64Array | undefined)[] = []
  readonly columns: RowRange
  /** The number of columns of the table. */
  readonly width: number
  classes = 0
  stride = 1
  /** The number of categories of each column of the block. */
  categories: Int32Array = new Int32Array()
  /** The position of each column of the block in a record. */
  starts = new Int32Array()
  #numeric = new Int32Array()
  #nominal = new Int32Array()

  constructor(shape: TableShape, columns: RowRange = { start: 0, end: shape.categories.length }) {
    this.columns = columns
    this.width = shape.categories.length
    this.widen(shape)
  }

  /** Makes room for new classes and categories. */
  widen(shape: TableShape): void {
    const categories = shape.categories.slice(this.columns.start, this.columns.end)
    const stride = recordLength(categories)
    if (shape.classes === this.classes && stride === this.stride) return
    const all = Int32Array.from(categories.keys())
    const numeric = all.filter((j) => categories[j] === 0)
    const nominal = all.filter((j) => categories[j] > 0)
    const starts = new Int32Array(all.length)
    let next = 1
    for (const j of [...numeric, ...nominal]) {
      starts[j] = next
      next += categories[j] === 0 ? 5 : 1 + categories[j]
    }
    for (const [leaf, old] of this.#leaves.entries()) {
      if (old === undefined) continue
      const records = new Float64Array(shape.classes * stride)
      for (let c = 0; c < this.classes; c++) {
        const copy = (from: number, length: number, to: number): void =>
          records.set(old.subarray(c * this.stride + from, c * this.stride + from + length), c * stride + to)
        copy(0, 1 + 5 * numeric.length, 0)
        for (const j of nominal) copy(this.starts[j], 1 + this.categories[j], starts[j])
      }
      this.#leaves[leaf] = records
    }
    Object.assign(this, { classes: shape.classes, stride, categories, starts })
    this.#numeric = numeric
    this.#nominal = nominal
  }

  /** The records of a leaf. They are empty at first. */
  of(leaf: number): Float64Array {
    while (this.#leaves.length <= leaf) this.#leaves.push(undefined)
    this.#leaves[leaf] ??= new Float64Array(this.classes * this.stride)
    return this.#leaves[leaf]
  }

  /** The leaves that have records, in ascending order. */
  get leaves(): Int32Array {
    return Int32Array.from(this.#leaves.keys()).filter((leaf) => this.#leaves[leaf] !== undefined)
  }

  /** Frees the records of these nodes. */
  drop(leaves: Iterable<number>): void {
    for (const leaf of leaves) if (leaf < this.#leaves.length) this.#leaves[leaf] = undefined
  }

  /** Adds a row to the record at `records[first]`. @param at - The position in `x` of the first column of the block */
  add(records: Float64Array, first: number, x: Float64Array, at: number): void {
    const numeric = this.#numeric
    const nominal = this.#nominal
    records[first]++
    let p = first + 1
    for (let i = 0; i < numeric.length; i++, p += 5) {
      const value = x[at + numeric[i]]
      if (Number.isNaN(value)) continue
      const n = ++records[p]
      const apart = value - records[p + 1]
      const mean = records[p + 1] + apart / n
      records[p + 1] = mean
      records[p + 2] += apart * (value - mean)
      if (value < records[p + 3] || n === 1) records[p + 3] = value
      if (value > records[p + 4] || n === 1) records[p + 4] = value
    }
    for (let i = 0; i < nominal.length; i++) {
      const value = x[at + nominal[i]]
      const count = this.categories[nominal[i]]
      if (value >= 0 && value < count) {
        records[p]++
        records[p + 1 + (value | 0)]++
      }
      p += 1 + count
    }
  }

  /** Adds the record at `from[at]` to the record at `records[first]`, by the formula of Chan, Golub and LeVeque. */
  merge(records: Float64Array, first: number, from: Float64Array, at: number): void {
    const end = first + this.stride
    let p = first
    records[p++] += from[at++]
    for (let i = 0; i < this.#numeric.length; i++, p += 5, at += 5) {
      const [n, more] = [records[p], from[at]]
      if (more === 0) continue
      const apart = from[at + 1] - records[p + 1]
      const share = more / (n + more)
      records[p] = n + more
      records[p + 1] += apart * share
      records[p + 2] += from[at + 2] + apart * apart * n * share
      if (from[at + 3] < records[p + 3] || n === 0) records[p + 3] = from[at + 3]
      if (from[at + 4] > records[p + 4] || n === 0) records[p + 4] = from[at + 4]
    }
    while (p < end) records[p++] += from[at++]
  }

  /**
   * Writes log P(row | class) of naive Bayes to `into[to + class]`. It is −∞ for a class with fewer than two rows. A numeric column that has
   * been constant in a class is treated like a category.
   */
  logLikelihoods(records: Float64Array, x: Float64Array, at: number, into: Float64Array, to: number): void {
    const { classes, stride, categories } = this
    const numeric = this.#numeric
    const nominal = this.#nominal
    for (let c = 0; c < classes; c++) {
      let p = c * stride
      if (records[p++] < 2) {
        into[to + c] = Number.NEGATIVE_INFINITY
        continue
      }
      // The squared likelihood is product · e^(−sum), so a class usually needs only one logarithm.
      let product = 1
      let sum = 0
      for (let i = 0; i < numeric.length; i++, p += 5) {
        const apart = x[at + numeric[i]] - records[p + 1]
        if (Number.isNaN(apart)) continue
        const squares = records[p + 2]
        if (squares > 0) {
          const precision = (records[p] - 1) / squares
          sum += apart * apart * precision
          product *= precision * (0.5 / Math.PI)
        } else if (apart !== 0) product *= unseenShare(records[p]) * unseenShare(records[p])
        if (product > 1e-100 && product < 1e100) continue
        sum -= Math.log(product)
        product = 1
      }
      for (let i = 0; i < nominal.length; i++) {
        const value = x[at + nominal[i]]
        const count = categories[nominal[i]]
        if (value >= 0 && value < categoryLimit) {
          const rows = value < count ? records[p + 1 + (value | 0)] : 0
          const share = rows > 0 ? rows / records[p] : unseenShare(records[p])
          product *= share * share
        }
        p += 1 + count
        if (product > 1e-100) continue
        sum -= Math.log(product)
        product = 1
      }
      into[to + c] = 0.5 * (Math.log(product) - sum)
    }
  }

  /** The records of these leaves in one array, `[leaves, classes, stride]`. */
  pack(leaves: Int32Array): F64 {
    const length = this.classes * this.stride
    const packed = new Float64Array(leaves.length * length)
    for (const [at, leaf] of leaves.entries()) packed.set(this.#leaves[leaf] ?? [], at * length)
    return packed
  }

  /** Replaces the records of these leaves by a copy of the result of {@link pack}. */
  unpack(leaves: Int32Array, packed: Float64Array): void {
    const length = this.classes * this.stride
    for (const [at, leaf] of leaves.entries()) this.of(leaf).set(packed.subarray(at * length, (at + 1) * length))
  }

  /** Copies the records of `other`, whose columns must be among those of this block. */
  copyColumns(other: LeafStatistics): void {
    for (const leaf of other.leaves) {
      const [to, from] = [this.of(leaf), other.of(leaf)]
      for (let c = 0; c < this.classes; c++) {
        to[c * this.stride] = from[c * other.stride]
        for (let column = other.columns.start; column < other.columns.end; column++) {
          const j = column - this.columns.start
          const p = c * this.stride + this.starts[j]
          const q = c * other.stride + other.starts[column - other.columns.start]
          for (let i = this.categories[j] === 0 ? 4 : this.categories[j]; i >= 0; i--) to[p + i] = from[q + i]
        }
      }
    }
  }
}
