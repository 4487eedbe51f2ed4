import type { Categories } from '../categories.ts'
import type { CategoryLimit } from '../table-feature.ts'

/** One in this many texts of a column of ids is looked up. */
const step = 16
/** With fewer texts in a split, that sample would be too small. */
const fewestIds = 2 ** 13

/** Joins the texts of one column. Looking up ids would take most of the driver's time, so they are only appended while none seem to repeat. */
export class MergedCategories {
  readonly #codes: Categories
  readonly #limit: Pick<CategoryLimit, 'add'>
  #sample: Set<string> | undefined = new Set()

  constructor(codes: Categories, limit: Pick<CategoryLimit, 'add'>) {
    this.#codes = codes
    this.#limit = limit
  }

  /** Adds the texts of a split with this many rows, and returns their places. */
  add(texts: readonly string[], rows: number): Int32Array {
    const codes = this.#codes
    const areNew = this.#seemNew(texts, rows)
    const places = new Int32Array(texts.length)
    for (let i = 0; i < texts.length; i++) {
      const known = areNew ? undefined : codes.get(texts[i])
      if (known === undefined) this.#limit.add(texts[i], codes.size)
      places[i] = known ?? codes.texts.push(texts[i]) - 1
    }
    return places
  }

  #seemNew(texts: readonly string[], rows: number): boolean {
    const sample = this.#sample
    if (!sample || texts.length < Math.max(fewestIds, rows / 2)) return false
    // The choice depends only on the text, so a text that repeats is chosen again.
    const chosen = texts.filter((text) => roughHash(text) % step === 0)
    const before = sample.size
    for (const text of chosen) sample.add(text)
    if (sample.size - before <= 0.99 * chosen.length) this.#sample = undefined
    return this.#sample !== undefined
  }
}

/** A cheap hash of a few characters from all over a text. */
function roughHash(text: string): number {
  let hash = text.length
  for (let at = text.length - 1, gap = 1 + (at >> 3); at >= 0; at -= gap) hash = Math.imul(hash ^ text.charCodeAt(at), 0x9e3779b1)
  return hash >>> 24
}
