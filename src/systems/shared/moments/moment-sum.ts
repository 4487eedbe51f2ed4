/**
 * Sums the moments of groups of rows, such as classes, over all workers. The statistic is `[squares of each group | slots of each group]`,
 * and a slot is `[weight | mean]`. The squares have one element for each column, or the packed upper triangle of all products.
 *
 *   two workers    each has its own slot, so one sum is enough; the caller adds the squares between the slots
 *   more workers   they find the common means first, and sum their squares about these, so the bytes do not grow with the workers
 *   sites          they sum their moments about 0, because a slot would reveal the mean of one site
 */
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Site, Task } from '../../../engine/roles/role.ts'

type Workers = Pick<Site, 'worldSize' | 'owners'>

/** The number of slots of each group. */
export const slotsOf = ({ worldSize, owners }: Workers): number => (worldSize === 2 && !owners ? 2 : 1)

/** One worker's view of the statistic. The worker fills it with zeros, and writes its squares about its own means, and its slots. */
export class MomentSum {
  readonly groups: readonly { readonly squares: F64; readonly slots: F64; readonly ownSlot: F64 }[]
  /** The start of the statistic, which the workers sum between {@link prepare} and {@link complete}. */
  readonly summed: F64
  readonly #slots: F64
  readonly #width: number
  readonly #isAboutZero: boolean
  readonly #poolsMeans: boolean

  constructor(workers: Workers & Pick<Site, 'rank'>, statistic: F64, width: number, numGroups = 1) {
    const numSlots = slotsOf(workers)
    const squares = statistic.subarray(0, statistic.length - numGroups * numSlots * (width + 1))
    this.#slots = statistic.subarray(squares.length)
    this.#width = width
    this.#isAboutZero = workers.owners !== undefined
    this.#poolsMeans = !this.#isAboutZero && workers.worldSize > numSlots
    this.summed = this.#poolsMeans ? squares : statistic
    this.groups = Array.from({ length: numGroups }, (_, group) => {
      const slots = partOf(this.#slots, numGroups, group)
      return { squares: partOf(squares, numGroups, group), slots, ownSlot: partOf(slots, numSlots, workers.rank % numSlots) }
    })
  }

  /** Takes all three steps. */
  *run(sum: Site['sum']): Task {
    yield* this.prepare(sum)
    yield* sum(this.summed)
    this.complete()
  }

  /** Turns the moments of this worker into terms of a sum. */
  *prepare(sum: Site['sum']): Task {
    if (this.#poolsMeans) yield* this.#poolMeans(sum)
    if (!this.#isAboutZero) return
    for (const { squares, ownSlot } of this.groups) {
      addProducts(squares, ownSlot[0], ownSlot.subarray(1))
      for (let j = 1; j < ownSlot.length; j++) ownSlot[j] *= ownSlot[0]
    }
  }

  /** Turns the totals into moments about the means in the slots. */
  complete(): void {
    if (!this.#isAboutZero) return
    for (const { squares, ownSlot } of this.groups) {
      for (let j = 1; j < ownSlot.length; j++) ownSlot[j] = ownSlot[0] && ownSlot[j] / ownSlot[0]
      addProducts(squares, -ownSlot[0], ownSlot.subarray(1))
    }
  }

  /** The second pass corrects the rounding of the first, so that the variance of a constant column is exactly 0. */
  *#poolMeans(sum: Site['sum']): Task {
    const [pooled, size] = [this.#slots, this.#width + 1]
    const [own, terms] = [pooled.slice(), pooled.slice()]
    pooled.fill(0)
    for (let pass = 0; pass < 2; pass++) {
      for (let slot = 0; slot < own.length; slot += size) {
        terms[slot] = own[slot]
        for (let at = slot + 1; at < slot + size; at++) terms[at] = own[slot] * (own[at] - pooled[at])
      }
      yield* sum(terms)
      for (let slot = 0; slot < own.length; slot += size) {
        pooled[slot] = terms[slot]
        for (let at = slot + 1; at < slot + size; at++) pooled[at] += terms[slot] && terms[at] / terms[slot]
      }
    }
    for (let at = 0; at < own.length; at++) terms[at] = own[at] - pooled[at]
    for (const [group, { squares }] of this.groups.entries())
      if (own[group * size] > 0) addProducts(squares, own[group * size], terms.subarray(group * size + 1, (group + 1) * size))
  }
}

/** One of `count` equal parts. */
const partOf = (values: F64, count: number, index: number): F64 =>
  values.subarray((index * values.length) / count, ((index + 1) * values.length) / count)

/** Adds weight·xxᵀ, or only its diagonal. */
function addProducts(squares: F64, weight: number, x: F64): void {
  const isDiagonal = squares.length === x.length
  for (let i = 0, at = 0; i < x.length; i++) {
    const diagonal = at
    for (let j = i; j < (isDiagonal ? i + 1 : x.length); j++) squares[at++] += weight * x[i] * x[j]
    squares[diagonal] = Math.max(0, squares[diagonal])
  }
}
