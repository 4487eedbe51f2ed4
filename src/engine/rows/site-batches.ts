/**
 * The batches between sites. Each site computes a part of the global batch that matches its share of the rows, so an epoch covers the rows
 * of all sites. A small site must still take `leastCount` rows. It then passes its rows more often, and each of them has a lower weight.
 */
import { type Batch, Batches, type BatchOptions } from '../../data/rows/batches.ts'
import { countOf } from '../../data/rows/row-numbers.ts'
import { permutation } from '../../base/rng.ts'
import type { RowPlan } from './row-plan.ts'

/** The random stream for the rows that replace those of a repeated person. */
const replacementStream = 33

const shareOfRows = ({ blocks, rows }: RowPlan, rank: number): number => countOf(blocks[rank]!) / rows

/** The weight of this site in every sum of gradients or parameters. */
export const shareOfSite = (plan: RowPlan, rank: number): number => plan.owners?.share ?? shareOfRows(plan, rank)

/** The number of rows that a site computes in a step. */
export function siteBatchSize(plan: RowPlan, globalBatchSize: number, rank: number): number {
  const wanted = Math.max(plan.owners!.leastCount, Math.round(globalBatchSize * shareOfRows(plan, rank)))
  return Math.min(wanted, countOf(plan.blocks[rank]!))
}

/** The batches of one site. Its epochs are the passes over its own rows. */
export class SiteBatches extends Batches {
  readonly #plan: RowPlan
  readonly #rank: number
  readonly #seed: number

  constructor(plan: RowPlan, rank: number, options: Omit<BatchOptions, 'rows'> & { readonly seed: number }) {
    super({ ...options, rows: [plan.blocks[rank]!], globalBatchSize: siteBatchSize(plan, options.globalBatchSize, rank) })
    this.#plan = plan
    this.#rank = rank
    this.#seed = options.seed
  }

  override at(epoch: number, batch: number, into?: Int32Array): Batch {
    const own = super.at(epoch, batch, into)
    this.#addPersons(own.rows, epoch * this.batchesPerEpoch + batch)
    return { ...own, globalUnits: own.globalUnits / shareOfSite(this.#plan, this.#rank) }
  }

  /** Replaces rows of repeated persons with those of others, until the batch has `leastCount` persons. */
  #addPersons(rows: Int32Array, step: number): void {
    const { persons, leastCount } = this.#plan.owners!
    if (!persons) return
    const { start } = this.#plan.blocks[this.#rank]!
    const seen = new Set<number>()
    const repeated: number[] = []
    for (const [at, row] of rows.entries()) {
      if (seen.has(persons[row - start]!)) repeated.push(at)
      seen.add(persons[row - start]!)
    }
    if (seen.size >= leastCount) return
    for (const other of permutation(this.#seed, replacementStream, persons.length, step)) {
      if (seen.size === Math.min(leastCount, rows.length)) return
      if (!seen.has(persons[other]!)) rows[repeated.pop()!] = start + other
      seen.add(persons[other]!)
    }
  }
}
