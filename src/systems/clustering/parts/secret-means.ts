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
/** A cluster that has joined another one is replaced by a further split, up to this many splits for each of the k clusters. */
const splitsPerCluster = 3
/** The sums are in fixed point, so a smaller inertia would have too few digits. */
const leastInertia = 1e-9
/** The name of the array with the variance, the convergence and the number of splits in a checkpoint. */
const progressName = 'means:progress'

/**
 * Lloyd's algorithm on one worker, with no other communication than `sum`. It never uses a row as a centre. Withholding the sum of a small
 * cluster is not enough, because it equals the sum of all rows minus those of the other clusters. So its rows join the nearest others.
 */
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
  /** The number of centres in use. They come first. */
  #used = 1
  /** The number of centres that have been created, including those that were removed again. */
  #created = 1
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
    const { resumed, options, rows, width } = this.#site
    if (resumed) {
      this.#take(knownCentres(resumed)!)
      const [variance, hasConverged, created = options.k] = resumed[progressName].values
      this.#created = created
      this.#variance = variance
      this.hasConverged = hasConverged === 1
      return
    }
    yield* this.#step(false)
    const inertia = yield* this.inertia()
    if (inertia < leastInertia && options.k > 1)
      throw new DataError(
        `km-private: the rows differ too little for secret shares — expected an inertia of at least ${leastInertia}, got ${inertia} (scale the columns)`,
      )
    this.#variance = inertia / (rows * width)
    const given = this.#site.input.initialCenters
    if (given) this.#take(given)
    else yield* this.#fill()
  }

  /** One step of Lloyd's algorithm. @returns the inertia before the step */
  *move(): Task<number> {
    const created = this.#created
    const { inertia, shift } = yield* this.#step(true)
    yield* this.#fill()
    this.hasConverged = created === this.#created && shift <= this.#site.options.tol * this.#variance
    return inertia
  }

  /** Assigns the rows to the current centres. @returns the inertia of all rows */
  *inertia(): Task<number> {
    const inertia = Float64Array.of(yield* this.#assign())
    yield* this.#sum(inertia)
    return inertia[0]
  }

  /** The centres, which may be fewer than k, and the cluster of each row of this worker. */
  get result(): Required<Pick<Outcome, 'state' | 'ofRows'>> {
    const { data, width } = this.#site
    const centers = this.#centers.subarray(0, this.#used * width)
    return { state: centresState(centers, this.#used, data.shift), ofRows: { labels: this.#labels } }
  }

  /** The state for a checkpoint. */
  get saved(): State {
    const values = Float64Array.of(this.#variance, Number(this.hasConverged), this.#created)
    return { ...this.result.state, [progressName]: { shape: [values.length], values } }
  }

  #take(centers: ArrayLike<number>): void {
    const { data, width } = this.#site
    shifted(centers, -data.shift, this.#centers.subarray(0, centers.length))
    this.#used = centers.length / width
    this.#created = this.#used
  }

  /** Assigns the rows, and removes the smallest cluster until all are large enough. It sums only counts. @returns the local inertia */
  *#assign(): Task<number> {
    const { memory, options, owners, width: d } = this.#site
    const { k, minRows } = options
    for (;;) {
      // The unused centres are copies of the first one. They get no rows, because the lowest index wins a tie.
      for (let c = this.#used; c < k; c++) this.#centers.copyWithin(c * d, 0, d)
      const { inertia } = this.#rows.assign()
      const counts = Float64Array.from([...memory.counts, ...(owners ? this.#countPersons(owners.persons) : [])])
      yield* this.#sum(counts)
      this.#counts.set(counts.subarray(0, k))
      const small = upTo(this.#used).filter((c) => counts[c] < minRows || (owners && counts[k + c] < owners.leastCount))
      if (small.length === 0 || this.#used === 1) return inertia
      const [smallest] = small.sort((a, b) => counts[a] - counts[b])
      this.#centers.copyWithin(smallest * d, (smallest + 1) * d)
      this.#used--
    }
  }

  /** The number of persons of this site in each cluster. */
  #countPersons(persons: Uint32Array | undefined): Iterable<number> {
    if (!persons) return this.#site.memory.counts
    const members = Array.from(this.#counts, () => new Set<number>())
    for (const [row, person] of persons.entries()) members[this.#labels[row]].add(person)
    return members.map(({ size }) => size)
  }

  /**
   * Moves the centres to their means.
   * @param hasInertia - False while the centres may be so far from the rows that their inertia is beyond the range of the sum
   */
  *#step(hasInertia: boolean): Task<{ readonly inertia: number; readonly shift: number }> {
    const { memory, width: d } = this.#site
    const inertia = yield* this.#assign()
    const length = this.#used * d
    const sums = new Float64Array(length + 1)
    sums.set(memory.sums.subarray(0, length))
    if (hasInertia) sums[length] = inertia
    yield* this.#sum(sums)
    let shift = 0
    for (let at = 0; at < length; at++) {
      const before = this.#centers[at]
      this.#centers[at] = sums[at] / this.#counts[Math.floor(at / d)]
      shift += (this.#centers[at] - before) ** 2
    }
    return { inertia: sums[length], shift }
  }

  /** Splits clusters until there are k, or until too many splits have failed. */
  *#fill(): Task {
    const { k } = this.#site.options
    while (this.#used < k && this.#created < splitsPerCluster * k) yield* this.#split()
  }

  /** Splits the clusters with the highest inertia in a random direction. */
  *#split(): Task {
    const { options, width: d } = this.#site
    const used = this.#used
    const inertias = yield* this.#inertiaByCluster()
    const random = this.#site.sharedRng(seeding.purpose, this.#created)
    const more = Math.min(options.k - used, Math.ceil(seeding.share * used))
    // After a cluster was too small, the widest one has its rows, and would lose them again. So the largest ones are split instead.
    const sizes = this.#created > used ? this.#counts : inertias
    const chosen = upTo(used).sort((a, b) => sizes[b] - sizes[a])
    for (const [at, c] of chosen.slice(0, more).entries()) {
      const deviation = Math.sqrt(inertias[c] / (d * this.#counts[c]))
      for (let j = 0; j < d; j++) {
        const offset = seeding.offset * deviation * random.normal()
        this.#centers[(used + at) * d + j] = this.#centers[c * d + j] + offset
        this.#centers[c * d + j] -= offset
      }
    }
    this.#used += more
    this.#created += more
    for (let step = 0; step < seeding.steps; step++) yield* this.#step(false)
  }

  /** The inertia of each cluster of the last step. */
  *#inertiaByCluster(): Task<Float64Array> {
    const { memory, options, width: d } = this.#site
    const inertias = new Float64Array(options.k)
    for (const block of ownBlocks(this.#site)) {
      const distances = memory.blockDistances.fill(Number.POSITIVE_INFINITY)
      for (let c = 0; c < this.#used; c++) this.#rows.approach(block, this.#centers.subarray(c * d, (c + 1) * d), distances)
      for (let row = block.start; row < block.end; row++) inertias[this.#labels[row]] += distances[row - block.start]
    }
    yield* this.#sum(inertias)
    return inertias
  }
}
