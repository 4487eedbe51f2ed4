import { type Cells, listOfCells } from '../../../data/tables/cells.ts'
import type { Column } from '../../../data/tables/columns.ts'
import type { Blocks } from '../../../data/tables/encoder.ts'
import { encodeAnswers } from './encode-task.ts'
import type { RowJob } from './row-job.ts'
import type { Source } from './sources.ts'
import type { AnswerShape } from '../answer-table.ts'

interface PlainAnswers {
  readonly kept: readonly Column[]
  /** The cells of the kept columns, and then the predictions. */
  readonly blocks: Blocks
  /** The predictions of all blocks. */
  readonly values: readonly number[]
}

/** Has the workers predict one value for each row, and collects all rows in memory. */
export async function plainAnswers(job: RowJob, sources: readonly Source[], { probabilityOf }: AnswerShape = {}): Promise<PlainAnswers> {
  const plain = { probabilityOf, form: undefined, place: undefined, renames: false, isShown: false }
  const blocks: (readonly Cells[])[] = []
  let kept: readonly Column[] = []
  for await (const { columns, numKept, pieces } of job.answer(encodeAnswers, plain, sources)) {
    kept = columns.slice(0, numKept)
    blocks.push(...pieces.flatMap((piece) => piece.blocks!))
  }
  return { kept, blocks, values: listOfCells(blocks.map((block) => block.at(-1) as Cells<number>)) }
}
