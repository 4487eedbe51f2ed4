/**
 * The common parts of the peer-to-peer k-means systems: memory, options, and Lloyd's step with a worker's own centres.
 * The systems differ in which workers' sums they combine.
 */
import type { RowSurvey } from '../../kernels/kernels.ts'
import { lloydScratchBytes, surveyBytes } from '../../kernels/scratch.ts'
import type { F32, F64, I32, U8 } from '../../memory/dtype.ts'
import type { Allocate } from '../../memory/allocate.ts'
import type { RoleShape, Site, State } from '../../train/roles/role.ts'
import { seedCentres } from './seed-centres.ts'
import { shifted } from './shifted.ts'

/** The options of all peer-to-peer k-means systems. */
export interface MeansOptions {
  readonly k: number
  /** γ: a worker is done when no centre moves further than this. */
  readonly tolerance: number
}

/** The arrays that a worker needs besides its rows. */
export interface MeansMemory {
  readonly centers: F32
  readonly sums: F64
  readonly counts: F64
  readonly labels: I32
  readonly survey: U8
  readonly scratch: U8
}

type Options = MeansOptions & Readonly<Record<string, unknown>>
type MeansSite = Site<MeansMemory, Options>

/** The `layOut` of all peer-to-peer k-means systems. */
export function layOutMeans({ rows, width, ownRows, options: { k } }: RoleShape<Options>, allocate: Allocate): MeansMemory {
  return {
    centers: allocate('float32', k * width, 'centres'),
    sums: allocate('float64', k * width, 'sums'),
    counts: allocate('float64', k, 'counts'),
    labels: allocate('int32', rows, 'labels'),
    survey: allocate('uint8', surveyBytes(ownRows, width), 'row survey'),
    scratch: allocate('uint8', lloydScratchBytes(k, width), 'kernel scratch'),
  }
}

/** k-means on one worker. */
export class PeerMeans {
  readonly #site: MeansSite
  #survey: RowSurvey | undefined
  readonly k: number

  constructor(site: MeansSite) {
    this.#site = site
    this.k = site.options.k
  }

  /** The initial centres: from a checkpoint, from `initialCenters`, or by k-means++ on this worker's rows. */
  get start(): Float32Array {
    const { resumed, options } = this.#site
    const given = resumed?.['centers']?.values ?? (options['initialCenters'] as ArrayLike<number> | undefined)
    return given === undefined
      ? seedCentres(this.#site, this.k, this.#site.rng(1))
      : shifted(given, -this.#site.data.shift, new Float32Array(given.length))
  }

  get centres(): F32 {
    return this.#site.memory.centers
  }

  /** Assigns this worker's rows to the current centres. Returns `[k·d sums | k counts | inertia]`. */
  assign(): F64 {
    const { data, range, kernels, memory, width: d } = this.#site
    const { centers, sums, counts, labels, scratch } = memory
    sums.fill(0)
    counts.fill(0)
    this.#survey ??= kernels.survey(data.features, range.start, range.end, d, memory.survey)
    const inertia = kernels.lloyd(data.features, data.scale, this.#survey, centers, this.k, sums, counts, labels, scratch)
    // The kernel compares a row with ten centres in about the time that `secondsPerRow` allows for a plain sum.
    this.#site.advance(((range.end - range.start) * this.k * this.#site.secondsPerRow) / 10)
    return Float64Array.of(...sums, ...counts, inertia)
  }

  /** Moves the centres to the means of the merged sums; empty clusters stay. @returns the largest distance that a centre moved */
  move(merged: Float64Array): number {
    const { width: d } = this.#site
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

  /** The inertia of all rows, extrapolated from the merged ones. */
  inertia(merged: Float64Array): number {
    const counts = merged.subarray(this.k * this.#site.width, -1)
    return ((merged.at(-1) as number) * this.#site.rows) / counts.reduce((sum, count) => sum + count, 0)
  }

  get state(): State {
    return {
      centers: {
        shape: [this.k, this.#site.width],
        values: shifted(this.centres, this.#site.data.shift, new Float32Array(this.centres.length)),
      },
    }
  }

  /** This worker's centres, and the cluster of each of its rows. */
  result(): { state: State; ofRows: { labels: Int32Array } } {
    this.assign()
    const { start, end } = this.#site.range
    return { state: this.state, ofRows: { labels: this.#site.memory.labels.slice(start, end) } }
  }
}

/** into += other */
export function add(into: Float64Array, other: Float64Array): void {
  for (let i = 0; i < into.length; i++) into[i] = into[i] + other[i]
}
