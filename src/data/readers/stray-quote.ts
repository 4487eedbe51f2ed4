import type { Assumption } from '../assumption.ts'
import type { CsvLayout } from './detected.ts'
import type { Rows } from './repeated-header.ts'
import type { TableColumns } from './table-columns.ts'

/** The text of an ignored column is unknown, so such a field is suspicious only if it has this many lines. */
const manyLines = 50

/** The note about the first record of a block in which a quoted field seems to contain other rows. */
export function strayQuoteNote({ parser, texts, first, end, at }: Rows, layout: CsvLayout, columns: TableColumns): Assumption | undefined {
  const { records, block } = parser
  const { width, delimiter } = layout
  const lineOf = (record: number): number => (record < end ? records[2 * record + 1] : parser.line)
  if (width < 2 || lineOf(end) - lineOf(first) <= end - first) return undefined
  const hasRows = (text: string): boolean => {
    const lines = text.split('\n').slice(1, -1)
    const rows = lines.filter((line) => line.split(delimiter).length === width).length
    return rows * (width - 1) >= 4 && rows >= 0.8 * lines.length
  }
  for (let record = first, cell = at; record < end; record++, cell += width) {
    const [line, count] = [lineOf(record), lineOf(record + 1) - lineOf(record)]
    if (count < 3) continue
    const spread = columns.roles
      .map((role, i) => (role !== 'ignored' && Number.isNaN(block.cells[cell + i]) ? texts.at(block.words[2 * (cell + i)]) : ''))
      .filter((text) => text.includes('\n'))
    const isHidden = spread.length === 0 && count >= manyLines && record < end - 1 && columns.roles.includes('ignored')
    if (!isHidden && !spread.some(hasRows)) continue
    const text = `${count} lines from line ${line} on are read as one row (if they are separate rows, remove the stray quote in line ${line})`
    return { kind: 'rows', text }
  }
  return undefined
}
