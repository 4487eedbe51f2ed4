/** One column of {@link formatTable}. */
export interface Column<Row> {
  readonly title: string
  /** Text of the cell; undefined is shown as `–`. */
  readonly value: (row: Row) => string | undefined
  /** Text that replaces this cell and all following cells. */
  readonly rest?: (row: Row) => string | undefined
  /** Use `right` for numbers (default: `left`). */
  readonly align?: 'left' | 'right'
}

/** The width of the terminal. Infinite if there is none. */
function terminalWidth(): number {
  return process.stdout.isTTY ? process.stdout.columns || Number.POSITIVE_INFINITY : Number.POSITIVE_INFINITY
}

/**
 * Formats a plain-text table with a header, a rule and two spaces between columns. If it is too wide, the widest columns are wrapped.
 * @param most - The maximum width, in characters (default: the width of the terminal)
 */
export function formatTable<Row>(rows: readonly Row[], columns: readonly Column<Row>[], most = terminalWidth()): string {
  const ends = rows.map((row) => columns.findIndex((column) => column.rest?.(row) !== undefined))
  const cells = rows.map((row, i) => columns.slice(0, ends[i] === -1 ? undefined : ends[i]).map((column) => column.value(row) ?? '–'))
  const texts = columns.map(({ title }, j) => [title, ...cells.map((line) => line[j] ?? '')])
  const widths = narrowed(texts, most)
  const line = (cellsOfRow: readonly string[], rest: readonly string[] = []): string => {
    const broken = cellsOfRow.map((text, j) => (width(text) > widths[j]! ? wrapText(text, widths[j]!) : text).split('\n'))
    const height = Math.max(1, ...broken.map((parts) => parts.length))
    return Array.from({ length: height }, (_, n) => {
      const parts = broken.map((lines, j) => pad(lines[n] ?? '', widths[j]!, columns[j]!.align ?? 'left'))
      return [...parts, ...(n === 0 ? rest : [])].join('  ').trimEnd()
    }).join('\n')
  }
  const head = line(columns.map((column) => column.title))
  const rule = widths.map((size) => '─'.repeat(size)).join('  ')
  const lines = rows.map((row, i) => line(cells[i]!, ends[i] === -1 ? [] : [columns[ends[i]!]!.rest!(row)!]))
  return [head, rule, ...lines].join('\n')
}

/** Computes the column widths. Shrinks the widest columns until the table fits, but never splits a word. */
function narrowed(texts: readonly (readonly string[])[], most: number): number[] {
  const widths = texts.map((column) => Math.max(...column.map(width)))
  const least = texts.map((column) => Math.max(...column.flatMap((text) => text.split(/\s+/).map(width))))
  for (let over = widths.reduce((sum, size) => sum + size + 2, -2) - most; over > 0 && over < Number.POSITIVE_INFINITY; over--) {
    const able = [...widths.keys()].filter((j) => widths[j]! > least[j]!)
    if (able.length === 0) break
    widths[able.reduce((best, j) => (widths[j]! > widths[best]! ? j : best))]!--
  }
  return widths
}

/** `title  text` lines with the texts in one column, wrapped and hanging. */
export function formatFacts(facts: readonly (readonly [title: string, text: string])[]): string {
  const size = Math.max(0, ...facts.map(([title]) => width(title)))
  const hanging = `\n${' '.repeat(size + 2)}`
  return facts
    .map(([title, text]) =>
      `${pad(title, size, 'left')}  ${wrapText(text, Math.max(20, Math.min(lineWidth, terminalWidth()) - size - 2)).replaceAll('\n', hanging)}`.trimEnd(),
    )
    .join('\n')
}

/** The maximum width of running text. */
const lineWidth = 110

/** Wraps text at spaces. A word that is longer than a line is not split. */
export function wrapText(text: string, columns = Math.min(lineWidth, terminalWidth())): string {
  const lines: string[] = []
  for (const word of text.split(/\s+/)) {
    const last = lines.at(-1)
    if (last !== undefined && width(last) + 1 + width(word) <= columns) lines[lines.length - 1] = `${last} ${word}`
    else lines.push(word)
  }
  return lines.join('\n')
}

function pad(text: string, size: number, align: 'left' | 'right'): string {
  const blanks = ' '.repeat(Math.max(0, size - width(text)))
  return align === 'left' ? text + blanks : blanks + text
}

/** Code points, so that `µ` and `–` count as one column. */
function width(text: string): number {
  return [...text].length
}
