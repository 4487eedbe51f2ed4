/** Reads the rows on which a network with several targets is scored. */
import { basename } from 'node:path'
import { DataError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { blocks } from '../../data/rows/blocks.ts'
import { answerer } from '../../nn/inference/answerer.ts'
import { rowForm } from '../../nn/inference/model-rows.ts'
import { rowsOfBlock } from '../../nn/inference/network-answers.ts'
import { inWhole } from '../../nn/inference/read-rows.ts'
import type { LabelledBlock } from '../../nn/inference/score-network.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { fileBlocks } from './file-blocks.ts'
import type { FileContext, FileReading } from './file-reading.ts'

/** A row may be a large image. */
const arrayRows = 16

/** The rows of a dataset, such as the arrays of an archive. */
export function* arrayBlocks({ model, table }: TrainedModel, rows: Dataset): Generator<LabelledBlock> {
  const form = rowForm(model, table)
  for (const block of blocks(rows, { rows: arrayRows }))
    yield { rows: block.rows, inputs: form.read(block) as ArrayLike<number>, targets: block.target?.values ?? [] }
}

/**
 * The rows of a table, which are read as for a prediction.
 * @param labelled - The same table with its columns of targets
 * @throws {DataError} naming a bad row
 */
export async function* labelledBlocks(
  trained: TrainedModel,
  path: string,
  labelled: Dataset,
  reading: FileReading,
  context: FileContext,
): AsyncGenerator<LabelledBlock> {
  const model = trained[answerer]()
  const form = rowForm(trained.model, trained.table)
  const { values } = labelled.target!
  const width = values.length / labelled.rows
  const others = model.inputs.kind === 'columns' && { target: 'none', keep: labelled.targetNames }
  let done = 0
  for await (const { block } of fileBlocks(path, model, { ...reading, ...others }, context)) {
    const targets = values.subarray(done * width, (done + block.rows) * width)
    try {
      yield { rows: block.rows, inputs: form.read(rowsOfBlock(block) as Dataset) as ArrayLike<number>, targets }
    } catch (error) {
      throw inWhole(error, done, path)
    }
    context.notes.add(block)
    done += block.rows
  }
  if (done !== labelled.rows)
    throw new DataError(
      `evaluate: ${basename(path)} has rows without targets — expected ${done} rows, got ${labelled.rows} (remove the others)`,
    )
}
