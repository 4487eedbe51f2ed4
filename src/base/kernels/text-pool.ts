import { isAscii } from 'node:buffer'
import { withHugePages } from '../memory/pages.ts'
import { type KernelMemory, kernelsIn } from './kernel-memory.ts'

/** Fields of `TextTable` in assembly/cell-pass.ts, in their order. */
export const textFields = ['texts', 'textBytes', 'maxTextBytes', 'entries', 'numEntries', 'maxEntries', 'table', 'mask'] as const

/** The ids of a pool start here, so that they differ from the ids of other texts. */
export const firstPooled = 2 ** 29

/** Short texts are cut from a string of this length, which is faster than decoding each. A text may keep that whole string in memory. */
const windowBytes = 1024

/** Numbers the distinct texts of each column in Parquet pages, without making a string for each row. */
export class TextPool {
  /** The number of times that the texts were renumbered. */
  generation = 0
  readonly #segment: KernelMemory
  readonly #memory: Buffer
  readonly #state: Int32Array
  readonly #entries: Int32Array
  readonly #table: Int32Array
  /** The text is undefined unless the bytes are ASCII. */
  #window: { start: number; end: number; text: string | undefined } = { start: 0, end: 0, text: undefined }
  #lastId = 0

  /** The limits and the address space of a pool for pages of this total size. A text takes at least four bytes of a page. */
  static sizes(pageBytes: number): { readonly numTexts: number; readonly textBytes: number; readonly sizeBytes: number } {
    const numTexts = Math.ceil(pageBytes / 4) + 256
    return { numTexts, textBytes: 8 * numTexts, sizeBytes: (8 + 12 + 16) * numTexts + 1024 }
  }

  constructor(segment: KernelMemory, pageBytes: number) {
    const { numTexts, textBytes } = TextPool.sizes(pageBytes)
    this.#segment = segment
    this.#memory = Buffer.from(segment.buffer)
    this.#state = segment.allocate('int32', textFields.length, 'pool')
    const texts = segment.allocate('uint8', textBytes, 'texts')
    this.#entries = segment.allocate('int32', 3 * numTexts, 'entries')
    this.#table = segment.allocate('int32', 4 * numTexts, 'table')
    if (pageBytes > 2 ** 23) for (const array of [texts, this.#entries, this.#table]) withHugePages(array)
    this.#state.set([texts.byteOffset, 0, textBytes, this.#entries.byteOffset, 0, numTexts, this.#table.byteOffset, 511])
  }

  /** Forgets all texts, unless there is room for pages of this total size. */
  makeRoom(pageBytes: number): void {
    const [, usedBytes, maxBytes, , usedTexts, maxTexts, , mask] = this.#state
    const { numTexts, textBytes } = TextPool.sizes(pageBytes)
    if (usedBytes + textBytes <= maxBytes && usedTexts + numTexts <= maxTexts) return
    this.#table.fill(0, 0, mask + 1)
    for (const name of ['textBytes', 'numEntries'] as const) this.#state[textFields.indexOf(name)] = 0
    this.generation++
  }

  /** Overwrites plain texts with their ids of four bytes each, and returns those. A damaged page gives too few ids. */
  intern(values: Uint8Array, column: number): Uint8Array {
    const { internTexts } = kernelsIn(this.#segment)
    this.#window.end = 0
    return values.subarray(0, 4 * internTexts(this.#state.byteOffset, values.byteOffset, values.byteOffset + values.length, column))
  }

  /** The text without trimming and normalising. */
  unchanged(id: number): string {
    const start = this.#entries[3 * (id - firstPooled)] >>> 0
    return this.#memory.toString(undefined, start, start + this.#entries[3 * (id - firstPooled) + 1])
  }

  /** The text with this id, trimmed and normalised to NFC. */
  at(id: number): string {
    const start = this.#entries[3 * (id - firstPooled)] >>> 0
    const length = this.#entries[3 * (id - firstPooled) + 1]
    if (id === this.#lastId + 1 && length < windowBytes / 4 && (start < this.#window.start || start + length > this.#window.end)) {
      const bytes = this.#memory.subarray(start, start + windowBytes)
      this.#window = { start, end: start + windowBytes, text: isAscii(bytes) ? bytes.toString('latin1') : undefined }
    }
    this.#lastId = id
    const { start: first, end, text: window } = this.#window
    if (window && start >= first && start + length <= end) return window.slice(start - first, start - first + length).trim()
    const text = this.#memory.toString(undefined, start, start + length)
    return text.length === length ? text.trim() : text.trim().normalize('NFC')
  }
}
