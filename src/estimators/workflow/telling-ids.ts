/** Keeps serial numbers that go with the target. Like a date, such a number tells when, and in which batch, something was created. */
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isTable } from '../../data/is-table.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { ownTarget } from '../../data/preprocessing/automatic.ts'
import { columnKinds, presentIn, sampleOf } from '../../data/preprocessing/column-kinds.ts'
import { namesInFile, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { sampledOutputs } from '../../data/preprocessing/telling-gaps.ts'
import type { HeldOut } from '../model-selection/hold-out.ts'
import { shellWord } from '../trust/warning.ts'

/** Above this correlation between neighbouring ids, the ids were probably assigned by the target. */
const leaking = 0.8

/** Declares such ids numeric in all parts. Only the targets of the training rows are read. */
export function withTellingIds(parts: HeldOut, note: (text: string) => void): HeldOut {
  const target = isTable(parts.train) && ownTarget(parts.train)
  if (!target) return parts
  const table = tableOf(parts.train)
  const isKept = columnKinds(table).map(({ kind }, at) => {
    if (kind !== 'id' || !isSerialNumber(tableOf(parts.all), at)) return false
    const ids = sampleOf(table, at)
    const correlation = neighbourCorrelation(ids, sampledOutputs(table, target))
    // Without a relation, the standard error is at most 1 / √rows.
    return correlation > 5 / Math.sqrt(ids.length) && correlation < leaking
  })
  if (!isKept.includes(true)) return parts
  for (const { name } of table.columns.filter((_, at) => isKept[at])) {
    const column = namesInFile(parts.train)(name)
    note(`${column} looks like an id, but is used, because close values have similar targets (--ignore ${shellWord(column)} leaves it out)`)
  }
  const declared = table.columns.map((column, at) => (isKept[at] ? 'numeric' : (column.declared ?? null)))
  const declare = (rows: Dataset): Dataset => changeDataset(rows, { declared })
  const all = declare(parts.all)
  return { ...parts, all, train: parts.train === parts.all ? all : declare(parts.train), ...(parts.test && { test: declare(parts.test) }) }
}

/** Whether ids come from outside the file: they neither count its rows nor follow its order. */
function isSerialNumber(table: Table, at: number): boolean {
  if (table.columns[at].words) return false
  const ids = presentIn(table, at)
  const risingShare = ids.filter((id, row) => id > ids[row - 1]).length / ids.length
  ids.sort()
  return ids.at(-1)! - ids[0] >= 2 * table.rows && risingShare > 0.1 && risingShare < 0.9
}

/** The correlation between the targets of rows that follow each other in the order of their ids. */
function neighbourCorrelation(ids: Float64Array, outputs: readonly Float64Array[]): number {
  const order = upTo(ids.length).filter((row) => !Number.isNaN(ids[row]))
  order.sort((a, b) => ids[a] - ids[b])
  let [products, squares] = [0, 0]
  for (const y of outputs) {
    const mean = order.reduce((sum, row) => sum + y[row], 0) / order.length
    for (let i = 1; i < order.length; i++) {
      products += (y[order[i]] - mean) * (y[order[i - 1]] - mean)
      squares += (y[order[i]] - mean) ** 2
    }
  }
  return products / squares
}
