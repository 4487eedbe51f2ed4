import { basename } from 'node:path'
import { blocks } from '../../data/rows/blocks.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { DataError } from '../../base/errors.ts'
import type { Reading } from './explaining.ts'
import type { FileReading, FileContext } from '../predict/file-reading.ts'
import type { FileInputs, ValueBlock } from '../../nn/inference/answerer.ts'
import { fileBlocks } from '../predict/file-blocks.ts'
import { estimatorRows } from '../../estimators/estimator-answers.ts'
import { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { decodedBlock } from '../../nn/media/file-answers.ts'

/** An explanation has an object for each value, so blocks of wide rows are short. */
const blockValues = 2 ** 19

/** Reads a file as `tutti predict` does, in independent blocks. @throws {DataError} if it has no rows */
export async function* readBlocks(
  reading: Reading,
  file: string,
  context: FileContext = { notes: new RowNotes() },
): AsyncGenerator<Dataset> {
  const { opened, signal } = reading
  const flags = await flagsFor(reading, file)
  let isEmpty = true
  for await (const { block: read } of fileBlocks(file, opened.answerer, flags, { ...context, signal })) {
    const block = 'files' in read ? await decodedBlock(read, (opened.answerer.inputs as FileInputs).media, context.notes) : read
    if (block.rows === 0) continue
    isEmpty = false
    const rows = estimatorRows(
      'values' in block ? copied(block as ValueBlock<ArrayLike<number>>) : block,
      opened.answerer.inputs,
    ) as Dataset
    yield* blocks(rows, { rows: Math.ceil(blockValues / widthOf(rows)) })
  }
  if (isEmpty) throw new DataError(`explain: there are no rows in ${basename(file)} — expected at least one`)
}

function copied({ rows, values }: ValueBlock<ArrayLike<number>>): ValueBlock {
  return { rows, values: values instanceof Float64Array ? values.slice() : Float32Array.from(values) }
}

/** A background file usually contains the target, and the explained file does not. So `--target` applies only to a file that needs it. */
async function flagsFor({ opened, flags, signal }: Reading, file: string): Promise<FileReading> {
  const { target, ...others } = flags
  if (target === undefined || flags.background === undefined) return flags
  try {
    for await (const _ of fileBlocks(file, opened.answerer, { ...others, batchSize: 1 }, { signal, notes: new RowNotes() })) break
    return others
  } catch {
    return flags
  }
}
