/** The samples from which the checks choose a split. */
import { upTo } from '../../base/up-to.ts'
import { mean } from '../../base/statistics.ts'
import type { Dataset, Tensor } from '../../data/dataset.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { labelledRows } from '../../data/rows/unlabelled.ts'
import { widthOf } from '../../data/sparse.ts'
import { type Likeness, likenessOf } from './likeness.ts'
import { checkedRows, evenRows, evenSample, rowsAtHand, sampleAt } from './sample.ts'

/** Some labelled rows of a table, in their order. */
export interface CheckedRows {
  /** Their positions in the sample, with only one of each set of copies. */
  readonly rows: readonly number[]
  /** Undefined without a target. */
  readonly likeness: Likeness | undefined
  /** The number of classes, or 0. */
  readonly classes: number
  /** The values of all rows of the sample. */
  readonly column: (at: number) => Float64Array
}

/** Of several targets, only the first ones are compared. */
const mostTargets = 8

/** The mean likeness of the targets of a row. */
function likenessOfAll({ values, shape }: Tensor, areClasses: boolean): Likeness {
  const width = values.length / shape[0]
  const columnAt = (at: number): Float64Array => Float64Array.from({ length: shape[0] }, (_, row) => values[row * width + at])
  const all = upTo(Math.min(width, mostTargets)).map((at) => likenessOf(columnAt(at), areClasses))
  return all.length === 1 ? all[0] : (row, other) => mean(all.map((likeness) => likeness(row, other)))
}

export class RowChecker {
  /** Rows from all parts of the table. */
  readonly even: CheckedRows
  /** The fraction of the rows that a sample has. */
  readonly share: number
  readonly #data: Dataset
  readonly #copied: readonly number[] | undefined

  /** @param copied - If the table has copies, the columns in which they are equal */
  constructor(data: Dataset, copied: readonly number[] | undefined) {
    this.#data = data
    this.#copied = copied
    const sample = evenSample(rowsAtHand(data), checkedRows(widthOf(data)))
    this.share = sample.rows / data.rows
    this.even = this.#checked(sample)
  }

  /** A sample of the rows with these ascending numbers. */
  rowsAt(numbers: readonly number[]): CheckedRows {
    const most = 2 * this.share * this.#data.rows
    return this.#checked(
      sampleAt(
        this.#data,
        evenRows(numbers.length, Math.ceil(most)).map((at) => numbers[at]),
      ),
    )
  }

  #checked(some: Dataset): CheckedRows {
    const sample = labelledRows(some)
    const { target, classes } = sample
    const table = tableOf(sample)
    const column = (at: number): Float64Array => table.read(at, 0, sample.rows)
    const copied = this.#copied?.map(column)
    const all = upTo(sample.rows)
    const rows = copied ? [...new Map(all.map((row) => [copied.map((values) => values[row]).join(), row])).values()] : all
    const likeness = target && likenessOfAll(target, classes !== undefined)
    return { rows, likeness, classes: classes?.length ?? 0, column }
  }
}
