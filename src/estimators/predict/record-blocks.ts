/** The records of a JSON file each have their own keys, so they are read as the objects of a script or a request are. */
import { basename } from 'node:path'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { CellFormats, type GivenFormats } from '../../data/preprocessing/cell-formats.ts'
import type { ReadingNotes } from '../../data/preprocessing/checked-rows.ts'
import type { ReadContext } from '../../data/read-context.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { recordsOf } from '../../data/readers/json.ts'
import { withProgress } from '../../data/readers/parts.ts'
import type { Block, ColumnInputs, NumberInputs } from '../../nn/inference/answerer.ts'
import { decideDates, inWhole, readRows } from '../../nn/inference/read-rows.ts'
import { blockRowsFor } from './file-reading.ts'
import { isSeparatedText } from './row-blocks.ts'
import { readHead } from '../../data/files/byte-stream.ts'
import { FoundKeys } from '../../data/preprocessing/found-keys.ts'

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
      keys.requireAll(basename(path))
    }
    isFirst = false
    return readRows(inputs, records, notes, formats)
  })
}
