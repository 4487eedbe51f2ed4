/** The sets of rows over which the results of a job are sums. Each column stands alone, so that a time stamp cannot hide a small change. */
import { crc32 } from 'node:zlib'
import { foldCase } from '../../data/spellings.ts'
import type { Selection } from '../shared/selection.ts'
import type { OwnTable, Selected } from './own-table.ts'
import { addHash, emptySketch, mixed, type Sketch } from './sketch.ts'

/** Two jobs are compared in the sets that have the same name. */
export interface SetName {
  /** A set of persons has one element for all rows of a person. */
  readonly unit: 'row' | 'person'
  /** Without it, an element has all used columns. */
  readonly column?: string | undefined
  /** The column that the elements also have, or by which they are chosen. */
  readonly target?: string | undefined
  /** The class of the rows, in lower case. */
  readonly label?: string | undefined
}

/** A whole table has one sketch. A group has two, of its training rows and its held-out rows, and leaves out missing values. */
export interface RowSet {
  readonly name: SetName
  readonly sketches: readonly Sketch[]
}

/** Differences of about this many rows can be measured. Larger ones may seem smaller, so the site would only ask more often. */
const buckets = { table: 1024, group: 64 }

const missing = 1

/** A fit has several requests for the same rows, so each table keeps its last sets. */
const lastSets = new WeakMap<OwnTable, { readonly key: string; readonly sets: readonly RowSet[] }>()

export function rowSetsOf(selection: Selection, table: OwnTable, selected: Selected): readonly RowSet[] {
  const key = JSON.stringify([selection.columns, selection.target, selection.heldOut])
  if (lastSets.get(table)?.key !== key) lastSets.set(table, { key, sets: sketchSets(selection, table, selected) })
  return lastSets.get(table)!.sets
}

function sketchSets(selection: Selection, table: OwnTable, { train, test }: Selected): RowSet[] {
  const { columns, target } = selection
  const rows = new Int32Array(train.length + test.length)
  rows.set(train)
  rows.set(test, train.length)
  const persons = table.personsOf(rows)
  const data = table.rowsOf(selection, rows)
  const labels = data.target?.values ?? []
  const targets = target && hashesOf(rows.length, (at) => labels[at]!, target.classes)
  const sets: RowSet[] = []

  function addSets(column: string | undefined, cells: Uint32Array): void {
    const partOf = (at: number): number => Number(at >= train.length)
    for (const unit of persons ? (['row', 'person'] as const) : (['row'] as const)) {
      const owners = unit === 'person' ? persons : undefined
      const whole = (hashes: Uint32Array) => sketchesOf(hashes, owners, [emptySketch(buckets.table)], () => 0)
      const groups = (count: number, groupOf: (at: number) => number) => {
        const empty = Array.from({ length: 2 * count }, () => emptySketch(buckets.group))
        return sketchesOf(cells, owners, empty, (at) => (cells[at] === missing ? -1 : 2 * groupOf(at) + partOf(at)))
      }
      const name = { unit, column, target: target && table.column(target.name).name }
      sets.push({ name: { unit, column }, sketches: whole(cells) })
      if (targets) sets.push({ name, sketches: whole(cells.map((cell, at) => cell + mixed(targets[at]!))) })
      if (column === undefined) continue
      sets.push({ name: { unit, column }, sketches: groups(1, () => 0) })
      if (!target?.classes) continue
      const byClass = groups(target.classes.length, (at) => labels[at]!)
      for (const [at, label] of target.classes.entries())
        sets.push({ name: { ...name, label: foldCase(label) }, sketches: byClass.slice(2 * at, 2 * at + 2) })
    }
  }

  // A sum depends neither on the order of the columns, nor on their names.
  const wholeRows = new Uint32Array(rows.length)
  const { values } = data.features
  for (const [j, { name, words }] of columns.entries()) {
    const cells =
      words?.length === 0 && table.column(name).words
        ? Uint32Array.from(table.textsOf(name, rows), (text) => crc32(text))
        : hashesOf(rows.length, (at) => values[at * columns.length + j]!, words)
    for (let at = 0; at < cells.length; at++) wholeRows[at]! += mixed(cells[at]!)
    addSets(table.column(name).name, cells)
  }
  if (targets && !target.classes) addSets(table.column(target.name).name, targets)
  addSets(undefined, wholeRows)
  return sets
}

/** The codes of words differ between jobs, so the words themselves are hashed. */
function hashesOf(length: number, valueAt: (at: number) => number, words: readonly string[] | undefined): Uint32Array {
  const ofWords = words?.map((word) => crc32(foldCase(word)))
  const numbers = new Float32Array(length).map((_, at) => valueAt(at))
  return new Uint32Array(numbers.buffer).map((bits, at) => (Number.isNaN(numbers[at]) ? missing : (ofWords?.[numbers[at]!] ?? bits)))
}

/**
 * Fills and returns `sketches`. The element of a person lacks their id, because a new export may number the persons anew.
 * @param placeOf - The position of the sketch that a row belongs to, or -1
 */
function sketchesOf(hashes: Uint32Array, persons: Uint32Array | undefined, sketches: Sketch[], placeOf: (at: number) => number): Sketch[] {
  const sums = sketches.map(() => new Map<number, number>())
  for (let at = 0; at < hashes.length; at++) {
    const place = placeOf(at)
    if (place < 0) continue
    if (persons) sums[place]!.set(persons[at]! | 0, ((sums[place]!.get(persons[at]! | 0) ?? 0) + mixed(hashes[at]!)) | 0)
    else addHash(sketches[place]!, hashes[at]!)
  }
  for (const [place, ofPersons] of sums.entries()) for (const sum of ofPersons.values()) addHash(sketches[place]!, sum)
  return sketches
}
