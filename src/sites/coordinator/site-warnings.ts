import { capital, counted, joinWords } from '../../base/text/format.ts'
import type { Warning } from '../../estimators/trust/warning.ts'
import { type DifferenceKind, differenceKinds, findingsOfTotals, warningsOfFindings } from '../shared/profile.ts'
import { siteNames } from './gather.ts'
import type { SiteTable } from './site-table.ts'

const causes: Readonly<Record<DifferenceKind, string>> = {
  marker: 'a number such as 0 may stand for missing values',
  codes: 'the codes or words are not the same',
  unit: 'the unit may not be the same',
  effect: 'its effect on the target has the opposite direction',
  reversed: 'most columns have the opposite effect on it, so it may be reversed',
}

export const doubtWarnings = ({ doubts }: SiteTable): Warning[] => doubts.map((doubt) => ({ code: 'sites', message: `${capital(doubt)}.` }))

/**
 * Lets the sites check their rows and compare their columns. Each site warns its owner. With differential privacy, nothing else
 * happens, so the result is empty.
 * @param wanted - Columns that some sites lack, so that these can tell their owners
 */
export async function warningsAtSites(table: SiteTable, signal?: AbortSignal, wanted?: string[]): Promise<Warning[]> {
  const { selection } = table
  const { results, totals } = await table.ask({ task: 'profile', ...selection, wanted }, signal)
  if (selection.epsilon !== undefined) return []
  const findings = findingsOfTotals(totals)
  const sites = siteNames(table.hub)
  const differences = findings.differences.flatMap((counts, at): Warning[] => {
    const kinds = differenceKinds.filter((kind) => counts[kind] > 0)
    const column = (selection.columns[at] ?? selection.target)?.name
    if (kinds.length === 0 || column === undefined) return []
    const odd = kinds.reduce((sum, kind) => sum + counts[kind], 0)
    const named = sites.filter((_, rank) => results[rank]!.oddColumns?.includes(column))
    const names = named.length === 0 ? '' : ` (${named.length < odd ? 'including ' : ''}${joinWords(named)})`
    const found = `${column} differs at ${odd} of ${counted(sites.length, 'site')}${names}: ${kinds.map((kind) => causes[kind]).join('; ')}`
    return [{ code: 'sites', column, message: `${found}. Ask the owners to look for the warning and its fix in tutti site log.` }]
  })
  return [...warningsOfFindings(selection, findings), ...differences]
}
