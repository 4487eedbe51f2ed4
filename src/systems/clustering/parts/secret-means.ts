import type { F64 } from '../../../base/memory/dtype.ts'
import { DataError } from '../../../base/errors.ts'
import { shifted } from './shifted.ts'
import type { Outcome, Site, State, Task } from '../../../engine/roles/role.ts'
import { upTo } from '../../../base/up-to.ts'
import type { LloydMemory } from './lloyd-learner.ts'
import { type Centers, denseRows, labelsAndMargins, type LloydRows, ownBlocks } from './lloyd-rows.ts'
import { type CentresInput, centresState, knownCentres } from './local-means.ts'

type MeansSite = Site<LloydMemory, { readonly k: number; readonly tol: number; readonly minRows: number }, CentresInput>

/** Seeding splits this fraction of the clusters at a time, and then takes some steps. The halves begin `offset` deviations apart. */
const seeding = { share: 0.25, steps: 3, offset: 0.1, purpose: 1 } as const
/** The sums are in fixed point, so a smaller inertia would have too few digits. */
const leastInertia = 1e-9
/** The name of the array with the variance and the convergence in a checkpoint. */
const progressName = 'means:progress'

/** Lloyd's algorithm on one worker, with no other communication than `sum`. It never uses a row as a centre. */
export class SecretMeans {
  readonly #site: MeansSite
  readonly #sum: (values: F64) => Task
  readonly #centers: Centers
  readonly #rows: LloydRows
  readonly #labels: Int32Array
  /** The number of rows of each cluster on all workers, in the last step. */
  readonly #counts: F64
  /** The mean variance of the columns. */
  #variance = 0
  hasConverged = false

  /** @param sum - Sums over all workers, in place */
  constructor(site: MeansSite, sum: (values: F64) => Task) {
    const { data, memory, options } = site
    this.#site = site
    this.#sum = sum
    this.#centers = data.features instanceof Float64Array || data.features instanceof Int32Array ? memory.exactCenters : memory.centers
    this.#centers.fill(0)
    this.#rows = denseRows(site, this.#centers)
    this.#labels = labelsAndMargins(site).labels.fill(-1)
    this.#counts = new Float64Array(options.k)
  }

  /** Takes the centres from a checkpoint or from the input, or else finds them by splitting. */
  *start(): Task {
    const { resumed, options, data, rows, width } = this.#site
    if (resumed) {
      shifted(knownCentres(resumed)!, -data.shift, this.#centers)
      const [variance, hasConverged] = resumed[progressName].values
      this.#variance = variance
      this.hasConverged = hasConverged === 1
      return
    }
    yield* this.#step(1, false)
    const inertia = yield* this.inertia()
    if (inertia < leastInertia && options.k > 1)
      throw new DataError(
        `km-private: the rows differ too little for secret shares — expected an inertia of at least ${leastInertia}, got ${inertia} (scale the columns)`,
      )
    this.#variance = inertia / (rows * width)
    const given = this.#site.input.initialCenters
    if (given) shifted(given, -data.shift, this.#centers)
    else for (let used = 1; used < options.k; ) used = yield* this.#split(used)
  }

  /** One step of Lloyd's algorithm. @returns the inertia before the step */
  *move(): Task<number> {
    const { k, tol } = this.#site.options
    const { inertia, shift } = yield* this.#step(k, true)
    this.hasConverged = shift <= tol * this.#variance
    return inertia
  }

  /** Assigns the rows to the current centres. @returns the inertia of all rows */
  *inertia(): Task<number> {
    const inertia = Float64Array.of(this.#rows.assign().inertia)
    yield* this.#sum(inertia)
    return inertia[0]
  }

  /** The centres, and the cluster of each row of this worker. */
  get result(): Required<Pick<Outcome, 'state' | 'ofRows'>> {
    const { options, data } = this.#site
    return { state: centresState(this.#centers, options.k, data.shift), ofRows: { labels: this.#labels } }
  }

  /** The state for a checkpoint. */
  get saved(): State {
    return { ...this.result.state, [progressName]: { shape: [2], values: Float64Array.of(this.#variance, Number(this.hasConverged)) } }
  }

  /**
   * Moves the first `used` centres to their means. The counts are summed first, so that the sums of small clusters can be withheld.
   * @param hasInertia - False while the centres may be so far from the rows that their inertia is beyond the range of the sum
   */
  *#step(used: number, hasInertia: boolean): Task<{ readonly inertia: number; readonly shift: number }> {
    const { memory, options, width: d } = this.#site
    const [centers, counts] = [this.#centers, this.#counts]
    const { inertia } = this.#rows.assign()
    counts.set(memory.counts)
    yield* this.#sum(counts)
    const moving = upTo(used).filter((c) => counts[c] >= options.minRows)
    const sums = new Float64Array(used * d + 1)
    for (const c of moving) sums.set(memory.sums.subarray(c * d, (c + 1) * d), c * d)
    if (hasInertia) sums[used * d] = inertia
    yield* this.#sum(sums)
    let shift = 0
    for (const c of moving)
      for (let at = c * d; at < (c + 1) * d; at++) {
        const before = centers[at]
        centers[at] = sums[at] / counts[c]
        shift += (centers[at] - before) ** 2
      }
    // The other centres are copies of the first one. They get no rows, because the lowest index wins a tie.
    for (let c = used; c < options.k; c++) centers.copyWithin(c * d, 0, d)
    return { inertia: sums[used * d], shift }
  }

  /** Splits the clusters with the highest inertia in a random direction. @returns the new number of centres in use */
  *#split(used: number): Task<number> {
    const { options, width: d } = this.#site
    const inertias = yield* this.#inertiaByCluster(used)
    const random = this.#site.sharedRng(seeding.purpose, used)
    const more = Math.min(options.k - used, Math.ceil(seeding.share * used))
    const widest = upTo(used).sort((a, b) => inertias[b] - inertias[a])
    for (const [at, c] of widest.slice(0, more).entries()) {
      const deviation = Math.sqrt(inertias[c] / (d * Math.max(1, this.#counts[c])))
      for (let j = 0; j < d; j++) {
        const offset = seeding.offset * deviation * random.normal()
        this.#centers[(used + at) * d + j] = this.#centers[c * d + j] + offset
        this.#centers[c * d + j] -= offset
      }
    }
    for (let c = used + more; c < options.k; c++) this.#centers.copyWithin(c * d, 0, d)
    for (let step = 0; step < seeding.steps; step++) yield* this.#step(used + more, false)
    return used + more
  }

  /** The inertia of each cluster of the last step, or 0 if it has too few rows. */
  *#inertiaByCluster(used: number): Task<Float64Array> {
    const { memory, options, width: d } = this.#site
    const inertias = new Float64Array(options.k)
    for (const block of ownBlocks(this.#site)) {
      const distances = memory.blockDistances.fill(Number.POSITIVE_INFINITY)
      for (let c = 0; c < used; c++) this.#rows.approach(block, this.#centers.subarray(c * d, (c + 1) * d), distances)
      for (let row = block.start; row < block.end; row++) inertias[this.#labels[row]] += distances[row - block.start]
    }
    for (const [c, count] of this.#counts.entries()) if (count < options.minRows) inertias[c] = 0
    yield* this.#sum(inertias)
    return inertias
  }
}
