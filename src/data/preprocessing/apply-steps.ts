/** Applies the fitted steps of one part to a block of rows. The block changes between columns and rows as each step needs it. */
import type { DataError } from '../../base/errors.ts'
import { areFinite, suitsKernel } from '../../base/kernels/row-steps.ts'
import { cellFault } from '../cell-fault.ts'
import { foldsAt, type RowPlace } from '../rows/fold-plan.ts'
import type { TargetRule } from './cross-fitting.ts'
import { blockOfPieces, type Piece } from './feature-writer.ts'
import { remembered } from './remembered.ts'
import { asDense, countRows, type Floats, type RowBlock, valuesOf } from './row-block.ts'
import type { RowFact, RowRule } from './row-rule.ts'
import { isRowRule, type Part, type Step } from './rule.ts'
import type { Column, ColumnInfo, Table } from './table.ts'

type DType = Table['dtype']

function firstInfinite(values: Floats): number {
  for (let i = 0; i < values.length; i++) if (Math.abs(values[i]) === Infinity) return i
  return -1
}

/** A quick test before {@link firstInfinite}. The sum is also not finite if a value is missing. */
function hasFiniteSum(values: Floats): boolean {
  if (suitsKernel(values)) return areFinite(values)
  let sum = 0
  let at = 0
  for (const end = values.length - 3; at < end; at += 4) sum += values[at] + values[at + 1] + (values[at + 2] + values[at + 3])
  for (; at < values.length; at++) sum += values[at]
  return Number.isFinite(sum)
}

function infiniteFault(table: Table, at: number, row: number, value: number): DataError {
  const column = table.columns[at].name
  const what = `data: column ${column} of ${table.name} contains an infinite number`
  return cellFault((table.first ?? 0) + row, column, what, 'finite numbers', value, 'correct it, or leave the field empty')
}

/** @throws {DataError} if a step would get an infinite number, which would make the mean or the range of its column useless */
export function readColumn(table: Table, at: number, start: number, end: number, steps?: readonly Step[], into?: Float64Array): Column {
  const values = table.read(at, start, end, into)
  const wrong = steps?.length === 0 || table.columns[at].words ? -1 : firstInfinite(values)
  if (wrong >= 0) throw infiniteFault(table, at, start + wrong, values[wrong])
  // A spread with further fields takes several times as long, which matters for a single row.
  return Object.assign({}, table.columns[at], { values, isScratch: values === into })
}

/** Whether a part starts with a step that can read the rows as they are stored. This is faster, and sparse rows stay sparse. */
export function readsStored({ readRows, columns: all }: Table, { columns, steps }: Part): boolean {
  if (!readRows || steps.length === 0 || !isRowRule(steps[0].rule)) return false
  return columns.length === all.length && areInOrder(columns)
}

/** Whether the places are 0, 1, 2, … */
export const areInOrder = remembered((places: readonly number[]) => places.every((place, at) => place === at))

/** {@link readColumn} for all columns, if {@link readsStored} allows it. */
export function readStored(table: Table, start: number, end: number): RowBlock {
  const block = table.readRows!(start, end)
  const wrong = hasFiniteSum(valuesOf(block)) ? -1 : firstInfinite(valuesOf(block))
  if (wrong < 0) return block
  const row = block.starts ? block.starts.findLastIndex((first) => first <= wrong) : Math.floor(wrong / block.width)
  throw infiniteFault(table, block.starts ? block.columns[wrong] : wrong % block.width, start + row, valuesOf(block)[wrong])
}

export function placeOfRows({ first = 0, groups }: Table, start: number, end: number): RowPlace {
  return { first: first + start, count: end - start, groups: groups?.read(0, start, end) }
}

/** Tells the cross-fitted steps which of the training rows they get. */
export function atRows(steps: readonly Step[], table: Table, start: number, end: number): readonly Step[] {
  return steps.map((step) => (step.training ? { ...step, place: placeOfRows(table, start, end) } : step))
}

/** Applies a step that treats each column separately to its input column number `at`. */
function applyToColumn(step: Step, column: Column, at: number): readonly Column[] {
  const { options, place } = step
  const [rule, fact] = [step.rule as TargetRule, step.facts![at]]
  if (!place) return rule.apply(column, fact, options)
  const training = step.training![at]
  if ('plan' in training) return rule.apply(column, fact, options, { folds: foldsAt(training.plan, place), ofFolds: training.ofFolds })
  return rule.apply({ ...column, values: new Float64Array(0) }, fact, options).map(({ name }, output) => {
    const [values, read] = [new Float64Array(place.count), training.readers[output]]
    for (let i = 0; i < values.length; i++) values[i] = read(place.first + i)
    return { name, values, isScratch: true }
  })
}

/**
 * Applies fitted steps to columns, in order.
 * @param reach - Called before each step with its input columns
 * @param dtype - The dtype in which steps combine columns
 */
export function applySteps(
  columns: readonly Column[],
  steps: readonly Step[],
  reach?: (step: Step, columns: readonly ColumnInfo[]) => void,
  dtype: DType = 'float64',
): readonly Column[] {
  return steps.reduce((current, step) => {
    reach?.(step, current)
    if (!isRowRule(step.rule)) {
      const made: Column[] = []
      for (let at = 0; at < current.length; at++) for (const column of applyToColumn(step, current[at], at)) made.push(column)
      return made
    }
    const { values } = current[0]
    if (values.length === 0) return namesAfter(step).map((name) => ({ name, values }))
    return columnsAfter(step, applyToRows(blockOfPieces(densePieces(current), dtype, false), step))
  }, columns)
}

/** Like {@link applySteps}, but the last step may return one-hot positions, sparse values or whole rows instead of dense columns. */
export function piecesOf(columns: readonly Column[], steps: readonly Step[], dtype: DType): readonly Piece[] {
  const cut = steps.findIndex(({ rule }) => isRowRule(rule))
  if (cut >= 0) {
    const before = piecesOf(columns, steps.slice(0, cut), dtype)
    return piecesOfRows(blockOfPieces(before, dtype, (steps[cut].rule as RowRule).takesSparse), steps.slice(cut), dtype)
  }
  const last = steps.at(-1)
  const name = last?.rule.places ? 'places' : last?.rule.sparse ? 'sparse' : undefined
  if (!last || !name) return densePieces(applySteps(columns, steps))
  return applySteps(columns, steps.slice(0, -1)).map((column, at) => last.rule[name]!(column, last.facts![at], last.options))
}

/** {@link piecesOf} for steps of which the first one has a {@link RowRule}. */
export function piecesOfRows(block: RowBlock, [step, ...rest]: readonly Step[], dtype: DType): readonly Piece[] {
  const made = applyToRows(block, step)
  if (rest.length === 0) return [made]
  return isRowRule(rest[0].rule) ? piecesOfRows(made, rest, dtype) : piecesOf(columnsAfter(step, made), rest, dtype)
}

/** The names of the output columns of a fitted step with a {@link RowRule}. */
export const namesAfter = ({ facts }: Step): readonly string[] => (facts![0] as RowFact).names

export const densePieces = (columns: readonly Column[]): Piece[] => columns.map(({ values }) => ({ width: 1, values }))

function applyToRows(block: RowBlock, step: Step): RowBlock {
  const rule = step.rule as RowRule
  return rule.transform(rule.takesSparse ? block : asDense(block), step.facts![0] as RowFact, step.options)
}

function columnsAfter(step: Step, block: RowBlock): Column[] {
  const [{ matrix, width }, rows] = [asDense(block), countRows(block)]
  const all = new Float64Array(matrix.length)
  return namesAfter(step).map((name, at) => {
    const values = all.subarray(at * rows, (at + 1) * rows)
    for (let row = 0, from = at; row < rows; row++, from += width) values[row] = matrix[from]
    return { name, values, isScratch: true }
  })
}
