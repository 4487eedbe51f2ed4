import { lloydScratchBytes, surveyBytes } from '../../../base/kernels/scratch.ts'
import { shifted } from './shifted.ts'
import type { Task } from '../../../engine/roles/role.ts'
import { LloydSeeding } from './lloyd-seeding.ts'
import type { Learner, LearnerContext, LearnerGroup, LearnerShape, Stage, StatisticLearner } from '../../statistic-learner.ts'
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
    nearest: allocate('int32', options.init === 'scalable-k-means++' ? ownRows : 0, 'nearest candidates'),
    /** For one block of rows: their distances, and their labels from the last pass. `survey` is that of the block, too. */
    blockDistances: allocate('float64', blockRows, 'distances of a block'),
    previous: allocate('int32', blockRows, 'labels of a block'),
    survey: allocate('uint8', surveyBytes(blockRows, width), 'row survey'),
    scratch: allocate('uint8', lloydScratchBytes(k, width), 'kernel scratch'),
  }
}

type Options = { readonly k: number; readonly tol: number; readonly untilMaxSteps?: boolean; readonly init?: string }

/**
 * The purpose of the next step. An empty cluster takes two: the workers report their largest distance, and then the owner of the farthest
 * row contributes it.
 */
type Phase =
  | { readonly kind: 'row'; readonly center: number; readonly owner: number }
  | { readonly kind: 'farthest'; readonly center: number }
  | { readonly kind: 'lloyd' }

/** Lloyd's algorithm on one worker. The statistic is k·d sums, k counts, the inertia and the number of changed labels. */
class Lloyd implements Learner {
  readonly #c: LearnerContext<LloydMemory, Options, CentresInput>
  readonly #k: number
  readonly #d: number
  readonly #tol: number
  #phase: Phase = { kind: 'lloyd' }
  #shiftLimit = 0
  #farthestRow = -1
  readonly #rows: LloydRows
  readonly #centers: Centers
  /** Seeding is skipped if the centres come from the caller or a checkpoint. */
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
  }

  get ofRows(): { readonly labels: Int32Array } {
    const { start, end } = this.#c.range
    return { labels: this.#labels ?? new Int32Array(end - start).fill(-1) }
  }

  get state(): Learner['state'] {
    return centresState(this.#centers, this.#k, this.#c.data.shift)
  }

  get summedLength(): number {
    if (this.#phase.kind === 'lloyd') return this.#k * (this.#d + 1) + 2
    return this.#phase.kind === 'row' ? this.#d : this.#c.worldSize
  }

  *initialise(group: LearnerGroup): Task<boolean> {
    if (!this.#hasCenters) {
      this.#hasCenters = true
      const seeding = new LloydSeeding(this.#c, group, this.#rows, this.#centers)
      if (!(yield* this.#c.options.init === 'scalable-k-means++' ? seeding.inRounds() : seeding.oneByOne())) return false
    }
    if (this.#tol > 0) this.#shiftLimit = (this.#tol * (yield* this.#totalVariance(group))) / this.#d
    return true
  }

  localStat(stage: Stage): void {
    const { statistic, memory, rank } = this.#c
    statistic.fill(0)
    if (stage === 'setup' || !this.#hasCenters) return
    // The final pass assigns rows to the current centres, even if an empty cluster was about to be relocated.
    if (stage === 'drain') this.#phase = { kind: 'lloyd' }
    switch (this.#phase.kind) {
      case 'farthest':
        statistic[rank] = this.#findFarthest()
        break
      case 'row':
        if (rank === this.#phase.owner) this.#rows.copy(this.#farthestRow, statistic)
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
    if (stage === 'setup') return false
    if (phase.kind === 'lloyd') {
      this.score = statistic[this.#k * (this.#d + 1)]
      return stage === 'drain' ? true : this.#moveCenters()
    }
    if (phase.kind === 'row') {
      this.#centerAt(phase.center).set(statistic.subarray(0, this.#d))
      this.#phase = { kind: 'lloyd' }
      return false
    }
    let owner = 0
    for (let rank = 1; rank < this.#c.worldSize; rank++) if (statistic[rank] > statistic[owner]) owner = rank
    this.#phase = { kind: 'row', center: phase.center, owner }
    // With fewer distinct rows than clusters, every row equals a centre, so the empty clusters stay empty.
    return statistic[owner] <= 0 && this.#c.options.untilMaxSteps !== true
  }

  restore(state: Learner['state']): void {
    shifted(knownCentres(state)!, -this.#c.data.shift, this.#centers)
    this.#hasCenters = true
  }

  /** The sum of the variances of all columns. The moments are relative to the first centre, which all workers know. */
  *#totalVariance({ sum }: LearnerGroup): Task<number> {
    const moments = this.#c.statistic.subarray(0, 2 * this.#d).fill(0)
    this.#rows.addMoments(moments, this.#centers)
    yield* sum(moments)
    const n = this.#c.blocks.reduce((total, { weight }) => total + weight, 0)
    let variance = 0
    for (let j = 0; j < this.#d; j++) variance += moments[this.#d + j] / n - (moments[j] / n) ** 2
    return variance
  }

  #centerAt(c: number): Centers {
    return this.#centers.subarray(c * this.#d, (c + 1) * this.#d)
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

/** The worker code of k-means. It does not depend on how the statistic is summed. */
export const lloydLearner: StatisticLearner<LloydMemory, Options, CentresInput> = {
  metric: { name: 'inertia', better: 'lower' },
  statisticLength: ({ width, worldSize, options }) => Math.max(options.k * (width + 1) + 2, worldSize, 2 * width),
  rows: 'own',
  takesWeights: true,
  takesSparse: true,
  takesPasses: 'ordered',
  layOut: layOutLloyd,
  open: (context) => new Lloyd(context),
}
