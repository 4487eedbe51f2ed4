/** Reads a file in the blocks that a model takes. */
import { basename } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { blockOfDataset } from '../../data/preprocessing/column-block.ts'
import { columnPlaces, looseName } from '../../data/preprocessing/column-places.ts'
import { isSparse } from '../../data/sparse.ts'
import type { Answerer, Block, ColumnInputs, NumberInputs } from '../../nn/inference/answerer.ts'
import { inWhole } from '../../nn/inference/read-rows.ts'
import { blockRowsFor, type FileBlock, type FileContext, type FileReading, rowOptions } from './file-reading.ts'
import { headerOf, columnNames } from './kept-columns.ts'
import { hasRecords, recordBlocks, type RecordFormats, recordFormats, hasListsOf } from './record-blocks.ts'
import { optionsFor, rowBlocks, type RowOptions, withDelimiter } from './row-blocks.ts'
import { tableBlocks, type TableReading, tableReading } from './table-blocks.ts'
import { textBlocks } from './text-blocks.ts'
import { meaningOf } from '../../data/preprocessing/table.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { columnIndex } from '../../data/readers/table-columns.ts'
import { mostGpuRows } from '../../nn/inference/gpu-batch-size.ts'

/** All decisions about a table that depend on more than one of its splits. Plain data. */
export type FilePlan = { readonly path: string } & (
  | { readonly kind: 'records'; readonly formats: RecordFormats }
  | { readonly kind: 'table'; readonly options: TableReading }
  | { readonly kind: 'numbers'; readonly options: RowOptions; readonly blockRows: number }
)

/** The texts of a block are sorted by length, so a larger block needs less padding. But the progress moves only between blocks. */
const textRows = { cpu: 512, gpu: 16 * mostGpuRows.texts }
/** Prompts take seconds, so a block is one batch. */
const promptRows = { cpu: 16, gpu: mostGpuRows.texts }

/** @throws {ConfigError} for an option that does not apply to the model */
export async function* fileBlocks(file: string, model: Answerer, reading: FileReading, context: FileContext): AsyncGenerator<FileBlock> {
  const { inputs, task } = model
  const { batchSize, device = 'cpu' } = reading
  const { notes, onGuess, ...plain } = context
  if (inputs.kind === 'files') return yield* (await import('./media-blocks.ts')).mediaBlocks(file, inputs.media, reading, context)
  if (inputs.kind === 'texts') {
    const blockRows = task === 'texts' ? (batchSize ?? promptRows[device]) : Math.max(textRows[device], batchSize ?? 0)
    return yield* textBlocks(
      file,
      { ...reading, ...inputs, trainedOn: inputs.column, blockRows, note: (line) => onGuess?.(line), notes },
      plain,
    )
  }
  if (inputs.kind !== 'columns' && inputs.kind !== 'numbers')
    throw new ConfigError(`predict: ${model.name} cannot read a file in blocks — expected a model of single rows with one input`)
  yield* plannedBlocks(await planFile(file, inputs, reading, context), inputs, context)
}

/** Reads a table, or the split that the context has. */
export async function* plannedBlocks(plan: FilePlan, inputs: ColumnInputs | NumberInputs, context: FileContext): AsyncGenerator<FileBlock> {
  const file = plan.path
  let done = context.before?.inTable ?? 0
  for await (const read of tableOrNumbers(plan, inputs, context)) {
    if (isDataset(read)) tellGuesses(read, done === 0 ? file : undefined, context)
    yield { block: isDataset(read) && inputs.kind === 'columns' ? inColumns(read, inputs, done, file) : read }
    done += read.rows
  }
}

function tableOrNumbers(plan: FilePlan, inputs: ColumnInputs | NumberInputs, context: FileContext): AsyncGenerator<Block> {
  if (plan.kind === 'records') return recordBlocks(plan.path, inputs, plan.formats, context)
  const { notes, onGuess: _, before: __, ...plain } = context
  if (plan.kind === 'table') return tableBlocks(plan.path, inputs, plan.options, { ...plain, notes })
  return rowBlocks(plan.path, inputs, plan.blockRows, plan.options, plain)
}

/** @throws {ConfigError} for an option that does not apply to the model */
export async function planFile(
  file: string,
  inputs: ColumnInputs | NumberInputs,
  reading: FileReading,
  { notes, onGuess, ...context }: FileContext,
): Promise<FilePlan> {
  const { keep, target, dates, decimal, indexBase, missingValues, batchSize = 4096 } = reading
  const options = {
    ...(await optionsFor(file, rowOptions(reading))),
    ...(indexBase !== undefined && { indexBase: Number(indexBase) as 0 | 1 }),
    // A model without column names uses all columns except these.
    ...(keep && { ignore: keep.filter((column) => column !== target) }),
  }
  const asRecords = async (): Promise<FilePlan> => ({
    path: file,
    kind: 'records',
    formats: await recordFormats(file, inputs, { dates, decimal, missingValues }, context),
  })
  const isPlain = [target, keep, reading.scale, reading.shift, missingValues].every((option) => option === undefined)
  if (isPlain && (inputs.kind === 'columns' || !inputs.isScaled) && (await hasListsOf(file, inputs.width))) return asRecords()
  if (await isTableFor(file, inputs, reading, onGuess)) {
    const isRecords = inputs.kind === 'columns' && (await hasNamedRecords(file, inputs, target))
    if (isRecords) return asRecords()
    return {
      path: file,
      kind: 'table',
      options: await tableReading(file, inputs, { ...options, missingValues: missingValues ?? [] }, notes),
    }
  }
  const blockRows = Math.min(batchSize, Math.max(256, blockRowsFor(inputs.width, batchSize)))
  if (!missingValues) return { path: file, kind: 'numbers', options: withDelimiter(file, options), blockRows }
  const what = 'predict: --missing-values does not apply to this model'
  throw new ConfigError(`${what} — expected one that learned from a table, got one that takes numbers (leave the option out)`)
}

/** Whether the file has raw rows, as opposed to the numbers that the model itself takes. */
async function isTableFor(
  file: string,
  inputs: ColumnInputs | NumberInputs,
  reading: FileReading,
  onGuess: FileContext['onGuess'],
): Promise<boolean> {
  const isRescaled = (reading.scale ?? reading.shift) !== undefined
  if (inputs.kind === 'numbers') return inputs.isScaled === true && !isRescaled
  if (inputs.like.parts) {
    if (isRescaled) onGuess?.('--scale and --shift have no effect, because the model has its own preprocessing')
    return true
  }
  if (isRescaled || !inputs.takesCodes) return !isRescaled
  const header = await headerOf(file, rowOptions(reading))
  if (header.length === 0) return false
  const places = columnPlaces(header, inputs.like.columns)
  if (places.some((place, at) => place >= 0 && place !== at)) return true
  const reason = places.includes(-1)
    ? 'not all columns have their names of training'
    : (await hasCodes(file, inputs, reading)) && 'the categories are codes'
  if (reason) onGuess?.(`${basename(file)}: ${reason}, so the columns are read as numbers in the order of training`)
  return !reason
}

/** Whether a column whose categories are words starts with numbers. The columns of the file have the order of training. */
async function hasCodes(file: string, { like }: ColumnInputs, reading: FileReading): Promise<boolean> {
  const column = like.columns.findIndex(({ words }) => words?.every((word) => Number.isNaN(meaningOf(word, {}))))
  if (column < 0) return false
  // If the file cannot be read, the reader of its rows says why.
  const first = await readFile(file, { ...rowOptions(reading), target: 'none', rows: 1 }).catch(() => undefined)
  return first !== undefined && !first.categories?.[column] && Number.isInteger(first.features.values[column])
}

/** Without names in training, the keys must be `x0`, `x1`, … @throws {ConfigError} if the records have no column `target` */
async function hasNamedRecords(file: string, { like }: ColumnInputs, target: string | undefined): Promise<boolean> {
  if (!(await hasRecords(file))) return false
  const isNamedTarget = target !== undefined && !['none', 'first', 'last'].includes(target)
  if (like.isNamed && !isNamedTarget) return true
  const names = await columnNames(file, {})
  if (isNamedTarget) columnIndex('--target', target, names.length, names)
  const keys = new Set(names.map(looseName))
  return like.isNamed || like.columns.every(({ name }) => keys.has(name))
}

/** Preprocessing reads wider tables faster as they are stored. */
const mostColumns = 200

function inColumns(rows: Dataset, { like, width }: ColumnInputs, rowsBefore: number, file: string): Block {
  if (!like.isNamed || !rows.featureNames || isSparse(rows.features) || width > mostColumns) return rows
  try {
    return blockOfDataset(rows, like)
  } catch (error) {
    throw inWhole(error, rowsBefore, file)
  }
}

/** @param file - Set for the first block of a file */
function tellGuesses({ assumed = [] }: Dataset, file: string | undefined, { notes, onGuess }: FileContext): void {
  for (const { kind, text } of assumed) if (kind === 'rows') notes.say(text)
  // `1.200` may be 1.2 or 1200. Leading zeros need no note, because categories and kept columns retain them.
  const point = assumed.find(({ kind, text }) => kind === 'numbers' && !text.includes('leading zeros'))
  if (point && file !== undefined) onGuess?.(`${basename(file)}: ${point.text}`)
}
