import { CsvCells } from '../cell-text.ts'
import { type Cells, cellsOfRows, listOfCells, mapCells, rowCount } from './cells.ts'
import { type Column, isNumeric, jsonOf, type Row, textOf } from './columns.ts'
import type { Encoder } from './encoder.ts'

type CsvForm = NonNullable<ConstructorParameters<typeof CsvCells>[0]> & { readonly hasHeader?: boolean }

/** Writes CSV or TSV. */
export function csvEncoder(columns: readonly Column[], form: CsvForm): Encoder {
  const { delimiter = ',', hasHeader = true } = form
  const all = new CsvCells(form)
  const header = hasHeader ? [`${columns.map(({ name }) => all.text(name)).join(delimiter)}\n`] : []
  function fieldsOf(cells: Cells, at: number, reported: CsvCells): Cells<string> {
    const { predicted } = columns[at]
    const end = at === columns.length - 1 ? '\n' : delimiter
    const own = new CsvCells(form)
    const fields = mapCells(cells, (cell) => {
      if (typeof cell === 'number' || typeof cell === 'bigint') return cell + end
      const field = own.text(textOf(cell))
      // Without quotes, readers would skip an empty text as a blank line, and trim the spaces around a text.
      return (predicted === 'continuation' && !field.startsWith('"') ? `"${field}"` : field) + end
    })
    if (predicted || !Object.values(own.changes).some(Boolean)) return fields
    // The note counts cells, not distinct values.
    if (cells.codes) return fieldsOf({ values: listOfCells([cells]) }, at, reported)
    reported.count(own.changes)
    return fields
  }
  return {
    encode(blocks) {
      const reported = new CsvCells(form)
      const bytes = Buffer.concat(blocks.map((block) => joined(block.map((cells, at) => fieldsOf(cells, at, reported)))))
      return { bytes, changes: reported.changes }
    },
    before({ changes }) {
      all.count(changes!)
      return header.pop() ?? ''
    },
    end(note) {
      all.report(note)
      return ''
    },
  }
}

export function csvText(columns: readonly Column[], rows: readonly Row[], form: CsvForm): string {
  const encoder = csvEncoder(columns, form)
  const piece = encoder.encode([cellsOfRows(rows, columns.length)])
  return String(encoder.before(piece)) + Buffer.from(piece.bytes).toString()
}

/** Writes a JSON list of records, or JSON Lines. */
export function jsonEncoder(columns: readonly Column[], isList: boolean): Encoder {
  const [opening, closing] = isList ? [',\n{', '}'] : ['{', '}\n']
  function fieldsOf(cells: Cells, at: number): Cells<string> {
    const key = `${at === 0 ? opening : ','}${JSON.stringify(columns[at].name)}:`
    const end = at === columns.length - 1 ? closing : ''
    const hasDigits = isNumeric(columns[at].type)
    return mapCells(
      cells,
      (cell) => key + (Number.isFinite(cell) || (hasDigits && typeof cell === 'string') ? String(cell) : jsonOf(cell)) + end,
    )
  }
  let count = 0
  return {
    // `before` decides whether the first record of a piece follows a comma.
    encode: (blocks) => ({ bytes: Buffer.concat(blocks.map((block) => joined(block.map(fieldsOf)))).subarray(isList ? 1 : 0) }),
    before: ({ bytes }) => (!isList || bytes.length === 0 ? '' : count++ === 0 ? '[' : ','),
    end: () => (!isList ? '' : count === 0 ? '[]\n' : '\n]\n'),
  }
}

/** Joins fields that include their separators, row by row. */
function joined(fields: readonly Cells<string>[]): Uint8Array {
  const rows = rowCount(fields[0])
  const all = new Array<string>(rows * fields.length)
  for (const [at, { values, codes }] of fields.entries())
    for (let row = 0; row < rows; row++) all[row * fields.length + at] = values[codes ? codes[row] : row]
  return Buffer.from(all.join(''))
}
