/** A table of the owner: what the site tells about it, and its rows in the form that the sites have agreed on. */
import { createCipheriv } from 'node:crypto'
import { statSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { DataError } from '../../base/errors.ts'
import { word } from '../../base/rng.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { formatCount } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type Column, type Table, tableOf } from '../../data/preprocessing/table.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { agreedDataset } from '../shared/agreed-dataset.ts'
import { most } from '../shared/fields.ts'
import type { AgreedColumn, Description, Selection } from '../shared/selection.ts'
import { Refusal, refuseUnless, type TableRules } from './rules.ts'

/** As in the readers, a target with at most this many different integers has classes. */
const mostNumbersAsClasses = 20

/** Reads all columns of a file as features. @throws {DataError} if they have no names, by which sites could match them */
export async function readTable(file: string, options: object = {}): Promise<Table> {
  const reader = await findReader(file)
  const full = 'detect' in reader.options && reader.id !== 'numpy' && { detect: 'full' }
  const table = tableOf(await readFile(file, { ...full, ...options, target: 'none' } as object))
  if (table.isNamed) return table
  throw new DataError(shownText(`sites: ${file} has no header — expected the names of the columns in its first line`))
}

/** The rows of a request, by their numbers in the file. */
export interface Selected {
  readonly train: Int32Array
  readonly test: Int32Array
}

export class OwnTable {
  /** Changes with the file and its rules. */
  readonly version: string
  /** Identifies each row by its values. Equal rows have different ids, and a row keeps its id if others are added or removed. */
  readonly ids: Uint32Array
  readonly #rules: TableRules
  readonly #columns: ReadonlyMap<string, Column>

  static versionOf(rules: TableRules): string {
    // A pattern of several files has no such facts, so it is read again for each request.
    const found = statSync(rules.file, { throwIfNoEntry: false })
    return JSON.stringify([rules, found?.isFile() ? [found.mtimeMs, found.size] : performance.now()])
  }

  static async open(rules: TableRules): Promise<OwnTable> {
    const version = OwnTable.versionOf(rules)
    return new OwnTable(rules, await readTable(rules.file, rules.read), version)
  }

  private constructor(rules: TableRules, table: Table, version: string) {
    const { columns, rows, read } = table
    const offered = rules.columns.map((name): [string, Column] => {
      const at = columns.findIndex((column) => column.name === name)
      refuseUnless(at >= 0, `its rules offer the column ${name}, but its file has none (its owner must correct columns in the rules)`)
      return [name, { ...columns[at]!, values: read(at, 0, rows) }]
    })
    this.version = version
    this.#rules = rules
    this.#columns = new Map(offered)
    this.ids = rowIds(table)
  }

  /** Names only the categories and classes that `leastCount` rows have. */
  describe(target: string | undefined, leastCount: number): Description {
    const columns = [...this.#columns.values()].map(({ name, words, date, values }) => ({
      name,
      ...(words && { words: frequent(values, (code) => words[code]!, leastCount, most.categories) }),
      ...(date && { date }),
      isEmpty: values.every(Number.isNaN),
    }))
    if (target === undefined || !this.#columns.has(target)) return { columns, leastCount }
    const { words, values } = this.#column(target)
    const distinct = [...new Set(values)].filter((value) => !Number.isNaN(value))
    const hasClasses = words !== undefined || (distinct.length <= mostNumbersAsClasses && distinct.every(Number.isInteger))
    const classes = frequent(values, (value) => words?.[value] ?? String(value), leastCount, most.classes)
    return { columns, leastCount, ...(hasClasses && { classes }) }
  }

  /** With differential privacy, nothing may depend on the rows, so the description comes from the rules. */
  describeByRules(target: string | undefined, leastCount: number): Description {
    const columns = this.#rules.columns.map((name) => {
      const range = this.#rules.ranges[name]
      refuseUnless(range, `its rules have no range for the column ${name} (for differential privacy, its owner must add it to ranges)`)
      return typeof range[0] === 'number' ? { name, range: range as [number, number] } : { name, words: range as string[] }
    })
    const classes = columns.find(({ name }) => name === target)?.words
    return { columns, leastCount, ...(classes && { classes }) }
  }

  /**
   * Leaves out the rows whose target is missing or has no agreed class. The coordinator cannot influence which rows are held out.
   * @param site - Its name. Without it, all sites would hold out the same of their equal rows, and the score would be too low.
   * @param secret - With differential privacy, it decides which are. Otherwise the counts could confirm a guess about a new row.
   */
  select({ target, heldOut, columns, epsilon }: Selection, site: string, secret: Uint8Array): Selected {
    for (const { name } of columns) this.#column(name)
    const words = target && (epsilon === undefined ? target.classes : this.#ownClasses(target))
    const targets = target && this.#valuesOf({ name: target.name, words })
    const usable = Int32Array.from(upTo(this.ids.length)).filter((row) => !targets || !Number.isNaN(targets[row]))
    const salt = crc32(site)
    const lots = epsilon === undefined ? this.ids.map((id) => word(id, 2, salt, 0)) : encrypted(this.ids, secret)
    const isHeldOut = (row: number): boolean => lots[row]! % 10 < heldOut
    return { train: usable.filter((row) => !isHeldOut(row)), test: usable.filter(isHeldOut) }
  }

  /** A category that was not agreed on becomes a missing value. */
  rowsOf(selection: Selection, rows: Int32Array): Dataset {
    const { columns, target } = selection
    const values = new Float32Array(rows.length * columns.length)
    for (const [j, column] of columns.entries()) {
      const own = this.#valuesOf(column)
      for (let i = 0; i < rows.length; i++) values[i * columns.length + j] = own[rows[i]!]!
    }
    const targets = target && this.#valuesOf({ name: target.name, words: target.classes })
    return agreedDataset(selection, rows.length, values, targets && Float64Array.from(rows, (row) => targets[row]!))
  }

  /** Warnings for the owner about columns whose words differ from the agreed ones. They quote cells, so they must not leave. */
  mismatches({ columns, target }: Selection): string[] {
    return [...columns, ...(target ? [{ name: target.name, words: target.classes }] : [])].flatMap(({ name, words: agreed = [] }) => {
      const { words, values } = this.#column(name)
      const known = new Set(agreed)
      const others = values.filter((code) => words && !Number.isNaN(code) && !known.has(words[code]!))
      if (agreed.length === 0 || others.length < 0.1 * values.length) return []
      const found = `${formatCount(others.length)} rows have a word such as '${words![others[0]!]}' in the column ${name}`
      return `warning: ${found}, but the model will know only ${listed(agreed)} (write the same words in your file, and in any ranges)`
    })
  }

  textsOf(name: string, rows: Int32Array): string[] {
    const { words, values } = this.#column(name)
    refuseUnless(words, `its column ${name} has numbers, but the model reads texts`)
    return Array.from(rows, (row) => words[values[row]!] ?? '')
  }

  /** The numbers of rows have no noise, so with differential privacy the owner alone decides which rows count. */
  #ownClasses({ name, classes }: NonNullable<Selection['target']>): string[] | undefined {
    const range = this.#rules.ranges[name]
    const own = range?.every((each) => typeof each === 'string') ? range : undefined
    const agreed = new Set(classes?.map((each) => each.toLowerCase()))
    const fits = own ? own.every((each) => agreed.has(each.toLowerCase())) : range && !classes
    refuseUnless(fits, `the classes of the request are not those that its rules list for ${name}`)
    return own
  }

  #column(name: string): Column {
    const column = this.#columns.get(name)
    if (column) return column
    throw new Refusal(`its rules do not offer the column ${shownText(name)}`)
  }

  #valuesOf({ name, words: agreed }: AgreedColumn): Float64Array {
    const { words, values } = this.#column(name)
    // The codes of categories would reveal their order in the file.
    refuseUnless(agreed || !words, `its column ${name} has text, but the request expects numbers`)
    if (!agreed) return values
    const codes = new Map([
      ...agreed.map((each, code) => [each.toLowerCase(), code] as const),
      ...agreed.map((each, code) => [each, code] as const),
    ])
    const codeOf = (text = ''): number => codes.get(text) ?? codes.get(text.toLowerCase()) ?? Number.NaN
    return values.map((value) => codeOf(words ? words[value] : String(value)))
  }
}

/** The texts of the most frequent values, in sorted order, so that their counts stay secret. */
export function frequent(values: Float64Array, textOf: (value: number) => string, leastCount: number, size: number): string[] {
  const counts = new Map<number, number>()
  for (const value of values) if (!Number.isNaN(value)) counts.set(value, (counts.get(value) ?? 0) + 1)
  const kept = [...counts].filter(([value, count]) => count >= leastCount && textOf(value).length <= 200).sort((a, b) => b[1] - a[1])
  return kept
    .slice(0, size)
    .map(([value]) => textOf(value))
    .sort()
}

function encrypted(ids: Uint32Array, key: Uint8Array): Uint32Array {
  const blocks = new Uint32Array(4 * ids.length)
  for (const [row, id] of ids.entries()) blocks[4 * row] = id
  const bytes = createCipheriv('aes-256-ecb', key, null).update(blocks)
  return ids.map((_, row) => bytes.readUInt32LE(16 * row))
}

/** They depend neither on the order of the columns, nor on which of them are offered. */
function rowIds({ columns, rows, read }: Table): Uint32Array {
  const ids = new Uint32Array(rows)
  const number = new Float32Array(1)
  const bits = new Uint32Array(number.buffer)
  for (const [at, { words }] of [...columns.entries()].sort(([, a], [, b]) => (a.name < b.name ? -1 : 1))) {
    const values = read(at, 0, rows)
    const ofWords = words?.map((text) => crc32(text))
    for (let row = 0; row < rows; row++) {
      number[0] = values[row]!
      ids[row] = word(ids[row]!, 0, Number.isNaN(number[0]) ? 1 : (ofWords?.[values[row]!] ?? bits[0]!), 0)
    }
  }
  const seen = new Map<number, number>()
  return ids.map((id) => word(id, 1, seen.set(id, (seen.get(id) ?? 0) + 1).get(id)!, 0))
}
