import { basename } from 'node:path'
import { grouped } from '../../base/text/format.ts'
import { DataError } from '../../base/errors.ts'
import type { Assumption } from '../assumption.ts'
import type { Dataset } from '../dataset.ts'
import type { DateOrder } from '../dates/date-text.ts'
import { requireRoomToStore } from '../disk/row-writer.ts'
import { type ColumnBlock, firstValues, readColumns, sampledRows, type Wanted } from './column-table.ts'
import { extrapolate } from './estimate-lines.ts'
import { withFolderColumns } from './folder-columns.ts'
import { columnOrder, partFault, type Parts } from './parts.ts'
import type { SourceType, SourceTypes } from './source-types.ts'
import { type DayColumns, nameOfColumn } from './table-columns.ts'
import type { TableOptions } from './table-options.ts'

/** An open file whose header describes its columns. */
export interface ColumnFile extends AsyncDisposable {
  readonly rows: number
  readonly width: number
  readonly names: readonly string[] | undefined
  readonly days: DayColumns
  readonly types?: SourceTypes
  readonly assumed?: readonly Assumption[]
  /** @param order - The position in the file of each column of the blocks */
  blocks(order: readonly number[], wanted: Wanted): AsyncIterable<Omit<ColumnBlock, 'path'>>
}

/** Reads one or several files as one table, and matches columns by name. @throws {DataError} if a file has different columns */
export async function readColumnFiles(
  { area, path, parts }: { readonly area: string; readonly path: string; readonly parts: Parts },
  openFile: (file: string) => Promise<ColumnFile>,
  options: TableOptions,
): Promise<Dataset> {
  const { files, settled, split, doubts } = parts
  const open = async (file: string): Promise<ColumnFile> => withFolderColumns(await openFile(file), file, options)
  let first: Pick<ColumnFile, 'rows' | 'width' | 'names' | 'days' | 'types' | 'assumed'> | undefined
  if (split) {
    const { columns, days = [], rows } = split.plan
    first = { names: columns.names, width: columns.roles.length, types: columns.types ?? [], days, rows }
  }
  let late: LateColumns = new Map()

  async function expectedRows({ rows, width }: ColumnFile): Promise<number> {
    const limit = options.rows ?? Number.POSITIVE_INFINITY
    const isKnown = files.length === 1 || limit <= Math.max(rows, 2 ** 16)
    const rowsOf = async (name: string): Promise<number> => {
      await using file = await open(name)
      return file.rows
    }
    const expected = Math.min(limit, isKnown ? rows : await extrapolate(files, rowsOf))
    const what = `${basename(path)}, ${grouped(expected)} rows × ${width}`
    if (parts.needsRoom) requireRoomToStore(expected, width * (options.dtype === 'float64' ? 8 : 4), what, isKnown ? 1 : 1.2)
    return expected
  }

  async function* blocks(wanted: Wanted): AsyncGenerator<ColumnBlock> {
    for (const name of files) {
      await using file = await open(name)
      if (file.rows === 0) continue
      const like = first ?? (settled ? { names: settled.columns.names, width: settled.columns.roles.length } : file)
      const order = columnOrder(area, name, namesOf(like), namesOf(file))
      wanted.ignored ??= ignoredByName(namesOf(like), options)
      const days = order.map((place) => file.days[place])
      const ofTable = days.map((own, column) => (late.has(column) ? late.get(column)!.days : own))
      const types = order.map((place, column) => (late.has(column) ? late.get(column)!.type : file.types?.[place]))
      first ??= { names: like.names, width: like.width, days: ofTable, types, assumed: file.assumed ?? [], rows: await expectedRows(file) }
      doubts.areTypesMixed ||= !settled && !options.guessTypes && types.some((type, column) => type !== first!.types![column])
      const others = [...order.keys()].filter((column) => days[column] !== first!.days[column])
      for await (const block of file.blocks(order, wanted)) {
        // A column without any value may have any type.
        const other = others.find((column) => !wanted.ignored?.has(column) && firstValues(block, column, block.rows).some(isPresent))
        if (other !== undefined)
          throw partFault(area, name, `${kindOf(first.days[other])} in ${nameOfColumn(like.names, other)}`, kindOf(days[other]))
        yield { ...block, path: name }
      }
    }
  }

  const read = (): Promise<Dataset> => readColumns({ area, path, parts, blocks, facts: () => ({ ...first!, late }) }, options)
  /** The search takes an extra pass, so it starts only after the types of the first rows have failed. */
  async function readWithLate(): Promise<Dataset | undefined> {
    if (first) late = await lateColumns(area, files, open, namesOf(first)).catch(() => late)
    if (late.size === 0) return undefined
    first = undefined
    parts.restart()
    parts.settled = settled
    return await read()
  }
  if (split) return await read()
  return await read().then(
    async (dataset) => (doubts.areTypesMixed ? await readWithLate() : undefined) ?? dataset,
    async (error: unknown) => (error instanceof DataError ? await readWithLate() : undefined) ?? Promise.reject(error),
  )
}

interface LateColumn {
  readonly values: readonly unknown[]
  readonly days: DateOrder | undefined
  readonly type: SourceType | undefined
}

type LateColumns = ReadonlyMap<number, LateColumn>

/** Finds the first values and the type of each column that is missing in all of the first rows. */
async function lateColumns(
  area: string,
  files: readonly string[],
  open: (file: string) => Promise<ColumnFile>,
  names: readonly string[],
): Promise<LateColumns> {
  const late = new Map<number, LateColumn>()
  const found = new Set<number>()
  let isFirst = true
  for (const name of files) {
    await using file = await open(name)
    if (file.rows === 0) continue
    const order = columnOrder(area, name, names, namesOf(file))
    for await (const block of file.blocks(order, { skip: 0, ignored: found, areTypesKnown: true })) {
      for (const [column, place] of order.entries()) {
        const all = found.has(column) ? [] : firstValues(block, column, block.rows)
        const row = all.findIndex(isPresent)
        if (row < 0) continue
        found.add(column)
        if (!isFirst || row >= sampledRows)
          late.set(column, { values: all.slice(row, row + sampledRows), days: file.days[place], type: file.types?.[place] })
      }
      if (found.size === names.length) return late
      isFirst = false
    }
  }
  return late
}

/** These columns need no sample. The first one is the exception, because its values show whether it is an index. */
function ignoredByName(names: readonly string[], { ignore }: TableOptions): Set<number> {
  const named = new Set(ignore)
  return new Set([...names.keys()].filter((column) => column > 0 && named.has(names[column])))
}

function namesOf({ names, width }: Pick<ColumnFile, 'names' | 'width'>): readonly string[] {
  return names ?? Array.from({ length: width }, (_, column) => String(column))
}

function isPresent(value: unknown): boolean {
  return value !== null && value !== undefined && !Number.isNaN(value)
}

function kindOf(order: DateOrder | undefined): string {
  return order === undefined ? 'numbers or texts' : order === 'time' ? 'times' : 'dates'
}
