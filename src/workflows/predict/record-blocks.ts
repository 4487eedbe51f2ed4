/** The records of a JSON file each have their own keys, so they are read as the objects of a script or a request are. */
import { basename } from 'node:path'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { CellFormats, type GivenFormats } from '../../data/preprocessing/cell-formats.ts'
import { askedColumns, type TrainedColumns } from '../../data/preprocessing/column-block.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { recordsOf } from '../../data/readers/json.ts'
import { withProgress } from '../../data/readers/parts.ts'
import type { Block, ColumnInputs, NumberInputs } from '../../nn/inference/answerer.ts'
import { decideDates, inWhole, readRows } from '../../nn/inference/read-rows.ts'
import { blockRowsFor, type FileContext } from './file-reading.ts'
import { readHead } from '../../data/files/byte-stream.ts'
import { FoundKeys } from '../../data/preprocessing/found-keys.ts'
import { isSeparatedText } from '../../data/tables/is-separated-text.ts'
import { present } from '../../base/present.ts'
import { filesOf } from '../../data/readers/splits/file-split.ts'

export const hasRecords = async (path: string): Promise<boolean> => !(await isSeparatedText(path)) && (await findReader(path)).id === 'json'

/** Whether a JSON file starts with a list of `width` values. A longer list may contain a target, which the reader of tables removes. */
export async function hasListsOf(path: string, width: number): Promise<boolean> {
  if (!(await hasRecords(path)) || !/^[^{"]*\[\s*\[/.test(new TextDecoder().decode(await readHead(partFiles(path)?.[0] ?? path, 256))))
    return false
  for await (const length of mapRecords(path, 1, {}, ([first]) => [first].flat(4).length)) return length === width
  return false
}

/** How to make records from columns, which are read much faster than objects. It applies to lines that have all keys of `needs`. */
export interface FromColumns {
  readonly needs: readonly string[]
  records(byKey: ReadonlyMap<string, ArrayLike<unknown>>, rows: number): unknown[]
}

/** Converts the records of a file or its parts, at most `blockRows` at a time. An error names the part and its row. */
export async function* mapRecords<Result>(
  path: string,
  blockRows: number,
  all: ReadContext & Pick<FileContext, 'before'>,
  convert: (records: readonly unknown[]) => Result | Promise<Result>,
  fromColumns?: FromColumns,
): AsyncGenerator<Result> {
  const takesColumns = (keys: readonly string[]): boolean => !!fromColumns && new Set(fromColumns.needs).isSubsetOf(new Set(keys))
  const linesAtOnce = Math.min(blockRows, 1000)
  for (const { file, context } of withProgress(filesOf(all.split) ?? partFiles(path) ?? [path], all)) {
    let done = all.before?.inFile ?? 0
    for await (const { records: objects, byKey, lines } of recordsOf(file, context, { takesColumns, linesAtOnce })) {
      const records = byKey ? fromColumns!.records(byKey, lines!.length) : objects
      for (const { start, end } of cutRange({ start: 0, end: records.length }, blockRows)) {
        try {
          yield await convert(records.slice(start, end))
        } catch (error) {
          throw inWhole(error, done, file)
        }
        done += end - start
      }
    }
  }
}

/** Makes a list of the training columns for each row. */
const asLists = (like: TrainedColumns): FromColumns => ({
  needs: askedColumns(like).map((at) => like.columns[at]!.name),
  records(byKey, rows) {
    const lists = Array.from({ length: rows }, () => new Array<unknown>(like.columns.length))
    for (const [at, { name }] of like.columns.entries()) {
      const values = byKey.get(name)
      for (let row = 0; values && row < rows; row++) lists[row]![at] = values[row]
    }
    return lists
  },
})

/** The formats are searched in blocks of this size. */
const searchedValues = 2 ** 16

/** The state of {@link CellFormats}, as plain data. */
export type RecordFormats = Pick<CellFormats, 'given' | 'decided'>

/**
 * Finds the formats of a file. Its first block usually has every column, and shows the order of its dates. Otherwise, later blocks must.
 * @throws {DataError} if no record has one of the columns
 */
export async function recordFormats(
  path: string,
  inputs: ColumnInputs | NumberInputs,
  given: GivenFormats,
  { signal }: ReadContext,
): Promise<RecordFormats> {
  const formats = new CellFormats(given)
  if (inputs.kind === 'numbers') return formats
  const keys = new FoundKeys(inputs.like)
  const isSettledBy = (records: readonly unknown[]): boolean => {
    const hasAll = keys.add(records)
    return decideDates(inputs.like, records, formats) && hasAll
  }
  let isEmpty = true
  for await (const isSettled of mapRecords(path, Math.ceil(searchedValues / inputs.width), present({ signal }), isSettledBy)) {
    isEmpty = false
    if (isSettled) break
  }
  if (!isEmpty) keys.requireAll(basename(path))
  return formats
}

/** @throws {DataError} for a bad record */
export function recordBlocks(
  path: string,
  inputs: ColumnInputs | NumberInputs,
  { given, decided }: RecordFormats,
  context: FileContext,
): AsyncGenerator<Block> {
  const formats = context.formats ?? new CellFormats(given, decided)
  // Some models read a list in another way than an object: as codes, or as the fields of a file without a header.
  const lists = inputs.kind === 'columns' && !inputs.takesCodes && !inputs.like.fields ? asLists(inputs.like) : undefined
  return mapRecords(path, blockRowsFor(inputs.width), context, (records) => readRows(inputs, records, context.notes, formats), lists)
}
