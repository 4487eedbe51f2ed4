/**
 * The grid of a table whose blocks of columns were clustered separately. A cell is a combination of one label from each block. Its point is
 * the concatenation of these centres, and its weight is the number of its rows. The points are never stored, because the distance of a cell
 * from a centre is a sum of one table entry per block.
 */
import type { F64, I32 } from '../../../base/memory/dtype.ts'
import type { Rng } from '../../../base/rng.ts'
import type { MeansLimits } from './local-means.ts'
import { drawRow, greedyTrials } from './seed-centres.ts'

/** The clusters of one block of columns: k centres, and the label of each row. */
export interface ClusteredColumns {
  readonly centres: Float64Array
  readonly labels: Int32Array
}

interface Block {
  /** The first of its columns, and their number. */
  readonly start: number
  readonly width: number
  readonly centres: Float64Array
  /** The label of each cell. */
  readonly labels: I32
}

/** The cells that have rows. */
export class LabelGrid {
  readonly #k: number
  readonly #width: number
  readonly #blocks: readonly Block[]
  readonly #cellOfRow: I32
  readonly #weights: F64

  constructor(blocks: readonly ClusteredColumns[], k: number) {
    const cellOfRow = new Int32Array(blocks[0].labels.length)
    let cells = 1
    for (const { labels } of blocks) cells = splitCells(cellOfRow, cells, labels, k)
    this.#weights = new Float64Array(cells)
    for (const cell of cellOfRow) this.#weights[cell]++
    let start = 0
    this.#blocks = blocks.map(({ centres, labels }) => {
      const block = { start, width: centres.length / k, centres, labels: new Int32Array(cells) }
      for (let row = 0; row < labels.length; row++) block.labels[cellOfRow[row]] = labels[row]
      start += block.width
      return block
    })
    this.#k = k
    this.#width = start
    this.#cellOfRow = cellOfRow
  }

  /** Weighted k-means++, which draws 2 + ln k cells for each centre and keeps the best. @returns `[k, d]` */
  seed(random: Rng): F64 {
    const centres = new Float64Array(this.#k * this.#width)
    let masses = this.#weights
    for (let c = 0; c < this.#k; c++) {
      const centre = centres.subarray(c * this.#width, (c + 1) * this.#width)
      const trials = Array.from({ length: c === 0 ? 1 : greedyTrials(this.#k) }, () => {
        const cell = drawRow(masses, random)
        this.#copy(cell, centre)
        const nearer = this.#distances(centre, new Float64Array(masses.length))
        let sum = 0
        for (let i = 0; i < nearer.length; i++) sum += nearer[i] = Math.min(c === 0 ? Infinity : masses[i], this.#weights[i] * nearer[i])
        return { cell, nearer, sum }
      })
      const best = trials.reduce((a, b) => (b.sum < a.sum ? b : a))
      this.#copy(best.cell, centre)
      masses = best.nearer
    }
    return centres
  }

  /** Runs weighted k-means on the cells, and moves `centres` in place. @returns the cluster of each row */
  cluster(centres: F64, { iterations, tol }: MeansLimits): I32 {
    const total = this.#cellOfRow.length
    const mean = new Float64Array(this.#width)
    this.#move(mean, new Int32Array(this.#weights.length))
    const scatter = this.#distances(mean, this.#weights.slice()).reduce((sum, distance, cell) => sum + this.#weights[cell] * distance, 0)
    let clusters = this.#nearest(centres)
    const leastMovement = (tol * scatter) / (total * this.#width)
    for (let iteration = 0, movement = Infinity; iteration < iterations && movement > leastMovement; iteration++) {
      movement = this.#move(centres, clusters)
      clusters = this.#nearest(centres)
    }
    return this.#cellOfRow.map((cell) => clusters[cell])
  }

  #copy(cell: number, into: F64): void {
    for (const { start, width, centres, labels } of this.#blocks)
      into.set(centres.subarray(labels[cell] * width, (labels[cell] + 1) * width), start)
  }

  /** The squared distance of every cell from a point. */
  #distances(point: F64, into: F64): F64 {
    const table = new Float64Array(this.#k)
    into.fill(0)
    for (const { start, width, centres, labels } of this.#blocks) {
      table.fill(0)
      for (let label = 0; label < this.#k; label++)
        for (let j = 0; j < width; j++) table[label] += (centres[label * width + j] - point[start + j]) ** 2
      for (let cell = 0; cell < into.length; cell++) into[cell] += table[labels[cell]]
    }
    return into
  }

  #nearest(centres: F64): I32 {
    const cells = this.#weights.length
    const [clusters, least, distances] = [new Int32Array(cells), new Float64Array(cells).fill(Infinity), new Float64Array(cells)]
    for (let c = 0; c < this.#k; c++) {
      this.#distances(centres.subarray(c * this.#width), distances)
      for (let cell = 0; cell < cells; cell++) {
        if (!(distances[cell] < least[cell])) continue
        least[cell] = distances[cell]
        clusters[cell] = c
      }
    }
    return clusters
  }

  /** Moves the centres to the weighted means of their cells; empty clusters stay. @returns the sum of the squared movements */
  #move(centres: F64, clusters: I32): number {
    const k = this.#k
    const rows = new Float64Array((centres.length / this.#width) * k) // by cluster and label
    let movement = 0
    for (const block of this.#blocks) {
      rows.fill(0)
      for (let cell = 0; cell < clusters.length; cell++) rows[clusters[cell] * k + block.labels[cell]] += this.#weights[cell]
      for (let c = 0; c * k < rows.length; c++) {
        const own = rows.subarray(c * k, (c + 1) * k)
        const count = own.reduce((a, b) => a + b, 0)
        for (let j = 0, at = c * this.#width + block.start; j < block.width && count > 0; j++, at++) {
          let mean = 0
          for (let label = 0; label < k; label++) mean += (own[label] / count) * block.centres[label * block.width + j]
          movement += (mean - centres[at]) ** 2
          centres[at] = mean
        }
      }
    }
    return movement
  }
}

/** Splits each cell by the labels of its rows, in place. @returns the new number of cells */
function splitCells(cellOfRow: I32, cells: number, labels: Int32Array, k: number): number {
  const parts = new Int32Array(cells)
  let count = 0
  for (let label = 0; label < k; label++) {
    parts.fill(-1)
    for (let row = 0; row < labels.length; row++) {
      if (labels[row] !== label) continue
      if (parts[cellOfRow[row]] < 0) parts[cellOfRow[row]] = count++
      cellOfRow[row] = parts[cellOfRow[row]]
    }
  }
  return count
}
