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
  const order = new Int32Array(texts.length)
  for (let i = 0; i < order.length; i++) order[i] = i
  const repeats = new Uint8Array(texts.length)
  sortPlaces(texts, order, repeats, 8)
  const [words, numbers] = [new Array<string>(texts.length), new Float64Array(texts.length)]
  let count = 0
  for (let i = 0; i < order.length; i++) numbers[order[i]] = repeats[order[i]] ? count - 1 : count++
  for (let i = 0; i < order.length; i++) words[numbers[i]] = texts[i]
  words.length = count
  return { words, numbers }
}

/** Sorts places by their texts, and marks those that repeat a text. Numeric keys sort several times as fast, so they are tried first. */
function sortPlaces(texts: readonly string[], places: Int32Array, repeats: Uint8Array, tries: number): void {
  if (places.length < 32 || tries === 0) {
    places.sort((a, b) => (texts[a] < texts[b] ? -1 : 1))
    for (let i = 1; i < places.length; i++) if (texts[places[i]] === texts[places[i - 1]]) repeats[places[i]] = 1
    return
  }
  const keys = sortedKeys(texts, places)
  for (let start = 0, end = 0; start < places.length; start = end) {
    for (; end < places.length && keys[2 * end + 1] === keys[2 * start + 1] && (keys[2 * end] ^ keys[2 * start]) >>> 24 === 0; end++)
      places[end] = keys[2 * end] & 0xffffff
    if (end > start + 1) sortPlaces(texts, places.subarray(start, end), repeats, end - start < places.length ? tries - 1 : 0)
  }
}

/** A key has two words. Its high 40 bits are the six characters after the common prefix, in base 97, and its low 24 bits are the place. */
function sortedKeys(texts: readonly string[], places: Int32Array): Int32Array {
  let prefix = texts[places[0]]
  for (let i = 1; i < places.length && prefix; i++)
    while (texts[places[i]].indexOf(prefix) !== 0) prefix = prefix.slice(0, Math.min(256, prefix.length - 1))
  const keys = new Int32Array(2 * places.length)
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
  if (places.length < 2 ** 14) return new Int32Array(new BigUint64Array(keys.buffer).sort().buffer)
  const other = new Int32Array(keys.length)
  sortByDigit(keys, other, 0, 24)
  sortByDigit(other, keys, 1, 0)
  sortByDigit(keys, other, 1, 16)
  return other
}

/** One pass of a radix sort, by up to 16 bits of one word of the keys. */
function sortByDigit(keys: Int32Array, into: Int32Array, word: number, shift: number): void {
  const starts = new Int32Array(2 ** 16 + 1)
  for (let at = word; at < keys.length; at += 2) starts[((keys[at] >>> shift) & 0xffff) + 1] += 2
  for (let digit = 1; digit < starts.length; digit++) starts[digit] += starts[digit - 1]
  for (let at = 0; at < keys.length; at += 2) {
    const digit = (keys[at + word] >>> shift) & 0xffff
    into[starts[digit]++] = keys[at]
    into[starts[digit]++] = keys[at + 1]
  }
}
