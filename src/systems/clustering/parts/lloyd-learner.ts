import { lloydScratchBytes, surveyBytes } from '../../../base/kernels/scratch.ts'
import { shifted } from './shifted.ts'
import { u } from '../../../base/rng.ts'
import type { Learner, LearnerContext, LearnerShape, Stage, StatisticLearner } from '../../statistic-learner.ts'
import { type Centers, denseRows, labelsAndMargins, type LloydRows, ownBlocks, rowsPerBlock, sparseRows } from './lloyd-rows.ts'
import { type CentresInput, centresState, knownCentres } from './local-means.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'

/** The arrays of one worker in the data segment. */
export type LloydMemory = ReturnType<typeof layOutLloyd>

export function layOutLloyd(shape: LearnerShape<Options>, allocate: Allocate) {
  const { ownRows, width, options } = shape
  const blockRows = rowsPerBlock(shape)
  const k = options.k
  return {
    centers: allocate('float32', k * width, 'centres'),
    /** Replaces `centers` for float64 or int32 rows, so that columns such as timestamps keep their precision. */
    exactCenters: allocate('float64', k * width, 'centres in float64'),
    sums: allocate('float64', k * width, 'sums'),
    counts: allocate('float64', k, 'counts'),
    /** Sums and counts of this worker's rows after the last pass. */
    ownSums: allocate('float64', k * width, 'sums of own rows'),
    ownCounts: allocate('float64', k, 'counts of own rows'),
    losses: allocate('float32', k, 'losses of margins'),
    /** Squared distance of each local row to the nearest centre so far (k-means++). See also {@link labelsAndMargins}. */
    distances: allocate('float64', ownRows, 'distances'),
    /** For one block of rows: their distances, and their labels from the last pass. `survey` is that of the block, too. */
    blockDistances: allocate('float64', blockRows, 'distances of a block'),
    previous: allocate('int32', blockRows, 'labels of a block'),
    survey: allocate('uint8', surveyBytes(blockRows, width), 'row survey'),
    scratch: allocate('uint8', lloydScratchBytes(k, width), 'kernel scratch'),
  }
}

type Options = { readonly k: number; readonly tol: number; readonly untilMaxSteps?: boolean }

/** The random stream of k-means++. */
const seedingStream = 5

/**
 * The purpose of the next all-reduce. Choosing a row as a centre takes two. First, workers report their mass or their largest distance.
 * Then the owner of the chosen row contributes it, and the other workers contribute zeros.
 */
type Phase =
  | { readonly kind: 'variance' }
  | { readonly kind: 'mass'; readonly center: number }
  | { readonly kind: 'row'; readonly center: number; readonly row: number; readonly owner: number; readonly then: 'mass' | 'lloyd' }
  | { readonly kind: 'farthest'; readonly center: number }
  | { readonly kind: 'lloyd' }

/** Lloyd's algorithm on one worker. The statistic is k·d sums, k counts, the inertia and the number of changed labels. */
class Lloyd implements Learner {
  readonly #c: LearnerContext<LloydMemory, Options, CentresInput>
  readonly #k: number
  readonly #d: number
  readonly #tol: number
  #phase: Phase
  #shiftLimit = 0
  #farthestRow = -1
  readonly #rows: LloydRows
  readonly #centers: Centers
  /** Whether the centres come from the caller or a checkpoint, so that seeding is skipped. */
  #hasCenters: boolean
  #labels: Int32Array | undefined
  /** Weights of the local rows. This class numbers rows from the start of its range. */
  readonly #weights: Float64Array | undefined
  score = Number.NaN

  constructor(context: LearnerContext<LloydMemory, Options, CentresInput>) {
    this.#c = context
    this.#d = context.width
    this.#k = context.options.k
    this.#tol = context.options.tol
    const { memory, range } = context
    this.#weights = context.data.weight?.subarray(range.start, range.end)
    const { sparse, features, shift } = context.data
    const values = sparse ? sparse.values : features
    this.#centers = values instanceof Float64Array || values instanceof Int32Array ? memory.exactCenters : memory.centers
    this.#rows = sparse ? sparseRows(context, this.#centers) : denseRows(context, this.#centers)
    const given = context.input.initialCenters
    this.#hasCenters = given !== undefined
    if (given !== undefined) shifted(given, -shift, this.#centers)
    this.#phase = given === undefined ? this.#firstRow() : this.#tol > 0 ? { kind: 'variance' } : { kind: 'lloyd' }
  }

  get ofRows(): { readonly labels: Int32Array } {
    const { start, end } = this.#c.range
    return { labels: this.#labels ?? new Int32Array(end - start).fill(-1) }
  }

  get state(): Learner['state'] {
    return centresState(this.#centers, this.#k, this.#c.data.shift)
  }

  localStat(stage: Stage): void {
    const { statistic, memory, rank, blocks } = this.#c
    statistic.fill(0)
    if (stage === 'setup' && this.#phase.kind === 'lloyd') return
    // The final pass assigns rows to the current centres, even if an empty cluster was about to be relocated.
    if (stage === 'drain') this.#phase = { kind: 'lloyd' }
    switch (this.#phase.kind) {
      case 'variance':
        // The tolerance needs Σx, Σx² and the count. x is relative to the first centre, which all workers know.
        this.#rows.addMoments(statistic, this.#centers)
        statistic[2 * this.#d] = blocks[rank].weight
        break
      case 'mass':
        statistic[rank] = this.#approach(this.#phase.center - 1)
        break
      case 'farthest':
        statistic[rank] = this.#findFarthest()
        break
      case 'row':
        if (rank === this.#phase.owner) {
          const row = this.#phase.row >= 0 ? this.#phase.row : this.#drawOwnRow(this.#phase.center)
          this.#rows.copy(row, statistic)
        }
        break
      case 'lloyd': {
        this.#labels ??= labelsAndMargins(this.#c).labels.fill(-1)
        const { inertia, changed } = this.#rows.assign()
        statistic.set(memory.sums)
        statistic.set(memory.counts, this.#k * this.#d)
        statistic.set([inertia, changed], this.#k * (this.#d + 1))
      }
    }
  }

  nextState(stage: Stage): boolean {
    const { statistic } = this.#c
    const phase = this.#phase
    if (stage === 'setup' && phase.kind === 'lloyd') return false
    if (phase.kind === 'lloyd') {
      this.score = statistic[this.#k * (this.#d + 1)]
      return stage === 'drain' ? true : this.#moveCenters()
    }
    this.#phase = this.#afterSeeding(phase)
    // With fewer distinct rows than clusters, every row equals a centre, so the empty clusters stay empty.
    const hasNoRowLeft = phase.kind === 'farthest' && statistic.every((distance) => distance <= 0)
    return hasNoRowLeft && this.#c.options.untilMaxSteps !== true
  }

  restore(state: Learner['state']): void {
    shifted(knownCentres(state)!, -this.#c.data.shift, this.#centers)
    this.#hasCenters = true
    this.#phase = this.#tol > 0 ? { kind: 'variance' } : { kind: 'lloyd' }
  }

  #afterSeeding(phase: Exclude<Phase, { kind: 'lloyd' }>): Phase {
    const { statistic } = this.#c
    switch (phase.kind) {
      case 'variance': {
        let variance = 0
        const n = statistic[2 * this.#d]
        for (let j = 0; j < this.#d; j++) variance += statistic[this.#d + j] / n - (statistic[j] / n) ** 2
        this.#shiftLimit = (this.#tol * variance) / this.#d
        return this.#hasCenters ? { kind: 'lloyd' } : this.#afterCenter(0)
      }
      case 'mass':
        return { kind: 'row', center: phase.center, row: -1, owner: this.#drawOwner(phase.center, statistic), then: 'mass' }
      case 'farthest': {
        let owner = 0
        for (let r = 1; r < this.#c.worldSize; r++) if (statistic[r] > statistic[owner]) owner = r
        return { kind: 'row', center: phase.center, row: this.#farthestRow, owner, then: 'lloyd' }
      }
      case 'row':
        for (let j = 0; j < this.#d; j++) this.#centers[phase.center * this.#d + j] = statistic[j]
        if (phase.then === 'lloyd') return { kind: 'lloyd' }
        return phase.center === 0 && this.#tol > 0 ? { kind: 'variance' } : this.#afterCenter(phase.center)
    }
  }

  #afterCenter(center: number): Phase {
    return center + 1 === this.#k ? { kind: 'lloyd' } : { kind: 'mass', center: center + 1 }
  }

  /** The first centre is row ⌊n·u⌋. With weights, each row counts as if it were repeated by its weight. */
  #firstRow(): Phase {
    const { rows, blocks, data } = this.#c
    if (data.weight !== undefined) {
      const masses = blocks.map(({ weight }) => weight)
      return { kind: 'row', center: 0, row: -1, owner: this.#drawOwner(0, masses), then: 'mass' }
    }
    const row = Math.floor(rows * u(this.#c.seed, seedingStream, 0, 0))
    const owner = blocks.findIndex(({ end }) => row < end)
    return { kind: 'row', center: 0, row: row - blocks[owner].start, owner, then: 'mass' }
  }

  /** The position of the random draw within the mass of the worker that owns it. */
  #target = 0
  #drawOwner(center: number, masses: ArrayLike<number>): number {
    const { worldSize, seed } = this.#c
    let total = 0
    for (let r = 0; r < worldSize; r++) total += masses[r]
    this.#target = total * u(seed, seedingStream, center, 0)
    for (let r = 0; r < worldSize - 1; r++) {
      if (this.#target < masses[r]) return r
      this.#target -= masses[r]
    }
    return worldSize - 1
  }

  /** The local row that the draw selects, with probability proportional to w·D², or to w for the first centre. */
  #drawOwnRow(center: number): number {
    const { range, memory } = this.#c
    let left = this.#target
    let last = range.end - range.start - 1
    for (let row = 0; row < range.end - range.start; row++) {
      const weight = this.#weights?.[row] ?? 1
      if (weight === 0) continue
      last = row
      left -= center === 0 ? weight : weight * memory.distances[row]
      if (left < 0) return row
    }
    return last
  }

  #centerAt(c: number): Centers {
    return this.#centers.subarray(c * this.#d, (c + 1) * this.#d)
  }

  /** Updates the distances of the local rows for a new centre of k-means++. Returns Σ w·D². */
  #approach(center: number): number {
    const [{ distances }, weights] = [this.#c.memory, this.#weights]
    if (center === 0) distances.fill(Number.POSITIVE_INFINITY)
    let sum = 0
    for (const block of ownBlocks(this.#c)) {
      const unweighted = this.#rows.approach(block, this.#centerAt(center), distances.subarray(block.start))
      if (weights) for (let row = block.start; row < block.end; row++) sum += weights[row] * distances[row]
      else sum += unweighted
    }
    return sum
  }

  #findFarthest(): number {
    const { blockDistances, counts } = this.#c.memory
    let farthest = -1
    for (const block of ownBlocks(this.#c)) {
      blockDistances.fill(Number.POSITIVE_INFINITY)
      for (let c = 0; c < this.#k; c++) if (counts[c] > 0) this.#rows.approach(block, this.#centerAt(c), blockDistances)
      for (let row = block.start; row < block.end; row++) {
        const distance = blockDistances[row - block.start]
        if (this.#weights?.[row] !== 0 && distance > farthest) {
          farthest = distance
          this.#farthestRow = row
        }
      }
    }
    return farthest
  }

  /** Moves the centres to the means. Returns true on convergence. */
  #moveCenters(): boolean {
    const { statistic, memory } = this.#c
    let shift = 0
    for (let c = 0; c < this.#k; c++) {
      const count = statistic[this.#k * this.#d + c]
      // `memory.counts` now holds the global counts, so all workers skip the same empty clusters in `#findFarthest`.
      memory.counts[c] = count
      if (count === 0) {
        this.#phase = { kind: 'farthest', center: c }
        continue
      }
      for (let j = 0; j < this.#d; j++) {
        const at = c * this.#d + j
        const mean = statistic[at] / count
        shift += (mean - this.#centers[at]) ** 2
        this.#centers[at] = mean
      }
    }
    if (this.#phase.kind === 'farthest') return false
    const changed = statistic[this.#k * (this.#d + 1) + 1]
    return (changed === 0 && this.#c.options.untilMaxSteps !== true) || (this.#tol > 0 && shift <= this.#shiftLimit)
  }
}

/** The number of all-reduces for seeding: the variance, the first row, and a mass and a row for each further centre. */
export function seedingSteps(k: number, tol: number, given: boolean): number {
  return (tol > 0 ? 1 : 0) + (given ? 0 : 1 + 2 * (k - 1))
}

/** The worker code of k-means. It does not depend on how the statistic is summed. */
export const lloydLearner: StatisticLearner<LloydMemory, Options, CentresInput> = {
  metric: { name: 'inertia', better: 'lower' },
  statisticLength: ({ width, worldSize, options }) => Math.max(options.k * (width + 1) + 2, worldSize, 2 * width + 1),
  rows: 'own',
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'ordered',
  layOut: layOutLloyd,
  open: (context) => new Lloyd(context),
}
