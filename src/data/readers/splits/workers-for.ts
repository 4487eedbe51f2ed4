import type { Assumption } from '../../assumption.ts'
import { mostBytesInMemory } from '../../disk/row-writer.ts'
import { totalBytes } from '../../files/part-files.ts'
import type { ReadContext } from '../../read-context.ts'
import type { Parts } from '../parts.ts'
import type { ReadOptions } from '../reader.ts'
import { hasSplits } from './file-split.ts'
import type { ReadingWorkers, TablePlan } from './table-plan.ts'

/** The workers start only if the table turns out to be large: if its features do not stay in memory, or its files have twice that size. */
export function workersFor(reader: string, parts: Parts, { rows }: ReadOptions, context: ReadContext): ReadingWorkers | undefined {
  const { spread } = context
  if (!spread || !hasSplits(reader)) return undefined
  const { files } = parts
  if (files.length === 1 && /\.(gz|zst|zip)$/i.test(files[0])) return undefined
  const areCertain = rows === undefined && totalBytes(files) > 2 * mostBytesInMemory()
  const notes: Assumption[] = []
  return {
    areCertain,
    areRemote: Boolean(spread.hosts?.length || spread.hostsFrom || spread.mpirunArgs?.length),
    notes,
    async read(plan) {
      if (notes.length > 0 || !(areCertain || featureBytes(plan) > mostBytesInMemory())) return undefined
      const { readOnWorkers } = await import('./read-on-workers.ts')
      return await readOnWorkers({ reader, parts, plan, context }, featureBytes(plan))
    },
  }
}

function featureBytes({ columns, options, rows }: TablePlan): number {
  const width = columns.roles.filter((role) => role === 'numeric' || role === 'categorical').length
  return rows * width * ((options.dtype ?? columns.dtype) === 'float64' ? 8 : 4)
}
