/** The records of a JSON file each have their own keys, so they are read as the objects of a script or a request are. */
import { basename } from 'node:path'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { CellFormats, type GivenFormats } from '../../data/preprocessing/cell-formats.ts'
import type { ReadingNotes } from '../../data/preprocessing/checked-rows.ts'
import { askedColumns, type TrainedColumns } from '../../data/preprocessing/column-block.ts'
import { looseName } from '../../data/preprocessing/column-places.ts'
import { lackingColumns } from '../../data/preprocessing/table.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { recordsOf } from '../../data/readers/json.ts'
import { withProgress } from '../../data/readers/parts.ts'
import type { Block, ColumnInputs, SeriesInputs, NumberInputs } from '../../nn/inference/answerer.ts'
import { decideDates, inWhole, readRows } from '../../nn/inference/read-rows.ts'
import { blockRowsFor } from './file-reading.ts'
import { isSeparatedText } from './row-blocks.ts'
import { readHead } from '../../data/files/byte-stream.ts'

export const hasRecords = async (path: string): Promise<boolean> => !(await isSeparatedText(path)) && (await findReader(path)).id === 'json'

/** Whether a JSON file starts with a list of `width` values. A longer list may contain a target, which the reader of tables removes. */
export async function hasListsOf(path: string, width: number): Promise<boolean> {
  if (!(await hasRecords(path)) || !/^[^{"]*\[\s*\[/.test(new TextDecoder().decode(await readHead(partFiles(path)?.[0] ?? path, 256))))
    return false
  for await (const length of mapRecords(path, 1, {}, ([first]) => [first].flat(4).length)) return length === width
  return false
}

/** Converts the records of a file or its parts, at most `blockRows` at a time. An error names the part and its row. */
export async function* mapRecords<Result>(
  path: string,
  blockRows: number,
  all: ReadContext,
  convert: (records: readonly unknown[]) => Result | Promise<Result>,
): AsyncGenerator<Result> {
  for (const { file, context } of withProgress(partFiles(path) ?? [path], all)) {
    let done = 0
    for await (const { records } of recordsOf(file, context))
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

/** @throws {DataError} for a bad record, or if no record has one of the columns */
export function recordBlocks(
  path: string,
  inputs: ColumnInputs | NumberInputs,
  given: GivenFormats,
  notes: ReadingNotes,
  context: ReadContext,
): AsyncGenerator<Block> {
  const blockRows = blockRowsFor(inputs.width)
  if (inputs.kind === 'numbers') return mapRecords(path, blockRows, context, (records) => readRows(inputs, records, notes))
  const formats = new CellFormats(given)
  const keys = new FoundKeys(inputs.like)
  const isSettledBy = (records: readonly unknown[]): boolean => {
    const hasAll = keys.add(records)
    return decideDates(inputs.like, records, formats) && hasAll
  }
  let isFirst = true
  return mapRecords(path, blockRows, context, async (records) => {
    // The first block usually has every column, and shows the order of its dates. Otherwise, later blocks must show them.
    if (isFirst && !isSettledBy(records)) {
      const { onProgress: _, ...silent } = context
      for await (const isSettled of mapRecords(path, blockRows, silent, isSettledBy)) if (isSettled) break
      keys.requireAll(path)
    }
    isFirst = false
    return readRows(inputs, records, notes, formats)
  })
}

/** All records of a file as one block. */
export async function seriesRecords(path: string, inputs: SeriesInputs, given: GivenFormats, notes: ReadingNotes): Promise<Block> {
  const all: unknown[] = []
  for await (const records of mapRecords(path, 4096, {}, (some) => some)) all.push(...records)
  const keys = new FoundKeys(inputs.like)
  keys.add(all)
  keys.requireAll(path)
  try {
    return readRows(inputs, all, notes, new CellFormats(given))
  } catch (error) {
    throw inWhole(error, 0, path)
  }
}

/** An error lists at most this many keys. */
const mostKeys = 1000

/** Finds the columns that no record has. */
class FoundKeys {
  readonly #asked: readonly string[]
  readonly #lacking: Set<string>
  readonly #keys = new Set<string>()

  constructor(like: TrainedColumns) {
    this.#asked = askedColumns(like).map((at) => like.columns[at].name)
    this.#lacking = new Set(this.#asked.map(looseName))
  }

  /** @returns whether all columns have been found */
  add(records: readonly unknown[]): boolean {
    for (const record of records) {
      if (typeof record !== 'object' || Array.isArray(record)) this.#lacking.clear()
      if (this.#lacking.size === 0) break
      for (const key of Object.keys(record ?? {})) {
        if (!this.#keys.has(key)) this.#lacking.delete(looseName(key))
        if (this.#keys.size < mostKeys) this.#keys.add(key)
      }
    }
    return this.#lacking.size === 0
  }

  requireAll(path: string): void {
    const absent = this.#asked.filter((name) => this.#lacking.has(looseName(name)))
    if (absent.length > 0) throw lackingColumns(basename(path), absent, this.#asked, [...this.#keys])
  }
}
