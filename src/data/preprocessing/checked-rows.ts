/**
 * The one check of rows that are objects or lists, which docs/predictions.md states. It finds the cell of each training column, and
 * `read-columns.ts` parses the cells.
 */
import { DataError, ShapeError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { brief, faultText, listed } from '../../base/text/fault-text.ts'
import { cellFault } from '../cell-fault.ts'
import { askedColumns, type TrainedColumns, usedColumns } from './column-block.ts'
import { columnPlaces } from './column-places.ts'
import { remembered } from './remembered.ts'

type Row = Readonly<Record<string | number, unknown>>

/** The key or the index of each training column in a row. It is undefined if the row lacks the column. */
type Keys = readonly (string | number | undefined)[]

/** Receives the guesses that were needed to read rows. */
export interface ReadingNotes {
  /** Counts the objects and lists that have been checked. */
  checked(rows: number): void
  /** One row lacks a column. @param similar - A key of the row that may have been meant */
  lacks(column: string, similar: string | undefined): void
  say(text: string): void
}

/** The keys that stand for columns without names. The first block sets them for all blocks. */
export interface KeyOrder {
  keys?: readonly string[]
}

/** Only this many unknown keys of a row are compared with the names that it lacks. */
const mostCompared = 1000

/**
 * Returns the cells of the used columns, `[columns, rows]`. A key may have another letter case, and an absent key gives `undefined`.
 * @throws {ShapeError} if a list has the wrong length
 * @throws {DataError} for a cell that is not a single value, a misspelled key, or an object without any known column
 */
export function checkedCells(rows: readonly unknown[], like: TrainedColumns, notes?: ReadingNotes, order: KeyOrder = {}): unknown[] {
  const { columns } = like
  const used = usedColumns(like)
  const { names, askedNames } = layoutOf(like)
  const cells = new Array<unknown>(columns.length * rows.length)
  let matcher: KeyMatcher | undefined
  for (let row = 0; row < rows.length; row++) {
    const given = (typeof rows[row] === 'string' ? [rows[row]] : rows[row]) as Row
    if (typeof given !== 'object' || given === null) {
      const expected = `an object with ${listed(askedNames)}, or a list of their values`
      throw new ShapeError(faultText(`predict: row ${row} cannot be read`, expected, shown(given), 'correct the row'), { row })
    }
    let keys: Keys = names
    if (kinds.array.fits(given)) keys = indicesIn(given['length'] as number, like, row)
    else if (!askedNames.every((name) => Object.hasOwn(given, name))) {
      matcher ??= new KeyMatcher(rows, like, notes, order)
      keys = matcher.keysOf(row)
    }
    for (const at of used) {
      const key = keys[at]
      if (key !== undefined) cells[at * rows.length + row] = checkedCell(given[key], row, names[at])
    }
  }
  notes?.checked(rows.length)
  return cells
}

/** A list may have all training columns, or only those that the model uses. */
const layoutOf = remembered((like: TrainedColumns) => {
  const names = like.columns.map(({ name }) => name)
  const asked = askedColumns(like)
  const ofAsked: number[] = []
  for (const [index, at] of asked.entries()) ofAsked[at] = index
  const indicesByLength = new Map<number, Keys>().set(asked.length, ofAsked).set(names.length, [...names.keys()])
  if (like.fields) indicesByLength.set(like.fields.length, like.fields.places)
  return { names, askedNames: asked.map((at) => names[at]), indicesByLength }
})

function indicesIn(length: number, like: TrainedColumns, row: number): Keys {
  const indices = layoutOf(like).indicesByLength.get(length)
  if (indices) return indices
  const what = `predict: row ${row} has the wrong number of columns`
  throw new ShapeError(faultText(what, like.columns.length, length, 'give the columns in the order of training'), { row })
}

interface Match {
  readonly keys: Keys
  readonly absent: readonly { readonly name: string; readonly similar: string | undefined }[]
}

/** Matches the objects that lack the exact name of a column. Objects with the same keys are matched once. */
class KeyMatcher {
  readonly #rows: readonly unknown[]
  readonly #like: TrainedColumns
  readonly #notes: ReadingNotes | undefined
  readonly #matches = new Map<string, Match>()
  readonly #order: KeyOrder

  constructor(rows: readonly unknown[], like: TrainedColumns, notes: ReadingNotes | undefined, order: KeyOrder) {
    this.#order = order
    this.#rows = rows
    this.#like = like
    this.#notes = notes
  }

  keysOf(row: number): Keys {
    const own = Object.keys(this.#rows[row] as Row)
    const id = JSON.stringify(own)
    const match = this.#matches.get(id) ?? matchKeys(own, this.#namesFor(own, row), usedColumns(this.#like), row, this.#areApart)
    if (!this.#matches.has(id)) requireComplete(match, this.#like, row)
    this.#matches.set(id, match)
    for (const { name, similar } of match.absent) this.#notes?.lacks(name, similar)
    return match.keys
  }

  /** If the training columns had no names, other keys than `x0`, `x1`, … count in the order of their first appearance. */
  #namesFor(own: readonly string[], row: number): readonly string[] {
    const { names } = layoutOf(this.#like)
    if (this.#like.isNamed) return names
    const found = columnPlaces(asColumns(own), asColumns(names)).filter((place) => place >= 0).length
    if (found === names.length || found === own.length) return names
    this.#order.keys ??= [...new Set(this.#rows.flatMap((each) => Object.keys(each ?? {})))]
    const { keys } = this.#order
    this.#notes?.say(`the training columns had no names, so the keys count in the order ${listed(keys.slice(0, names.length).map(brief))}`)
    return indicesIn(keys.length, this.#like, row).map((index) => keys[index as number])
  }

  /** A key is no misspelling of a name if some row has both, such as `page` and `age`. */
  readonly #areApart = (key: string, name: string): boolean =>
    this.#rows.some((each) => Object.hasOwn(each ?? {}, key) && Object.hasOwn(each ?? {}, name))
}

/** An absent key is usually a mistake of the caller, if every training row had a value there. */
function requireComplete({ absent }: Match, like: TrainedColumns, row: number): void {
  const { names } = layoutOf(like)
  const lacking = like.gaps && absent.find(({ name }) => !like.gaps!.includes(names.indexOf(name)))
  if (!lacking) return
  const { name, similar } = lacking
  const fix = `${similar === undefined ? '' : `rename ${similar} if it is ${name}, or `}write ${name}: null if the value is unknown`
  throw cellFault(row, name, `predict: column ${name} is absent`, 'a value, as in all training rows', 'no such key', fix)
}

const asColumns = (names: readonly string[]) => names.map((name) => ({ name }))

function matchKeys(
  own: readonly string[],
  names: readonly string[],
  used: ReadonlySet<number>,
  row: number,
  areApart: (key: string, name: string) => boolean,
): Match {
  const keys = columnPlaces(asColumns(own), asColumns(names)).map((place): string | undefined => own[place])
  const matched = new Set(keys)
  const others = own.filter((key) => !matched.has(key)).slice(0, mostCompared)
  const refuse = (what: string, fix: string): DataError =>
    new DataError(faultText(`predict: row ${row} ${what}`, listed(names), listed(own.map(brief)) || 'no keys', fix), { row })
  const absent = names.filter((_, at) => used.has(at) && keys[at] === undefined)
  const plainOthers = others.map(plainName)
  for (const name of absent) {
    const plain = plainName(name)
    const at = plainOthers.findIndex((other, i) => isMisspelled(other, plain) && !areApart(others[i], name))
    if (at >= 0) throw refuse(`lacks column ${name}`, `rename ${others[at]} to ${name}, or add ${name}: null`)
  }
  if (keys.every((key) => key === undefined)) throw refuse('has no known column', 'name the columns as in training')
  return { keys, absent: absent.map((name, at) => ({ name, similar: at === 0 ? nearestName(name, others.map(brief)) : undefined })) }
}

const plainName = (name: string): string => name.toLowerCase().replaceAll(/[\s_-]/g, '')

/** Other digits, other letters or a longer name mean another column: `q2` for `q1`, `weight` for `height`, or `userId` for `user`. */
function isMisspelled(key: string, name: string): boolean {
  if (key === name) return true
  if (Math.abs(key.length - name.length) > 1) return false
  if (key.length === name.length && [...key].sort().join() !== [...name].sort().join()) return false
  return key.replaceAll(/\D/g, '') === name.replaceAll(/\D/g, '') && nearestName(key, [name]) !== undefined
}

/** An object with its own `toString`, such as a date or a decimal of a database, is a single value. */
function checkedCell(cell: unknown, row: number, column: string): unknown {
  if (cell === null || (typeof cell !== 'object' && typeof cell !== 'function')) return cell
  const hasText = typeof cell.toString === 'function' && cell.toString !== {}.toString
  if (hasText && kinds.object.fits(cell) && !ArrayBuffer.isView(cell)) return cell
  const what = `predict: column ${column} cannot be used`
  throw cellFault(row, column, what, 'a number, a text, a boolean, a Date or null', shown(cell), 'give one value for each column')
}
