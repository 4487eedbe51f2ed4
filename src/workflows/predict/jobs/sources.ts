/** Decides who reads the rows of a job: the workers read splits of large tables, and the driver reads everything else in blocks. */
import { sumOf } from '../../../base/sums.ts'
import { plainOrder } from '../../../data/dates/date-order.ts'
import { mostBytesInMemory } from '../../../data/disk/row-writer.ts'
import { sourceBytes } from '../../../data/files/part-files.ts'
import { findReader } from '../../../data/readers/find-reader.ts'
import { bytesOfSplit } from '../../../data/readers/splits/file-split.ts'
import { listSplits } from '../../../data/readers/splits/list-splits.ts'
import { isSeparatedText } from '../../../data/tables/is-separated-text.ts'
import type { ColumnInputs, NumberInputs } from '../../../nn/inference/answerer.ts'
import { fileBlocks, type FilePlan, planFile, plannedBlocks } from '../file-blocks.ts'
import type { FileBlock, FileContext, FileReading } from '../file-reading.ts'
import type { BlockItem, SplitItem } from './answer-task.ts'
import { queryCopies } from '../../../data/files/query-copies.ts'
import type { Opened } from '../open-answerer.ts'
import { costlyColumns } from '../../../data/preprocessing/fitted.ts'

/** One input of a job. */
export interface Source<Read = Omit<BlockItem, 'path'>> {
  readonly path: string
  /** If they are absent, the driver calls `blocks`. */
  readonly splits?: readonly SplitItem[] | undefined
  blocks(context: FileContext): AsyncIterable<Read> | Iterable<Read>
}

/** Parquet and gzip rarely shrink a table by more than this factor. */
const mostPacking = 16
/** The result of a split must fit into one message, but a compressed file cannot be cut. */
const mostSplitBytes = 2 ** 25

/** The splits depend only on the files and the model, so the output does not depend on the workers. @param outputs - Values per prediction */
export async function openSources(
  files: readonly string[],
  opened: Opened,
  reading: FileReading,
  context: FileContext,
  outputs = 1,
): Promise<Source<FileBlock>[]> {
  const model = opened.answerer
  const { inputs } = model
  if (inputs.kind !== 'columns' && inputs.kind !== 'numbers')
    return files.map((path) => ({ path, blocks: (own) => fileBlocks(path, model, reading, own) }))
  const plans: FilePlan[] = []
  for (const file of files) plans.push(await planFile(file, inputs, reading, context))
  const splitBytes = Math.max(2 ** 14, Math.min(2 ** 23, mostBytesInMemory() / 2) / Math.max(1, outputs / inputs.width))
  const allBytes = sumOf(files.map(sourceBytes))
  const splits: Source['splits'][] = []
  if (allBytes * mostPacking > splitBytes && !isCostly(opened))
    for (const plan of plans) splits.push(await splitsOf(plan, inputs, splitBytes))
  const isLarge = splits.some((own = []) => own.length > 1) || (files.length > 1 && 2 * allBytes > splitBytes)
  return plans.map((plan, at) => ({
    path: plan.path,
    splits: isLarge ? splits[at] : undefined,
    blocks: (own) => plannedBlocks(plan, inputs, own),
  }))
}

/** Embeddings, neighbours and kernels may take minutes for one split. Blocks keep more workers busy, and reading them costs little. */
function isCostly({ model, answerer: { inputs } }: Opened): boolean {
  const last = (model as { estimator_?: object }).estimator_ ?? model
  return 'kneighbors' in last || 'supportVectors_' in last || (inputs.kind === 'columns' && costlyColumns(inputs.like.parts ?? []) > 0)
}

async function splitsOf(plan: FilePlan, inputs: ColumnInputs | NumberInputs, splitBytes: number): Promise<SplitItem[] | undefined> {
  // Only the driver can name the place of an error in the result of a query.
  if (queryCopies.has(plan.path) || !(await isSettled(plan, inputs))) return undefined
  const splits = await listSplits(plan.path, 'options' in plan ? plan.options : {}, { splitBytes })
  if (splits?.some((split) => bytesOfSplit(split) > mostSplitBytes)) return undefined
  return splits?.map((split) => ({ ...split, path: plan.path, plan }))
}

/** Whether a split gives the same rows as the whole table. Columns without names, and texts such as 03/04/2024, depend on other rows. */
async function isSettled(plan: FilePlan, inputs: ColumnInputs | NumberInputs): Promise<boolean> {
  if (plan.kind === 'records' || (await isSeparatedText(plan.path))) return true
  if (plan.kind !== 'table' || inputs.kind !== 'columns' || !inputs.like.isNamed) return false
  const guessesDates = !plan.options.dates && inputs.like.columns.some(({ date }) => /day|month/.test(plainOrder(date) ?? ''))
  return !guessesDates && (await findReader(plan.path)).id === 'parquet'
}
