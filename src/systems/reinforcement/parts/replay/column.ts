import type { F32 } from '../../../../base/memory/dtype.ts'

/** One way to store rows of equal width. */
interface Store {
  /** @returns false if this store cannot hold the values exactly */
  write(slot: number, from: F32, at: number): boolean
  read(slot: number, into: F32, at: number): void
}

/** The stores, from the smallest to the one that holds any value. */
const encodings: readonly { bytes(width: number): number; open(rows: number, width: number): Store }[] = [
  { bytes: (width) => 4 * Math.ceil(width / 32), open: (rows, width) => new Bits(rows, width) },
  { bytes: (width) => width, open: (rows, width) => new Bytes(rows, width, 1) },
  { bytes: (width) => width, open: (rows, width) => new Bytes(rows, width, 255) },
  { bytes: (width) => 4 * width, open: (rows, width) => new Floats(rows, width) },
]

/** Narrower columns always hold floats, because a smaller encoding would save little. */
const leastCompactWidth = 32

/**
 * One field of all rows of a table, stored without loss in the smallest encoding that fits its values so far: one bit each for 0 and 1,
 * one byte for the integers up to 255 or these divided by 255, and otherwise four bytes. So images need no declaration.
 */
export class Column {
  readonly width: number
  readonly #capacity: number
  readonly #reserve: (moreBytes: number) => void
  #encoding: number
  #store: Store
  #used = 0

  /** @param reserve - Is called before the column grows, and throws if it may not */
  constructor(capacity: number, width: number, reserve: (moreBytes: number) => void) {
    this.width = width
    this.#capacity = capacity
    this.#reserve = reserve
    this.#encoding = width < leastCompactWidth ? encodings.length - 1 : 0
    reserve(capacity * encodings[this.#encoding].bytes(width))
    this.#store = encodings[this.#encoding].open(capacity, width)
  }

  /** Stores the `width` values that start at `at`. */
  write(slot: number, from: F32, at: number): void {
    while (!this.#store.write(slot, from, at)) this.#widen(slot)
    if (slot >= this.#used) this.#used = slot + 1
  }

  /** Copies the rows of these slots to consecutive rows of `into`. */
  gather(slots: Int32Array, into: F32): void {
    const store = this.#store
    if (store instanceof Floats) store.gather(slots, into)
    else for (let i = 0; i < slots.length; i++) store.read(slots[i], into, i * this.width)
  }

  /** Moves all rows but the one that is being overwritten to the next encoding that fits them. */
  #widen(overwritten: number): void {
    const row = new Float32Array(this.width)
    for (let fits = false; !fits;) {
      const [last, next] = [encodings[this.#encoding], encodings[++this.#encoding]]
      this.#reserve(this.#capacity * (next.bytes(this.width) - last.bytes(this.width)))
      const store = next.open(this.#capacity, this.width)
      fits = true
      for (let slot = 0; fits && slot < this.#used; slot++) {
        this.#store.read(slot, row, 0)
        fits = slot === overwritten || store.write(slot, row, 0)
      }
      if (fits) this.#store = store
    }
  }
}

class Bits implements Store {
  readonly #words: Int32Array
  readonly #width: number
  readonly #wordsPerRow: number

  constructor(rows: number, width: number) {
    this.#width = width
    this.#wordsPerRow = Math.ceil(width / 32)
    this.#words = new Int32Array(rows * this.#wordsPerRow)
  }

  write(slot: number, from: F32, at: number): boolean {
    for (let w = 0; w < this.#wordsPerRow; w++) {
      const start = at + 32 * w
      const count = Math.min(32, this.#width - 32 * w)
      let word = 0
      for (let bit = 0; bit < count; bit++) {
        const value = from[start + bit]
        if (value === 0) continue
        if (value !== 1) return false
        word |= 1 << bit
      }
      this.#words[slot * this.#wordsPerRow + w] = word
    }
    return true
  }

  read(slot: number, into: F32, at: number): void {
    into.fill(0, at, at + this.#width)
    for (let w = 0; w < this.#wordsPerRow; w++)
      for (let word = this.#words[slot * this.#wordsPerRow + w]; word !== 0; word &= word - 1)
        into[at + 32 * w + 31 - Math.clz32(word & -word)] = 1
  }
}

class Bytes implements Store {
  readonly #bytes: Uint8Array
  readonly #width: number
  readonly #divisor: number
  /** The value that each byte stands for. */
  readonly #values: F32

  constructor(rows: number, width: number, divisor: number) {
    this.#bytes = new Uint8Array(rows * width)
    this.#width = width
    this.#divisor = divisor
    this.#values = Float32Array.from({ length: 256 }, (_, byte) => byte / divisor)
  }

  write(slot: number, from: F32, at: number): boolean {
    const start = slot * this.#width
    for (let i = 0; i < this.#width; i++) {
      const byte = (from[at + i] * this.#divisor + 0.5) & 255
      if (this.#values[byte] !== from[at + i]) return false
      this.#bytes[start + i] = byte
    }
    return true
  }

  read(slot: number, into: F32, at: number): void {
    const start = slot * this.#width
    for (let i = 0; i < this.#width; i++) into[at + i] = this.#values[this.#bytes[start + i]]
  }
}

class Floats implements Store {
  readonly #values: F32
  readonly #width: number

  constructor(rows: number, width: number) {
    this.#values = new Float32Array(rows * width)
    this.#width = width
  }

  write(slot: number, from: F32, at: number): boolean {
    const start = slot * this.#width
    for (let i = 0; i < this.#width; i++) this.#values[start + i] = from[at + i]
    return true
  }

  read(slot: number, into: F32, at: number): void {
    const start = slot * this.#width
    for (let i = 0; i < this.#width; i++) into[at + i] = this.#values[start + i]
  }

  /** Rows of floats are often so short that a call of `read` for each would take most of the time. */
  gather(slots: Int32Array, into: F32): void {
    const values = this.#values
    const width = this.#width
    if (width === 1) for (let i = 0; i < slots.length; i++) into[i] = values[slots[i]]
    else for (let i = 0, at = 0; i < slots.length; i++) for (let j = slots[i] * width, end = j + width; j < end; j++) into[at++] = values[j]
  }
}
