/** The steps of Lloyd's algorithm on dense rows of one worker. The systems differ in which sums they combine between the steps. */
import type { FeatureDType } from '../../../data/dataset.ts'
import type { RowRange } from '../../../data/rows/row-numbers.ts'
import type { Kernels, RowSurvey } from '../../../base/kernels/kernels.ts'
import { lloydScratchBytes, surveyBytes } from '../../../base/kernels/scratch.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F32, F64, I32, U8 } from '../../../base/memory/dtype.ts'
import type { State } from '../../../engine/roles/role.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { shifted } from './shifted.ts'

/** The arrays that a worker needs besides its rows. */
export interface LocalMeansMemory<Centres extends F32 | F64 = F32 | F64> {
  readonly centers: Centres
  readonly sums: F64
  readonly counts: F64
  readonly labels: I32
  readonly survey: U8
  readonly scratch: U8
}

/** The rows and the kernels of a worker. */
export interface MeansRows {
  readonly data: Pick<PlacedRows, 'features' | 'width' | 'scale' | 'shift'>
  readonly kernels: Kernels
}

/** When Lloyd's algorithm stops. `tol` has the meaning of {@link LocalMeans.settle}. */
export interface MeansLimits {
  readonly iterations: number
  readonly tol: number
}

/** Allocates the arrays for ranges of at most `rows` rows. The centres are float64 if float32 could round the rows. */
export function layOutLocalMeans(
  { rows, width, featureDtype }: { readonly rows: number; readonly width: number; readonly featureDtype?: FeatureDType | undefined },
  k: number,
  allocate: Allocate,
): LocalMeansMemory {
  return {
    centers: allocate(featureDtype === 'float64' || featureDtype === 'int32' ? 'float64' : 'float32', k * width, 'centres'),
    sums: allocate('float64', k * width, 'sums'),
    counts: allocate('float64', k, 'counts'),
    labels: allocate('int32', rows, 'labels'),
    survey: allocate('uint8', surveyBytes(rows, width), 'row survey'),
    scratch: allocate('uint8', lloydScratchBytes(k, width), 'kernel scratch'),
  }
}

/** The input of the systems that learn centres. */
export type CentresInput = { readonly initialCenters?: ArrayLike<number> }

/** The centres in a learned state, or else in the input. */
export function knownCentres(state: State | undefined, { initialCenters }: CentresInput = {}): ArrayLike<number> | undefined {
  return (state?.['exactCenters'] ?? state?.['centers'])?.values ?? initialCenters
}

/** The learned state for centres that lack the `shift` of the rows. It has `exactCenters` if `isExact`. */
export function centresState(centres: F32 | F64, k: number, shift: number, isExact = centres instanceof Float64Array): State {
  const { length } = centres
  const shape = [k, length / k]
  return {
    centers: { shape, values: shifted(centres, shift, new Float32Array(length)) },
    ...(isExact && { exactCenters: { shape, values: shifted(centres, shift, new Float64Array(length)) } }),
  }
}

/** K centres, and the rows that are assigned to them. The rows must not change while it is in use. */
export class LocalMeans<Centres extends F32 | F64 = F32 | F64> {
  readonly k: number
  /** `[k, d]`, without the `shift` of the rows. */
  readonly centres: Centres
  readonly #rows: MeansRows
  readonly #memory: LocalMeansMemory
  /** The range that was last assigned. */
  #last: (RowRange & { readonly survey: RowSurvey }) | undefined

  /** @param k - At most the number of centres that `memory` was allocated for */
  constructor(rows: MeansRows, memory: LocalMeansMemory<Centres>, k: number) {
    this.k = k
    this.centres = memory.centers.subarray(0, k * rows.data.width) as Centres
    this.#rows = rows
    this.#memory = { ...memory, sums: memory.sums.subarray(0, this.centres.length), counts: memory.counts.subarray(0, k) }
  }

  /** Starts from centres in the units of the dataset. */
  startAt(centres: ArrayLike<number>): void {
    shifted(centres, -this.#rows.data.shift, this.centres)
  }

  /** Assigns a range of rows to the current centres. Returns `[k·d sums | k counts | inertia]`. */
  assign({ start, end }: RowRange): F64 {
    const { data, kernels } = this.#rows
    const { sums, counts, labels, survey, scratch } = this.#memory
    const rows = data.features.subarray(start * data.width, end * data.width)
    if (this.#last?.start !== start || this.#last.end !== end)
      this.#last = { start, end, survey: kernels.survey(rows, 0, end - start, data.width, survey) }
    const inertia = kernels.lloyd(rows, data.scale, this.#last.survey, this.centres, this.k, sums.fill(0), counts.fill(0), labels, scratch)
    const all = new Float64Array(sums.length + counts.length + 1).fill(inertia)
    all.set(sums)
    all.set(counts, sums.length)
    return all
  }

  /** The cluster of each row of the range that was last assigned. The next `assign` overwrites them. */
  get labels(): I32 {
    return this.#memory.labels.subarray(0, this.#last?.survey.end ?? 0)
  }

  /** Moves the centres to the means of the merged sums; empty clusters stay. @returns the largest distance that a centre moved */
  move(merged: Float64Array): number {
    const d = this.#rows.data.width
    let longest = 0
    for (let c = 0; c < this.k; c++) {
      const count = merged[this.k * d + c]
      if (!(count > 0)) continue
      let way = 0
      for (let j = c * d; j < (c + 1) * d; j++) {
        const mean = merged[j] / count
        way += (mean - this.centres[j]) ** 2
        this.centres[j] = mean
      }
      longest = Math.max(longest, Math.sqrt(way))
    }
    return longest
  }

  /** Like {@link move}. @returns whether the squared movement of all centres is at most `tol` × the mean variance of the columns */
  settle(merged: Float64Array, tol: number): boolean {
    const { centres, k } = this
    const d = this.#rows.data.width
    const before = centres.slice()
    this.move(merged)
    const counts = merged.subarray(k * d, k * d + k)
    const rows = counts.reduce((sum, count) => sum + count, 0)
    // The scatter of all rows is that within the clusters plus that between them, so it needs no pass of its own.
    let [movement, scatter] = [0, merged[k * d + k]]
    for (let j = 0; j < d; j++) {
      let mean = 0
      for (let c = 0; c < k; c++) mean += merged[c * d + j] / rows
      for (let c = 0, at = j; c < k; c++, at += d) {
        const moved = (centres[at] - before[at]) ** 2
        movement += moved
        scatter += counts[c] * ((centres[at] - mean) ** 2 - moved)
      }
    }
    return movement <= (tol * Math.max(0, scatter)) / (rows * d)
  }

  /** Runs Lloyd's algorithm on a range of rows. @returns the result of {@link assign} for the final centres */
  converge(range: RowRange, { iterations, tol }: MeansLimits): F64 {
    for (let iteration = 0; iteration < iterations; iteration++) if (this.settle(this.assign(range), tol)) break
    return this.assign(range)
  }

  get state(): State {
    return centresState(this.centres, this.k, this.#rows.data.shift)
  }
}

/**
 * Moves each centre to the mean of the rows with its label. An empty cluster keeps its centre, and rows with the label −1 are left out.
 * @param centres - `[k, d]`, without the `shift` of the rows
 * @returns the sum of the squared distances of the rows from their centres
 */
export function meansOfLabels({ features, width: d, scale }: MeansRows['data'], labels: Int32Array, centres: F64): number {
  const counts = new Float64Array(centres.length / d)
  for (let row = 0; row < labels.length; row++) {
    const label = labels[row]
    if (label < 0) continue
    if (counts[label]++ === 0) centres.fill(0, label * d, (label + 1) * d)
    for (let j = 0; j < d; j++) centres[label * d + j] += features[row * d + j] * scale
  }
  for (let at = 0; at < centres.length; at++) centres[at] /= counts[Math.floor(at / d)] || 1
  let inertia = 0
  for (let row = 0; row < labels.length; row++)
    for (let j = 0; j < d && labels[row] >= 0; j++) inertia += (features[row * d + j] * scale - centres[labels[row] * d + j]) ** 2
  return inertia
}
