/** The texts of a column, whose positions are their codes. Until they are sorted, a text may have several codes. */
export class Categories {
  readonly texts: string[]
  /** This is filled only when a text is looked up, because that would take most of the time for a column of ids. */
  readonly #codes = new Map<string, number>()
  #indexed = 0

  constructor(texts: readonly string[] = []) {
    this.texts = [...texts]
  }

  get size(): number {
    return this.texts.length
  }

  /** The code of a text. */
  get(text: string): number | undefined {
    const known = this.#codes.get(text)
    if (known !== undefined) return known
    while (this.#indexed < this.texts.length) this.#codes.set(this.texts[this.#indexed], this.#indexed++)
    return this.#codes.get(text)
  }
}

/** Returns the distinct texts in the order of `Array.sort`, and the position of each original text among them. */
export function sorted(texts: readonly string[]): { readonly words: readonly string[]; readonly numbers: Float64Array } {
  const words: string[] = []
  const numbers = new Float64Array(texts.length)
  /** Appends the texts at these places in sorted order. Numeric keys sort several times as fast as strings, so they are tried first. */
  const append = (places: number[], tries: number): void => {
    if (places.length < 32 || tries === 0) {
      for (const place of places.sort((a, b) => (texts[a] < texts[b] ? -1 : 1))) {
        if (texts[place] !== words.at(-1)) words.push(texts[place])
        numbers[place] = words.length - 1
      }
      return
    }
    const keys = sortedKeys(texts, places)
    for (let start = 0, end = 0; start < keys.length; start = end) {
      const tied: number[] = []
      for (; end < keys.length && keys[end + 1] === keys[start + 1] && (keys[end] ^ keys[start]) >>> 24 === 0; end += 2)
        tied.push(keys[end] & 0xffffff)
      if (tied.length === 1) numbers[tied[0]] = words.push(texts[tied[0]]) - 1
      else append(tied, tied.length < places.length ? tries - 1 : 0)
    }
  }
  append([...texts.keys()], 8)
  return { words, numbers }
}

/** A key has two words. Its high 40 bits are the six characters after the common prefix, in base 97, and its low 24 bits are the place. */
function sortedKeys(texts: readonly string[], places: readonly number[]): Uint32Array {
  let prefix = texts[places[0]]
  for (const place of places) while (!texts[place].startsWith(prefix)) prefix = prefix.slice(0, Math.min(256, prefix.length - 1))
  const keys = new Uint32Array(2 * places.length)
  for (let i = 0; i < places.length; i++) {
    const text = texts[places[i]]
    let key = 0
    for (let at = prefix.length, digit = 1; at < prefix.length + 6; at++) {
      // Characters below and above printable ASCII share the digits 0 and 96, so the characters after them must not count.
      if (digit > 0 && digit < 96) digit = at < text.length ? Math.max(0, Math.min(96, text.charCodeAt(at) - 31)) : 0
      key = 97 * key + digit
    }
    keys[2 * i] = (key << 24) | places[i]
    keys[2 * i + 1] = key / 256
  }
  new BigUint64Array(keys.buffer).sort()
  return keys
}
