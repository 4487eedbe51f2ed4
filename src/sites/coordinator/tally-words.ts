import { ProtocolError } from '../../base/errors.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Selection } from '../shared/selection.ts'
import { withoutRareWords } from '../shared/tally.ts'
import { declareAdvice, requireTwoClasses } from './agree.ts'
import { askSites, type Patience } from './gather.ts'
import type { Hub } from './hub.ts'

/**
 * Removes the declared words that are rare in the whole group, and says how many rows are left out. With differential privacy, nothing is
 * counted.
 * @param declared - The columns whose words an owner has declared
 */
export async function tallyWords(
  hub: Hub,
  patience: Patience,
  proposed: Selection,
  declared: readonly string[],
): Promise<{ selection: Selection; doubts: string[] }> {
  if (proposed.epsilon !== undefined || (!proposed.target && declared.length === 0)) return { selection: proposed, doubts: [] }
  const request = { task: 'count' as const, ...proposed, tally: [...declared] }
  const { totals } = await askSites(hub, request, patience)
  const selection = { ...proposed, ...withoutRareWords(request, totals[0] ?? []) }
  const { target, leastCount } = selection
  if (!target) return { selection, doubts: [] }

  const rare = proposed.target?.classes?.filter((name) => !target.classes?.includes(name)) ?? []
  const why = rare.length > 0 ? `all sites together have fewer than ${leastCount} rows or persons of ${listed(rare)}` : declareAdvice
  requireTwoClasses(target, why)
  const [withoutTarget, ofOtherClasses] = totals.at(-1) ?? []
  if (withoutTarget === undefined || ofOtherClasses === undefined) throw new ProtocolError('sites: the counts of the sites are incomplete')
  const leftOut = (rows: number, reason: string): string[] =>
    rows === 0 ? [] : [shownText(`${counted(rows, 'row')} ${rows === 1 ? 'is' : 'are'} left out, because ${target.name} ${reason}`)]
  const doubts = [
    ...leftOut(withoutTarget, 'is missing'),
    ...leftOut(ofOtherClasses, `is none of ${listed(target.classes ?? [])} (${why})`),
  ]
  return { selection, doubts }
}
