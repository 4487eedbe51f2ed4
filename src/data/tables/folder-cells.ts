/** Copies the columns that are only in the names of folders, such as `year=2024`. */
import { join } from 'node:path'
import { currentParts, isFolder } from '../files/part-files.ts'
import { folderValues } from '../readers/folder-columns.ts'
import type { CellBlock } from './cell-blocks.ts'
import { sameCells } from './cells.ts'
import type { Column } from './columns.ts'

/**
 * Finds the keys of the folders of some inputs. A folder above all of them, such as `seed=1`, need not belong to the table.
 * @param named - Keys that count in any folder
 */
export async function folderKeysOf(paths: readonly string[], named: readonly string[]): Promise<string[]> {
  const parts = await Promise.all(paths.map(currentParts))
  const files = paths.flatMap((path, at) => {
    const above = folderValues(isFolder(path) ? join(path, 'part') : path)
    return (parts[at] ?? [path]).map((file) => ({ above, values: folderValues(file) }))
  })
  const isAbove = (key: string): boolean =>
    files.every(({ above, values }) => values.get(key) === above.get(key) && values.get(key) === files[0].values.get(key))
  return [...new Set(files.flatMap(({ values }) => [...values.keys()]))].filter((key) => named.includes(key) || !isAbove(key))
}

/** Adds those of the keys that are not columns of the file. */
export function withFolderCells(block: CellBlock, file: string, keys: readonly string[]): CellBlock {
  const { names, rows, point, cellsAt, typeAt } = block
  const added = keys.filter((key) => !names.includes(key))
  if (added.length === 0) return block
  const values = folderValues(file)
  const valueAt = (at: number) => values.get(added[at - names.length])
  return {
    ...block,
    names: [...names, ...added],
    cellsAt: (at) => (at < names.length ? cellsAt(at) : sameCells(valueAt(at) || (point ? '' : null), rows)),
    typeAt: (at) => (at < names.length ? typeAt(at) : { type: typeOfName(valueAt(at)) }),
  }
}

/** Like pandas, this finds only integers. But `007` stays text. */
function typeOfName(value: string | null | undefined): Column['type'] {
  if (!value) return undefined
  return /^(0|-?[1-9]\d{0,14})$/.test(value) ? 'integer' : 'text'
}
