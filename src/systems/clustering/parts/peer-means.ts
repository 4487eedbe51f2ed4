/**
 * The common parts of the peer-to-peer k-means systems: memory, and Lloyd's step with a worker's own centres.
 * The systems differ in which workers' sums they combine.
 */
import type { F32, F64 } from '../../../base/memory/dtype.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site, State } from '../../../engine/roles/role.ts'
import { knownCentres, layOutLocalMeans, LocalMeans, type LocalMeansMemory } from './local-means.ts'
import { seedCentres } from './seed-centres.ts'
import { shifted } from './shifted.ts'

/** The arrays that a worker needs besides its rows. */
export type MeansMemory = LocalMeansMemory<F32>

type Options = { readonly k: number } & Readonly<Record<string, unknown>>
type MeansSite = Site<MeansMemory, Options>

/** The `layOut` of all peer-to-peer k-means systems. */
export function layOutMeans({ width, ownRows, options: { k } }: RoleShape<Options>, allocate: Allocate): MeansMemory {
  return layOutLocalMeans({ rows: ownRows, width, featureDtype: 'float32' }, k, allocate) as MeansMemory
}

/** k-means on one worker. */
export class PeerMeans extends LocalMeans<F32> {
  readonly #site: MeansSite

  constructor(site: MeansSite) {
    super(site, site.memory, site.options.k)
    this.#site = site
  }

  /** The initial centres: from a checkpoint, from `initialCenters`, or by k-means++ on this worker's rows. */
  get start(): Float32Array {
    const given = knownCentres(this.#site.resumed, this.#site.input)
    return given === undefined
      ? seedCentres<F32>(this.#site, this.k, this.#site.rng(1))
      : shifted(given, -this.#site.data.shift, new Float32Array(given.length))
  }

  /** Assigns this worker's rows to the current centres. Returns `[k·d sums | k counts | inertia]`. */
  override assign(): F64 {
    const { range, secondsPerRow } = this.#site
    // The kernel compares a row with ten centres in about the time that `secondsPerRow` allows for a plain sum.
    this.#site.advance(((range.end - range.start) * this.k * secondsPerRow) / 10)
    return super.assign(range)
  }

  /** The inertia of all rows, extrapolated from the merged ones. */
  inertia(merged: Float64Array): number {
    const counts = merged.subarray(this.k * this.#site.width, -1)
    return ((merged.at(-1) as number) * this.#site.rows) / counts.reduce((sum, count) => sum + count, 0)
  }

  /** This worker's centres, and the cluster of each of its rows. */
  result(): { state: State; ofRows: { labels: Int32Array } } {
    this.assign()
    return { state: this.state, ofRows: { labels: this.labels.slice() } }
  }
}
