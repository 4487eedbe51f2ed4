/** Finds sites that may mean the same with different words. A site names only its frequent words, so a shorter list is no sign of that. */
import { groupBy } from '../../base/group-by.ts'
import { listed } from '../../base/text/fault-text.ts'
import { joinWords } from '../../base/text/format.ts'
import { alikeClasses } from '../../data/readers/alike-classes.ts'
import { anyCaseFinder, foldCase } from '../../data/spellings.ts'

interface WordsAtSite {
  readonly site: string
  readonly words?: readonly string[] | undefined
}

/** Sites that have named the same words. */
interface Camp {
  readonly sites: readonly string[]
  readonly words: readonly string[]
}

const advice = 'if the owners mean the same, they must match their codes with the rule words'

/** The first camp has the most words, and of those the most sites. */
function campsOf(found: readonly WordsAtSite[]): Camp[] {
  const named = found.flatMap(({ site, words }) => (words?.length ? { site, words } : []))
  return groupBy(named, ({ words }) => words.map(foldCase).sort().join('\n'))
    .map((alike) => ({ sites: alike.map(({ site }) => site), words: alike[0].words }))
    .sort((a, b) => b.words.length - a.words.length || b.sites.length - a.sites.length)
}

function wordsBeyond({ words }: Camp, ...others: readonly Camp[]): string[] {
  const find = anyCaseFinder(others.flatMap((other) => other.words))
  return words.filter((word) => find(word) < 0)
}

const campText = ({ sites, words }: Camp): string =>
  `${sites.length > 1 ? `sites ${joinWords(sites)} have` : `site ${sites[0]} has`} ${listed(words)}`

/** A line if half the categories of a site differ, as with m, f and other against male, female and other. */
export function categoryDoubts(column: string, found: readonly WordsAtSite[]): string[] {
  const camps = campsOf(found)
  const odd = camps.findLast((camp) => 2 * wordsBeyond(camp, camps[0]!).length >= camp.words.length)
  if (!odd) return []
  const isAlone = wordsBeyond(odd, ...camps.filter((camp) => camp !== odd)).length === odd.words.length
  return [`${campText(odd)} in the column ${column}, but ${isAlone ? 'no other site has any of them' : campText(camps[0]!)} (${advice})`]
}

/** A line if no site has all classes, as with 1 and 2 against 0 and 1, or if classes look alike. */
export function classDoubts(target: string, found: readonly WordsAtSite[]): string[] {
  const [first, ...others] = campsOf(found)
  if (!first) return []
  const odd = others.filter((camp) => wordsBeyond(camp, first).length > 0)
  if (odd.length === 0) return alikeClasses(first.words)
  const { length } = groupBy(
    [first, ...odd].flatMap(({ words }) => words),
    foldCase,
  )
  return [`${odd.map(campText).join(', and ')} in the target ${target}, but ${campText(first)}, which makes ${length} classes (${advice})`]
}
