/** Finds the columns and classes that all sites have, from their descriptions. */
import { DataError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { isNumber } from '../../data/preprocessing/table.ts'
import { foldCase } from '../../data/spellings.ts'
import type { TableOptions } from '../group-types.ts'
import { most } from '../shared/fields.ts'
import type { AgreedColumn, Description, Selection } from '../shared/selection.ts'
import { type ColumnAtSite, matchNames, unknownIgnored } from './match-names.ts'
import { categoryDoubts, classDoubts } from './word-doubts.ts'
import { type DateOrder, isLocal, rulesOf, withRules } from '../../data/dates/date-order.ts'

export interface Agreement {
  readonly columns: AgreedColumn[]
  readonly target: Selection['target']
  /** With differential privacy: the range of each column of numbers, by name. */
  readonly ranges: ReadonlyMap<string, readonly [number, number]>
  /** The columns whose words an owner has declared. Some of those words may be rare in the whole group. */
  readonly declared: readonly string[]
  /** The columns in which a site has conversations. */
  readonly chats: readonly string[]
  /** Lines for the coordinator, such as that the sites may mean the same with different words. */
  readonly doubts: readonly string[]
}

type Target = NonNullable<Selection['target']>

export const declareAdvice =
  'to use a class that is rare at each site, the owners must list all classes as texts under ranges in their rules'
export const classesAdvice = 'if it has classes, each owner must list them as texts under ranges in the rules, such as ["0", "1"]'

/**
 * @param sites - By name
 * @param spellings - Names of columns that keep this case (default: the case of the first site)
 * @throws {DataError} with the `columns` in its details, if the sites disagree
 */
export function agreeOn(sites: ReadonlyMap<string, Description>, options: TableOptions, spellings: readonly string[] = []): Agreement {
  const matched = matchNames(sites, options.target, spellings)
  const ofIgnored = unknownIgnored(sites, options.ignore ?? [])
  const all = [...matched].map(([name, found]) => ({ name, found: found.filter(({ isEmpty }) => !isEmpty) }))
  requireSameTypes(all, options.epsilon !== undefined)
  for (const column of all) requireOneUnit(column)
  const features = all.filter(({ name }) => name !== options.target)
  if (features.length === 0) throw new DataError('sites: no column is left — expected at least one besides the target')

  const ranges = new Map<string, readonly [number, number]>()
  for (const { name, found } of all) {
    const bounds = found.flatMap(({ range = [] }) => range)
    if (bounds.length > 0) ranges.set(name, [Math.min(...bounds), Math.max(...bounds)])
  }
  const ofTarget = all.find(({ name }) => name === options.target)
  const target = ofTarget && targetOf(agreedColumn(ofTarget), [...sites.values()], options)
  const doubts = [...ofIgnored, ...features.flatMap(({ name, found }) => categoryDoubts(name, found))]
  const classes = [...sites].map(([site, { classes: words }]) => ({ site, words }))
  if (target?.classes) doubts.push(...classDoubts(target.name, classes))
  const [low, high] = (target && ranges.get(target.name)) ?? []
  if (options.task === undefined && Number.isInteger(low) && high === low! + 1)
    doubts.push(`the target ${options.target} is learned as a number from ${low} to ${high} (${classesAdvice})`)
  const declared = all.filter(({ found }) => found.some(({ isDeclared }) => isDeclared)).map(({ name }) => name)
  const chats = all.filter(({ found }) => found.some(({ isChat }) => isChat)).map(({ name }) => name)
  return { columns: features.map(agreedColumn), target, ranges, declared, chats, doubts: doubts.map(shownText) }
}

/** A column, with its description by each site at which it has values. */
interface Matched {
  readonly name: string
  readonly found: readonly ColumnAtSite[]
}

function typeOf({ words, date }: ColumnAtSite): string {
  if (date) return date === 'time' ? 'times' : 'dates'
  return words ? 'text' : 'numbers'
}

function requireSameTypes(all: readonly Matched[], isPrivate: boolean): void {
  const problems = all.flatMap(({ name, found: [first, ...others] }) => {
    const odd = first && others.find((each) => typeOf(each) !== typeOf(first))
    return odd ? { name, text: `site ${odd.site} has ${typeOf(odd)} in the column ${name}, but ${first.site} has ${typeOf(first)}` } : []
  })
  if (problems.length === 0) return
  const fix = isPrivate
    ? 'the owners must write the same kind of ranges: [0, 1] for numbers, or ["0", "1"] for categories and classes'
    : 'an owner must replace its codes with the rule words, or set categorical, numeric or dates under read'
  throw new DataError(shownText(`${problems.map(({ text }) => text).join('; ')} (${fix})`), { columns: problems.map(({ name }) => name) })
}

function requireOneUnit({ name, found }: Matched): void {
  const [first, ...others] = found.filter(({ unit }) => unit)
  const odd = others.find(({ unit }) => unit !== first!.unit)
  if (!odd) return
  const text = `site ${odd.site} has ${odd.unit} in the column ${name}, but ${first!.site} has ${first!.unit}`
  throw new DataError(shownText(`${text} (an owner must convert its numbers with the rule scale)`), { columns: [name] })
}

function agreedColumn({ name, found }: Matched): AgreedColumn {
  const { words, date } = found[0] ?? {}
  if (date) return { name, date: agreedDates(found.map((each) => each.date as DateOrder)) }
  const named = found.flatMap((each) => each.words ?? [])
  return words ? { name, words: commonWords(named, most.categories) } : { name }
}

function agreedDates(dates: readonly DateOrder[]): DateOrder {
  const rules = dates.map(rulesOf)
  // With the order `year`, a model refuses to guess what 01/12/1930 means.
  const order = rules.every((each) => each.order === rules[0]!.order) ? rules[0]!.order : 'year'
  return withRules(order, { isLocal: dates.some(isLocal) })
}

/** The words that most sites have named, in sorted order. Each has the case of the first site. */
function commonWords(named: readonly string[], size: number): string[] {
  return groupBy(named, foldCase)
    .sort((a, b) => b.length - a.length || (a[0] < b[0] ? -1 : 1))
    .slice(0, size)
    .map(([first]) => first)
    .sort()
}

function targetOf({ name, words }: AgreedColumn, sites: readonly Description[], { task, epsilon }: TableOptions): Target {
  const hasClasses = sites.every(({ classes }) => classes)
  if (task === 'values' && words)
    throw new DataError(shownText(`sites: the target ${name} has no values — it has text (leave out the task)`))
  if (task === 'classes' && !hasClasses) {
    const found = epsilon === undefined ? 'many different numbers' : 'a range of numbers'
    throw new DataError(shownText(`sites: the target ${name} has no classes — it has ${found} (${classesAdvice})`))
  }
  if (task === 'values' || !hasClasses) return { name }
  const named = sites.flatMap((each) => each.classes ?? [])
  const classes = commonWords(named, most.classes)
  requireTwoClasses({ name, classes }, declareAdvice)
  return { name, classes: classes.every(isNumber) ? classes.sort((a, b) => Number(a) - Number(b)) : classes }
}

export function requireTwoClasses({ name, classes }: Target, advice: string): void {
  if (classes && classes.length < 2)
    throw new DataError(shownText(`sites: the target ${name} has fewer than two frequent classes (${advice})`), {
      frequentClasses: classes.length,
    })
}
