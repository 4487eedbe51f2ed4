/** Chooses the initial centres of Lloyd's algorithm from the rows of all workers. They do not depend on the number of workers. */
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { rng, u } from '../../../base/rng.ts'
import { sumOf } from '../../../base/sums.ts'
import type { Task } from '../../../engine/roles/role.ts'
import type { LearnerContext, LearnerGroup } from '../../statistic-learner.ts'
import type { LloydMemory } from './lloyd-learner.ts'
import { type Centers, type LloydRows, ownBlocks } from './lloyd-rows.ts'
import { seedCentres } from './seed-centres.ts'

/** The random streams for drawing centres, for drawing candidates, and for choosing among the candidates. */
const [seedingStream, candidateStream, choiceStream] = [5, 6, 7]

/** Scalable k-means++ takes more than the usual rounds only while it has fewer than k different candidates. */
const [usualRounds, mostRounds] = [5, 20]

/** Replaces the mass of a worker, and then the owner of the next centre, if the user has asked for a stop. */
const stopped = -1

/** The seeding on one worker. It numbers rows from the start of its range. The mass of a row is w·D², for its distance D from the centres. */
export class LloydSeeding {
  readonly #c: LearnerContext<LloydMemory>
  readonly #group: LearnerGroup
  readonly #rows: LloydRows
  readonly #centers: Centers
  readonly #k: number
  readonly #ownRows: number
  readonly #weights: Float64Array | undefined

  /** @param centers - Receives the result */
  constructor(context: LearnerContext<LloydMemory>, group: LearnerGroup, rows: LloydRows, centers: Centers) {
    const { data, range, memory } = context
    this.#c = context
    this.#group = group
    this.#rows = rows
    this.#centers = centers
    this.#k = memory.counts.length
    this.#ownRows = range.end - range.start
    this.#weights = data.weight?.subarray(range.start, range.end)
    memory.distances.fill(Number.POSITIVE_INFINITY)
  }

  /**
   * k-means++ draws one row after the other, in proportion to their masses. The workers take turns in finding the owner of that row, so
   * that no worker receives p masses for every centre.
   * @returns false if the user asked for a stop
   */
  *oneByOne(): Task<boolean> {
    const { rank, worldSize } = this.#c
    const [masses, drawn] = [new Float64Array(worldSize), new Float64Array(2)]
    yield* this.#drawFirst()
    for (let center = 1; center < this.#k; center++) {
      const root = center % worldSize
      masses[rank] = this.#group.stopRequested() ? stopped : this.#approach(center - 1)
      yield* this.#group.gatherTo(masses, root)
      if (rank === root) drawn.set(masses.includes(stopped) ? [stopped] : this.#drawOwner(center, masses))
      yield* this.#group.broadcast(drawn, root)
      const [owner, target] = drawn
      if (owner === stopped) return false
      yield* this.#share(center, owner, target)
    }
    return true
  }

  /**
   * Scalable k-means++ draws about k candidates in each round. Greedy k-means++ then chooses among them, each weighted by its nearest rows.
   * @returns false if the user asked for a stop
   * @see Bahmani, Moseley, Vattani, Kumar, Vassilvitskii, "Scalable K-Means++", VLDB 2012
   */
  *inRounds(): Task<boolean> {
    const { width, seed } = this.#c
    yield* this.#drawFirst()
    let features: F64 = Float64Array.from(this.#centerAt(0))
    let weights: F64
    for (let round = 0, known = 0; ; round++) {
      const count = features.length / width
      this.#approachCandidates(features, known)
      known = count
      const totals = this.#weighCandidates(count)
      yield* this.#group.sum(round < usualRounds ? totals.subarray(count) : totals)
      const [mass, stops] = totals.subarray(count)
      if (stops > 0) return false
      weights = totals.subarray(0, count)
      const hasEnough = mass === 0 || weights.filter((weight) => weight > 0).length >= this.#k
      if (round === mostRounds || (round >= usualRounds && hasEnough)) break
      const drawn = yield* this.#group.gather(bytesOf(this.#drawCandidates(round, mass)))
      features = concatenate(Float64Array, [features, ...drawn.map(({ buffer }) => new Float64Array(buffer))])
    }
    const candidates = { data: { features, scale: 1 }, range: { start: 0, end: weights.length }, width, weights }
    seedCentres(candidates, this.#k, rng(seed, choiceStream), 'greedy', this.#centers)
    return true
  }

  /** Draws the first centre in proportion to the weights, whose totals all workers know. */
  #drawFirst(): Task {
    const weights = Float64Array.from(this.#c.blocks, ({ weight }) => weight)
    return this.#share(0, ...this.#drawOwner(0, weights))
  }

  /** Returns the worker that owns a random position in the total mass, and that position within its own mass. */
  #drawOwner(center: number, masses: F64): [owner: number, target: number] {
    const last = this.#c.blocks.findLastIndex(({ weight }) => weight > 0)
    let target = sumOf(masses) * u(this.#c.seed, seedingStream, center, 0)
    let owner = 0
    while (owner < last && !(target < masses[owner])) target -= masses[owner++]
    return [owner, target]
  }

  /** The owner sends the row at `target` to all workers, as a centre. */
  #share(center: number, owner: number, target: number): Task {
    if (this.#c.rank === owner) {
      const values = this.#c.statistic.subarray(0, this.#c.width).fill(0)
      this.#rows.copy(this.#rowAt(center, target), values)
      this.#centerAt(center).set(values)
    }
    return this.#group.broadcast(this.#centerAt(center), owner)
  }

  #rowAt(center: number, target: number): number {
    const [{ distances }, weights] = [this.#c.memory, this.#weights]
    if (center === 0 && !weights) return Math.floor(target)
    let last = 0
    for (let row = 0, left = target; row < this.#ownRows; row++) {
      const weight = weights?.[row] ?? 1
      if (weight === 0) continue
      last = row
      left -= center === 0 ? weight : weight * distances[row]
      if (left < 0) break
    }
    return last
  }

  #centerAt(center: number): Centers {
    return this.#centers.subarray(center * this.#c.width, (center + 1) * this.#c.width)
  }

  /** Updates the distances of the local rows for a new centre. Returns their mass. */
  #approach(center: number): number {
    const [{ distances }, weights] = [this.#c.memory, this.#weights]
    let sum = 0
    for (const block of ownBlocks(this.#c)) {
      const unweighted = this.#rows.approach(block, this.#centerAt(center), distances.subarray(block.start))
      if (weights) for (let row = block.start; row < block.end; row++) sum += weights[row] * distances[row]
      else sum += unweighted
    }
    return sum
  }

  /** Updates the distance and the nearest candidate of each local row, for the candidates from `first` on. It reads each block once. */
  #approachCandidates(candidates: F64, first: number): void {
    const { width, memory } = this.#c
    const { distances, blockDistances, nearest } = memory
    const center = this.#centerAt(0)
    for (const block of ownBlocks(this.#c)) {
      blockDistances.set(distances.subarray(block.start, block.end))
      for (let candidate = first; candidate * width < candidates.length; candidate++) {
        center.set(candidates.subarray(candidate * width, (candidate + 1) * width))
        this.#rows.approach(block, center, blockDistances)
        for (let row = block.start, at = 0; row < block.end; row++, at++) {
          if (blockDistances[at] >= distances[row]) continue
          distances[row] = blockDistances[at]
          nearest[row] = candidate
        }
      }
    }
  }

  /** The weight of the local rows of each candidate, then the mass of all local rows, and 1 for a stop. */
  #weighCandidates(count: number): F64 {
    const { distances, nearest } = this.#c.memory
    const totals = new Float64Array(count + 2)
    for (let row = 0; row < this.#ownRows; row++) {
      const weight = this.#weights?.[row] ?? 1
      totals[nearest[row]] += weight
      totals[count] += weight * distances[row]
    }
    totals[count + 1] = Number(this.#group.stopRequested())
    return totals
  }

  /** Draws each local row with k times its share of the total mass as its probability. */
  #drawCandidates(round: number, mass: number): F64 {
    const { width, seed, blocks, rank, memory } = this.#c
    const drawn: number[] = []
    for (let row = 0; row < this.#ownRows; row++) {
      const chance = (this.#k * (this.#weights?.[row] ?? 1) * memory.distances[row]) / mass
      if (u(seed, candidateStream, blocks[rank].start + row, round) < chance) drawn.push(row)
    }
    const values = new Float64Array(drawn.length * width)
    for (const [at, row] of drawn.entries()) this.#rows.copy(row, values.subarray(at * width))
    return values
  }
}
