/** Finds serial numbers. This needs the order of the file, which folds lose. Each fold then decides by its own targets whether to use them. */
import { shellWord } from '../../base/text/shell-word.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isTable } from '../../data/is-table.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { ownTarget } from '../../data/preprocessing/automatic.ts'
import { columnKinds, presentIn } from '../../data/preprocessing/column-kinds.ts'
import { namesInFile, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { tellingIds } from '../../data/preprocessing/telling-ids.ts'
import type { HeldOut } from '../../estimators/model-selection/hold-out.ts'

/** Marks the serial numbers in all parts, without reading a target. */
export function withSerialNumbers(parts: HeldOut): HeldOut {
  if (!isTable(parts.all)) return parts
  const table = tableOf(parts.all)
  const declared = columnKinds(table).map(({ kind }, at) =>
    kind === 'id' && isSerialNumber(table, at) ? 'serial' : (table.columns[at].declared ?? null),
  )
  if (!declared.includes('serial')) return parts
  const declare = (rows: Dataset): Dataset => changeDataset(rows, { declared })
  const all = declare(parts.all)
  return { ...parts, all, train: parts.train === parts.all ? all : declare(parts.train), ...(parts.test && { test: declare(parts.test) }) }
}

/** Notes the serial numbers that a model of these rows uses, and returns their positions. */
export function noteSerialNumbers(rows: Dataset, note: (text: string) => void): number[] {
  if (!rows.declared?.includes('serial')) return []
  const table = tableOf(rows)
  const used = tellingIds(table, ownTarget(rows))
  for (const column of used.map((at) => namesInFile(rows)(table.columns[at].name)))
    note(`${column} looks like an id, but is used, because close values have similar targets (--ignore ${shellWord(column)} leaves it out)`)
  return used
}

/** Whether ids come from outside the file: they neither count its rows nor follow its order. */
function isSerialNumber(table: Table, at: number): boolean {
  if (table.columns[at].words) return false
  const ids = presentIn(table, at)
  const risingShare = ids.filter((id, row) => id > ids[row - 1]).length / ids.length
  ids.sort()
  return ids.at(-1)! - ids[0] >= 2 * table.rows && risingShare > 0.1 && risingShare < 0.9
}
