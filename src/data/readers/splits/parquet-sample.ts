import { openFileBytes } from '../../files/file-bytes.ts'
import { type FileRef, useFiles } from '../../files/file-refs.ts'
import type { ItemTask } from '../../splits/task.ts'
import { type ColumnBlock, firstValues, hasOnlyNumbers, sampledRows } from '../column-table.ts'

/** Decodes the first rows of a file. That needs a page and the dictionary of every column, which would be much traffic for the driver. */
export const parquetSample: ItemTask<{ names: readonly string[]; count: number }, FileRef, Omit<ColumnBlock, 'path'> | undefined> = {
  module: import.meta.url,
  name: 'parquetSample',
  start:
    ({ names, count }) =>
    async (ref) => {
      // Every worker loads this file, but only Parquet needs the decoder.
      const { ParquetBuffers, ParquetTable } = await import('../parquet-table.ts')
      using _ = useFiles([ref])
      using buffers = new ParquetBuffers()
      await using file = await openFileBytes(ref.path)
      const table = await ParquetTable.open(file)
      for await (const block of table.blocks(names, { skip: 0 }, buffers, () => {}, { start: 0, end: count })) {
        const areNumbers = hasOnlyNumbers(block) && block.rows >= sampledRows
        return { rows: block.rows, line: 1, areNumbers, columns: names.map((_, c) => firstValues(block, c, count)) }
      }
      return undefined
    },
}
