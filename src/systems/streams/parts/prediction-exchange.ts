import { bytesOf } from '../../../base/memory/bytes-of.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { type RankTree, rankTree, usesTree } from '../../../engine/roles/rank-tree.ts'
import type { Task } from '../../../engine/roles/role.ts'
import type { StreamBlock } from './block.ts'
import type { StreamCode, StreamSite } from './stream-code.ts'

const tag = 881

/** Brings the predictions of a block to the workers that score them. */
export class PredictionExchange {
  /** Whether all workers get the predictions. Otherwise, only rank 0 does. */
  readonly reachesAll: boolean
  readonly #site: StreamSite
  readonly #block: StreamBlock
  readonly #tree: RankTree
  /** The arrays of the block that the workers exchange. */
  readonly #arrays: readonly F64[]
  readonly #packed: F64
  readonly #bytes: Uint8Array

  /** @param isLive - Whether the user sees the predictions. A score needs only one number per row. */
  constructor(site: StreamSite, block: StreamBlock, { predictedBy = 'all' }: StreamCode, isLive: boolean) {
    const { task, worldSize } = site
    const { predictions, details } = block
    this.reachesAll = predictedBy === 'all' || (predictedBy === 'turns' && !usesTree(site))
    this.#site = site
    this.#block = block
    this.#tree = rankTree(site)
    if (worldSize === 1 || predictedBy === 'rank 0') this.#arrays = []
    else if (task === 'regression' || task === 'anomalies') this.#arrays = [predictions]
    else if (isLive || this.reachesAll) this.#arrays = [predictions, details]
    else this.#arrays = [task === 'clustering' ? details : predictions]
    this.#packed = new Float64Array(this.#arrays.length * predictions.length)
    this.#bytes = bytesOf(this.#packed)
  }

  *run(): Task {
    if (this.#arrays.length > 0) yield* this.reachesAll ? this.#sum() : this.#gather()
  }

  *#sum(): Task {
    const { rows } = this.#block
    const packed = this.#packed.subarray(0, this.#arrays.length * rows)
    for (const [at, values] of this.#arrays.entries()) packed.set(values.subarray(0, rows), at * rows)
    yield* this.#site.sum(packed)
    for (const [at, values] of this.#arrays.entries()) values.set(packed.subarray(at * rows, (at + 1) * rows))
  }

  /** Each worker appends the values of its children to its own, so rank 0 gets them in the order of the ranks. */
  *#gather(): Task {
    const { rank, worldSize, receive, send } = this.#site
    const { parent, children } = this.#tree
    let length = 8 * this.#pack(rank)
    for (const child of children) {
      const { bytes } = yield* receive(tag, child.start)
      this.#bytes.set(bytes, length)
      length += bytes.length
    }
    if (parent !== undefined) yield* send(parent, tag, this.#bytes.subarray(0, length))
    else for (let owner = 0, at = 0; owner < worldSize; owner++) at = this.#unpack(owner, at)
  }

  /** @returns the number of values */
  #pack(owner: number): number {
    const { rows, predictions } = this.#block
    const { worldSize } = this.#site
    // If only the distances are sent, NaN marks a row without a cluster.
    const marks = this.#arrays[0] !== predictions
    let at = 0
    for (const values of this.#arrays)
      for (let row = firstTurn(this.#block, owner, worldSize); row < rows; row += worldSize)
        this.#packed[at++] = marks && Number.isNaN(predictions[row]) ? Number.NaN : values[row]
    return at
  }

  /** @returns the position after the values of this worker */
  #unpack(owner: number, start: number): number {
    const { worldSize } = this.#site
    let at = start
    for (const values of this.#arrays)
      for (let row = firstTurn(this.#block, owner, worldSize); row < this.#block.rows; row += worldSize) values[row] = this.#packed[at++]
    return at
  }
}

/** The first row of a block that belongs to a worker, if the workers take turns. */
const firstTurn = ({ first }: StreamBlock, rank: number, worldSize: number): number => (rank + worldSize - (first % worldSize)) % worldSize
