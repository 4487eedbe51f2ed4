import { setImmediate } from 'node:timers/promises'
import { ConfigError } from '../../base/errors.ts'
import type { ImageResize } from '../../data/image-resize.ts'
import { CellFormats } from '../../data/preprocessing/cell-formats.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { type Answerer, type AnswerOptions, answerBlock, type Block } from '../../nn/inference/answerer.ts'
import type { Answers } from '../../nn/inference/prediction.ts'
import { decideDates, inWhole, readRows, readTexts } from '../../nn/inference/read-rows.ts'
import { blockRowsFor } from './file-reading.ts'

/** Predicts the rows of a request in short blocks, so that other requests get their turn. @throws {DataError} naming a bad row */
export async function answerList(
  model: Answerer,
  rows: readonly unknown[],
  { options, notes }: { readonly options: AnswerOptions; readonly notes: RowNotes },
  onAnswers: (answers: Answers) => void,
): Promise<void> {
  const { inputs } = model
  if (inputs.kind === 'other') throw new ConfigError(`predict: ${model.name} cannot read a list of rows — expected a model with one input`)
  const size = blockRowsOf(model)
  const formats = new CellFormats()
  let start = 0
  try {
    if (inputs.kind === 'columns' && rows.length > size)
      while (start < rows.length && !decideDates(inputs.like, rows.slice(start, start + size), formats)) start += size
    for (start = 0; start === 0 || start < rows.length; start += size) {
      if (start > 0) await setImmediate()
      const some = rows.slice(start, start + size)
      const block = inputs.kind === 'images' ? await imageOf(some[0], start, inputs.resize, notes) : readRows(inputs, some, notes, formats)
      onAnswers(await answerBlock(model, block, options, notes))
    }
  } catch (error) {
    throw inWhole(error, start)
  }
}

function blockRowsOf({ inputs, task }: Answerer): number {
  // The random numbers of a generated text depend on its place in the block.
  if (inputs.kind === 'images' || task === 'texts') return 1
  if (inputs.kind === 'texts') return 64
  return 'width' in inputs ? blockRowsFor(inputs.width, inputs.kind === 'numbers' ? 256 : 1024) : Number.POSITIVE_INFINITY
}

/** A row has the bytes of an image, or their base64. It is never the name of a file, because it may come from another machine. */
async function imageOf(given: unknown, row: number, resize: ImageResize, notes: RowNotes): Promise<Block> {
  const { resizedPixels } = await import('../../data/readers/image-file.ts')
  const base64 = (): string => readTexts({ column: 'image' }, [given], notes).values[0].replace(/^data:[^,]{0,99},/, '')
  const { data } = await resizedPixels(`row ${row}`, resize, given instanceof Buffer ? given : Buffer.from(base64(), 'base64'))
  return { rows: 1, values: Float32Array.from(data, (byte) => byte / 255) }
}
