/** A table of the owner, and its rows in the form that the sites have agreed on. */
import { createCipheriv } from 'node:crypto'
import { statSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { word } from '../../base/rng.ts'
import { isAddress } from '../../base/text/address.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import type { Column, Table } from '../../data/preprocessing/table.ts'
import { anyCaseFinder } from '../../data/spellings.ts'
import { agreedDataset } from '../shared/agreed-dataset.ts'
import type { AgreedColumn, Selection } from '../shared/selection.ts'
import { Dictionary, ruleError } from './dictionary.ts'
import { firstIds } from './first-ids.ts'
import { centuryWarnings, readTable } from './read-table.ts'
import { personHashes, rowIds } from './row-hashes.ts'
import { Refusal, refuseUnless, type TableRules } from './rules.ts'
import { type SiteSplit, splitOf } from './split-rule.ts'
import { periodsOf } from '../../estimators/trust/dependence.ts'
import { startOfLatest } from '../../estimators/model-selection/split-keys.ts'
import { likelyPerson, personAdvice } from './usual-columns.ts'

/** The rows of a request, by their numbers in the file. */
export interface Selected {
  readonly train: Int32Array
  readonly test: Int32Array
}

/** A column with the name, the words and the unit of the group, and its entry in the rule `ranges`. */
export interface OfferedColumn extends Column {
  readonly range: TableRules['ranges'][string] | undefined
  /** Its name in the file, unless a rule changes its values. */
  readonly unchangedFrom?: string | undefined
}

/** The categories or classes that the owner has declared. */
export const declaredWords = ({ range }: OfferedColumn): string[] | undefined =>
  range?.every((each) => typeof each === 'string') ? range : undefined

export class OwnTable {
  /** Changes with the file and its rules. It may contain a password. */
  readonly version: string
  /** All columns as they were read, also those that are not offered. */
  readonly file: Table
  readonly columns: readonly OfferedColumn[]
  /** Identifies each row by its values. Equal rows have different ids, and a row keeps its id if others are added or removed. */
  readonly ids: Uint32Array
  /** With the rule `person`: a hash of the person of each row, which is the same in every export. */
  readonly persons: Uint32Array | undefined
  /** Lines for the owner about the rules. They must not leave. */
  readonly warnings: readonly string[]
  readonly #rules: TableRules
  /** The positions of the offered columns in the file. */
  readonly #places: readonly number[]
  #firstIds: Uint32Array | undefined
  readonly #split: SiteSplit

  static versionOf(rules: TableRules): string {
    // An address or a pattern of several files has no such facts, so it is read again for each request.
    const found = isAddress(rules.file) ? undefined : statSync(rules.file, { throwIfNoEntry: false })
    return JSON.stringify([rules, found?.isFile() ? [found.mtimeMs, found.size] : performance.now()])
  }

  static async open(rules: TableRules, signal?: AbortSignal): Promise<OwnTable> {
    const version = OwnTable.versionOf(rules)
    return new OwnTable(rules, await readTable(rules, signal), version)
  }

  private constructor(rules: TableRules, file: Table, version: string) {
    const dictionary = new Dictionary(file, rules, (text) => {
      throw ruleError(text)
    })
    const personAt = rules.person === undefined ? undefined : dictionary.placeOf(rules.person)
    if (personAt === -1) throw ruleError(dictionary.unknownText('person', rules.person!))
    const person = personAt === undefined ? undefined : dictionary.column(personAt)
    const places = rules.columns.map((name) => dictionary.placeOf(name))
    const absent = rules.columns[places.indexOf(-1)]
    if (absent !== undefined)
      throw new Refusal(`its rules offer the column ${absent}, but its file has none (its owner must correct columns in the rules)`)
    const ranges = dictionary.byPlace('ranges', rules.ranges, (text) => dictionary.warnings.push(text))

    this.version = version
    this.file = file
    this.#rules = rules
    this.#places = [...new Set(places)].filter((at) => at !== personAt)
    this.columns = this.#places.map((at) => ({
      ...dictionary.column(at),
      range: ranges.get(at),
      unchangedFrom: dictionary.changes(at) ? undefined : file.columns[at]!.name,
    }))
    this.ids = rowIds(file)
    this.persons = person && personHashes(person)
    this.#split = person ? {} : splitOf(rules, file, dictionary)
    const warnings = [...dictionary.warnings, ...personWarnings(file, person), ...centuryWarnings(this.columns)]
    this.warnings = warnings.map((text) => shownText(`warning: ${text}`))
  }

  /** The name may differ in case. @throws {Refusal} unless the column is offered */
  column(name: string): OfferedColumn {
    const { columns } = this
    const column = columns.find((each) => each.name === name) ?? columns[columnPlaces(columns, [{ name }])[0]!]
    if (column) return column
    throw new Refusal(`its rules do not offer the column ${shownText(name)}`)
  }

  personsOf(rows: ArrayLike<number>): Uint32Array | undefined {
    const { persons } = this
    return persons && Uint32Array.from(rows, (row) => persons[row]!)
  }

  /** Rows with the same key are related, so a score counts them as one case: those of a person, copies, or those of one period. */
  casesOf(rows: Int32Array): ArrayLike<number> {
    const { firsts, times } = this.#split
    const keys = this.persons ?? firsts
    if (keys) return Float64Array.from(rows, (row) => keys[row]!)
    return times ? periodsOf(Float64Array.from(rows, (row) => times[row]!)) : rows
  }

  /** Whether equal rows are held out together. */
  get keepsCopies(): boolean {
    return this.#split.firsts !== undefined
  }

  /** Whether the latest rows are held out. */
  get isByTime(): boolean {
    return this.#split.times !== undefined
  }

  /** Without the rule `person`, each row counts as one. */
  countPersons(rows: ArrayLike<number>): number {
    return this.persons ? new Set(this.personsOf(rows)).size : rows.length
  }

  /** Lets `select` hold out the same rows as in earlier exports, which the file `path` remembers. Persons need no such file. */
  recallExports(path: string): void {
    if (!this.persons) this.#firstIds ??= firstIds(path, this.file, this.#places, this.ids)
  }

  /** All that decides the values of these rows, for the hash of a checkpoint. Without rules that change them, the ids suffice. */
  contents(rows: Int32Array): (string | Uint8Array)[] {
    const { person, split, rename, words, scale } = this.#rules
    const isPlain = !(person ?? split ?? rename ?? words ?? scale) && !this.#firstIds?.some((id, row) => id !== this.ids[row])
    return isPlain ? [bytesOf(this.ids)] : [bytesOf(this.ids), bytesOf(rows), JSON.stringify([person, rename, words, scale])]
  }

  /**
   * Leaves out the rows whose target is missing or has no agreed class. The coordinator cannot influence which rows are held out.
   * @param site - Its name. Without it, all sites would hold out the same of their equal rows, and the score would be too low.
   * @param secret - With differential privacy, it decides which are. Otherwise the counts could confirm a guess about a new row.
   */
  select({ target, heldOut, columns, epsilon }: Selection, site: string, secret: Uint8Array): Selected {
    for (const { name } of columns) this.column(name)
    const words = target && (epsilon === undefined ? target.classes : this.#ownClasses(target))
    const targets = target && this.valuesOf({ name: target.name, words })
    const usable = Int32Array.from(upTo(this.ids.length)).filter((row) => !targets || !Number.isNaN(targets[row]))
    // Whether an export is recognised depends on all its rows. With differential privacy, one row must not move the others.
    const recalled = epsilon === undefined ? this.#firstIds : undefined
    const ids = this.persons ?? recalled ?? this.ids
    const salt = crc32(site)
    const lots = epsilon === undefined ? ids.map((id) => word(id, 2, salt, 0)) : encrypted(ids, secret)
    const { firsts, times } = this.#split
    // The start of the latest rows depends on all rows, which differential privacy does not allow.
    const start = times && epsilon === undefined && heldOut > 0 ? startOfLatest(times, heldOut / 10) : undefined
    const isHeldOut = (row: number): boolean => (start === undefined ? lots[firsts?.[row] ?? row]! % 10 < heldOut : times![row]! >= start)
    return { train: usable.filter((row) => !isHeldOut(row)), test: usable.filter(isHeldOut) }
  }

  rowsOf(selection: Selection, rows: Int32Array): Dataset {
    const { columns, target } = selection
    const values = new Float32Array(rows.length * columns.length)
    for (const [j, column] of columns.entries()) {
      const own = this.valuesOf(column)
      for (let i = 0; i < rows.length; i++) values[i * columns.length + j] = own[rows[i]!]!
    }
    const targets = target && this.valuesOf({ name: target.name, words: target.classes })
    return agreedDataset(selection, rows.length, values, targets && Float64Array.from(rows, (row) => targets[row]!))
  }

  /** The numbers or the agreed codes of all rows. A category that was not agreed on becomes a missing value. */
  valuesOf({ name, words: agreed }: AgreedColumn): Float64Array {
    const { words, values } = this.column(name)
    // The codes of categories would reveal their order in the file.
    refuseUnless(agreed || !words, `its column ${name} has text, but the request expects numbers`)
    if (!agreed) return values
    const find = anyCaseFinder(agreed)
    const codes = words?.map(find)
    return values.map((value) => {
      const code = Number.isNaN(value) ? -1 : (codes?.[value] ?? find(String(value)))
      return code < 0 ? Number.NaN : code
    })
  }

  textsOf(name: string, rows: Int32Array): string[] {
    const { words, values } = this.column(name)
    refuseUnless(words, `its column ${name} has numbers, but the model reads texts`)
    return Array.from(rows, (row) => words[values[row]!] ?? '')
  }

  /** The numbers of rows have no noise, so with differential privacy the owner alone decides which rows count. */
  #ownClasses({ name, classes }: NonNullable<Selection['target']>): string[] | undefined {
    const column = this.column(name)
    const own = declaredWords(column)
    const fits = own ? !own.map(anyCaseFinder(classes ?? [])).includes(-1) : column.range && !classes
    refuseUnless(fits, `the classes of the request are not those that its rules list for ${name}`)
    return own
  }
}

function personWarnings(file: Table, person: Column | undefined): string[] {
  if (!person) {
    const likely = likelyPerson(file)
    return likely === undefined ? [] : [personAdvice(likely)]
  }
  const { length } = person.values.filter(Number.isNaN)
  return length > 1 ? [`${counted(length, 'row')} have no ${person.name}, so they count as one person (fill in that column)`] : []
}

function encrypted(ids: Uint32Array, key: Uint8Array): Uint32Array {
  const blocks = new Uint32Array(4 * ids.length)
  for (const [row, id] of ids.entries()) blocks[4 * row] = id
  const bytes = createCipheriv('aes-256-ecb', key, null).update(blocks)
  return ids.map((_, row) => bytes.readUInt32LE(16 * row))
}
