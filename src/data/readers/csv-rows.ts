import { excerpt, faultAt, noRows } from '../files/file-fault.ts'
import type { ReadContext } from '../read-context.ts'
import type { CsvOptions } from './csv-options.ts'
import { csvRecords } from './csv-records.ts'
import { numberOf } from './number-text.ts'

/** Consecutive rows of a table of numbers. */
export interface RowBlock {
  /** Number of rows. */
  readonly rows: number
  /** The rows in row-major order. The next block reuses the array. */
  readonly values: Float32Array
}

/** Options of {@link csvRows}: the columns to leave out, and the format of the file. */
export type CsvRowOptions = Pick<CsvOptions, 'header' | 'delimiter' | 'target' | 'columns' | 'ignore' | 'decimal' | 'encoding'>

/**
 * Yields the features of a numeric CSV file in blocks, so memory use stays bounded. There is no target column unless `target` names one.
 * @param width - Number of features that every row must have
 * @param blockRows - Number of rows in a block; the last one may have fewer
 * @throws {DataError} with the file and the line, if a row has the wrong width or a field is not a finite number
 */
export async function* csvRows(
  path: string,
  width: number,
  blockRows: number,
  options: CsvRowOptions = {},
  context: ReadContext = {},
): AsyncGenerator<RowBlock> {
  const values = new Float32Array(blockRows * width)
  let rows = 0
  const numbers = { ...options, target: options.target ?? 'none', categorical: [], dates: [] }
  for await (const block of csvRecords(path, numbers, context, { keepsEmpty: true })) {
    const { columns, layout, parser, texts } = block
    const features = columns.roles.flatMap((role, column) => (role === 'numeric' ? [column] : []))
    if (features.length !== width) {
      const got = `${features.length} of ${columns.roles.length} columns`
      const mend = 'name the target column, or ignore the extra columns'
      throw faultAt({ area: 'csv', path, line: 1 }, 'wrong number of features', `${width} features`, got, mend)
    }
    for (let r = block.first; r < block.end; r++) {
      if (rows === blockRows) {
        yield { rows, values }
        rows = 0
      }
      for (let j = 0; j < width; j++) {
        const cell = block.at + (r - block.first) * layout.width + features[j]
        const value = parser.block.cells[cell]
        if (!Number.isNaN(value)) {
          values[rows * width + j] = value
          continue
        }
        const text = texts.at(parser.block.words[2 * cell])
        const read = numberOf(text, layout.point)
        if (Number.isNaN(read)) {
          const place = { area: 'csv', path: block.path, line: parser.records[2 * r + 1] }
          throw faultAt(place, `column ${features[j]} is not a number`, 'a finite number', excerpt(text), 'fix the line')
        }
        values[rows * width + j] = read
      }
      rows++
    }
  }
  // A full block is yielded only when another row follows, so the last block is empty only if there are no rows.
  if (rows === 0) throw noRows({ area: 'csv', path, line: 1 }, 'only a header', 'check the path')
  yield { rows, values }
}
