/** Adds the input columns that go in front of the predictions to the sources of a job. */
import { isTextFile } from '../../../data/files/text-file.ts'
import { type CellBlock, cellBlocks } from '../../../data/tables/cell-blocks.ts'
import { copiedCells, type CopiedTable, FoundColumns } from '../../../data/tables/copied-table.ts'
import { folderKeysOf } from '../../../data/tables/folder-cells.ts'
import { needsExactText } from '../column-needs.ts'
import { type FileBlock, type FileReading, rowOptions } from '../file-reading.ts'
import { planKept } from '../kept-columns.ts'
import { hasRecords } from '../record-blocks.ts'
import { openTable, textBlocks } from '../text-blocks.ts'
import { findColumns } from './encode-task.ts'
import { alikeSources, type RowJob } from './row-job.ts'
import { type SideBlock, sideBlocks, type SidePlan, textColumns, withSide } from './side-columns.ts'
import type { Source } from './sources.ts'
import type { TextInputs } from '../../../nn/inference/answerer.ts'

type Bare = Source<FileBlock>

export interface Keeping extends FileReading {
  readonly keepAll?: boolean | undefined
}

function withPlan(source: Bare, sidePlan: SidePlan, sides = () => sideBlocks(sidePlan, {})): Source {
  const splits = source.splits?.map((split) => ({ ...split, sidePlan }))
  return { path: source.path, splits, blocks: (context) => withSide(source.blocks(context), sides()) }
}

/** Adds the columns of `keep` as texts. */
export async function withKeptTexts(job: RowJob, source: Bare, reading: Keeping): Promise<Source> {
  const { path } = source
  if (reading.keep && (job.opened.answerer.inputs.kind !== 'texts' || (await hasRecords(path))))
    return withPlan(source, await planKept(path, reading.keep, rowOptions(reading)))
  return {
    ...source,
    // The readers of texts and images keep columns themselves.
    async *blocks(context) {
      for await (const { block, kept = [] } of source.blocks(context)) {
        const columns = Object.keys(kept[0] ?? {}).map((name) => [name, { values: kept.map((row) => row[name]) }] as const)
        yield { block, side: textColumns(Object.fromEntries(columns)) }
      }
    },
  }
}

/** Adds all columns of the files, or those of `keep`, with their own types. */
export async function withCopiedCells(job: RowJob, sources: readonly Bare[], reading: Keeping, isTyped: boolean): Promise<Source[]> {
  const { inputs } = job.opened.answerer
  const texts = inputs.kind === 'columns' ? inputs.like.columns.filter(needsExactText).map(({ name }) => name) : []
  const trained = inputs.kind === 'columns' ? inputs.like.columns.map(({ name }) => name) : []
  const paths = sources.map(({ path }) => path)
  const folderKeys = await folderKeysOf(paths, [...trained, ...(reading.keep ?? [])])
  const cells = { options: rowOptions(reading), folderKeys }
  const how = { isTyped, texts, keep: reading.keepAll ? undefined : reading.keep }
  const read = (path: string, needed?: string[]) =>
    inputs.kind === 'texts'
      ? cellsOfTexts(path, { ...reading, ...inputs }, folderKeys)
      : cellBlocks(path, cells.options, { folderKeys, needed })
  const found = new FoundColumns(how)
  for (const group of alikeSources(sources)) {
    const splits = group.flatMap((source) => source.splits ?? [])
    // Without types, the header of separated text is enough.
    if (splits.some(({ layout }) => isTyped || !layout))
      for await (const { value } of job.scan(findColumns, { ...how, ...cells }, splits)) found.merge(value)
    else for (const { path } of group) await found.read(read(path, []), job.context.signal)
  }
  const table = found.table()
  const sidesOf = (path: string) => (inputs.kind === 'texts' ? () => copied(table, read(path)) : undefined)
  return sources.map((source) => withPlan(source, { ...cells, path: source.path, table }, sidesOf(source.path)))
}

async function* copied(table: CopiedTable, blocks: AsyncIterable<CellBlock>): AsyncGenerator<SideBlock> {
  for await (const block of blocks) yield copiedCells(table, block)
}

/** A model of texts has its own rules for headers, and also reads plain lines. */
async function* cellsOfTexts(path: string, given: Keeping & TextInputs, folderKeys: readonly string[]): AsyncGenerator<CellBlock> {
  const reading = { ...given, trainedOn: given.column, blockRows: 4096, note: () => undefined }
  if (!isTextFile(path) || given.delimiter !== undefined)
    return yield* cellBlocks(path, (await openTable(path, reading)).options, { folderKeys })
  for await (const { block } of textBlocks(path, reading, {}))
    yield { names: ['text'], rows: block.rows, cellsAt: () => ({ values: block.values }), typeAt: () => ({ type: 'text' }) }
}
