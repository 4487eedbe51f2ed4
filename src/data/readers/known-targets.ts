import type { CellBlock } from '../../base/kernels/cell-block.ts'
import type { LabelColumn } from './label-column.ts'

/** Texts are remembered by these bits of their numbers, so that the table stays small. */
const slotMask = 2 ** 16 - 1

/** Adds the targets of many records at once, as long as they are numbers, or texts that were accepted before. */
export class KnownTargets {
  readonly #label: LabelColumn
  /** For each slot: the number of a text plus 1, and its code. */
  #known = new Int32Array(0)
  #codes = new Int32Array(0)

  constructor(label: LabelColumn) {
    this.#label = label
  }

  /** Remembers that the label column has accepted the text with this number. */
  remember(number: number, text: string): void {
    const slot = 2 * (number & slotMask)
    const code = this.#known[slot] === number + 1 || !this.#label.wantsText ? undefined : this.#label.codeOf(text)
    if (code === undefined) return
    if (slot >= this.#known.length) {
      const longer = new Int32Array(2 * slot + 64)
      longer.set(this.#known)
      this.#known = longer
    }
    this.#known[slot] = number + 1
    this.#known[slot + 1] = code
  }

  /** Call this when the texts are renumbered. */
  forget(): void {
    this.#known = new Int32Array(0)
  }

  /** Adds up to `count` cells from `first`, which are `step` apart. It stops at one that it does not know, and returns the number added. */
  addTexts({ cells, words }: CellBlock, first: number, step: number, count: number): number {
    if (this.#codes.length < count) this.#codes = new Int32Array(2 * count)
    const known = this.#known
    const codes = this.#codes
    let record = 0
    for (let cell = first; record < count; record++, cell += step) {
      const number = words[2 * cell]
      const slot = 2 * (number & slotMask)
      if (!Number.isNaN(cells[cell]) || slot >= known.length || known[slot] !== number + 1) break
      codes[record] = known[slot + 1]
    }
    if (record > 0) this.#label.addCodes(codes.subarray(0, record))
    return record
  }

  /** Like `addTexts`, for the values of a regression. */
  addNumbers(block: CellBlock, first: number, step: number, count: number): number {
    const numbers = block.numbersFrom(first, step, count)
    if (numbers.length > 0) this.#label.addNumbers(numbers)
    return numbers.length
  }
}
