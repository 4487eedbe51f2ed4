import { basename } from 'node:path'
import type { ReadContext } from '../../../data/read-context.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import type { Predicting } from './answering.ts'
import { imageBlockRows, imageBlocks } from './image-blocks.ts'
import type { ReadingFlags } from './reading-flags.ts'
import { optionsFor, type RowOptions, type Rows, rowBlocks } from './row-blocks.ts'
import { knowsTables, tableBlocks } from './table-blocks.ts'

/** Maximum number of values in a block, whatever the batch size is. */
const blockValues = 2 ** 22

/** Reads a file in blocks, in the form that a model takes. @throws {ConfigError} for a flag that does not apply to the model */
export async function* fileRows(
  file: string,
  { table, input }: Predicting,
  flags: ReadingFlags & { readonly batchSize: number },
  context: ReadContext,
): AsyncGenerator<Rows> {
  if (table.image) return yield* imageBlocks(file, table.image, imageBlockRows, context)
  const options = {
    ...(await optionsFor(file, rowOptions(flags))),
    ...(flags.indexBase !== undefined && { indexBase: Number(flags.indexBase) as 0 | 1 }),
  }
  if (knowsTables(table, options))
    return yield* tableBlocks(file, table, input, { ...options, ...notFeatures(flags), missingValues: flags.missingValues ?? [] }, context)
  const blockRows = Math.min(flags.batchSize, Math.max(256, Math.floor(blockValues / input.width)))
  if (!flags.missingValues) return yield* rowBlocks(file, input, blockRows, { ...options, ...notFeatures(flags) }, context)
  const what = 'predict: --missing-values does not apply to this model'
  throw new ConfigError(`${what} — expected one that learned from a table, got one that takes numbers (leave the option out)`)
}

/** Converts the row number in an error from the block to the file. */
export function inFile(error: unknown, file: string, rowsBefore: number): unknown {
  if (!(error instanceof DataError) || typeof error.details['row'] !== 'number') return error
  const row = rowsBefore + error.details['row']
  // If advice follows the row, the file goes before it.
  const inRow = error.message
    .replace(/ in row \d+/, ` in row ${row}`)
    .replace(/ in row \d+(?= \(set )/, (at) => `${at} of ${basename(file)}`)
  const message = inRow.includes(basename(file)) ? inRow : `${inRow} of ${basename(file)} (rows and columns count from 0)`
  return new DataError(message, { ...error.details, row, file })
}

/** A model without column names uses all columns except these. */
function notFeatures({ keep, target }: ReadingFlags): Pick<RowOptions, 'ignore'> {
  return keep ? { ignore: keep.filter((column) => column !== target) } : {}
}

export function rowOptions(flags: ReadingFlags): RowOptions {
  const { target, delimiter, decimal, scale, shift, sheet, headerRow, encoding, dates } = flags
  const header = flags.header === false ? false : undefined
  return present({ target, header, delimiter, decimal, scale, shift, sheet, headerRow, encoding, dates })
}
