/** The driver's part of reading a table on workers; table-plan.ts has an overview. */
import { basename } from 'node:path'
import { DataError } from '../../../base/errors.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { grouped } from '../../../base/text/format.ts'
import type { Dataset } from '../../dataset.ts'
import { requireRowCount } from '../../disk/row-writer.ts'
import type { ReadContext } from '../../read-context.ts'
import { freeBatch } from '../../splits/batches.ts'
import { readSplits } from '../../splits/read-splits.ts'
import type { TaskWorkers } from '../../splits/task.ts'
import { joinKeys, type Keys, lateKey } from '../json.ts'
import { noNumber } from '../label-column.ts'
import type { Parts } from '../parts.ts'
import { nameOfColumn } from '../table-columns.ts'
import { plainColumns } from '../table-dataset.ts'
import { possiblyUnique } from './unique-texts.ts'
import { bytesOfSplit, type FileSplit } from './file-split.ts'
import { splitFiles } from './list-splits.ts'
import { NotUnique, MergedTable, Mismatch } from './merged-table.ts'
import { requireRoomOnWorkers } from './room-on-workers.ts'
import { runSplits, type Steering } from './run-splits.ts'
import type { TablePlan } from './table-plan.ts'
import { type TableInput, type TableItem, tableSplit } from './table-split.ts'
import type { FeatureFacts } from '../table-feature.ts'

interface PlannedTable {
  readonly reader: string
  readonly parts: Parts
  readonly plan: TablePlan
  readonly context: ReadContext
  readonly workers: TaskWorkers
}

interface Job extends PlannedTable {
  readonly splits: readonly FileSplit[]
}

/** Undefined if the calling thread must read the table. @param sizeBytes - The estimated size of its features */
export async function readOnWorkers(table: PlannedTable, sizeBytes: number): Promise<Dataset | undefined> {
  const { reader, parts, plan, context, workers } = table
  const splits = await splitFiles(reader, parts.files, plan.options)
  if (!splits || splits.length < 2) return undefined
  const what = `${basename(plan.columns.path)}, about ${grouped(plan.rows)} rows`
  if (!parts.needsRoom) await requireRoomOnWorkers(workers, sizeBytes, what, context.signal)
  return await readOrGiveBack({
    ...table,
    splits,
    plan: { ...plan, possiblyUnique: context.dropsIds && possiblyUnique(plan, context.dropsIds.except) },
  })
}

async function readOrGiveBack(job: Job): Promise<Dataset | undefined> {
  const { parts, plan } = job
  const merged = new MergedTable(plan)
  try {
    await mergeSplits(job, merged)
    // The reader has the message for a table without rows.
    if (merged.rows === 0) return undefined
    const facts = merged.facts()
    await correctSplits(job, merged, facts)
    const dataset = merged.finish(facts)
    parts.settled = { columns: plainColumns(merged.findings, dataset), ...(plan.layout && { layout: plan.layout }) }
    return dataset
  } catch (error) {
    parts.restart()
    if (error instanceof NotUnique) {
      for (const { kept } of merged.splits) freeBatch(kept.batch.id)
      const others = plan.possiblyUnique!.filter((column) => !error.columns.includes(column))
      return await readOrGiveBack({ ...job, plan: { ...plan, possiblyUnique: others } })
    }
    const isWordOfClass = error instanceof DataError && error.details['expected'] === noNumber && merged.label.hasClasses
    if (!isWordOfClass && !(error instanceof Mismatch)) throw error
    const task = error instanceof Mismatch ? error.task : 'classification'
    if (task) return await readOrGiveBack({ ...job, plan: { ...plan, options: { ...plan.options, task } } })
    parts.workers!.notes.push({ kind: 'rows', text: shownText(`the table was read without workers, because ${error.message}`) })
    return undefined
  }
}

async function* readBatch(
  { workers, plan, splits, context }: Job,
  merged: MergedTable,
  items: readonly TableItem[],
  more?: Partial<TableInput>,
) {
  const input = { plan, expectedRows: Math.ceil((1.1 * plan.rows) / splits.length), strays: [...merged.findings.strays.firsts], ...more }
  for await (const { kept, summary } of readSplits(workers, tableSplit, input, items, { signal: context.signal, name: plan.columns.path }))
    yield { ...summary, value: summary.value && { ...summary.value, kept } }
}

async function mergeSplits(job: Job, merged: MergedTable): Promise<void> {
  const { parts, plan, splits, context } = job
  const name = basename(plan.columns.path)
  const total = Math.round(splits.reduce((sum, split) => sum + bytesOfSplit(split), 0))
  const lateKeys: Keys = new Map()
  let done = 0
  const run = (batch: readonly TableItem[]) => readBatch(job, merged, batch)
  for await (const { split, value } of runSplits(run, splits, rangeSteering(job, merged))) {
    merged.add(split, value.kept, value)
    requireRowCount(merged.rows, name)
    for (const { path, rows, skipped } of value.counts) parts.count(path, rows, skipped)
    parts.doubts.areTypesMixed ||= value.doubts.areTypesMixed
    joinKeys(lateKeys, value.doubts.lateKeys)
    if (lateKeys.size > 0 && plan.options.rows !== undefined) throw new Mismatch('it has a new key within the given number of rows')
    done += bytesOfSplit(split)
    context.onProgress?.({ phase: 'read', name, done: Math.round(done), total, unit: 'bytes' })
    if (merged.rows === plan.options.rows) break
  }
  if (lateKeys.size === 0) return
  parts.doubts.lateKeys = lateKeys
  throw lateKey
}

/** Applies `skipRows` and `rows`. Skipped splits are read one by one, and the split with the last row is read again up to that row. */
function rangeSteering({ plan }: Job, merged: MergedTable): Steering<TableItem, { readonly rows: number }> {
  const { skipRows = 0, rows = Number.POSITIVE_INFINITY } = plan.options
  return {
    exact: (split) => ({ ...split, range: { skipRows: skipRows - merged.skipped, rows: rows - merged.rows } }),
    accepts: (value) => merged.rows + value.rows < rows,
    wanted(rest) {
      if (merged.skipped < skipRows) return 1
      if (!Number.isFinite(rows)) return rest.length
      return merged.rows === 0 ? 1 : Math.floor((merged.splits.length * (rows - merged.rows)) / merged.rows)
    },
  }
}

/** Reads those splits again that differ from the whole table in the order of their timestamps, or have not kept its free texts. */
async function correctSplits(job: Job, merged: MergedTable, facts: readonly FeatureFacts[]): Promise<void> {
  const [orders, areFree] = [facts.map(({ date }) => date), facts.map(({ unique }) => unique === 'free text')]
  const { columns, features } = merged.findings
  const mismatch = (at: number) => new Mismatch(`${nameOfColumn(columns.names, features[at].column)} has dates in no single, clear format`)
  const wrong = merged.splits.filter(
    (split) =>
      [...split.orders].some(([at, order]) => order !== orders[at]) || areFree.some((isFree, at) => isFree && !split.packed.has(at)),
  )
  if (wrong.length === 0) return
  for (const split of wrong) for (const at of split.orders.keys()) if (!orders[at]) throw mismatch(at)
  const items = wrong.map(({ item }) => item)
  for await (const { value } of readBatch(job, merged, items, { orders, areFree })) {
    const split = wrong.shift()!
    for (const [at, { order }] of value!.features) if (order !== (split.orders.has(at) ? orders[at] : undefined)) throw mismatch(at)
    for (const [at, { free }] of value!.features) if (free) split.packed.set(at, free.packed)
    split.kept = value!.kept
  }
}
