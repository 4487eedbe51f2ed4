import { isDeepStrictEqual } from 'node:util'
import { partFiles } from '../../data/files/part-files.ts'
import { looseName } from '../../data/preprocessing/column-places.ts'
import { columnIndex } from '../../data/readers/table-columns.ts'
import type { CellBlock } from './cell-blocks.ts'
import { commonType, valueOfField } from './cell-types.ts'
import { type Column, distinctColumns, type Row } from './columns.ts'
import { Notations } from './notations.ts'

/** The columns of input files that an output repeats. */
export interface CopiedTable {
  readonly columns: readonly Column[]
  /** The rows of a block, with one cell for each of `columns`. */
  rowsOf(block: CellBlock): Row[]
}

interface Copying {
  /** Whether the output needs the types. They depend on all rows, because the last one may have a text among numbers. */
  readonly isTyped: boolean
  /** Names, or numbers from 0 (default: all columns). */
  readonly keep?: readonly string[] | undefined
  /** The names of columns whose fields stay text, whatever they look like. */
  readonly texts?: readonly string[]
  readonly signal: AbortSignal
}

/** Finds the columns of all files, and matches them by name. */
export async function copiedTable(
  files: readonly string[],
  read: (file: string) => AsyncIterable<CellBlock>,
  { isTyped, keep, texts = [], signal }: Copying,
): Promise<CopiedTable> {
  const keysOf = ({ names }: CellBlock): string[] =>
    distinctColumns(names.map((name) => ({ name, type: undefined }))).map(({ name }) => name)
  const found = new Map<string, Column>()
  const notations = new Notations()
  const textNames = new Set(texts.map(looseName))
  function typeOf(block: CellBlock, at: number, key: string): Omit<Column, 'name'> {
    if (!isTyped) return { type: 'text' }
    const own = block.typeAt(at)
    if (!block.point || block.declared || own.type === 'text') return own
    return textNames.has(looseName(key)) || notations.carryMeaning(key, block, at, own.type) ? { type: 'text' } : own
  }
  for (const file of files)
    for await (const block of read(file)) {
      signal.throwIfAborted()
      for (const [at, key] of keysOf(block).entries())
        found.set(key, merged(found.get(key), { name: block.names[at]!, ...typeOf(block, at, key) }))
      if (block.lines ? !isTyped : block.rows.length === 0 && !partFiles(file)) break
    }
  const all = [...found.keys()]
  const keys = keep ? [...new Set(keep.map((column) => all[columnIndex('--keep', column, all.length, all)]!))] : all
  const columns = keys.map((key) => found.get(key)!)
  return {
    columns,
    rowsOf(block) {
      const own = new Map(keysOf(block).map((key, at) => [key, at]))
      const places = keys.map((key) => own.get(key) ?? -1)
      const { point } = block
      const cellOf = (cell: unknown, at: number) =>
        point && typeof cell === 'string' ? valueOfField(cell, columns[at]!.type, point) : cell
      return block.rows.map((row) => places.map((place, at) => cellOf(row[place], at)))
    },
  }
}

function merged(a: Column | undefined, b: Column): Column {
  if (!a?.type || !b.type) return a?.type ? a : b
  return { name: a.name, type: commonType(a.type, b.type), schema: isDeepStrictEqual(a.schema, b.schema) ? a.schema : undefined }
}
