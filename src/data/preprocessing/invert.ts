import type { Dataset } from '../dataset.ts'
import { ConfigError, ShapeError } from '../../base/errors.ts'
import { ifAny } from '../make-dataset.ts'
import { applySteps, densePieces } from './apply-steps.ts'
import { denseWriter } from './feature-writer.ts'
import { type Fitted, outputNames } from './fitted.ts'
import type { Step } from './rule.ts'
import { uniqueNames } from './column-names.ts'
import { type Column, type ColumnInfo, matchColumns, type Table, type TableRows, tableOf } from './table.ts'

/** The output of a transformer: rows, or all their numbers in one flat array, such as the predictions of a model. */
export type TransformedRows = TableRows | readonly number[] | Float32Array | Float64Array

const none = new Float64Array(0)

/**
 * Undoes the steps of all parts. The result has the columns that the parts use, in their original order.
 * @throws {ConfigError} if a step has no inverse
 */
export function invert(who: string, rows: TransformedRows, fitted: Fitted): Pick<Dataset, 'features' | 'featureNames' | 'categories'> {
  const outputs = uniqueNames(outputNames(fitted)).map((name) => ({ name }))
  const table = matchColumns(tableOfOutput(who, rows, outputs), { columns: outputs, isNamed: true })
  const restored = new Map<number, Column>()
  let next = 0
  for (const { columns, steps } of fitted.parts) {
    const inputs: (readonly ColumnInfo[])[] = []
    const empty = columns.map((at) => ({ ...fitted.columns[at], values: none }))
    const made = applySteps(empty, steps, (_, reached) => inputs.push(reached))
    const given: readonly Column[] = made.map((column) => ({ ...column, values: table.read(next++, 0, table.rows) }))
    const raw = steps.reduceRight((current, step, at) => invertStep(who, step, inputs[at], current), given)
    for (const [i, at] of columns.entries()) if (!restored.has(at)) restored.set(at, raw[i])
  }
  const columns = [...restored].sort(([a], [b]) => a - b).map(([, column]) => column)
  const write = denseWriter(table, columns.length)
  write.add(densePieces(columns), 0)
  const categories = ifAny(columns.map(({ words }) => words ?? null))
  return { features: write.finish(), featureNames: columns.map(({ name }) => name), ...(categories && { categories }) }
}

function invertStep(who: string, { rule, facts, options }: Step, inputs: readonly ColumnInfo[], outputs: readonly Column[]): Column[] {
  if (!rule.invert)
    throw new ConfigError(`${who}: ${rule.kind} has no inverseTransform — expected a scaler, an encoder or KBinsDiscretizer`)
  let end = 0
  return inputs.map((column, at) => {
    const start = end
    end += rule.apply({ ...column, values: none }, facts![at], options).length
    const own = outputs.slice(start, end).map(({ values }) => values)
    return rule.invert!(own, column, facts![at], options)
  })
}

function tableOfOutput(who: string, rows: TransformedRows, columns: readonly ColumnInfo[]): Table {
  if (!ArrayBuffer.isView(rows) && !(Array.isArray(rows) && typeof rows[0] === 'number')) return tableOf(rows as TableRows)
  const [values, width] = [rows as ArrayLike<number>, columns.length]
  if (values.length === 0 || values.length % width !== 0)
    throw new ShapeError(`${who}: wrong number of values — expected ${width} for each row, got ${values.length}`)
  const read: Table['read'] = (at, start, end) => new Float64Array(end - start).map((_, i) => values[(start + i) * width + at])
  return { name: 'the rows', rows: values.length / width, columns, isNamed: false, dtype: 'float64', read }
}
