/** Splits ASCII texts into lower-case tokens, and numbers them. Known tokens need no string, which would take most of the time. */

/** The characters that form tokens. */
export interface TokenForm {
  /** Matches a character of a word. */
  readonly letter: RegExp
  /** Shorter words are skipped. */
  readonly shortest: number
  /** Matches another character that is a token by itself. */
  readonly sign?: RegExp
}

const [isSkipped, isLetter, isSign] = [0, 1, 2]
const slotBits = 15
/** The key of a token is its characters, in three int32 values. */
const longestCached = 12

const characters = Array.from({ length: 128 }, (_, code) => String.fromCharCode(code).toLowerCase())
/** The high bit tells a character from the unused bytes of a key. */
const keyBytes = Uint8Array.from(characters, (character) => 128 + character.charCodeAt(0))

/** Bytes are read several times as fast as the characters of a string, of which V8 has many kinds. */
const room = Buffer.alloc(2 ** 14)

export class AsciiTokens {
  readonly #kinds: Uint8Array
  readonly #shortest: number
  /** Each slot has a key and its number. A new token replaces the one in its slot. */
  readonly #slots = new Int32Array(4 << slotBits)

  constructor({ letter, shortest, sign }: TokenForm) {
    this.#kinds = Uint8Array.from(characters, (each) => (letter.test(each) ? isLetter : sign?.test(each) ? isSign : isSkipped))
    this.#shortest = shortest
  }

  /** @param numberOf - Must always give the same integer for a token, because its results are cached */
  numbersIn(text: string, numberOf: (token: string) => number): number[] {
    const kinds = this.#kinds
    const slots = this.#slots
    const bytes = text.length > room.length ? Buffer.alloc(text.length) : room
    const length = bytes.write(text, 0, 'latin1')
    const numbers: number[] = []
    for (let end = 0; end < length;) {
      const start = end++
      const kind = kinds[bytes[start]]
      if (kind === isSkipped) continue
      let high = 0
      let middle = 0
      let low = keyBytes[bytes[start]]
      for (; kind === isLetter && end < length; end++) {
        const code = bytes[end]
        if (kinds[code] !== isLetter) break
        high = (high << 8) | (middle >>> 24)
        middle = (middle << 8) | (low >>> 24)
        low = (low << 8) | keyBytes[code]
      }
      if (kind === isLetter && end - start < this.#shortest) continue
      if (end - start > longestCached) {
        numbers.push(numberOf(text.slice(start, end).toLowerCase()))
        continue
      }
      const at = 4 * slotOf(high, middle, low)
      if (slots[at] !== high || slots[at + 1] !== middle || slots[at + 2] !== low) {
        slots[at] = high
        slots[at + 1] = middle
        slots[at + 2] = low
        slots[at + 3] = numberOf(text.slice(start, end).toLowerCase())
      }
      numbers.push(slots[at + 3])
    }
    return numbers
  }
}

function slotOf(high: number, middle: number, low: number): number {
  const mixed = Math.imul(high, 0xc2b2ae35) ^ Math.imul(middle, 0x85ebca6b) ^ low
  return Math.imul(mixed ^ (mixed >>> 15), 0x9e3779b1) >>> (32 - slotBits)
}
