/** The rule for the rows of a prediction, which docs/predictions.md states. `requireNumbers` checks their numbers after any preprocessing. */
import { DataError, ShapeError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import { cellFault } from '../cell-fault.ts'
import { remembered } from './remembered.ts'
import type { ColumnInfo, Table, TableRows } from './table.ts'

type Row = Readonly<Record<string | number, unknown>>

/** The training columns. If `parts` is present, the model reads only the columns that they list. */
interface Like extends Pick<Table, 'columns' | 'isNamed'> {
  readonly parts?: readonly { readonly columns: readonly number[] }[]
}

/**
 * Checks a list of objects or lists against the training columns, and returns rows that `matchedTable` can read. An absent key becomes a
 * missing value, whatever the other rows contain. Datasets and texts are returned unchanged.
 * @throws {ShapeError} if a list has the wrong length, or objects and lists are mixed
 * @throws {DataError} for a cell that is not a single value, a misspelled key, or an object without any known column
 */
export function checkedRows<Rows>(rows: Rows, like: Like): Rows {
  if (!Array.isArray(rows) || typeof rows[0] !== 'object' || rows[0] === null) return rows
  const { columns, isNamed, parts } = like
  const needed = parts ? usedBy(parts) : allOf(columns)
  const areLists = kinds.array.fits(rows[0])
  let absent: readonly string[] | undefined
  for (let row = 0; row < rows.length; row++) {
    const cells = rows[row] as Row
    if (typeof cells !== 'object' || cells === null || kinds.array.fits(cells) !== areLists) {
      const expected = `${areLists ? 'a list' : 'an object'}, like row 0`
      throw new ShapeError(faultText(`predict: row ${row} cannot be read`, expected, shown(cells), 'give all rows the same form'), { row })
    }
    if (areLists) requireList(cells, row, columns, needed)
    else if (isNamed) {
      const own = absentKeys(cells, row, columns, needed)
      if (absent?.length !== 0) absent = absent?.filter((name) => own.includes(name)) ?? own
    } else for (const [name, cell] of Object.entries(cells)) requireCell(cell, row, name)
  }
  if (!absent?.length) return rows
  const unknown = Object.keys(rows[0] as Row).filter((key) => !namesOf(columns).has(key.normalize()))
  const similar = nearestName(absent[0], unknown)
  const fix = `${similar === undefined ? '' : `rename ${similar} if it is ${absent[0]}, or `}write null to avoid this warning`
  warn(shownText(`predict: no row has ${listed(absent)}, which counts as a missing value (${fix})`))
  // A table has a column if any of its rows has the key.
  return [{ ...(rows[0] as Row), ...Object.fromEntries(absent.map((name) => [name, null])) }, ...(rows as TableRows[]).slice(1)] as Rows
}

const usedBy = remembered((parts: NonNullable<Like['parts']>) => [...new Set(parts.flatMap(({ columns }) => columns))])
const allOf = remembered((columns: readonly ColumnInfo[]) => [...columns.keys()])
const namesOf = remembered((columns: readonly ColumnInfo[]) => new Set(columns.map(({ name }) => name.normalize())))

function requireList(cells: Row, row: number, columns: readonly ColumnInfo[], needed: readonly number[]): void {
  if (cells['length'] !== columns.length) {
    const what = `predict: row ${row} has the wrong number of columns`
    throw new ShapeError(faultText(what, columns.length, shown(cells['length']), 'give the columns in the order of training'), { row })
  }
  for (const at of needed) requireCell(cells[at], row, columns[at].name)
}

/** Checks the cells of an object, and returns the needed columns that it lacks. */
function absentKeys(cells: Row, row: number, columns: readonly ColumnInfo[], needed: readonly number[]): readonly string[] {
  const unmatched: string[] = []
  for (const at of needed) {
    const { name } = columns[at]
    if (Object.hasOwn(cells, name)) requireCell(cells[name], row, name)
    else unmatched.push(name)
  }
  if (unmatched.length === 0) return unmatched
  // A name may have two Unicode forms.
  const [keys, known] = [new Set(Object.keys(cells).map((key) => key.normalize())), namesOf(columns)]
  const absent = unmatched.filter((name) => !keys.has(name.normalize()))
  const others = [...keys].filter((key) => !known.has(key))
  const refuse = (what: string, fix: string): DataError =>
    new DataError(faultText(`predict: row ${row} ${what}`, listed([...known]), listed([...keys]) || 'no keys', fix), { row })
  for (const name of others.length === 0 ? [] : absent) {
    const key = others.find((other) => isMisspelled(other, name))
    if (key !== undefined) throw refuse(`lacks column ${name}`, `rename ${key} to ${name}, or add ${name}: null`)
  }
  if (others.length === keys.size) throw refuse('has no known column', 'name the columns as in training')
  return absent
}

/** Other digits, other letters or a longer name mean another column: `q2` for `q1`, `weight` for `height`, or `userId` for `user`. */
function isMisspelled(key: string, name: string): boolean {
  const [a, b] = [key, name].map((text) => text.toLowerCase().replaceAll(/[\s_-]/g, ''))
  if (a === b) return true
  if (a.length === b.length && [...a].sort().join() !== [...b].sort().join()) return false
  return a.replaceAll(/\D/g, '') === b.replaceAll(/\D/g, '') && Math.abs(a.length - b.length) < 2 && nearestName(a, [b]) !== undefined
}

/** An object with its own `toString`, such as a date or a decimal of a database, is a single value. */
function requireCell(cell: unknown, row: number, column: string): void {
  if (cell === null || (typeof cell !== 'object' && typeof cell !== 'function')) return
  if (kinds.object.fits(cell) && !ArrayBuffer.isView(cell) && typeof cell.toString === 'function' && cell.toString !== {}.toString) return
  const what = `predict: column ${column} cannot be used`
  throw cellFault(row, column, what, 'a number, a text, a boolean, a Date or null', shown(cell), 'give one value for each column')
}
