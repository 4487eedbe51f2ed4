/** Measures and wraps text in the columns of a terminal. */
import { createRequire } from 'node:module'

/** These packages take about 50 ms to load, and most commands need neither. */
const stringWidth = () => (createRequire(import.meta.url)('string-width') as typeof import('string-width')).default
const wrapAnsi = () => (createRequire(import.meta.url)('wrap-ansi') as typeof import('wrap-ansi')).default

/** Latin and Greek letters, punctuation, arrows, mathematical signs, rules and bars. Each takes one column. */
const narrow = /^[\n -˿Α-ω‐-‧←-⋿─-▟]*$/

/** Japanese characters and emoji take two columns, and combining marks none. */
export function textWidth(text: string): number {
  return narrow.test(text) ? text.length : stringWidth()(text)
}

export function padText(text: string, columns: number, align: 'left' | 'right' = 'left'): string {
  const blanks = ' '.repeat(Math.max(0, columns - textWidth(text)))
  return align === 'left' ? text + blanks : blanks + text
}

/** Cuts a text into pieces of at most `columns`. */
export function cutText(text: string, columns: number): string[] {
  if (textWidth(text) <= columns) return [text]
  return wrapAnsi()(text, columns, { hard: true, wordWrap: false, trim: false }).split('\n')
}

/** Replaces the middle of a text that is wider than `columns` with `…`, because names often differ only at one end. */
export function shortened(text: string, columns: number): string {
  if (textWidth(text) <= columns) return text
  const reversed = (whole: string): string =>
    Array.from(new Intl.Segmenter().segment(whole), ({ segment }) => segment)
      .reverse()
      .join('')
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
