/**
 * The id of a row decides whether it is held out. A time stamp or a new column changes all ids, so the site recognises the rows of
 * earlier exports by their offered cells, and keeps the id that each had at first.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { deserialize, serialize } from 'node:v8'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { isUniqueId } from '../../data/preprocessing/column-kinds.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import type { Table } from '../../data/preprocessing/table.ts'
import { makePrivateFolder } from '../link/private-files.ts'
import { columnAt } from './read-table.ts'
import { cellHashes, rowHashes } from './row-hashes.ts'

/** One version of a table: the hashes of its offered cells, and the first id of each row. */
interface Export {
  readonly columns: readonly { readonly name: string; readonly cells: Uint32Array }[]
  readonly ids: Uint32Array
}

/** Older exports are kept too, because rows may be missing from one export, and return in the next. */
const mostExports = 4

/**
 * Returns the first id of each row, and remembers this export in the file `path`.
 * @param offered - The positions of the offered columns
 * @param todaysIds - New rows get these
 */
export function firstIds(path: string, file: Table, offered: readonly number[], todaysIds: Uint32Array): Uint32Array {
  const earlier = readExports(path)
  const ids = todaysIds.slice()
  // A match in more columns is more certain, so it comes later, and overwrites the others.
  const matches = earlier.map((each) => ({ known: each.ids, columns: steadyColumns(each, file) }))
  for (const { known, columns } of matches.sort((a, b) => a.columns.length - b.columns.length)) {
    if (columns.length === 0) continue
    const oldHashes = rowHashes(known.length, columns, ({ before }) => before)
    const byHash = new Map(Array.from(oldHashes, (hash, row) => [hash, known[row]!]))
    for (const [row, hash] of rowHashes(file.rows, columns, ({ now }) => now).entries()) ids[row] = byHash.get(hash) ?? ids[row]!
  }
  // A running number keeps its values, but moves them to other rows.
  const places = offered.filter((at) => file.columns[at]!.words || !isUniqueId(file, at))
  const latest = { columns: places.map((at) => ({ name: file.columns[at]!.name, cells: cellHashes(columnAt(file, at)) })), ids }
  if (isDeepStrictEqual(latest, earlier.at(-1))) return ids
  makePrivateFolder(dirname(path))
  replaceFile(path, serialize([...earlier.filter((each) => !isDeepStrictEqual(each, latest)), latest].slice(-mostExports)))
  return ids
}

function readExports(path: string): readonly Export[] {
  try {
    return existsSync(path) ? deserialize(readFileSync(path)) : []
  } catch {
    throw new ConfigError(`site: ${path} cannot be read (restore it, or delete it to let the site choose its held-out rows again)`)
  }
}

/** The columns of an export that the file still has, with mostly the same values. If most have changed, it is another table. */
function steadyColumns({ columns }: Export, file: Table): { before: Uint32Array; now: Uint32Array }[] {
  const steady = columnPlaces(file.columns, columns)
    .flatMap((at, i) => (at < 0 ? [] : { before: columns[i]!.cells, now: cellHashes(columnAt(file, at)) }))
    .filter(({ before, now }) => areMostlyIn(before, new Set(now)) || areMostlyIn(now, new Set(before)))
  return 2 * steady.length >= columns.length ? steady : []
}

const areMostlyIn = (cells: Uint32Array, others: ReadonlySet<number>): boolean =>
  2 * cells.filter((cell) => others.has(cell)).length > cells.length
