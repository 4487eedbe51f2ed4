/** The cells of a table that lists files, as texts. */
import { basename } from 'node:path'
import { DataError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { upTo } from '../../../base/up-to.ts'
import { excerpt } from '../../files/file-fault.ts'
import { columnIndex } from '../../readers/table-columns.ts'
import { cellBlocks } from '../../tables/cell-blocks.ts'
import { cellAt } from '../../tables/cells.ts'
import { textOf } from '../../tables/columns.ts'
import { inputNameOf } from '../collection.ts'
import type { MediaFile } from '../media-file.ts'
import { pathRule, type SourceOptions } from './source.ts'

export interface Table {
  readonly path: string
  /** The cells of each column by its name. */
  readonly columns: Map<string, string[]>
  readonly places: string[]
  readonly hasHeader: boolean
}

/** The usual guess of a header needs numbers. Here, the first line is one unless it names a file. */
export async function readTable(path: string, options: SourceOptions, mostRows = Number.POSITIVE_INFINITY): Promise<Table> {
  const { sheet, headerRow, encoding, delimiter, header = true } = options
  const table: Table = { path, columns: new Map(), places: [], hasHeader: header !== false }
  const { columns, places } = table
  const known = [options.known?.column, options.known?.targetColumn].filter((name) => name !== undefined)
  const blocks = cellBlocks(path, present({ sheet, headerRow, encoding, delimiter, header }), { known })
  for await (const { names, rows, cellsAt, lines } of blocks) {
    if (header && names.some(startsWithPath)) return await readTable(path, { ...options, header: false }, mostRows)
    const first = places.length
    for (const [at, name] of names.entries()) {
      const [cells, texts] = [cellsAt(at), columns.get(name) ?? []]
      for (let row = 0; row < rows; row++) texts[first + row] = Number.isNaN(cellAt(cells, row)) ? '' : textOf(cellAt(cells, row)).trim()
      columns.set(name, texts)
    }
    for (const number of lines?.() ?? upTo(rows).map((row) => first + row + 1))
      places.push(`${basename(path)} ${lines ? 'line' : 'row'} ${number}`)
    if (places.length >= mostRows) break
  }
  return columns.size === 1 ? withSplitLines(table) : table
}

const pathAndLabel = /^(.+?\.\w{2,4})\s+(\S.*)$/

const startsWithPath = (cell: string): boolean => [cell, pathAndLabel.exec(cell)?.[1] ?? ''].some(inputNameOf)

/** Many datasets have a path, a space and a label in each line. Both may contain more spaces, so the reader of tables sees one column. */
function withSplitLines(table: Table): Table {
  const [lines] = table.columns.values()
  const pairs = lines.map((line) => pathAndLabel.exec(line)?.slice(1) ?? [line, ''])
  if (table.hasHeader || 2 * pairs.filter(([path, label]) => label && inputNameOf(path)).length <= lines.length) return table
  return { ...table, columns: new Map([0, 1].map((at) => [`column${at}`, pairs.map((pair) => pair[at])])) }
}

export const filledCells = ({ columns }: Table, name: string): string[] => columns.get(name)!.filter(Boolean)

export function columnNamed({ columns }: Table, option: string, column: string | number): string {
  const names = [...columns.keys()]
  const place = columns.has(String(column)) ? column : column === 'first' ? 0 : column === 'last' ? -1 : column
  return names[columnIndex(option, place, names.length, names)]
}

export const address = /^\w{2,}:\/\//

export function fileIn(table: Table, column: string): (row: number) => MediaFile {
  const localPath = pathRule(table.path, filledCells(table, column))
  return (row) => {
    const [cell, place] = [table.columns.get(column)![row], table.places[row]]
    if (cell && !address.test(cell) && !cell.includes('\0')) return { path: localPath(cell), place }
    const [got, fix] = cell ? [excerpt(cell), 'download the file first'] : ['an empty cell', 'fill it, or remove the row']
    throw new DataError(faultText(`data: ${place}: the column ${column} names no file`, 'a local path', got, fix))
  }
}

export const numberIn = (cell: string): number => Number(cell.replace(/^(-?\d+),(\d+)$/, '$1.$2'))
