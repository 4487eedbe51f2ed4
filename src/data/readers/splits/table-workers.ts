import type { Assumption } from '../../assumption.ts'
import { lazyOf } from '../../disk/lazy-tensor.ts'
import { mostBytesInMemory } from '../../disk/row-writer.ts'
import { fileRef, refAt } from '../../files/file-refs.ts'
import { totalBytes } from '../../files/part-files.ts'
import type { ReadContext } from '../../read-context.ts'
import type { TaskWorkers } from '../../splits/task.ts'
import type { Parts } from '../parts.ts'
import type { ReadOptions } from '../reader.ts'
import { hasSplits } from './file-split.ts'
import type { ReadingWorkers, TablePlan, TableWorkers } from './table-plan.ts'
import type { WorkerOptions } from './worker-options.ts'
import type { ColumnBlock } from '../column-table.ts'

/** Offers workers to the readers. They start only for a large table, so a small one never loads their code. */
export function tableWorkers(spread: WorkerOptions): TableWorkers {
  const call = { spread, sample: sampler(spread) }
  return {
    forFiles: (reader, parts, options, context) => (hasSplits(reader) ? forFiles(call, reader, parts, options, context) : undefined),
    async attach(dataset) {
      const hasColumns = (dataset.featureNames ?? dataset.columnNumbers) !== undefined
      if (!hasColumns || lazyOf(dataset.features)?.recipe?.kind !== 'stored') return
      const { attachWorkers } = await import('../../splits/attach-workers.ts')
      attachWorkers(dataset, await start(spread))
    },
  }
}

async function start(spread: WorkerOptions): Promise<TaskWorkers> {
  const { startWorkers } = await import('../../../run/launch/start-workers.ts')
  return startWorkers(spread)
}

/** Lets a worker decode the first rows of a Parquet file. The last sample is kept, because a command reads those rows twice. */
function sampler(spread: WorkerOptions) {
  let last: { readonly key: string; readonly block: Omit<ColumnBlock, 'path'> | undefined } | undefined
  return async (path: string, wanted: { names: readonly string[]; count: number }, { signal }: ReadContext) => {
    const key = JSON.stringify([path, wanted.names])
    if (last?.key === key) return last.block
    const [workers, { parquetSample }] = [await start(spread), await import('./parquet-sample.ts')]
    for await (const block of workers.run(parquetSample, wanted, [fileRef(path)], { signal })) last = { key, block }
    return last?.block
  }
}

/**
 * The features of a large table have more bytes than this, or its files have twice as many. Each split of Parquet decodes its dictionaries
 * again, so one thread reads a table of medium size faster. Workers still get it if the user chooses them, or if they drop its ids.
 */
function largeBytes(reader: string, spread: WorkerOptions, { dropsIds }: ReadContext): number {
  const isFasterAlone = reader === 'parquet' && !dropsIds && Object.keys(spread).length === 0
  return (isFasterAlone ? 4 : 1) * mostBytesInMemory()
}

function forFiles(
  { spread, sample }: { readonly spread: WorkerOptions; readonly sample: ReturnType<typeof sampler> },
  reader: string,
  parts: Parts,
  { rows }: ReadOptions,
  context: ReadContext,
): ReadingWorkers | undefined {
  const { files } = parts
  if (files.length === 1 && /\.(gz|zst|zip)$/i.test(files[0])) return undefined
  const large = largeBytes(reader, spread, context)
  const hasLargeFiles = totalBytes(files) > 2 * large
  const areCertain = hasLargeFiles && rows === undefined
  const areRemote = Boolean(spread.hosts?.length || spread.hostsFrom || spread.mpirunArgs?.length)
  const notes: Assumption[] = []
  return {
    areCertain,
    areRemote,
    notes,
    async read(plan) {
      if (notes.length > 0 || !(areCertain || featureBytes(plan) > large)) return undefined
      const workers = await start(spread)
      const { readOnWorkers } = await import('./read-on-workers.ts')
      return await readOnWorkers({ reader, parts, plan, context, workers }, featureBytes(plan))
    },
    firstBlock: async (path, names, count) =>
      areRemote && hasLargeFiles && refAt(path) ? await sample(path, { names, count }, context) : undefined,
  }
}

function featureBytes({ columns, options, rows }: TablePlan): number {
  const width = columns.roles.filter((role) => role === 'numeric' || role === 'categorical').length
  return rows * width * ((options.dtype ?? columns.dtype) === 'float64' ? 8 : 4)
}
