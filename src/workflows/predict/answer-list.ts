import { setImmediate } from 'node:timers/promises'
import { ConfigError, DataError } from '../../base/errors.ts'
import type { Media } from '../../data/media/targets/target-kind.ts'
import { CellFormats } from '../../data/preprocessing/cell-formats.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { type Answerer, type AnswerOptions, answerBlock, type Block } from '../../nn/inference/answerer.ts'
import type { Answers } from '../../nn/inference/prediction.ts'
import { decideDates, inWhole, readRows, readTexts } from '../../nn/inference/read-rows.ts'
import { blockRowsFor } from './file-reading.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { MediaFile } from '../../data/media/media-file.ts'
import { mostGpuRows } from '../../nn/inference/gpu-batch-size.ts'

/** Predicts the rows of a request in short blocks, so that other requests get their turn. @throws {DataError} naming a bad row */
export async function answerList(
  model: Answerer,
  rows: readonly unknown[],
  { options, notes }: { readonly options: AnswerOptions; readonly notes: RowNotes },
  onAnswers: (answers: Answers) => void,
): Promise<void> {
  const { inputs } = model
  if (inputs.kind === 'other') throw new ConfigError(`predict: ${model.name} cannot read a list of rows — expected a model with one input`)
  const size = blockRowsOf(model, options)
  const formats = new CellFormats()
  let start = 0
  const blockOf = (some: readonly unknown[]): Block => {
    if (inputs.kind === 'texts') return { rows: some.length, values: some as readonly string[] }
    if (inputs.kind !== 'files') return readRows(inputs, some, notes, formats)
    return { rows: some.length, files: some.map((row, at) => fileOf(row, start + at, inputs.media, notes)) }
  }
  try {
    // All rows together decide which key has the texts.
    const given = inputs.kind === 'texts' ? readTexts(inputs, rows, notes).values : rows
    if (inputs.kind === 'columns' && rows.length > size)
      while (start < rows.length && !decideDates(inputs.like, rows.slice(start, start + size), formats)) start += size
    for (start = 0; start === 0 || start < rows.length; start += size) {
      if (start > 0) await setImmediate()
      onAnswers(await answerBlock(model, blockOf(given.slice(start, start + size)), options, notes))
    }
  } catch (error) {
    throw inWhole(error, start)
  }
}

function blockRowsOf({ inputs, task }: Answerer, { network }: AnswerOptions): number {
  // On the CPU, a file or a generated text may take seconds.
  if (inputs.kind === 'files' || task === 'texts') return network?.device === 'gpu' ? (network.batchSize ?? mostGpuRows.files) : 1
  if (inputs.kind === 'texts') return 64
  return 'width' in inputs ? blockRowsFor(inputs.width, inputs.kind === 'numbers' ? 256 : 1024) : Number.POSITIVE_INFINITY
}

/** A row has the bytes of a file, or their base64. It is never the name of a file, because it may come from another machine. */
function fileOf(given: unknown, row: number, { input }: Media, notes: RowNotes): MediaFile {
  const path = `row ${row}`
  if (given instanceof Buffer) return { path, content: given }
  const text = readTexts({ column: input.kind }, [given], notes).values[0].replace(/^data:[^,]{0,99},/, '')
  if (text.includes('.'))
    throw new DataError(faultText(`predict: ${path} cannot be read`, 'the content of a file in base64', 'a name', 'send the file itself'))
  return { path, content: Buffer.from(text, 'base64') }
}
