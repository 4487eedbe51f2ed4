/**
 * Tables and running text for a terminal. `cli-table3` cannot fit a table to a width, and cuts off a long name instead of wrapping it.
 * `wrap-ansi` would separate a number from its unit.
 */
import { cutText, fillLines, padText, textWidth } from '../../base/text/text-width.ts'

/** One column of {@link formatTable}. */
export interface Column<Row> {
  readonly title: string
  /** Text of the cell; undefined is shown as `–`. */
  readonly value: (row: Row) => string | undefined
  /** Text that replaces this cell and all following cells. */
  readonly rest?: (row: Row) => string | undefined
  /** Use `right` for numbers (default: `left`). */
  readonly align?: 'left' | 'right'
  /** Whether the column is left out if the table is too wide (default: false). */
  readonly isOptional?: boolean
  /** Whether its words are split before the table is (default: false). */
  readonly canBreak?: boolean
  /** Marks the last of the columns that identify a row (default: the first column). */
  readonly endsName?: boolean
}

/** The width of the terminal. Infinite if there is none. */
export function terminalWidth(): number {
  return process.stdout.isTTY ? process.stdout.columns || Number.POSITIVE_INFINITY : Number.POSITIVE_INFINITY
}

/**
 * Formats a plain-text table with a header, a rule and two spaces between columns. If it is too wide, the widest columns are wrapped.
 * If that is not enough, it continues in a second table, which repeats the names of the rows.
 * @param most - The maximum width, in characters (default: the width of the terminal)
 */
export function formatTable<Row>(rows: readonly Row[], columns: readonly Column<Row>[], most = terminalWidth()): string {
  const ends = rows.map((row) => columns.findIndex((column) => column.rest?.(row) !== undefined))
  const cells = rows.map((row, i) => columns.slice(0, ends[i] === -1 ? undefined : ends[i]).map((column) => column.value(row) ?? '–'))
  const texts = columns.map(({ title }, j) => [title, ...cells.map((line) => line[j] ?? '')])
  const optional = columns.findLastIndex(({ isOptional }) => isOptional)
  if (optional >= 0 && totalOf(texts.map(widest)) > most) return formatTable(rows, columns.toSpliced(optional, 1), most)
  const widths = narrowed(texts, columns, most)
  const naming = columns.findIndex(({ endsName }) => endsName) + 1 || 1
  if (totalOf(widths) > most && columns.length > naming + 1) {
    const fitting = Math.max(
      naming + 1,
      widths.findIndex((_, j) => totalOf(widths.slice(0, j + 1)) > most),
    )
    const going = rows.filter((_, i) => ends[i] === -1 || ends[i]! >= fitting)
    return `${formatTable(rows, columns.slice(0, fitting), most)}\n\n${formatTable(going, columns.toSpliced(naming, fitting - naming), most)}`
  }
  const line = (cellsOfRow: readonly string[], rest: readonly string[] = []): string => {
    const broken = cellsOfRow.map((text, j) => linesOfCell(text, widths[j]!))
    const height = Math.max(1, ...broken.map((parts) => parts.length))
    return Array.from({ length: height }, (_, n) => {
      const parts = broken.map((lines, j) => padText(lines[n] ?? '', widths[j]!, columns[j]!.align))
      return [...parts, ...(n === 0 ? rest : [])].join('  ').trimEnd()
    }).join('\n')
  }
  const head = line(columns.map((column) => column.title))
  const rule = widths.map((size) => '─'.repeat(size)).join('  ')
  const lines = rows.map((row, i) => line(cells[i]!, ends[i] === -1 ? [] : [columns[ends[i]!]!.rest!(row)!]))
  return [head, rule, ...lines].join('\n')
}

const widest = (texts: readonly string[]): number => texts.reduce((most, text) => Math.max(most, textWidth(text)), 0)

const totalOf = (widths: readonly number[]): number => widths.reduce((sum, size) => sum + size + 2, -2)

/** A number and its unit stay together. */
const wordsOf = (text: string): string[] => text.split(/\s+(?!(?:[%×]|[mµ]?s|min|[KMG]iB)(?:[\s,.;:)]|$))/)

/** A longer word is split if the table is too wide otherwise. */
const longestWord = 30
/** The same for a column with `canBreak`. */
const longestPiece = 12

/** Computes the column widths. Shrinks the widest columns until the table fits, and splits words only as a last resort. */
function narrowed(texts: readonly (readonly string[])[], columns: readonly { canBreak?: boolean }[], most: number): number[] {
  const widths = texts.map(widest)
  const ofWords = texts.map((column) => widest(column.flatMap(wordsOf)))
  for (const least of [ofWords, ofWords.map((size, j) => Math.min(size, columns[j]!.canBreak ? longestPiece : longestWord))])
    for (let over = totalOf(widths) - most; over > 0; over--) {
      const able = [...widths.keys()].filter((j) => widths[j]! > least[j]!)
      if (able.length === 0) break
      widths[able.reduce((best, j) => (widths[j]! > widths[best]! ? j : best))]!--
    }
  return widths
}

function linesOfCell(text: string, columns: number): string[] {
  if (textWidth(text) <= columns) return text.split('\n')
  const words = wordsOf(text).flatMap((word) => cutText(word, columns))
  return fillLines(words, columns)
}

/** `title  text` lines with the texts in one column, wrapped and hanging. */
export function formatFacts(facts: readonly (readonly [title: string, text: string])[]): string {
  const size = Math.max(0, ...facts.map(([title]) => textWidth(title)))
  const hanging = `\n${' '.repeat(size + 2)}`
  return facts
    .map(([title, text]) =>
      `${padText(title, size)}  ${wrapText(text, Math.max(20, Math.min(lineWidth, terminalWidth()) - size - 2)).replaceAll('\n', hanging)}`.trimEnd(),
    )
    .join('\n')
}

/** The maximum width of running text. */
const lineWidth = 110

/** Wraps text at spaces. A word that is longer than a line is not split. */
export function wrapText(text: string, columns = Math.min(lineWidth, terminalWidth())): string {
  return fillLines(wordsOf(text), columns).join('\n')
}
