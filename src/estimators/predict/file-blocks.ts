/** Reads a file in the blocks that a model takes, and predicts them. */
import { basename } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { blockOfDataset } from '../../data/preprocessing/column-block.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { isSparse } from '../../data/sparse.ts'
import {
  type Answerer,
  type AnswerOptions,
  answerBlock,
  type Block,
  type ColumnInputs,
  type NumberInputs,
} from '../../nn/inference/answerer.ts'
import type { Answers } from '../../nn/inference/prediction.ts'
import { inWhole } from '../../nn/inference/read-rows.ts'
import { blockRowsFor, type FileBlock, type FileContext, type FileReading, rowOptions } from './file-reading.ts'
import { imageBlockRows, imageBlocks } from './image-blocks.ts'
import { headerOf } from './kept-columns.ts'
import { hasRecords, recordBlocks, hasListsOf } from './record-blocks.ts'
import { optionsFor, rowBlocks } from './row-blocks.ts'
import { tableBlocks } from './table-blocks.ts'
import { textBlocks } from './text-blocks.ts'

/** Predicts the rows of a file, block by block. @throws {DataError} naming the file and a bad row */
export async function* answerFile(
  file: string,
  model: Answerer,
  options: FileReading & AnswerOptions,
  context: FileContext,
): AsyncGenerator<FileBlock & { readonly answers: Answers }> {
  let done = 0
  for await (const read of fileBlocks(file, model, options, context)) {
    const answers = await answerBlock(model, read.block, options, context.notes).catch((error: unknown) => {
      throw inWhole(error, done, file)
    })
    yield { ...read, answers }
    done += read.block.rows
  }
}

/** The texts of a block are sorted by length, so a larger block needs less padding. But the progress moves only between blocks. */
const textRows = 512
/** Prompts take seconds, so a block is one batch. */
const promptRows = 16

/** @throws {ConfigError} for an option that does not apply to the model */
export async function* fileBlocks(file: string, model: Answerer, reading: FileReading, context: FileContext): AsyncGenerator<FileBlock> {
  const { inputs, task } = model
  const { batchSize } = reading
  const { notes, onGuess, ...plain } = context
  if (inputs.kind === 'images') return yield* imageBlocks(file, inputs.resize, batchSize ?? imageBlockRows, plain, onGuess)
  if (inputs.kind === 'texts') {
    const blockRows = task === 'texts' ? (batchSize ?? promptRows) : Math.max(textRows, batchSize ?? 0)
    return yield* textBlocks(file, { ...reading, trainedOn: inputs.column, blockRows, note: (line) => onGuess?.(line), notes }, plain)
  }
  if (inputs.kind !== 'columns' && inputs.kind !== 'numbers')
    throw new ConfigError(`predict: ${model.name} cannot read a file in blocks — expected a model of single rows with one input`)
  let done = 0
  for await (const read of tableOrNumbers(file, inputs, reading, context)) {
    if (isDataset(read)) tellGuesses(read, done === 0 ? file : undefined, context)
    yield { block: isDataset(read) && inputs.kind === 'columns' ? inColumns(read, inputs, done, file) : read }
    done += read.rows
  }
}

async function* tableOrNumbers(
  file: string,
  inputs: ColumnInputs | NumberInputs,
  reading: FileReading,
  { notes, onGuess, ...context }: FileContext,
): AsyncGenerator<Block> {
  const { keep, target, indexBase, missingValues, batchSize = 4096 } = reading
  const options = {
    ...(await optionsFor(file, rowOptions(reading))),
    ...(indexBase !== undefined && { indexBase: Number(indexBase) as 0 | 1 }),
    // A model without column names uses all columns except these.
    ...(keep && { ignore: keep.filter((column) => column !== target) }),
  }
  const isPlain = [target, keep, reading.scale, reading.shift, missingValues].every((option) => option === undefined)
  if (isPlain && (inputs.kind === 'columns' || !inputs.isScaled) && (await hasListsOf(file, inputs.width)))
    return yield* recordBlocks(file, inputs, reading, notes, context)
  if (await isTableFor(file, inputs, reading, onGuess)) {
    const isRecords = inputs.kind === 'columns' && inputs.like.isNamed && (await hasRecords(file))
    if (isRecords) return yield* recordBlocks(file, inputs, reading, notes, context)
    return yield* tableBlocks(file, inputs, { ...options, missingValues: missingValues ?? [] }, context)
  }
  const blockRows = Math.min(batchSize, Math.max(256, blockRowsFor(inputs.width, batchSize)))
  if (!missingValues) return yield* rowBlocks(file, inputs, blockRows, options, context)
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
  if (columnPlaces(header, inputs.like.columns).some((place) => place >= 0)) return true
  if (header.length > 0) onGuess?.(`${basename(file)}: no column has a name of training, so the columns are matched by position`)
  return false
}

/** Preprocessing reads wider tables faster as they are stored. */
const mostColumns = 500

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
