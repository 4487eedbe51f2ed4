import { keyOfNumber, scrambled } from '../../rows/fold-plan.ts'

/** A cell stands for all rows with the same value and tag. It has their number, their mean target, and its sum of squared distances. */
export type Cells = Readonly<Record<'values' | 'tags' | 'counts' | 'means' | 'squares', Float64Array>>

/** The positions of the fields in a record. `sum` and `square` count from `origin`, the first target, so that they keep their digits. */
const field = { value: 0, tag: 1, count: 2, origin: 3, sum: 4, square: 5 } as const
const recordLength = 6
const directValues = 512
const directTags = 32

/** A hash table of {@link Cells}, in order of appearance. */
export class Tally {
  /** The end of the record in each slot, or 0 for an empty slot. */
  #slots = new Int32Array(64)
  #records = new Float64Array(16 * recordLength)
  #end = 0
  /** Like `#slots`, for small integers with small tags, which need no hash. */
  readonly #direct = new Int32Array(directValues * directTags)

  /** Adds rows. Those with a negative tag are skipped. */
  add(values: Float64Array, tags?: Int32Array, targets?: Float64Array): void {
    const direct = this.#direct
    for (let row = 0; row < values.length; row++) {
      const tag = tags ? tags[row] : 0
      if (tag < 0) continue
      const target = targets ? targets[row] : 0
      const code = values[row] & (directValues - 1)
      const slot = code === values[row] && tag < directTags ? tag * directValues + code : -1
      let at = slot < 0 ? -1 : direct[slot] - recordLength
      if (at < 0) {
        at = this.#find(values[row], tag, target)
        if (slot >= 0) direct[slot] = at + recordLength
      }
      const records = this.#records
      records[at + field.count]++
      if (!targets) continue
      const distance = target - records[at + field.origin]
      records[at + field.sum] += distance
      records[at + field.square] += distance * distance
    }
  }

  merge({ values, tags, counts, means, squares }: Cells): void {
    for (let cell = 0; cell < values.length; cell++) {
      const at = this.#find(values[cell], tags[cell] | 0, means[cell])
      const distance = means[cell] - this.#records[at + field.origin]
      this.#records[at + field.count] += counts[cell]
      this.#records[at + field.sum] += counts[cell] * distance
      this.#records[at + field.square] += squares[cell] + counts[cell] * distance * distance
    }
  }

  result(): Cells {
    const records = this.#records
    const [values, tags, counts, means, squares] = Array.from({ length: 5 }, () => new Float64Array(this.#end / recordLength))
    for (let cell = 0, at = 0; at < this.#end; cell++, at += recordLength) {
      const sum = records[at + field.sum]
      values[cell] = records[at + field.value]
      tags[cell] = records[at + field.tag]
      counts[cell] = records[at + field.count]
      means[cell] = records[at + field.origin] + sum / counts[cell]
      squares[cell] = Math.max(0, records[at + field.square] - (sum * sum) / counts[cell])
    }
    return { values, tags, counts, means, squares }
  }

  /** The start of the record of a cell, which is added if necessary. */
  #find(value: number, tag: number, origin: number): number {
    const end = this.#slots[this.#slotOf(value, tag)]
    return end > 0 ? end - recordLength : this.#append(value, tag, origin)
  }

  #slotOf(value: number, tag: number): number {
    const mask = this.#slots.length - 1
    for (let slot = scrambled(keyOfNumber(value), tag) & mask; ; slot = (slot + 1) & mask) {
      const at = this.#slots[slot] - recordLength
      if (at < 0) return slot
      const own = this.#records[at + field.value]
      if (this.#records[at + field.tag] === tag && (own === value || (Number.isNaN(own) && Number.isNaN(value)))) return slot
    }
  }

  #append(value: number, tag: number, origin: number): number {
    if (this.#end === this.#records.length) this.#grow()
    const at = this.#end
    this.#end += recordLength
    this.#slots[this.#slotOf(value, tag)] = this.#end
    this.#records[at + field.value] = value
    this.#records[at + field.tag] = tag
    this.#records[at + field.origin] = origin
    return at
  }

  #grow(): void {
    const old = this.#records
    this.#records = new Float64Array(2 * old.length)
    this.#records.set(old)
    this.#slots = new Int32Array(2 * this.#slots.length)
    for (let at = 0; at < old.length; at += recordLength)
      this.#slots[this.#slotOf(old[at + field.value], old[at + field.tag] | 0)] = at + recordLength
  }
}
