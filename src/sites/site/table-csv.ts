/** Writes the rows of an owner as CSV, for use on the same machine. */
import { shownText } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import { CsvCells } from '../../data/cell-text.ts'
import { textOfDays } from '../../data/dates/day-count.ts'
import type { Column } from '../../data/preprocessing/table.ts'
import { Dictionary } from './dictionary.ts'
import { readTable } from './read-table.ts'
import type { TableRules } from './rules.ts'

export function cellOf({ values, words, date }: Column, row: number): string {
  const value = values[row]!
  if (Number.isNaN(value)) return ''
  return words?.[value] ?? (date ? textOfDays(value, date === 'time') : String(value))
}

export function csvOf(columns: readonly Column[], rows: readonly number[]): string {
  const { text } = new CsvCells({ exact: true })
  const lines = [columns.map(({ name }) => name), ...rows.map((row) => columns.map((column) => cellOf(column, row)))]
  return `${lines.map((cells) => cells.map(text).join()).join('\n')}\n`
}

/**
 * All columns of a table in the names, words and units of the group, which its models expect.
 * @param other - A file with new rows in the owner's form (default: the file of the table). It may lack columns, such as the target.
 */
export async function convertedCsv(rules: TableRules, other: string | undefined, note: (text: string) => void): Promise<string> {
  const source = other === undefined ? rules : { file: other, read: { ...rules.read, query: undefined } }
  const file = await readTable({ ...source, read: { dtype: 'float64', ...source.read } })
  const dictionary = new Dictionary(file, rules, (text) => note(shownText(text)))
  const columns = file.columns.map((_, at) => dictionary.column(at))
  return csvOf(columns, upTo(file.rows))
}
