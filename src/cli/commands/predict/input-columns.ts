import { DataError } from '../../../base/errors.ts'
import { isTextFile } from '../../../data/files/text-file.ts'
import { type CellBlock, cellBlocks } from '../../tables/cell-blocks.ts'
import type { Column, Row } from '../../tables/columns.ts'
import { copiedTable } from '../../tables/copied-table.ts'
import { openTable, type TextReading, textBlocks } from '../../../estimators/predict/text-blocks.ts'
import { rowOptions } from '../../../estimators/predict/file-reading.ts'

/** The input columns that go in front of the predictions. */
export interface InputColumns extends AsyncDisposable {
  readonly columns: readonly Column[]
  /** The next rows of all files. With 0, it checks that no row is left. */
  take(count: number): Promise<Row[]>
}

/** Opens all columns of the files, or those of `--keep`. They are read separately from the features, so their values stay unchanged. */
export async function openInputColumns(
  files: readonly string[],
  readsTexts: boolean,
  flags: Omit<TextReading, 'trainedOn' | 'blockRows' | 'note'> & { readonly keepAll?: boolean },
  how: { readonly isTyped: boolean; readonly texts: readonly string[]; readonly signal: AbortSignal },
): Promise<InputColumns> {
  const reading = { ...flags, trainedOn: undefined, blockRows: 4096, note: () => undefined }
  async function* read(file: string): AsyncGenerator<CellBlock> {
    if (!readsTexts || !isTextFile(file) || flags.delimiter !== undefined)
      return yield* cellBlocks(file, readsTexts ? (await openTable(file, reading)).options : rowOptions(flags), flags.keep)
    for await (const { block } of textBlocks(file, reading, {}))
      yield { names: ['text'], rows: block.values.map((text) => [text]), typeAt: () => ({ type: 'text' }) }
  }
  const copied = await copiedTable(files, read, { ...how, keep: flags.keepAll ? undefined : flags.keep })
  const blocks = (async function* () {
    for (const file of files) yield* read(file)
  })()
  let waiting: Row[] = []
  let start = 0
  return {
    columns: copied.columns,
    async take(count) {
      while (waiting.length - start <= count) {
        const next = await blocks.next()
        if (next.done) break
        waiting = waiting.slice(start).concat(copied.rowsOf(next.value))
        start = 0
      }
      start += count
      if (count === 0 ? waiting.length > start : waiting.length < start)
        throw new DataError('predict: the kept rows do not match the predictions — expected files that do not change while they are read')
      return waiting.slice(start - count, start)
    },
    [Symbol.asyncDispose]: async () => void (await blocks.return()),
  }
}
