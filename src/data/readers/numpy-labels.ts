/** Collects the targets of NumPy arrays. */
import type { Dataset } from '../dataset.ts'
import { rowLength } from '../disk/lazy-tensor.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { excerpt, fileFault } from '../files/file-fault.ts'
import type { RowRange } from '../rows/row-numbers.ts'
import { LabelColumn } from './label-column.ts'
import type { ArrayNames } from './numpy-archive.ts'
import type { StoredArray } from './numpy-array.ts'
import type { ArrayOptions } from './table-options.ts'
import { present } from '../../base/present.ts'
import { upTo } from '../../base/up-to.ts'

interface Labels {
  /** Adds a range of the labels of a file that has `rows` rows. */
  add(path: string, labels: StoredArray, rows: number, range: RowRange): Promise<void>
  finish(): Pick<Dataset, 'target' | 'classes' | 'targetNames'>
}

/** One label for each row may be a class or a value. Other targets keep their numbers and their shape. */
export function labelsLike(first: StoredArray, rows: number, options: ArrayOptions & ArrayNames): Labels {
  const dtype = options.labelsDtype ?? options.dtype
  const hasSeveral = first.shape[0] === rows && rowLength(first) > 1 && !first.names && !first.elements[0].isText
  if (options.targets || hasSeveral) return plainNumbers(first, options, dtype)
  const column = new LabelColumn({ ...options, dtype })
  return { add: (...part) => addLabels(column, ...part), finish: () => column.finish() }
}

function plainNumbers(first: StoredArray, { task, classes, targets }: ArrayOptions & ArrayNames, dtype: ArrayOptions['dtype']): Labels {
  const row = first.shape.slice(1)
  const isWhole = classes !== undefined || task === 'classification' || (task !== 'regression' && first.elements[0].isWhole)
  const writer = new RowWriter(isWhole ? 'int32' : (dtype ?? 'float32'), 1024, 'target')
  const hasNames = targets !== undefined && targets.length > 1 && targets.length === rowLength(first)
  const numbered = !isWhole && row.length === 1 ? upTo(row[0]).map(String) : undefined
  const targetNames = hasNames ? targets : numbered
  return {
    async add(path, labels, rows, { start, end }) {
      const [expected, got] = [[rows, ...row].join(' × '), labels.shape.join(' × ')]
      if (got !== expected) throw fault(path, 'the labels do not match the rows', expected, got, 'give the same labels for each row')
      for await (const block of labels.blocks(start, end)) {
        const values = block.values as Float64Array
        const wrong = isWhole ? values.find((value) => (value | 0) !== value) : undefined
        if (wrong !== undefined) throw fault(path, 'a label is no class number', 'an int32', String(wrong), 'read the labels as values')
        writer.append(values)
      }
    },
    finish: () => ({ target: writer.finish(row), ...present({ classes, targetNames }) }),
  }
}

async function addLabels(column: LabelColumn, path: string, labels: StoredArray, rows: number, { start, end }: RowRange): Promise<void> {
  const width = rowLength(labels)
  const count = labels.names ? 0 : (labels.shape[0] ?? 1) * width
  if (count !== rows) throw fault(path, 'the labels do not match the rows', `${rows} labels`, `${count}`, 'give one label per row')
  // The labels may have any shape, such as 1 × rows.
  let row = start - (start % width)
  for await (const { values } of labels.blocks(row / width, Math.ceil(end / width)))
    for (let at = 0; at < values.length && row < end; at++, row++) {
      const value = values[at]
      if (row < start) continue
      if (typeof value === 'number' && !column.wantsText && Number.isFinite(value)) {
        // Adding 0 turns −0 into 0, as a conversion to text and back would.
        column.addNumber(value + 0)
        continue
      }
      const expected = column.add(typeof value === 'string' ? value.normalize('NFC') : String(value))
      if (expected !== undefined)
        throw fault(path, `label ${row} cannot be used`, expected, excerpt(String(value)), 'correct the labels, or classes')
    }
}

export function fault(path: string, what: string, expected: string, got: string, mend: string): Error {
  return fileFault({ area: 'numpy', path, byte: 0, what, expected, got, mend })
}
