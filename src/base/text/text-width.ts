/** Measures and wraps text in the columns of a terminal. */
import { eastAsianWidth } from 'get-east-asian-width'

/** Japanese characters and emoji take two columns, and combining marks none. */
export function textWidth(text: string): number {
  if (/^[ -˿]*$/.test(text)) return text.length
  let width = 0
  for (const character of text) if (!/[\p{Mn}\p{Me}\p{Cf}]/u.test(character)) width += eastAsianWidth(character.codePointAt(0)!)
  return width
}

export function padText(text: string, columns: number, align: 'left' | 'right' = 'left'): string {
  const blanks = ' '.repeat(Math.max(0, columns - textWidth(text)))
  return align === 'left' ? text + blanks : blanks + text
}

/** Cuts a text into pieces of at most `columns`. */
export function cutText(text: string, columns: number): string[] {
  const pieces = ['']
  let used = 0
  for (const character of text) {
    const width = textWidth(character)
    if (used > 0 && used + width > columns) {
      pieces.push('')
      used = 0
    }
    pieces[pieces.length - 1] += character
    used += width
  }
  return pieces
}

/** Replaces the middle of a text that is wider than `columns` with `…`, because names often differ only at one end. */
export function shortened(text: string, columns: number): string {
  if (textWidth(text) <= columns) return text
  const reversed = (whole: string): string => [...whole].reverse().join('')
  const half = Math.floor((columns - 1) / 2)
  return `${cutText(text, half)[0]}…${reversed(cutText(reversed(text), half)[0]!)}`
}

/** Fills lines with words. A word that is longer than a line stays whole, so that a path can be copied. */
export function fillLines(words: readonly string[], columns: number): string[] {
  const lines: string[] = []
  // Japanese and Chinese have no spaces.
  for (const word of words.flatMap((each) => (textWidth(each) > each.length ? cutText(each, columns) : [each]))) {
    const last = lines.at(-1)
    if (last !== undefined && textWidth(last) + 1 + textWidth(word) <= columns) lines[lines.length - 1] = `${last} ${word}`
    else lines.push(word)
  }
  return lines
}
