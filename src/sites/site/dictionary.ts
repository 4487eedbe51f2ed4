/** Applies the rules `rename`, `words` and `scale`, which give the columns of a file the names, codes and units of the group. */
import { ConfigError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { type Column, isNumber, meaningOf, missingTexts, type Table } from '../../data/preprocessing/table.ts'
import { anyCaseFinder } from '../../data/spellings.ts'
import { columnAt } from './read-table.ts'
import type { TableRules } from './rules.ts'

type Words = NonNullable<TableRules['words']>[string]
type Scale = NonNullable<TableRules['scale']>[string]

/** It may quote a cell, or a column that is not offered, so it is no `Refusal`. */
export const ruleError = (text: string): ConfigError => new ConfigError(shownText(`rules: ${text}`))

export class Dictionary {
  /** A line for each rule that has no effect. `column` adds to it. */
  readonly warnings: string[] = []
  readonly #file: Table
  /** The columns of the file, with the names of the group. */
  readonly #renamed: readonly { readonly name: string }[] = []
  readonly #words: ReadonlyMap<number, Words>
  readonly #scale: ReadonlyMap<number, Scale>

  /** @param onUnknown - Receives a line for each column that a rule names, but the file lacks */
  constructor(file: Table, { rename, words, scale }: TableRules, onUnknown: (text: string) => void) {
    this.#file = file
    const names = this.byPlace('rename', rename, onUnknown)
    this.#renamed = file.columns.map(({ name }, at) => ({ name: names.get(at) ?? name }))
    const twins = groupBy(this.#renamed, ({ name }) => name).find(({ length }) => length > 1)
    if (twins) throw ruleError(`after rename, two columns have the name ${twins[0].name} (give one of them another name)`)
    this.#words = this.byPlace('words', words, onUnknown)
    this.#scale = this.byPlace('scale', scale, onUnknown)
  }

  /** The position of a column in the file, or −1. A rule may use the name in the file, or else that of the group. */
  placeOf(name: string): number {
    const lists = [this.#file.columns, this.#renamed]
    const exact = lists.map((columns) => columns.findIndex((column) => column.name === name)).find((at) => at >= 0)
    return exact ?? lists.flatMap((columns) => columnPlaces(columns, [{ name }])).find((at) => at >= 0) ?? -1
  }

  /** The entries of a rule, by the positions of their columns. */
  byPlace<Entry>(
    rule: string,
    entries: Readonly<Record<string, Entry>> | undefined,
    onUnknown: (text: string) => void,
  ): Map<number, Entry> {
    const found = new Map<number, Entry>()
    for (const [name, entry] of Object.entries(entries ?? {})) {
      const at = this.placeOf(name)
      if (found.has(at)) throw ruleError(`${rule} has two entries for the column ${name} (remove one of them)`)
      if (at >= 0) found.set(at, entry)
      else onUnknown(this.unknownText(rule, name))
    }
    return found
  }

  unknownText(rule: string, name: string): string {
    const names = this.#file.columns.map((column) => column.name)
    return `${rule} names the column '${name}', but the file has none${didYouMean(name, names) || ` — expected one of ${listed(names)}`}`
  }

  /** Whether a rule changes the values of a column. */
  changes(at: number): boolean {
    return this.#words.has(at) || this.#scale.has(at)
  }

  /** A column in the terms of the group. `words` applies before `scale`, so it can remove a code such as −9. */
  column(at: number): Column {
    const [own, words, scale] = [columnAt(this.#file, at), this.#words.get(at), this.#scale.get(at)]
    const worded = words ? withWords(own, words, (text) => this.warnings.push(text)) : own
    return { ...(scale === undefined ? worded : scaled(worded, scale)), ...this.#renamed[at] }
  }
}

/** Values without an entry stay as they are. The result has numbers if all values and all entries are numbers. */
function withWords(column: Column, entries: Words, warn: (text: string) => void): Column {
  const { name, values, words, date, declared } = column
  const keyOf = keyFinder(column, Object.keys(entries))
  const distinct = [...new Set(values)].filter((value) => !Number.isNaN(value))
  const gap = missingTexts([column]).find((text) => entries[text] != null)
  if (gap !== undefined) warn(`words cannot replace '${gap}' in ${name}, because it marks a missing value (set missingValues under read)`)
  else if (distinct.every((value) => keyOf(value) === undefined))
    warn(`words changes nothing in ${name}, because no row has ${listed(Object.keys(entries))} (write the word of your file first)`)

  const texts = new Map<number, string>()
  for (const value of distinct) {
    const key = keyOf(value)
    const text = key === undefined ? (words?.[value] ?? value) : entries[key]
    if (text !== null && text !== '') texts.set(value, String(text))
  }
  const given = Object.values(entries).filter((entry) => entry !== null && entry !== '')
  const [word] = [...texts.values(), ...given.map(String)].filter((text) => !isNumber(text))
  const wantsNumbers = given.length > 0 && given.every((entry) => typeof entry === 'number')
  if (wantsNumbers && word !== undefined)
    throw ruleError(`words has no number for '${word}' in the column ${name} (add one, or null for a missing value)`)
  if (wantsNumbers || (word === undefined && declared !== 'categorical'))
    return { name, ...(date && { date }), values: values.map((value) => Number(texts.get(value))) }
  const codes = new Map(Array.from(new Set(texts.values()), (text, code) => [text, code]))
  return { name, words: [...codes.keys()], values: values.map((value) => codes.get(texts.get(value) ?? '') ?? Number.NaN) }
}

/** Finds the key that stands for a value of a column. Numbers are compared by value, because the file may have `1.0` for `1`. */
function keyFinder(column: Column, keys: readonly string[]): (value: number) => string | undefined {
  const { words } = column
  const find = anyCaseFinder(keys)
  if (words) return (code) => keys[find(words[code]!)]
  const exact = keys.filter((key) => key.trim() !== '').map((key) => [meaningOf(key, column), key] as const)
  const byValue = new Map([...exact.map(([value, key]) => [Math.fround(value), key] as const), ...exact])
  return (value) => byValue.get(value)
}

function scaled({ name, values, words, date }: Column, scale: Scale): Column {
  if (date) throw ruleError(`scale needs numbers, but the column ${name} has dates (remove it from scale)`)
  if (words) throw ruleError(`scale needs numbers, but the column ${name} has text (list it under read as numeric, or use words)`)
  const { factor = 1, offset = 0 } = typeof scale === 'number' ? { factor: scale } : scale
  return { name, values: values.map((value) => value * factor + offset) }
}
