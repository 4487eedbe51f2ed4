/** The tasks of `predict`. */
import { shownText } from '../../../base/text/fault-text.ts'
import { readSplit, type SplitOutcome } from '../../../data/readers/splits/run-splits.ts'
import type { ItemTask } from '../../../data/splits/task.ts'
import { cellBlocks, type CellOptions } from '../../../data/tables/cell-blocks.ts'
import type { Cells } from '../../../data/tables/cells.ts'
import type { Column } from '../../../data/tables/columns.ts'
import { type ColumnSummary, type Copying, FoundColumns } from '../../../data/tables/copied-table.ts'
import { encoderFor, groupCells, type Piece, plainPiece } from '../../../data/tables/encoder.ts'
import { type PartPlace, partWriter, type WrittenPart } from '../../../data/tables/part-folder.ts'
import type { TableForm } from '../../../data/tables/table-format.ts'
import { type AnswerShape, answerTable, renamedBeside } from '../answer-table.ts'
import type { Opened } from '../open-answerer.ts'
import { type Answered, type AnswerTask, type SplitItem, startAnswering } from './answer-task.ts'

export interface Encoding extends AnswerShape {
  /** Without a form, the pieces have plain rows. */
  readonly form: TableForm | undefined
  readonly place: PartPlace | undefined
  /** Whether a prediction is renamed if a kept column has its name. */
  readonly renames: boolean
  /** Whether generated text reaches a terminal, and so must lose its control characters. */
  readonly isShown: boolean | undefined
}

export interface Encoded {
  readonly columns: readonly Column[]
  /** The number of kept columns, which come first. */
  readonly numKept: number
  readonly pieces: readonly Piece[]
  readonly isSplit: boolean
  /** Replaces the pieces, if the worker has written them. */
  readonly part?: WrittenPart
}

/** Predicts rows, and encodes them for the output. */
export const encodeAnswers: AnswerTask<Encoding, Encoded> = {
  module: import.meta.url,
  name: 'encodeAnswers',
  start(input) {
    const writePart = input.place && partWriter(input.place)
    return startAnswering(input, async (blocks, item, opened) => {
      const encoded = await encode(blocks, opened, input, 'plan' in item)
      const part = encoded.isSplit && encoded.pieces.length > 0 && (await writePart?.(encoded.columns, encoded.pieces))
      return part ? { ...encoded, pieces: [], part } : encoded
    })
  },
}

async function encode(blocks: AsyncIterable<Answered>, opened: Opened, how: Encoding, isSplit: boolean): Promise<Encoded> {
  const { form, renames, isShown } = how
  // One block is too short for a row group.
  const staysPlain = !form || form.format === 'xlsx' || (form.format === 'parquet' && !isSplit)
  const pieces: Piece[] = []
  const waiting: Cells[][] = []
  let columns: Column[] = []
  let [numKept, numCells] = [0, 0]
  async function flush(): Promise<void> {
    pieces.push(staysPlain ? plainPiece(waiting.splice(0)) : (await encoderFor(columns, form)).encode(waiting.splice(0)))
    numCells = 0
  }
  for await (const { answers, side = [] } of blocks) {
    const texts = isShown ? answers.texts?.map((text) => text.split('\n').map(shownText).join('\n')) : undefined
    const table = answerTable(texts ? { ...answers, texts } : answers, opened, how)
    const [kept, own] = [side, table].map((filled) => filled.map(({ column }) => column))
    if (columns.length === 0) columns = [...kept, ...(renames ? renamedBeside(kept, own) : own)]
    numKept = kept.length
    waiting.push([...side, ...table].map(({ cells }) => cells))
    numCells += answers.rows * columns.length
    if (numCells >= (form?.format === 'parquet' ? groupCells : groupCells / 16)) await flush()
  }
  if (waiting.length > 0) await flush()
  return { columns, numKept, pieces, isSplit }
}

interface Finding extends Copying {
  readonly options: CellOptions
  readonly folderKeys: readonly string[] | undefined
}

/** Finds the columns of a split, and their types. */
export const findColumns: ItemTask<Finding, SplitItem, SplitOutcome<ColumnSummary>> = {
  module: import.meta.url,
  name: 'findColumns',
  start: (how) => (split) =>
    readSplit(split, async (context) => {
      const blocks = cellBlocks(split.path, how.options, { ...context, folderKeys: how.folderKeys, needed: [] })
      return (await new FoundColumns(how).read(blocks)).summary()
    }),
}
