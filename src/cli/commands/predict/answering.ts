import type { ModelTable } from '../../../inference/model-rows.ts'
import type { Dataset } from '../../../data/dataset.ts'
import type { Answer } from './answers.ts'
import type { InputWidth } from './row-blocks.ts'

/** What is asked of the answers. */
export interface Asked {
  /** Rows that are computed at once. */
  readonly batchSize: number
  /** Most likely classes of each row. */
  readonly top: number
  /** Values, whatever the model is. */
  readonly values?: boolean
}

/** A model at work on the rows of files: a network or an estimator. */
export interface Answering extends AsyncDisposable {
  readonly name: string
  /** What it knows of raw rows. */
  readonly table: ModelTable
  /** False for a model that does not say which words it has seen (default true). */
  readonly knowsWords?: boolean
  readonly input: InputWidth
  /** @param rows - Raw rows, or elements row after row. @throws {DataError} naming the row of a fault */
  answer(rows: Dataset | ArrayLike<number>, count: number): Promise<readonly Answer[]>
}
