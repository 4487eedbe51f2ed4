/** The driver's answers to workers that cannot reach their rows. */
import { ProtocolError } from '../../base/errors.ts'
import { ScratchFile } from '../disk/scratch-file.ts'
import { answerFileQuestion, isFileQuestion } from '../files/file-refs.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { afterMoves, batchNamed } from './batches.ts'
import type { Part } from './kept-split.ts'
import { sendRows } from './kept-tensor.ts'
import { answerTexts, type TextsQuestion } from './sent-once.ts'

/** Asks for bytes `[start, end)` of a scratch file. */
export interface BytesQuestion extends RowRange {
  readonly name: string
}

/** Asks for rows `[start, end)` of a kept split. */
export interface RowsQuestion extends RowRange {
  readonly batch: string
  readonly index: number
  readonly part: Part
}

/** Bytes of one answer of the driver. */
export const answerBytes = 2 ** 21

/** Answers the questions about the driver's own files and categories. */
export function answerAtOnce(question: unknown): unknown {
  if (isFileQuestion(question)) return answerFileQuestion(question)
  if ('list' in (question as object)) return answerTexts(question as TextsQuestion)
  const { name, start, end } = question as BytesQuestion
  const file = ScratchFile.named(name)
  if (!file) throw new ProtocolError(`data: a worker asked for rows that the driver no longer has — expected ${name} to be open`)
  const bytes = new Uint8Array(Math.min(answerBytes, end - start))
  file.read(bytes, start)
  return bytes
}

/** Answers a worker of a run, which may also need the rows of a task worker. */
export async function answerWorker(question: unknown): Promise<unknown> {
  if (!('batch' in (question as object))) return answerAtOnce(question)
  const { batch, index, part, start, end } = question as RowsQuestion
  const { workers, splits } = batchNamed(batch)
  const split = splits[index]
  for await (const sent of workers.run(sendRows, { split, part }, [{ start, end }], { places: [split.place.worker] }))
    return afterMoves(sent)
  return undefined
}
