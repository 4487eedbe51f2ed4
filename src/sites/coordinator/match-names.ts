/** Matches the columns of the sites by their names. Case is ignored, as in predictions. */
import { ConfigError, DataError } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { didYouMean, nearestName } from '../../base/nearest-name.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { joinWords } from '../../base/text/format.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import type { Description } from '../shared/selection.ts'

export type ColumnAtSite = Description['columns'][number] & { readonly site: string }
type Sites = ReadonlyMap<string, Description>

/** An error names at most this many columns that a site lacks. */
const mostNamed = 50

/**
 * @param spellings - These names and the target keep their case
 * @returns the descriptions of each column, in the order of the first site
 * @throws {DataError} with all differences, unless every site offers every column
 */
export function matchNames(sites: Sites, target: string | undefined, spellings: readonly string[]): Map<string, ColumnAtSite[]> {
  const matched = new Map<string, ColumnAtSite[]>()
  for (const [site, { columns }] of sites) {
    const known = Array.from(new Set([...spellings, ...matched.keys()].concat(target ?? [])), (name) => ({ name }))
    for (const [at, place] of columnPlaces(known, columns).entries()) {
      const { name } = known[place] ?? columns[at]!
      matched.set(name, [...(matched.get(name) ?? []), { ...columns[at]!, site }])
    }
  }
  const names = [...matched.keys()]
  if (target !== undefined && !matched.has(target)) throw unknownColumn(target, names)
  const partial = names.filter((name) => matched.get(name)!.length < sites.size)
  if (partial.length === 0) return matched

  const lackedBy = (site: string): string[] => partial.filter((name) => !matched.get(name)!.some((each) => each.site === site))
  const lacking = [...sites.keys()].filter((site) => lackedBy(site).length > 0)
  const alike = groupBy(lacking, (site) => lackedBy(site).join('\n')).sort((a, b) => a.length - b.length)
  const problems = alike.map((some) => lackText(some, lackedBy(some[0]), partial))
  const fix = partial.length > 1 ? 'the owners must match the names with the rule rename, or offer the columns' : 'its owner must offer it'
  const orIgnore = partial.includes(target!) ? '' : `, or else leave ${partial.length > 1 ? 'them' : 'it'} out with --ignore`
  throw new DataError(shownText(`${problems.join('; ')}, but others do (${fix}${orIgnore})`), { columns: partial })
}

/** @param partial - All columns that some site lacks. Those that these sites have are the likely partners. */
function lackText(sites: readonly string[], lacked: readonly string[], partial: readonly string[]): string {
  const spare = partial.filter((name) => !lacked.includes(name))
  const texts = lacked.slice(0, mostNamed).map((name) => {
    const partner = nearestName(name, spare) ?? (partial.length === 2 ? spare[0] : undefined)
    return partner === undefined ? name : `${name} (perhaps ${partner} there)`
  })
  if (lacked.length > mostNamed) texts.push(`${lacked.length - mostNamed} more`)
  const subject = sites.length > 1 ? `sites ${joinWords(sites)} do` : `site ${sites[0]} does`
  return `${subject} not offer the ${lacked.length > 1 ? 'columns' : 'column'} ${joinWords(texts)}`
}

/**
 * A line for each ignored column that no site offers. It is no error, because owners may withhold the column that the coordinator ignores.
 * @throws {ConfigError} if the name looks like a misspelling of a column that would be used
 */
export function unknownIgnored(sites: Sites, ignore: readonly string[]): string[] {
  const descriptions = [...sites.values()]
  const names = descriptions[0]!.columns.map(({ name }) => name)
  const unknown = ignore.filter((_, at) => !descriptions.some(({ offersIgnored }) => offersIgnored?.[at]))
  const misspelt = unknown.find((name) => nearestName(name, names) !== undefined)
  if (misspelt !== undefined) throw unknownColumn(misspelt, names)
  return unknown.map((name) => `no site offers the column '${name}', so ignoring it changes nothing`)
}

const unknownColumn = (name: string, names: readonly string[]): ConfigError =>
  new ConfigError(
    shownText(`sites: no site offers the column '${name}'${didYouMean(name, names) || ` — expected one of ${listed(names)}`}`),
  )
