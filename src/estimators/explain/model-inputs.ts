/** The way from the columns of the user's table to the inputs of a model. */
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { wholeRows } from '../../data/rows/whole-rows.ts'
import { ConfigError } from '../../base/errors.ts'
import { Estimator } from '../estimator.ts'
import { blocksOf, type Matrix, rowsAsDataset, isPlainRows } from '../matrix.ts'
import { Pipeline, type RawRows } from '../pipeline.ts'
import { rowForm } from '../../nn/inference/model-rows.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { shown } from '../../base/option-checks.ts'
import type { Fitted } from '../../data/preprocessing/fitted.ts'
import type { RowFact } from '../../data/preprocessing/row-rule.ts'
import { isRowRule } from '../../data/preprocessing/rule.ts'
import { type Column, type ColumnInfo, type TableRows, tableOf } from '../../data/preprocessing/table.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import { upTo } from '../../base/up-to.ts'
import type { Explainable } from './model-outputs.ts'
import { answerer } from '../../nn/inference/answerer.ts'
import { askedColumns, datasetOfBlock } from '../../data/preprocessing/column-block.ts'
import { readColumns } from '../../data/preprocessing/read-columns.ts'
import { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { FoundKeys } from '../../data/preprocessing/found-keys.ts'

/** The inputs of the last step of a model. Each has one origin: a column of the table, or the time between two date columns. */
export interface ModelInputs {
  /** The origin of each input. The pairs of dates are numbered after the columns. */
  readonly origins: Int32Array
  readonly numOrigins: number
  /** Converts the contributions of the origins to those of the columns. Each date gets half of the contribution of its pair. */
  byColumn(contributions: Float64Array): Float64Array
  /** Computes the inputs of aligned rows, `[rows, inputs]`. */
  of(rows: Dataset): Float64Array
}

/** The steps before the last one. */
function stepsBefore(model: Explainable): readonly object[] {
  if (model instanceof Pipeline) return model.steps_.slice(0, -1)
  return model instanceof TrainedModel && model.preparation ? [model.preparation] : []
}

/** The columns that a model uses, if they have names. */
export function knownColumns(model: Explainable): readonly ColumnInfo[] | undefined {
  const { inputs } = model[answerer]()
  return inputs.kind === 'columns' && inputs.like.isNamed ? askedColumns(inputs.like).map((at) => inputs.like.columns[at]) : undefined
}

/**
 * Converts rows to a form that has columns.
 * @param notes - Set for new rows. Other rows stand for the training table, so they must have all its columns.
 * @throws {ConfigError} if there are no rows
 */
export function tableRowsFor(who: string, name: string, model: Explainable, rows: RawRows, notes?: RowNotes): TableRows {
  if (isDataset(rows)) return model instanceof Estimator && model['task'] === 'nothing' ? wholeRows(rows) : rows
  const { inputs } = model[answerer]()
  if (inputs.kind === 'columns' && inputs.like.isNamed && isPlainRows(rows)) {
    const keys = new FoundKeys(inputs.like)
    if (!notes && !keys.add(rows)) keys.requireAll(`the ${name}`)
    const block = readColumns(rows, inputs.like, { dtype: inputs.dtype, notes: notes ?? new RowNotes() })
    notes?.add(block)
    notes?.warn(inputs.like)
    return datasetOfBlock(block, inputs.like)
  }
  if (Array.isArray(rows) && rows.length > 0)
    return ArrayBuffer.isView(rows[0]) ? rowsAsDataset(rows as Float64Array[]) : (rows as TableRows)
  if (typeof (rows as Matrix | undefined)?.rows === 'number') return rowsAsDataset(rows as Matrix)
  throw new ConfigError(`${who}: ${name} cannot be read — expected a dataset or a list with at least one row, got ${shown(rows)}`)
}

/** @param like - Aligned rows @returns undefined if a step mixes columns, as PCA does */
export function inputsOf(model: Explainable, like: Dataset): ModelInputs | undefined {
  const width = widthOf(like)
  const pairs: number[][] = []
  let origins = upTo(width)
  let names = like.featureNames && tableOf(like).columns.map(({ name }) => name)
  for (const step of stepsBefore(model)) {
    if (!(step instanceof Transformer)) return undefined
    const { fitted } = step
    const places = fitted.isNamed && names ? new Map(names.map((name, at) => [name, at])) : undefined
    const before = origins
    const own = fitted.columns.map(({ name }, at) => before[places ? places.get(name)! : at])
    const sources = originsAfter(fitted, own, (pair) => width + pairs.push(pair) - 1)
    if (!sources) return undefined
    origins = sources
    names = [...step.getFeatureNamesOut()]
  }
  const of = (rows: Dataset): Float64Array => {
    if (model instanceof TrainedModel) return new Float64Array(rowForm(model.model, model.table).read(rows) as ArrayLike<number>)
    const values = new Float64Array(rows.rows * origins.length)
    for (const block of blocksOf(model instanceof Pipeline ? model.transform(rows) : rows))
      values.set(block.values, block.first * origins.length)
    return values
  }
  const byColumn = (contributions: Float64Array): Float64Array => {
    for (const [at, pair] of pairs.entries()) for (const column of pair) contributions[column] += contributions[width + at] / 2
    return contributions.subarray(0, width)
  }
  return { origins: Int32Array.from(origins), numOrigins: width + pairs.length, byColumn, of }
}

/** The origins of the output columns of a transformer, from those of its input columns. Undefined if a step mixes columns. */
function originsAfter({ columns, parts }: Fitted, origins: readonly number[], addPair: (pair: number[]) => number): number[] | undefined {
  const values = new Float64Array(0)
  const sources: number[][] = []
  for (const part of parts) {
    let current = part.columns.map((at): { source: number; column: Column } => ({
      source: origins[at],
      column: { ...columns[at], values },
    }))
    for (const { rule, facts, options } of part.steps) {
      const before = current
      if (rule.kind === 'DateDifference') {
        current = [{ source: addPair(before.map(({ source }) => source)), column: { name: part.name, values } }]
        continue
      }
      const next = isRowRule(rule)
        ? (facts![0] as RowFact).kept?.map((at) => before[at])
        : before.flatMap(({ source, column }, at) => rule.apply(column, facts![at], options).map((made) => ({ source, column: made })))
      if (!next) return undefined
      current = next
    }
    sources.push(current.map(({ source }) => source))
  }
  return sources.flat()
}
