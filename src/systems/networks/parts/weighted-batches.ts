import type { F32, NumericArray } from '../../../base/memory/dtype.ts'
import { trainingGraph } from '../../../nn/training-graph.ts'
import type { Bound } from '../../../nn/runtime/executable.ts'
import { fillMasks } from '../../../engine/buffers/masks.ts'
import type { Learning, LearningMemory } from '../../../engine/roles/local-training.ts'
import { Network } from '../../../engine/roles/network.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'
import { gatherRows } from '../../../engine/rows/batch-source.ts'

/** The summed weight of some rows. */
export function weightOf(weights: ArrayLike<number> | undefined, rows: Int32Array): number {
  if (weights === undefined) return rows.length
  let sum = 0
  for (let at = 0; at < rows.length; at++) sum += weights[rows[at]]
  return sum
}

/** Runs a perceptron on batches of weighted rows, and scores it like an estimator. Rows have their numbers in the whole table. */
export class WeightedBatches {
  readonly network: Network
  readonly #site: Site<LearningMemory>
  readonly #learning: Learning
  readonly #divisor = new Float32Array(1)
  readonly #loss = new Float32Array(1)
  readonly #output: F32
  readonly #sizes: readonly number[]
  /** The training graph for each of the sizes. It is compiled when it is first needed. */
  readonly #backward: Bound[] = []
  /** The gradient of the earlier passes, if the rows exceed the largest size. */
  #earlier: F32 | undefined
  #forward: Bound | undefined

  /** @param sizes - The sizes to which a batch is padded, ascending up to that of `learning` */
  constructor(site: Site<LearningMemory>, learning: Learning, sizes: readonly number[]) {
    this.#sizes = sizes
    this.#site = site
    this.#learning = learning
    this.#output = new Float32Array(learning.batchSize * (site.classes > 2 ? site.classes : 1))
    this.network = new Network(learning.model, site.memory, site.kernels, site.seed)
  }

  /** Computes the weighted loss and gradient of `rows`, both divided by `divisor`. The gradient is in `network.memory`. */
  *gradient(rows: Int32Array, divisor: number): Task<number> {
    const { gradients } = this.network.memory
    const { batchSize } = this.#learning
    this.#divisor[0] = divisor
    let loss = yield* this.#pass(rows, 0)
    for (let start = batchSize; start < rows.length; start += batchSize) {
      this.#earlier ??= new Float32Array(gradients.length)
      this.#earlier.set(gradients)
      loss += yield* this.#pass(rows, start)
      for (let at = 0; at < gradients.length; at++) gradients[at] += this.#earlier[at]
    }
    return loss
  }

  /** Runs the smallest graph that takes the rows from `start` on, or the largest one. @returns the loss */
  *#pass(rows: Int32Array, start: number): Task<number> {
    const { memory, kernels, seed } = this.#site
    const sizes = this.#sizes
    let index = 0
    while (index < sizes.length - 1 && sizes[index] < rows.length - start) index++
    this.#backward[index] ??= yield* this.#bind(sizes[index])
    this.#gather(rows, start)
    fillMasks(memory.masks, kernels, seed, this.network.updates, memory.batch.rows)
    yield this.#backward[index].run()
    return this.#loss[0]
  }

  #bind(size: number): Task<Bound> {
    const { batch, masks } = this.#site.memory
    const { model, loss, batchSize } = this.#learning
    const firstRows = (values: NumericArray): NumericArray => values.subarray(0, (values.length / batchSize) * size)
    return this.network.bind(trainingGraph(model, loss), size, {
      x: firstRows(batch.features),
      target: firstRows(batch.target),
      weight: firstRows(batch.weight),
      divisor: this.#divisor,
      loss: this.#loss,
      ...Object.fromEntries(masks.map(({ name, values }) => [name, firstRows(values)])),
    })
  }

  /** The weighted accuracy on the `rows` of all workers together, or R² for regression. */
  *score(rows: Int32Array): Task<number> {
    const { data, classes, memory, sum, sumOf } = this.#site
    const { firstRow = 0 } = data
    const { batchSize } = this.#learning
    this.#forward ??= yield* this.network.forward(batchSize, { x: memory.batch.features }, this.#output)
    const targetOf = (row: number): number => data.targets[row - firstRow]
    const weighted = (row: number, value: number): number => (data.weight?.[row - firstRow] ?? 1) * value
    const sums = new Float64Array(3)
    for (let start = 0; start < rows.length; start += batchSize) {
      this.#gather(rows, start)
      yield this.#forward.run()
      for (let at = start; at < Math.min(rows.length, start + batchSize); at++) {
        const row = rows[at]
        sums[0] += weighted(row, this.#errorOf(at - start, targetOf(row)))
        sums[1] += weighted(row, 1)
        sums[2] += weighted(row, targetOf(row))
      }
    }
    yield* sum(sums)
    const [errors, weight, targets] = sums
    const total = weight || 1
    if (classes > 0) return 1 - errors / total
    const squares = yield* sumOf(rows.reduce((before, row) => before + weighted(row, (targetOf(row) - targets / total) ** 2), 0))
    return 1 - errors / (squares || total)
  }

  /** The squared error of one row of the batch. For classes, it is 1 if the class is wrong, and otherwise 0. */
  #errorOf(place: number, target: number): number {
    const { classes } = this.#site
    const output = this.#output
    if (classes === 0) return (output[place] - target) ** 2
    if (classes <= 2) return Number(output[place] > 0 !== (target === 1))
    for (let c = 0; c < classes; c++) if (output[place * classes + c] > output[place * classes + target]) return 1
    return 0
  }

  /** Fills the batch, and pads it with rows of weight 0. */
  #gather(rows: Int32Array, start: number): void {
    const { data, kernels, memory } = this.#site
    const { firstRow = 0 } = data
    const { batch } = memory
    for (let i = 0; i < batch.rows.length; i++) {
      const isReal = start + i < rows.length
      batch.rows[i] = isReal ? rows[start + i] - firstRow : 0
      batch.weight[i] = isReal ? (data.weight?.[batch.rows[i]] ?? 1) : 0
    }
    gatherRows(kernels, data, batch)
    // The dropout of a row depends on its number, not on its position.
    for (let i = 0; i < batch.rows.length; i++) batch.rows[i] += firstRow
  }
}
