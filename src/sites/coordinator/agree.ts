/** Finds the columns and classes that all sites have, from their descriptions. */
import { ConfigError, DataError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { isNumber } from '../../data/preprocessing/table.ts'
import type { TableOptions } from '../group-types.ts'
import { most } from '../shared/fields.ts'
import type { AgreedColumn, Description, Selection } from '../shared/selection.ts'

export interface Agreement {
  readonly columns: readonly AgreedColumn[]
  readonly target: Selection['target']
  /** With differential privacy: the range of each column of numbers, by name. */
  readonly ranges: ReadonlyMap<string, readonly [number, number]>
}

type Described = Description['columns'][number]

/** @param sites - By name @throws {DataError} with the site and the column, if the sites disagree */
export function agreeOn(sites: ReadonlyMap<string, Description>, { target, task, ignore = [] }: TableOptions): Agreement {
  const byName = [...sites].map(([site, { columns }]) => ({ site, columns: new Map(columns.map((column) => [column.name, column])) }))
  const names = [...new Set(byName.flatMap(({ columns }) => [...columns.keys()]))]
  for (const name of [...ignore, ...(target === undefined ? [] : [target])])
    if (!names.includes(name))
      throw new ConfigError(
        shownText(`sites: no site offers the column '${name}'${didYouMean(name, names) || ` — expected one of ${listed(names)}`}`),
      )

  const ranges = new Map<string, readonly [number, number]>()
  function agreed(name: string): AgreedColumn {
    const lacking = byName.find(({ columns }) => !columns.has(name))
    const fix = name === target ? 'its owner must offer it' : 'its owner must offer it, or else leave it out with --ignore'
    if (lacking) throw new DataError(shownText(`site ${lacking.site} does not offer the column ${name}, but others do (${fix})`))
    const found = byName.map(({ site, columns }) => ({ site, ...columns.get(name)! })).filter(({ isEmpty }) => !isEmpty)
    const odd = found.find((each) => typeOf(each) !== typeOf(found[0]!))
    if (odd) {
      const types = `site ${odd.site} has ${typeOf(odd)} in the column ${name}, but ${found[0]!.site} has ${typeOf(found[0]!)}`
      throw new DataError(shownText(`${types} (an owner must list it under read in the rules, as categorical or numeric)`))
    }
    const bounds = found.flatMap(({ range = [] }) => range)
    if (bounds.length > 0) ranges.set(name, [Math.min(...bounds), Math.max(...bounds)])
    const { words, date } = found[0] ?? {}
    const lists = found.map((each) => each.words ?? [])
    return { name, ...(words && { words: commonWords(lists, most.categories) }), ...(date && { date }) }
  }

  const columns = names.filter((name) => name !== target && !ignore.includes(name)).map(agreed)
  if (columns.length === 0) throw new DataError('sites: no column is left — expected at least one besides the target')
  return { columns, ranges, target: target === undefined ? undefined : targetOf(agreed(target), [...sites.values()], task) }
}

/** A line for each column whose categories at one site occur at no other, as with m and f against male and female. */
export function doubtsAbout(sites: ReadonlyMap<string, Description>, used: readonly string[]): string[] {
  const all = [...sites].flatMap(([site, { columns }]) =>
    columns.flatMap(({ name, words }) => (words?.length ? { site, name, words } : [])),
  )
  return groupBy(all, ({ name }) => name).flatMap((named) => {
    const counts = new Map<string, number>()
    for (const word of named.flatMap(({ words }) => words.map(lowerCase))) counts.set(word, (counts.get(word) ?? 0) + 1)
    const odd = named.findLast(({ words }) => words.every((word) => counts.get(lowerCase(word)) === 1))
    if (!odd || named.length < 2 || !used.includes(odd.name)) return []
    const problem = `site ${odd.site} has ${listed(odd.words)} in the column ${odd.name}, but no other site has any of them`
    return shownText(`${problem} (if the owners mean the same, they must use the same words)`)
  })
}

const typeOf = ({ words, date }: Described): string => (words ? 'text' : date ? 'dates' : 'numbers')

const lowerCase = (word: string): string => word.toLowerCase()

/** The words that most sites have named, in sorted order. Sites may differ in upper and lower case, unless one of them has both forms. */
function commonWords(lists: readonly (readonly string[])[], size: number): string[] {
  const isCaseUsed = lists.some((words) => new Set(words.map(lowerCase)).size < words.length)
  const counts = new Map<string, number>()
  for (const forms of groupBy(lists.flat(), isCaseUsed ? String : lowerCase).sort(([a], [b]) => (a < b ? -1 : 1)))
    counts.set(forms[0], forms.length)
  return [...counts.keys()]
    .sort((a, b) => counts.get(b)! - counts.get(a)!)
    .slice(0, size)
    .sort()
}

function targetOf({ name, words }: AgreedColumn, sites: readonly Description[], task: TableOptions['task']): Selection['target'] {
  const hasClasses = sites.every(({ classes }) => classes)
  if (task === 'values' ? words : task === 'classes' && !hasClasses)
    throw new DataError(
      shownText(`sites: the target ${name} has no ${task} — it has ${words ? 'text' : 'many different numbers'} (leave out the task)`),
    )
  if (task === 'values' || !hasClasses) return { name }
  const classes = commonWords(
    sites.map((each) => each.classes ?? []),
    most.classes,
  )
  if (classes.length < 2)
    throw new DataError(
      shownText(
        `sites: the target ${name} has fewer than two frequent classes (a site names a class only if it has leastCount rows of it)`,
      ),
    )
  return { name, classes: classes.every(isNumber) ? classes.sort((a, b) => Number(a) - Number(b)) : classes }
}
