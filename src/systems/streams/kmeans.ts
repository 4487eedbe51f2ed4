import { seedCentres } from '../clustering/parts/seed-centres.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { requireMemory } from '../../base/memory/machine.ts'
import type { State, Task } from '../../engine/roles/role.ts'
import { defineInput, option, type OptionValues } from '../define.ts'
import { defineStreamSystem } from './parts/define-stream.ts'
import { type StreamBlock, type StreamLearner, type StreamSite, vectors } from './parts/stream-code.ts'
import type { CentresInput } from '../clustering/parts/local-means.ts'

const options = {
  k: option.integer({ default: 8, min: 1, max: 10_000, doc: 'k, number of clusters' }),
  decay: option.number({ default: 0.99, min: 0, max: 1, doc: 'a, the weight that earlier rows keep after a batch; 1 never forgets' }),
  batchRows: option.integer({ default: 100, min: 1, doc: 'size of the global batch' }),
}
type Options = OptionValues<typeof options>
type Rows = Pick<StreamBlock, 'features' | 'predictions' | 'details'>

/** The first batch has this many rows for each cluster. */
const seedingRows = 30
/** A cluster is dying if its weight is below this fraction of the largest weight. */
const dying = 1e-8

/**
 * Use this system to cluster a stream whose clusters may move.
 *
 *   for each batch:
 *     m_c, x̄_c = number and mean of the rows nearest to centre c       worker r for the rows r, r + p, r + 2p, …; one all-reduce
 *     n_c ← a·n_c + m_c,   c ← c + (x̄_c − c)·m_c / n_c
 *     if a cluster has lost all weight, it takes one half of the largest cluster
 */
export const stKmeans = defineStreamSystem({
  id: 'st-kmeans',
  title: 'Streaming k-means',
  module: import.meta.url,
  learns: 'centres',
  summary: 'Each batch moves the centres to the mean of their rows, in which earlier batches count less and less.',
  reference: { authors: 'Freeman', title: 'Introducing streaming k-means in Apache Spark 1.2', venue: 'Databricks blog', year: 2015 },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-9',
  maxStaleness: '0',
  evaluates: 'the mean squared distance of each row from its centre, measured before the row moves the centre',
  bytesPerStep: 'k(d+1)·8·2(p−1)/p per batch; rank 0 receives 8(p−1)/p per row for the scores (up to 16 with a live source or two workers)',
  lacks: ['tol', 'maxNoImprovement'],
  faultOutcome: 2,
  recovery: { fixedWorkers: 'each worker has its own sums of the current batch' },
  workloads: ['stream/moving-blobs'],
  deviations: [
    'Spark starts from random centres. Here k-means++ chooses them from the first 30·k rows. Until then, the first k rows serve as centres, so the numbers of the clusters change once.',
  ],
  tuning:
    'Lower `decay` if the window score rises because the clusters move. A row loses half of its weight after ln 0.5 / ln `decay` batches. Raise `batchRows` if the workers mostly wait.',
  input: defineInput<CentresInput>(),
  tasks: ['clustering'],
  takes: 'scaled',
  predictedBy: 'turns',
  options,
  open: (site, saved) => new MovingCentres(site, saved),
  predict({ centers }, block, { width }) {
    for (let row = 0; row < block.rows; row++) predictCentre(centers.values, centers.shape[0], width, block, row)
  },
})

/** The positions in the counters: rows in the current batch, and whether the centres have been chosen. */
const [filled, seeded] = [0, 1] as const

class MovingCentres implements StreamLearner {
  readonly #site: StreamSite<Options>
  readonly #counters: F64
  readonly #centres: F64
  readonly #weights: F64
  /** For each cluster, the sum of this worker's rows in the current batch, and then their number. */
  readonly #sums: F64
  /** All rows of the first batch. It is empty afterwards. */
  #first: F64

  constructor(site: StreamSite<Options, CentresInput>, saved: State | undefined) {
    const { width: d } = site
    const { k } = site.options
    const { initialCenters } = site.input
    const restored = (name: string, length: number): F64 => Float64Array.from(saved?.[name].values ?? new Float64Array(length))
    requireMemory(8 * seedingRows * k * d, 'st-kmeans: the first batch')
    this.#site = site
    this.#counters = restored('counters', 2)
    this.#centres = restored('centres', k * d)
    this.#weights = restored('weights', k)
    this.#sums = restored('sums', k * (d + 1))
    this.#first = restored('first', initialCenters ? 0 : seedingRows * k * d)
    if (saved || !initialCenters) return
    this.#centres.set(initialCenters)
    this.#counters[seeded] = 1
  }

  readsAllRows(): boolean {
    return this.#counters[seeded] === 0
  }

  *process(block: StreamBlock): Task {
    const { rank, worldSize, width: d, options } = this.#site
    const counters = this.#counters
    for (let row = 0, owner = block.first % worldSize; row < block.rows; row++, owner = owner + 1 === worldSize ? 0 : owner + 1) {
      if (counters[seeded] === 0) {
        if (owner === rank) predictCentre(this.#first, Math.min(options.k, counters[filled]), d, block, row)
        this.#first.set(block.features.subarray(row * d, (row + 1) * d), counters[filled] * d)
        if (++counters[filled] === seedingRows * options.k) this.#seed()
        continue
      }
      if (owner === rank) this.#add(block, row)
      if (++counters[filled] < options.batchRows) continue
      yield* this.#site.sum(this.#sums)
      this.#move()
    }
  }

  state(): State {
    return vectors({ counters: this.#counters, centres: this.#centres, weights: this.#weights, sums: this.#sums, first: this.#first })
  }

  /** The model includes the rows of an incomplete batch. */
  *model(): Task<State> {
    const { width, options } = this.#site
    const copy = new MovingCentres(this.#site, this.state())
    if (copy.#counters[filled] > 0 && copy.#counters[seeded] === 0) copy.#seed()
    else if (copy.#counters[filled] > 0) {
      yield* this.#site.sum(copy.#sums)
      copy.#move()
    }
    return { centers: { shape: [options.k, width], values: copy.#centres }, ...vectors({ weights: copy.#weights }) }
  }

  /** Every worker has the whole first batch, so it needs no all-reduce. */
  #seed(): void {
    const { width, options } = this.#site
    const [features, rows] = [this.#first, this.#counters[filled]]
    const sample = { data: { features, scale: 1 }, range: { start: 0, end: rows }, width }
    this.#centres.set(seedCentres(sample, options.k, this.#site.sharedRng(0), 'greedy'))
    const block = { features, predictions: new Float64Array(rows), details: new Float64Array(rows) }
    for (let row = 0; row < rows; row++) this.#add(block, row)
    this.#move()
    this.#counters[seeded] = 1
    this.#first = new Float64Array(0)
  }

  #add(block: Rows, row: number): void {
    const { width: d, options } = this.#site
    const sums = this.#sums
    const at = predictCentre(this.#centres, options.k, d, block, row) * (d + 1)
    for (let j = 0; j < d; j++) sums[at + j] += block.features[row * d + j]
    sums[at + d]++
  }

  /** Ends a batch whose sums are complete. */
  #move(): void {
    const { width: d, options } = this.#site
    const [centres, weights, sums] = [this.#centres, this.#weights, this.#sums]
    let [largest, smallest] = [0, 0]
    for (let c = 0; c < options.k; c++) {
      const rows = sums[c * (d + 1) + d]
      weights[c] = options.decay * weights[c] + rows
      if (rows > 0) for (let j = 0; j < d; j++) centres[c * d + j] += (sums[c * (d + 1) + j] - rows * centres[c * d + j]) / weights[c]
      if (weights[c] > weights[largest]) largest = c
      if (weights[c] < weights[smallest]) smallest = c
    }
    sums.fill(0)
    this.#counters[filled] = 0
    if (weights[smallest] >= dying * weights[largest]) return
    weights[largest] = weights[smallest] = weights[largest] / 2
    for (let j = 0; j < d; j++) {
      const shift = 1e-9 * Math.max(1, Math.abs(centres[largest * d + j]))
      centres[smallest * d + j] = centres[largest * d + j] - shift
      centres[largest * d + j] += shift
    }
  }
}

/** Writes the nearest of the first `count` centres and its squared distance into the block, and returns that centre. */
function predictCentre(centres: ArrayLike<number>, count: number, d: number, block: Rows, row: number): number {
  const { features } = block
  let best = Number.NaN
  let least = Number.POSITIVE_INFINITY
  for (let c = 0; c < count; c++) {
    let squares = 0
    for (let j = 0, at = c * d, x = row * d; j < d; j++) {
      const distance = features[x + j] - centres[at + j]
      squares += distance * distance
    }
    if (c > 0 && squares >= least) continue
    best = c
    least = squares
  }
  block.predictions[row] = best
  block.details[row] = count === 0 ? 0 : least
  return best
}
