/** Hashes of cells, rows and persons. They do not depend on the order of the rows, and never leave the site. */
import { crc32 } from 'node:zlib'
import { word } from '../../base/rng.ts'
import type { Column, Table } from '../../data/preprocessing/table.ts'
import { foldCase } from '../../data/spellings.ts'
import { columnAt } from './read-table.ts'

export function cellHashes({ words, values }: Column): Uint32Array {
  const ofWords = words?.map((text) => crc32(text))
  const bits = new Uint32Array(new Float32Array(values).buffer)
  return bits.map((ofNumber, row) => (Number.isNaN(values[row]) ? 1 : (ofWords?.[values[row]!] ?? ofNumber)))
}

function combined<Key>(rows: number, columns: readonly Key[], cellsOf: (column: Key) => Uint32Array): Uint32Array {
  const hashes = new Uint32Array(rows)
  for (const column of columns) {
    const cells = cellsOf(column)
    for (let row = 0; row < rows; row++) hashes[row] = word(hashes[row]!, 0, cells[row]!, 0)
  }
  return hashes
}

/** Equal rows have equal hashes. */
export const equalRowHashes = (file: Table): Uint32Array =>
  combined(file.rows, [...file.columns.keys()], (at) => cellHashes(columnAt(file, at)))

/** Combines the hashes of the cells of each row. Equal rows are numbered, so that their hashes differ. */
export function rowHashes<Key>(rows: number, columns: readonly Key[], cellsOf: (column: Key) => Uint32Array): Uint32Array {
  const seen = new Map<number, number>()
  return combined(rows, columns, cellsOf).map((hash) => word(hash, 1, seen.set(hash, (seen.get(hash) ?? 0) + 1).get(hash)!, 0))
}

/** They depend neither on the order of the columns, nor on which of them are offered. */
export function rowIds(file: Table): Uint32Array {
  const { columns, rows } = file
  const places = [...columns.keys()].sort((a, b) => (columns[a]!.name < columns[b]!.name ? -1 : 1))
  return rowHashes(rows, places, (at) => cellHashes(columnAt(file, at)))
}

/** An export may change the case of a name, or drop the zeros before a number. All rows without a person get the same hash. */
export function personHashes({ words, values }: Column): Uint32Array {
  const hashOf = (text: string): number => crc32(foldCase(text).replace(/^0+/, ''))
  const ofWords = words?.map(hashOf)
  return Uint32Array.from(values, (value) => ofWords?.[value] ?? hashOf(String(value)))
}
