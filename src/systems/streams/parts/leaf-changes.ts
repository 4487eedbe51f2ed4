import type { HoeffdingModel } from './hoeffding-model.ts'

/** A change starts with its leaf, its class, its rows, and how many of them the majority and naive Bayes predicted correctly. */
const headLength = 5

/** The rows that one worker has seen but not yet added to a Hoeffding tree, as one change for each pair of leaf and class. */
export class LeafChanges {
  readonly #model: HoeffdingModel
  /** The position of each change in `#values`, by leaf and class. */
  readonly #positions = new Map<number, number>()
  #values: Float64Array
  #length: number

  /** @param model - Its shape must not change while there are changes @param saved - The {@link values} to start with */
  constructor(model: HoeffdingModel, saved: Float64Array = new Float64Array()) {
    this.#model = model
    this.#values = saved.slice()
    this.#length = saved.length
    for (let at = 0; at < saved.length; at += headLength + model.statistics.stride)
      this.#positions.set(this.#key(saved[at], saved[at + 1]), at)
  }

  /** The changes, as a view. Each is its head and a record of `LeafStatistics`. */
  get values(): Float64Array {
    return this.#values.subarray(0, this.#length)
  }

  /** Adds the row that the model has just predicted. */
  add(leaf: number, y: number, x: Float64Array, at: number): void {
    const { tree, statistics } = this.#model
    const p = this.#positions.get(this.#key(leaf, y)) ?? this.#append(leaf, y)
    const values = this.#values
    values[p + 2]++
    values[p + 3] += Number(tree.majority === y)
    values[p + 4] += Number(tree.bayes === y)
    if (tree.collects(leaf)) statistics.add(values, p + headLength, x, at)
  }

  /** Adds the {@link values} of another worker. */
  merge(other: Float64Array): void {
    const { statistics } = this.#model
    const length = headLength + statistics.stride
    for (let at = 0; at < other.length; at += length) {
      const known = this.#positions.get(this.#key(other[at], other[at + 1]))
      const p = known ?? this.#append(other[at], other[at + 1])
      if (known === undefined) this.#values.set(other.subarray(at, at + length), p)
      else {
        for (let i = 2; i < headLength; i++) this.#values[p + i] += other[at + i]
        statistics.merge(this.#values, p + headLength, other, at + headLength)
      }
    }
  }

  clear(): void {
    this.#values.fill(0, 0, this.#length)
    this.#length = 0
    this.#positions.clear()
  }

  #key(leaf: number, y: number): number {
    return leaf * this.#model.statistics.classes + y
  }

  #append(leaf: number, y: number): number {
    const p = this.#length
    this.#length += headLength + this.#model.statistics.stride
    if (this.#length > this.#values.length) {
      const longer = new Float64Array(2 * this.#length)
      longer.set(this.#values)
      this.#values = longer
    }
    this.#values[p] = leaf
    this.#values[p + 1] = y
    this.#positions.set(this.#key(leaf, y), p)
    return p
  }
}

/** Adds changes to a model. @returns the leaves whose grace period is over, in ascending order */
export function mergeChanges({ tree, statistics }: HoeffdingModel, values: Float64Array): number[] {
  const collected = new Map<number, number>()
  for (let p = 0; p < values.length; p += headLength + statistics.stride) {
    const [leaf, y, rows] = [values[p], values[p + 1], values[p + 2]]
    tree.count(leaf, y, rows, values[p + 3], values[p + 4])
    if (!tree.collects(leaf)) continue
    statistics.merge(statistics.of(leaf), y * statistics.stride, values, p + headLength)
    collected.set(leaf, (collected.get(leaf) ?? 0) + rows)
  }
  return [...collected].flatMap(([leaf, rows]) => (tree.isDue(leaf, rows) ? [leaf] : [])).sort((a, b) => a - b)
}
