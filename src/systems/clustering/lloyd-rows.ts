import { cutRange } from '../../data/disk/lazy-tensor.ts'
import type { RowRange } from '../../data/row-numbers.ts'
import type { Rows, RowSurvey } from '../../kernels/kernels.ts'
import { surveyBytes } from '../../kernels/scratch.ts'
import { usesMargins } from '../../kernels/segment-kernels.ts'
import { addSparseRow, nearerSparse, SparseCentres } from '../../learners/clustering/sparse-centres.ts'
import type { F32, F64 } from '../../memory/dtype.ts'
import { placeOf, visibleRows } from '../../train/rows/row-window.ts'
import type { LearnerContext, LearnerShape } from '../../train/statistic/statistic.ts'
import type { LloydMemory } from './lloyd-learner.ts'

/** Centres `[k, d]`, or one of them. */
export type Centers = F32 | F64

/** What Lloyd's step asks of a worker's rows, however they are held. Rows are numbered from the start of its range. Weights are counted. */
export interface LloydRows {
  /** Labels of own rows by the nearest centre (ties: the lowest), and their sums and counts by cluster. Labels are −1 before the first call. */
  assign(): { readonly inertia: number; readonly changed: number }
  /** Lowers the squared distances of a block of rows to those from a centre, where it is nearer. Returns their sum, without weights. */
  approach(block: RowRange, center: Centers, distances: Float64Array): number
  /** Writes the values of a row to the beginning of an array that is 0. */
  copy(row: number, into: Float64Array): void
  /** Adds Σ w·(x − o) and behind it Σ w·(x − o)² of own rows, by column. Sparse rows are counted from 0. */
  addMoments(into: Float64Array, origin: Centers): void
}

type Context = LearnerContext<LloydMemory>

/** Rows that a worker processes at a time. Few rows in memory are a single block, whose survey then serves all passes. */
export function rowsPerBlock({ ownRows, width, windowRows }: LearnerShape): number {
  return windowRows ?? (surveyBytes(ownRows, width) <= 2 ** 22 ? Math.max(1, ownRows) : Math.min(ownRows, 2 ** 13))
}

/** The blocks of one pass over own rows. */
export function ownBlocks(context: Context): Iterable<RowRange> {
  return cutRange({ start: 0, end: context.range.end - context.range.start }, rowsPerBlock(context))
}

/** The arrays that take over the memory of `distances` after seeding. A margin says how safely a row has its centre. */
export function labelsAndMargins({ memory, range }: Context): { readonly labels: Int32Array; readonly margins: Float32Array } {
  const [{ buffer, byteOffset }, rows] = [memory.distances, range.end - range.start]
  return { labels: new Int32Array(buffer, byteOffset, rows), margins: new Float32Array(buffer, byteOffset + 4 * rows, rows) }
}

/** Collects the binary exponents of |x|² of surveyed rows. */
class RowLengths {
  #highest = 0
  #sum = 0
  #count = 0

  add({ records, start, end, d }: RowSurvey): void {
    // A record begins with |x|² as float64.
    const step = surveyBytes(1, d) / 4
    const words = new Int32Array(records.buffer, records.byteOffset, (end - start) * step)
    for (let at = 1; at < words.length; at += step) {
      const exponent = words[at] >> 20
      if (exponent <= 0) continue
      this.#highest = Math.max(this.#highest, exponent)
      this.#sum += exponent
      this.#count++
    }
  }

  /** Whether no row is so much longer than the others that a sum would lose their digits when it leaves. */
  get areAlike(): boolean {
    return this.#count === 0 || this.#highest < this.#sum / this.#count + 40
  }
}

/** Dense rows, in memory or on the disk: the kernels do the work. */
export function denseRows(context: Context, centers: Centers): LloydRows {
  const { kernels, data, range, memory, width: d, options } = context
  const { features, scale } = visibleRows(data)
  const weights = data.weight?.subarray(range.start, range.end)
  const { sums, counts, ownSums, ownCounts, losses, previous, scratch } = memory
  const { labels, margins } = labelsAndMargins(context)
  const k = options.k as number
  const before = centers.slice()
  /** Σ|x|² of each block, from the first pass. */
  const squares: number[] = []
  const lengths = new RowLengths()

  function rowsOf({ start, end }: RowRange): Rows {
    const place = placeOf(data, range.start + start, range.start + end)
    return features.subarray(place * d, (place + end - start) * d)
  }

  function surveyOf(rows: Rows, index: number): RowSurvey {
    const end = rows.length / d
    if (index < squares.length) return { start: 0, end, d, records: memory.survey, squares: squares[index], isStale: squares.length > 1 }
    const survey = kernels.survey(rows, 0, end, d, memory.survey)
    squares.push(survey.squares)
    if (rows instanceof Float32Array) lengths.add(survey)
    return survey
  }

  /** What margins lose by the moves of the centres since the last pass: of their own, and of the other that has moved most. */
  function measureMoves(): void {
    const moves = Array.from({ length: k }, (_, c) => {
      let square = 0
      for (let at = c * d; at < (c + 1) * d; at++) square += (centers[at] - before[at]) ** 2
      return Math.sqrt(square)
    })
    const [most, next = 0] = moves.toSorted((a, b) => b - a)
    for (const [c, move] of moves.entries()) losses[c] = 1.000001 * (move + (move === most ? next : most))
    before.set(centers)
  }

  /** Adds a block to the sums and counts, each row as often as it counts. Returns its inertia. */
  function weigh(rows: Rows, { start, end }: RowRange, weights: Float64Array): number {
    let inertia = 0
    for (let row = start; row < end; row++) {
      const weight = weights[row]
      if (weight === 0) continue
      const label = labels[row]
      let distance = 0
      for (let j = 0, from = (row - start) * d, to = label * d; j < d; j++, from++, to++) {
        const value = rows[from] * scale
        sums[to] += weight * value
        distance += (value - centers[to]) ** 2
      }
      counts[label] += weight
      inertia += weight * distance
    }
    return inertia
  }

  /** Corrects the sums of the last pass where rows change their centre. */
  function correctSums(): ReturnType<LloydRows['assign']> {
    let [inertia, changed, index, squaresSoFar] = [0, 0, 0, 0]
    for (const block of ownBlocks(context)) {
      const rows = rowsOf(block)
      const survey = surveyOf(rows, index++)
      const kept = { margins: margins.subarray(block.start), losses, changed: 0 }
      // The kernel derives the inertia from the sums of all rows, so the last call returns that of the whole pass.
      squaresSoFar += survey.squares
      const soFar = { ...survey, squares: squaresSoFar }
      inertia = kernels.lloyd(rows, scale, soFar, centers, k, ownSums, ownCounts, labels.subarray(block.start), scratch, kept)
      changed += kept.changed
    }
    sums.set(ownSums)
    counts.set(ownCounts)
    return { inertia, changed }
  }

  function sumAnew(): ReturnType<LloydRows['assign']> {
    sums.fill(0)
    counts.fill(0)
    let [inertia, changed, index] = [0, 0, 0]
    for (const block of ownBlocks(context)) {
      const rows = rowsOf(block)
      const survey = surveyOf(rows, index++)
      const own = labels.subarray(block.start, block.end)
      previous.set(own)
      if (weights) {
        const kept = { margins: margins.subarray(block.start), losses, changed: 0 }
        kernels.lloyd(rows, scale, survey, centers, k, ownSums, ownCounts, own, scratch, kept)
        inertia += weigh(rows, block, weights)
      } else inertia += kernels.lloyd(rows, scale, survey, centers, k, sums, counts, own, scratch)
      for (let i = 0; i < own.length; i++) if (own[i] !== previous[i] && weights?.[block.start + i] !== 0) changed++
    }
    return { inertia, changed }
  }

  ownSums.fill(0)
  ownCounts.fill(0)
  return {
    assign() {
      measureMoves()
      return !weights && usesMargins(features, scale, d) && lengths.areAlike ? correctSums() : sumAnew()
    },
    approach: (block, center, distances) => kernels.nearer(rowsOf(block), scale, 0, block.end - block.start, center, d, distances),
    copy(row, into) {
      const values = rowsOf({ start: row, end: row + 1 })
      for (let j = 0; j < d; j++) into[j] = values[j] * scale
    },
    addMoments(into, origin) {
      for (const block of ownBlocks(context)) addMoments(rowsOf(block), d, scale, weights?.subarray(block.start), origin, into)
    },
  }
}

function addMoments(rows: Rows, d: number, scale: number, weights: Float64Array | undefined, origin: Centers, into: Float64Array): void {
  for (let row = 0, at = 0; at < rows.length; row++) {
    const weight = weights ? weights[row] : 1
    for (let j = 0; j < d; j++) {
      const value = rows[at++] * scale - origin[j]
      into[j] += weight * value
      into[d + j] += weight * value * value
    }
  }
}

/** Rows without their zeros. */
export function sparseRows(context: Context, centers: Centers): LloydRows {
  const { data, range, memory, width: d, options } = context
  const rows = { ...data.sparse!, starts: data.sparse!.starts.subarray(range.start), scale: data.scale }
  const weights = data.weight?.subarray(range.start, range.end)
  const { sums, counts } = memory
  const { labels } = labelsAndMargins(context)
  const table = new SparseCentres(options.k as number, d)
  return {
    assign() {
      sums.fill(0)
      counts.fill(0)
      table.set(centers)
      let [inertia, changed] = [0, 0]
      for (let row = 0; row < labels.length; row++) {
        const label = table.nearest(rows, row)
        const weight = weights ? weights[row] : 1
        if (label !== labels[row] && weight !== 0) changed++
        labels[row] = label
        counts[label] += weight
        inertia += weight * table.distance(rows, row, label)
        addSparseRow(rows, row, weight, sums, label * d)
      }
      return { inertia, changed }
    },
    approach: (block, center, distances) => nearerSparse(rows, block, center, distances),
    copy: (row, into) => addSparseRow(rows, row, 1, into, 0),
    addMoments(into) {
      const { starts, columns, values, scale } = rows
      for (let row = 0; row < labels.length; row++) {
        const weight = weights ? weights[row] : 1
        for (let at = starts[row]; at < starts[row + 1]; at++) {
          const value = values[at] * scale
          into[columns[at]] += weight * value
          into[d + columns[at]] += weight * value * value
        }
      }
    },
  }
}
