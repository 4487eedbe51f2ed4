import { CsvCells } from '../../data/cell-text.ts'
import { type Column, type Encoder, isNumeric, jsonOf, type Row, textOf } from './columns.ts'

/** Writes CSV or TSV. */
export function csvEncoder(columns: readonly Column[], options: ConstructorParameters<typeof CsvCells>[0], hasHeader = true): Encoder {
  const [reported, silent] = [new CsvCells(options), new CsvCells(options)]
  const fieldOf = (cell: unknown, at: number): string => {
    if (typeof cell === 'number') return String(cell)
    const { predicted } = columns[at]!
    const field = (predicted ? silent : reported).text(textOf(cell))
    // Without quotes, readers would skip an empty text as a blank line, and trim the spaces around a text.
    return predicted === 'continuation' && !field.startsWith('"') ? `"${field}"` : field
  }
  const line = (fields: readonly string[]): string => `${fields.join(options?.delimiter ?? ',')}\n`
  const header = hasHeader ? [line(columns.map(({ name }) => reported.text(name)))] : []
  return {
    add: (rows) => (header.pop() ?? '') + rows.map((row) => line(row.map(fieldOf))).join(''),
    end(note) {
      reported.report(note)
      return ''
    },
  }
}

/** Writes a JSON list of records, or JSON Lines. */
export function jsonEncoder(columns: readonly Column[], isList: boolean): Encoder {
  const keys = columns.map(({ name }) => `${JSON.stringify(name)}:`)
  const fieldOf = (cell: unknown, at: number): string =>
    keys[at] + (typeof cell === 'string' && isNumeric(columns[at]!.type) ? cell : jsonOf(cell))
  const record = (row: Row): string => `{${row.map(fieldOf).join(',')}}`
  if (!isList) return { add: (rows) => rows.map((row) => `${record(row)}\n`).join(''), end: () => '' }
  let count = 0
  return {
    add: (rows) => rows.map((row) => `${count++ === 0 ? '[' : ','}\n${record(row)}`).join(''),
    end: () => (count === 0 ? '[]\n' : '\n]\n'),
  }
}
