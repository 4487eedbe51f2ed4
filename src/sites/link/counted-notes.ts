/** An untrusted broker can cause a problem many times, so its notes must not fill a terminal or a log. */
import { formatCount } from '../../base/text/format.ts'

const periodMs = 60_000
const mostTexts = 20

/** Passes on the first note of each text in a minute, and then one line with the number of the others. */
export class CountedNotes implements Disposable {
  readonly #note: (text: string) => void
  readonly #seen = new Set<string>()
  #others = 0
  #timer: NodeJS.Timeout | undefined

  constructor(note: (text: string) => void) {
    this.#note = note
  }

  add(text: string): void {
    this.#timer ??= setTimeout(() => this[Symbol.dispose](), periodMs).unref()
    if (this.#seen.has(text) || this.#seen.size === mostTexts) {
      this.#others++
      return
    }
    this.#seen.add(text)
    this.#note(text)
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer)
    if (this.#others > 0) this.#note(`further problems like these: ${formatCount(this.#others)}`)
    this.#timer = undefined
    this.#others = 0
    this.#seen.clear()
  }
}
