import { isDeepStrictEqual } from 'node:util'
import { looseName } from '../preprocessing/column-places.ts'
import { columnIndex } from '../readers/table-columns.ts'
import type { CellBlock } from './cell-blocks.ts'
import { commonType, valueOfField } from './cell-types.ts'
import { type Column, distinctColumns } from './columns.ts'
import { Notations, type Seen } from './notations.ts'
import { type FilledColumn, mapCells, sameCells } from './cells.ts'

/** The columns of input files that an output repeats, by their distinct names. */
export type CopiedTable = ReadonlyMap<string, Column>

export interface Copying {
  /** Whether the output needs the types. They depend on all rows, because the last one may have a text among numbers. */
  readonly isTyped: boolean
  /** Names, or numbers from 0 (default: all columns). */
  readonly keep?: readonly string[] | undefined
  /** The names of columns whose fields stay text, whatever they look like. */
  readonly texts?: readonly string[]
}

export type ColumnSummary = readonly { readonly key: string; readonly column: Column; readonly seen: Seen }[]

const keysOf = ({ names }: CellBlock): string[] => distinctColumns(names.map((name) => ({ name, type: undefined }))).map(({ name }) => name)

/** Finds the columns of several files or splits, and matches them by name. */
export class FoundColumns {
  readonly #how: Copying
  readonly #found = new Map<string, Column>()
  readonly #notations = new Notations()

  constructor(how: Copying) {
    this.#how = how
  }

  async read(blocks: AsyncIterable<CellBlock>, signal?: AbortSignal): Promise<this> {
    const { isTyped, keep } = this.#how
    for await (const block of blocks) {
      signal?.throwIfAborted()
      const keys = keysOf(block)
      const typed = new Set(!isTyped ? [] : keep?.every((name) => keys.includes(name)) ? keep : keys)
      for (const [at, key] of keys.entries())
        this.#add(key, { name: block.names[at], ...(typed.has(key) ? this.#typeOf(block, at, key) : { type: 'text' }) })
      if (block.lines && !isTyped) break
    }
    return this
  }

  summary(): ColumnSummary {
    return Array.from(this.#found, ([key, column]) => ({ key, column, seen: this.#notations.summaryOf(key) }))
  }

  merge(summary: ColumnSummary): void {
    for (const { key, column, seen } of summary) this.#add(key, this.#notations.merge(key, seen) ? { ...column, type: 'text' } : column)
  }

  /** @throws {ConfigError} if a column of `keep` is unknown */
  table(): CopiedTable {
    const all = [...this.#found.keys()]
    const keys = this.#how.keep?.map((column) => all[columnIndex('--keep', column, all.length, all)]) ?? all
    return new Map(keys.map((key) => [key, this.#found.get(key)!]))
  }

  #add(key: string, column: Column): void {
    this.#found.set(key, merged(this.#found.get(key), column))
  }

  #typeOf(block: CellBlock, at: number, key: string): Omit<Column, 'name'> {
    const own = block.typeAt(at)
    if (!block.point || block.declared || own.type === 'text') return own
    const isText = this.#how.texts?.some((name) => looseName(name) === looseName(key))
    return isText || this.#notations.carryMeaning(key, block, at, own.type) ? { type: 'text' } : own
  }
}

/** The cells of a block for each copied column. */
export function copiedCells(table: CopiedTable, block: CellBlock): FilledColumn[] {
  const places = new Map(keysOf(block).map((key, at) => [key, at]))
  const { point, rows } = block
  return Array.from(table, ([key, column]) => {
    if (!places.has(key)) return { column, cells: sameCells(null, rows) }
    const cells = block.cellsAt(places.get(key)!)
    return { column, cells: point ? mapCells(cells, (field) => valueOfField(field as string, column.type, point)) : cells }
  })
}

function merged(a: Column | undefined, b: Column): Column {
  if (!a?.type || !b.type) return a?.type ? a : b
  return { name: a.name, type: commonType(a.type, b.type), schema: isDeepStrictEqual(a.schema, b.schema) ? a.schema : undefined }
}
