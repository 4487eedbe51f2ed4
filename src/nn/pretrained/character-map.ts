/** The normaliser of SentencePiece, which XLM-RoBERTa uses. Its rules are similar to NFKC, but each model has its own table of them. */

/** A character with its accents. `Intl.Segmenter` would be far slower. */
const grapheme =
  /\r\n|[\p{Cc}\p{Cf}\p{Zl}\p{Zp}](?<!\p{Join_Control})|.(?:[\p{Grapheme_Extend}\p{Mc}\u0E33\u0EB3]|\p{Emoji_Modifier}|\u200D)*/gsu

/** The Python package looks up a grapheme as a whole if it has at most this many bytes, and otherwise each of its characters. */
const longestGrapheme = 5

/** @param base64 - The size of a double-array trie over UTF-8, the trie, and the replacements, each of which ends in a zero */
export function characterMap(base64: string): (text: string) => string {
  const table = Buffer.from(base64, 'base64')
  const replacements = table.subarray(4 + table.readUInt32LE(0))
  const unitAt = (node: number): number => (4 * node + 8 <= table.length ? table.readUInt32LE(4 + 4 * node) : 0)
  const offsetOf = (unit: number): number => (unit >>> 10) << (unit & 0x200 ? 8 : 0)

  /** The replacement for the shortest start of `text` that has a rule. */
  function lookUp(text: string): string | undefined {
    let node = offsetOf(unitAt(0))
    for (const byte of Buffer.from(text)) {
      const unit = unitAt(node ^ byte)
      const [label, hasRule] = [unit & 0x800000ff, unit & 0x100]
      if (byte === 0 || label !== byte) return undefined
      node ^= byte ^ offsetOf(unit)
      const start = unitAt(node) & 0x7fffffff
      if (hasRule) return replacements.toString('utf8', start, replacements.indexOf(0, start))
    }
    return undefined
  }

  const known = new Map<string, string>()
  function replaced(piece: string): string {
    const found = known.get(piece)
    if (found !== undefined) return found
    if (Buffer.byteLength(piece) > longestGrapheme) return Array.from(piece, replaced).join('')
    const result = lookUp(piece) ?? Array.from(piece, (character) => lookUp(character) ?? character).join('')
    known.set(piece, result)
    return result
  }
  return (text) => text.replace(grapheme, replaced)
}
