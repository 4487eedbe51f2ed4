import type { Column, Row } from './columns.ts'

/** One column of some rows. A missing value is null or undefined. */
export interface Cells<Value = unknown> {
  readonly values: ArrayLike<Value>
  /** For each row, its position in `values`, so that a repeated value is converted only once (default: one value for each row). */
  readonly codes?: Int32Array | undefined
}

export interface FilledColumn {
  readonly column: Column
  readonly cells: Cells
}

export const rowCount = ({ values, codes }: Cells): number => (codes ?? values).length

export const cellAt = <Value>({ values, codes }: Cells<Value>, row: number): Value => values[codes ? codes[row] : row]

export const sameCells = (value: unknown, rows: number): Cells => ({ values: [value], codes: new Int32Array(rows) })

export function mapCells<From, To>({ values, codes }: Cells<From>, convert: (value: From) => To): Cells<To> {
  const converted = new Array<To>(values.length)
  for (let at = 0; at < values.length; at++) converted[at] = convert(values[at])
  return { values: converted, codes }
}

/** The rows `[start, end)`. The result never has more values than rows. */
export function sliceCells<Value>({ values, codes }: Cells<Value>, start: number, end: number): Cells<Value> {
  if (!codes) return { values: (values as Value[]).slice(start, end) }
  const some = { values, codes: codes.slice(start, end) }
  return values.length <= end - start ? some : { values: renumber(some.codes).map((code) => values[code]), codes: some.codes }
}

/** For each old code, its new one plus 1. It is all zeros between the calls of `renumber`, and several times as fast as a `Map`. */
let newCodes = new Int32Array(0)

/** Numbers codes from 0 in the order of their first rows, in place. @returns the old code of each new one */
export function renumber(codes: Int32Array): number[] {
  let largest = 0
  for (let row = 0; row < codes.length; row++) largest = Math.max(largest, codes[row])
  if (largest >= newCodes.length) newCodes = new Int32Array(2 * largest + 1)
  const old: number[] = []
  for (let row = 0; row < codes.length; row++) {
    const code = codes[row]
    newCodes[code] ||= old.push(code)
    codes[row] = newCodes[code] - 1
  }
  for (const code of old) newCodes[code] = 0
  return old
}

/** The cell of each row of consecutive blocks. */
export function listOfCells<Value>(blocks: readonly Cells<Value>[]): Value[] {
  const list: Value[] = []
  for (const cells of blocks) for (let row = 0, rows = rowCount(cells); row < rows; row++) list.push(cellAt(cells, row))
  return list
}

export const cellsOfRows = (rows: readonly Row[], width: number): Cells[] =>
  Array.from({ length: width }, (_, at) => ({ values: rows.map((row) => row[at]) }))

export const rowsOfCells = (block: readonly Cells[]): Row[] =>
  Array.from({ length: rowCount(block[0]) }, (_, row) => block.map((cells) => cellAt(cells, row)))

/** A `Map` would take −0 for 0. */
const minusZero = Symbol('-0')

/** Codes the rows of consecutive blocks, with −1 for a missing value. Undefined if they have more than `most` distinct values. */
export function distinctCells(blocks: readonly Cells[], most: number): { values: unknown[]; codes: Int32Array } | undefined {
  const codes = new Int32Array(blocks.reduce((sum, cells) => sum + rowCount(cells), 0))
  const values: unknown[] = []
  const known = new Map<unknown, number>().set(null, -1).set(undefined, -1)
  const codeOf = (value: unknown): number => {
    const key = Object.is(value, -0) ? minusZero : value
    const code = known.get(key)
    if (code !== undefined) return code
    known.set(key, values.length)
    return values.push(value) - 1
  }
  let next = 0
  let found: (number | undefined)[] = []
  for (const [at, { values: own, codes: places }] of blocks.entries()) {
    // The slices of one block share their values.
    if (own !== blocks[at - 1]?.values) found = new Array(places ? own.length : 0)
    if (places) for (let row = 0; row < places.length; row++) codes[next++] = found[places[row]] ??= codeOf(own[places[row]])
    else for (let row = 0; row < own.length; row++) codes[next++] = codeOf(own[row])
    if (values.length > most) return undefined
  }
  return { values, codes }
}
