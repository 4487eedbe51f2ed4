/** The work that `predict` and `evaluate` share on a worker: it reads an item, predicts its blocks, and collects the notes. */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../../base/abort.ts'
import { present } from '../../../base/present.ts'
import { CellFormats } from '../../../data/preprocessing/cell-formats.ts'
import type { NoteCounts } from '../../../data/preprocessing/row-notes.ts'
import type { ReadContext } from '../../../data/read-context.ts'
import type { FileSplit } from '../../../data/readers/splits/file-split.ts'
import { readSplit, type SplitOutcome } from '../../../data/readers/splits/run-splits.ts'
import type { ItemTask } from '../../../data/splits/task.ts'
import { type AnswerOptions, answerBlock, type Block, type ColumnInputs, notesFor } from '../../../nn/inference/answerer.ts'
import type { Answers } from '../../../nn/inference/prediction.ts'
import { inWhole } from '../../../nn/inference/read-rows.ts'
import { type FilePlan, plannedBlocks } from '../file-blocks.ts'
import type { FileContext } from '../file-reading.ts'
import type { Opened } from '../open-answerer.ts'
import type { FormatsOfSplit } from './decided-formats.ts'
import { receivedBlock, type SentBlock } from './sent-block.ts'
import { receiveModel, type SentModel } from './sent-model.ts'
import { secondReader, type SideBlock, type SidePlan, textColumns, withSide } from './side-columns.ts'
import { collectBlocks } from '../../../base/memory/collect-garbage.ts'
import { shownText } from '../../../base/text/fault-text.ts'

interface Placed extends Pick<FileContext, 'before'> {
  /** The table, as the user named it. */
  readonly path: string
  /** For an evaluation: the number of rows with a target before these rows. */
  readonly scoredBefore?: number
}

/** Rows that the worker reads itself. */
export interface SplitItem extends FileSplit, Placed {
  readonly plan: FilePlan
  readonly sidePlan?: SidePlan | undefined
}

/** Rows that the driver has read. */
export interface BlockItem<Rows = Block> extends Placed {
  readonly block: Rows
  readonly side?: SideBlock | undefined
}

export type Item = SplitItem | BlockItem<SentBlock>

export interface ModelInput {
  /** The open model, if the task runs in the calling thread. */
  readonly model: Opened | SentModel
  readonly asked: AnswerOptions
  /** Only for the calling thread. */
  readonly signal?: AbortSignal | undefined
}

export interface Answered {
  readonly block: Block
  readonly side?: SideBlock | undefined
  readonly answers: Answers
}

export interface ItemResult<Made> {
  readonly made: Made
  readonly rows: number
  readonly notes: NoteCounts
  readonly guesses: readonly string[]
  readonly formats?: FormatsOfSplit | undefined
}

export type AnswerTask<Input, Made> = ItemTask<Input & ModelInput, Item, SplitOutcome<ItemResult<Made>>>

/** Starts an {@link AnswerTask}. @param make - Encodes or scores the blocks of one item */
export async function startAnswering<Made>(
  { model, asked, signal }: ModelInput,
  make: (blocks: AsyncIterable<Answered>, item: Item, opened: Opened) => Promise<Made>,
): Promise<(item: Item) => Promise<SplitOutcome<ItemResult<Made>>>> {
  const opened = 'answerer' in model ? model : await receiveModel(model)
  const { answerer } = opened
  const options = answerer.task === 'texts' && signal ? { ...asked, network: { ...asked.network, signal } } : asked
  async function handle(item: Item, outer: ReadContext): Promise<ItemResult<Made>> {
    const notes = notesFor(answerer)
    const guesses: string[] = []
    const known = 'plan' in item && item.plan.kind === 'records' ? item.plan.formats : undefined
    const formats = known && new CellFormats(known.given, known.decided)
    const context = { ...outer, ...present({ formats }), notes, before: item.before, onGuess: (line: string) => guesses.push(line) }
    let rows = 0
    async function* answered(): AsyncGenerator<Answered> {
      for await (const { block, side } of blocksOf(item, opened, context)) {
        const answers = await answerBlock(answerer, block, options, notes).catch((error: unknown) => {
          throw inWhole(error, (item.before?.inTable ?? 0) + rows, item.path)
        })
        // Broken files may have been left out, so only the answers know the names.
        const names = answers.files?.map(({ file }) => shownText(file.path))
        if (names?.length !== 0) yield { block, side: names && !side?.length ? textColumns({ file: { values: names } }) : side, answers }
        rows += names?.length ?? block.rows
        collectBlocks()
        await heed(signal)
      }
    }
    const made = await make(answered(), item, opened)
    return {
      made,
      rows,
      notes: notes.counts(),
      guesses,
      formats: formats && { path: item.path, before: known.decided, after: formats.decided },
    }
  }
  return async (item) =>
    'plan' in item ? readSplit(item, (context) => handle(item, context)) : { value: await handle(item, {}), lines: 0, isMiscut: false }
}

function blocksOf(item: Item, { answerer: { inputs } }: Opened, context: FileContext) {
  if (!('plan' in item)) return [{ block: receivedBlock(item.block, inputs), side: item.side }]
  return withSide(plannedBlocks(item.plan, inputs as ColumnInputs, context), item.sidePlan && secondReader(item.sidePlan, context))
}

/** Signals arrive only between turns of the event loop. */
async function heed(signal: AbortSignal | undefined): Promise<void> {
  if (signal) await setImmediate()
  throwIfAborted(signal)
}
