/** Finds the columns that say whose row it is, and the values that only one person has. */
import type { Dataset, Tensor } from '../dataset.ts'
import { type FoldRule, foldRuleOf } from '../rows/fold-rule.ts'
import { withTexts } from '../splits/kept-texts.ts'
import { overSplits, type SplitTask } from '../splits/over-splits.ts'
import { sampleOf } from './column-kinds.ts'
import { remembered } from './remembered.ts'
import { type ColumnInfo, type Table, tableOf } from './table.ts'
import { groupsOf, tableOfTensor } from './training-table.ts'

const [person, perhapsPerson] = [
  'patient|person|customer|employee|student|participant|kunden?|mitarbeiter',
  'client|user|member|subject|account',
]
const anyPerson = `(${person}|${perhapsPerson}|versicherten)`
const detail = '(first|last|full|sur|given|family|vor|nach)_?name|e?_?mail(_address)?|(tele)?phone(_number)?|telefon(nummer)?|iban|ssn|mrn'
const idOfPerson = new RegExp(
  `^(${person}|id|pid|uid)$|(^|_)${anyPerson}_?(id|key|no|nr|number|nummer|code|name)$|^(${anyPerson}_)?(${detail})$`,
)
/** These may also list programs, products or places. */
const [perhapsId, perhapsName] = [new RegExp(`^(${perhapsPerson})$`), /^(name|street|address|stra(ss|ß)e|adresse)$/]
const mailAddress = /^[^\s@]+@[^\s@]+\.\w+$/

/** With fewer different values, a column such as `customer` rather says `new` or `returning`. */
const fewestPersons = { sure: 10, perhaps: 51 }
/** Longer texts are no names, but for example the subjects of messages. */
const mostNameWords = 3.5

/**
 * Whether a column says whose row it is. A model does not read an `id`, but learns from the spelling of a `name`. A column that the user
 * has declared is neither.
 * @param read - Returns some of its values
 */
export function personKindOf({ name, words, date, declared }: ColumnInfo, read: () => Iterable<number>): 'id' | 'name' | undefined {
  const spelled = name.replace(/(?<=[a-z])(?=[A-Z])|[\s.-]+/g, '_').toLowerCase()
  const some = words?.slice(0, 50) ?? []
  const isSure = idOfPerson.test(spelled) || (some.length > 0 && some.every((word) => mailAddress.test(word)))
  const isId = isSure || (perhapsId.test(spelled) && !some.some((word) => word.includes(' ')))
  const isName = words !== undefined && (perhapsName.test(spelled) || perhapsId.test(spelled))
  if (date || (declared && declared !== 'serial') || !(isId || isName)) return undefined
  const values = new Set(Iterator.from(read()).filter((value) => !Number.isNaN(value)))
  if (values.size < fewestPersons[isSure ? 'sure' : 'perhaps'] || !values.values().every(Number.isInteger)) return undefined
  return isId && some.join(' ').split(' ').length <= mostNameWords * Math.max(1, some.length) ? 'id' : 'name'
}

const kindsOf = remembered((table: Table) => table.columns.map((column, at) => personKindOf(column, () => sampleOf(table, at))))
const ownerColumns = remembered((table: Table): readonly number[] => kindsOf(table).flatMap((kind, at) => (kind ? [at] : [])))

/** The positions of the columns that a model does not read: the ids of persons, and texts that differ for each returning person. */
export const personColumns = remembered((table: Table): readonly number[] => {
  const ids = ownerColumns(table).filter((at) => kindsOf(table)[at] === 'id')
  const isAlias = ({ words, declared }: ColumnInfo, at: number): boolean =>
    words !== undefined && !declared && ids.some((of) => matchOneToOne(sampleOf(table, at), sampleOf(table, of)))
  return table.columns.flatMap((column, at) => (ids.includes(at) || isAlias(column, at) ? [at] : []))
})

function matchOneToOne(values: Float64Array, persons: Float64Array): boolean {
  const [ofValues, ofPersons] = [new Map<number, number>(), new Map<number, number>()]
  const matches = (value: number, row: number): boolean =>
    ofValues.getOrInsert(value, persons[row]) === persons[row] && ofPersons.getOrInsert(persons[row], value) === value
  return values.every(matches) && ofValues.size < values.length / 1.5
}

/** Adds the groups of a split as a last column of persons, because new rows will not belong to them. */
export function withOwners(table: Table, groups: Tensor | undefined): Table {
  if (!groups) return table
  const [own, last] = [tableOfTensor(groups), table.columns.length]
  return {
    ...table,
    columns: [...table.columns, { name: 'person' }],
    read: (at, ...range) => (at === last ? own.read(0, ...range) : table.read(at, ...range)),
    readRuns: table.readRuns && own.readRuns && ((at, runs) => (at === last ? own.readRuns!(0, runs) : table.readRuns!(at, runs))),
  }
}

/** A view of rows in memory, with {@link withOwners}. */
export const ownedTable = (rows: Dataset): Table => withOwners(tableOf(rows), groupTensorOf(foldRuleOf(rows)))

export const groupTensorOf = (rule: FoldRule | undefined): Tensor | undefined => (typeof rule === 'function' ? rule.tensor : undefined)

/** The person of each value or word. NaN means that several have it. */
type Owners<Key> = Map<Key, number>

function addOwner<Key>(owners: Owners<Key>, key: Key, person: number): void {
  if (owners.getOrInsert(key, person) !== person) owners.set(key, Number.NaN)
}

const ofOne = <Key>(owners: Owners<Key>): Key[] => [...owners].flatMap(([key, person]) => (Number.isNaN(person) ? [] : [key]))

/** A column of values, and one of persons. */
type Pair = readonly [values: number, persons: number]

function ownersIn({ read, rows, blockRows = rows }: Table, pairs: readonly Pair[]): Owners<number>[] {
  const all = pairs.map((): Owners<number> => new Map())
  // Most rows have a small code that is known to be shared, and need no lookup.
  const shared = pairs.map(() => new Uint8Array(2 ** 12))
  for (let start = 0; start < rows; start += blockRows) {
    const columns = new Map<number, Float64Array>()
    const column = (at: number): Float64Array => columns.getOrInsertComputed(at, () => read(at, start, Math.min(rows, start + blockRows)))
    for (const [pair, [at, of]] of pairs.entries()) addOwners(all[pair], shared[pair], column(at), column(of))
  }
  return all
}

function addOwners(owners: Owners<number>, isShared: Uint8Array, values: Float64Array, persons: Float64Array): void {
  for (let row = 0; row < values.length; row++) {
    const value = values[row]
    const code = value | 0
    const isSmall = code === value && code >= 0 && code < isShared.length
    if (Number.isNaN(value) || (isSmall && isShared[code])) continue
    addOwner(owners, value, persons[row])
    if (isSmall && Number.isNaN(owners.get(value))) isShared[code] = 1
  }
}

export const findOwners: SplitTask<readonly Pair[], Owners<number>[]> = {
  module: import.meta.url,
  name: 'findOwners',
  start: (pairs) => (split) => ownersIn(withOwners(tableOf(split.rows), split.beside), pairs),
}

/**
 * The categories and numbers that only one person has, by the position of their column.
 * @param large - The dataset of the table, if its splits are summarised
 */
export function personalValues(table: Table, columns: readonly number[], large?: Dataset): Map<number, Set<string | number>> {
  const pairs = columns.flatMap((at) => ownerColumns(table).map((of): Pair => [at, of]))
  const found = new Map(columns.map((at) => [at, new Set<string | number>()]))
  if (pairs.length === 0) return found
  const all = pairs.map((): Owners<number> => new Map())
  for (const some of large ? overSplits(large, findOwners, pairs, { beside: groupsOf(large) }) : [ownersIn(table, pairs)])
    for (const [pair, owners] of some.entries()) for (const [value, person] of owners) addOwner(all[pair], value, person)
  for (const [pair, [at]] of pairs.entries())
    for (const value of ofOne(all[pair])) found.get(at)!.add(table.columns[at].words?.[value] ?? value)
  return found
}

/** The words that only one person has in a column of texts. Of a table on the disk, it reads a sample, in which a word must occur twice. */
export function personalWords(table: Table, at: number, wordsOf: (text: string) => Iterable<string>): Set<string> {
  const read = (column: number): Float64Array => (table.readRuns ? sampleOf(table, column) : table.read(column, 0, table.rows))
  const found = ownerColumns(table).flatMap((of) => {
    const { words: texts = [], values } = withTexts({ ...table.columns[at], values: read(at) })
    const [persons, owners, repeated] = [read(of), new Map<string, number>(), new Set<string>()]
    for (const [row, code] of values.entries())
      for (const word of new Set(wordsOf(texts[code] ?? ''))) {
        if (owners.has(word)) repeated.add(word)
        addOwner(owners, word, persons[row])
      }
    return ofOne(owners).filter((word) => repeated.has(word))
  })
  return new Set(found)
}
