/**
 * The difference of two allowed results can describe a few rows, or one site. This is the one check for that. It compares the rows, the
 * held-out rows, the classes and the members of a request with those of all earlier ones.
 */
import { groupBy } from '../../base/group-by.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import type { Member } from '../link/identity.ts'
import type { Selection } from '../shared/selection.ts'
import { hexOf } from './approvals.ts'
import { earlierUses, readSets, rememberUse, type Use } from './earlier-uses.ts'
import type { OwnTable, Selected } from './own-table.ts'
import { rowSetsOf } from './row-sets.ts'
import type { Rules } from './rules.ts'
import { type EarlierSets, type SmallDifference, smallDifferences } from './small-differences.ts'

/** Its text may quote cells, so only its id may leave. */
export type Risk = Use['risks'][number]

export interface RiskContext {
  readonly dir: string
  readonly rules: Rules
  readonly table: OwnTable
  readonly members: readonly Member[]
  /** Keys the ids. Otherwise an id would confirm a guess of the rows. */
  readonly secret: Uint8Array
  /** Whether the members have changed since the uses that name none. */
  readonly hasNewMembers: boolean
}

export interface Assessment {
  /** They include those that were accepted for the same rows before, because the owner may withdraw that. */
  readonly risks: readonly Risk[]
  /** Call it before anything about the rows leaves. It is undefined if the site has used them in this way before. */
  readonly remember?: () => void
}

/** An approval holds for all findings with the same `topic`, rows and members. */
interface Finding {
  readonly topic: unknown
  readonly text: string
  readonly size?: number
}

export function assessRisks(selection: Selection, selected: Selected, context: RiskContext): Assessment {
  const { dir, rules, table, members, secret } = context
  // With noise, a question must not depend on the categories of a request, because it would reveal whether a row has them.
  const hasSets = selection.epsilon === undefined
  const sets = hasSets ? rowSetsOf(selection, table, selected) : []
  const ids = Uint32Array.from([...selected.train, ...selected.test], (row) => table.ids[row]!).sort()
  const rowsHash = hexOf(bytesOf(ids))
  const checksums = sets.map(({ name, sketches }) => [name, sketches.map(([checksum]) => checksum)])
  const id = hexOf(JSON.stringify([selection.table, members, hasSets ? checksums : rowsHash]))
  const use = { id, rowsHash, rows: ids.length, table: selection.table, members: [...members], hasSets, risks: [] }

  const earlier = earlierUses(dir)
  const alike = earlier.filter((each) => each.id === id || (each.rowsHash === rowsHash && changedMembers(each, members)?.length === 0))
  const accepted = alike.flatMap(({ risks }) => risks)
  if (earlier.some((each) => each.id === id)) return { risks: distinct(accepted) }

  const differences = smallDifferences(sets, setsOf(dir, hasSets ? earlier : []), rules)
  const changes = changedRows(differences) ?? changedFile(use, earlier, rules)
  // If the table has changed in only a few rows, so have its groups, and the owner need not read that for each.
  const isTiny = (changes?.size ?? Infinity) < rules.leastCount
  const ofGroups = differences.filter(({ part, from }) => part !== 'table' && !(isTiny && from !== undefined))
  const findings = [
    ...(changes ? [changes] : []),
    ...smallGroups(ofGroups, selection),
    ...(hasSets ? otherMembers(use, earlier, context) : []),
  ]
  const found = findings.map(({ topic, text }) => ({ id: hexOf(secret, rowsHash, JSON.stringify([members, topic])), text }))
  const risks = distinct([...found, ...accepted])
  return { risks, remember: () => rememberUse(dir, { ...use, risks }, sets) }
}

const distinct = (risks: readonly Risk[]): Risk[] => groupBy(risks, ({ id }) => id).map(([first]) => first)

function* setsOf(dir: string, uses: readonly Use[]): Generator<EarlierSets> {
  for (const use of uses) if (use.hasSets) yield { id: use.id, sets: readSets(dir, use) }
}

const bySize = (a: SmallDifference, b: SmallDifference): number => a.size - b.size

function changedRows(differences: readonly SmallDifference[]): Finding | undefined {
  const ofTables = differences.filter(({ part }) => part === 'table')
  // A column with few values hides some changes, so the largest count is the most exact one.
  const byJob = groupBy(ofTables, ({ from, name }) => `${from} ${name.unit}`).map((each) => each.toSorted(bySize).at(-1)!)
  const [closest] = byJob.toSorted(bySize)
  if (!closest) return undefined
  const text = `its values differ from those of an earlier request in only ${counted(closest.size, closest.name.unit)}, so the difference of the results can reveal them`
  return { topic: byJob.map(({ from }) => from), text, size: closest.size }
}

/** Without sets, only the number of rows can show that a change is large. */
function changedFile(use: Use, earlier: readonly Use[], { leastRows }: Rules): Finding | undefined {
  if (earlier.some(({ rowsHash }) => rowsHash === use.rowsHash)) return undefined
  const close = earlier.find(
    ({ hasSets, table = use.table, rows }) => !(hasSets && use.hasSets) && table === use.table && Math.abs(rows - use.rows) < leastRows,
  )
  if (!close) return undefined
  const text = `its ${counted(use.rows, 'row')} may differ from the ${close.rows} of an earlier request in only a few, so the difference of the results can reveal them`
  return { topic: 'file', text }
}

/** One finding for each class or column. */
function smallGroups(differences: readonly SmallDifference[], { heldOut }: Selection): Finding[] {
  const subjectOf = ({ name: { target, label, column } }: SmallDifference): string =>
    label === undefined ? `the column ${column}` : `the class '${label}' of ${target}`
  return groupBy(differences, subjectOf).map((same) => {
    const sorted = same.toSorted(bySize)
    const { size, part, name, from } = sorted.find((each) => each.from === undefined) ?? sorted[0]!
    const few = counted(size, part === 'both' || heldOut === 0 ? name.unit : `${part} ${name.unit}`)
    const fact = from === undefined ? `has only ${few} with a value` : `differs from an earlier request in only ${few}`
    const where = name.label === undefined ? '' : ` in ${name.column}`
    return { topic: [subjectOf(same[0]), heldOut, from], text: `${subjectOf(same[0])} ${fact}${where}` }
  })
}

/** The sites that only one of two jobs had. */
function changedMembers({ members: before }: Use, now: readonly Member[]): string[] | undefined {
  const onlyIn = (some: readonly Member[], others: readonly Member[]) =>
    some.filter(({ key }) => !others.some((other) => other.key === key))
  return before && [...new Set([...onlyIn(before, now), ...onlyIn(now, before)].map(({ name }) => name))]
}

function otherMembers({ table }: Use, earlier: readonly Use[], { members, rules, hasNewMembers }: RiskContext): Finding[] {
  const exact = earlier.filter(({ hasSets }) => hasSets)
  if (exact.some((each) => each.table === table && changedMembers(each, members)!.length === 0)) return []
  const changes = exact.map((each) => changedMembers(each, members)!).filter(({ length }) => length > 0 && length < rules.leastSites)
  const [names] = changes.sort((a, b) => a.length - b.length)
  if (!names && !(hasNewMembers && earlier.some((each) => !each.members))) return []
  const sites = names ? joinWords(names) : 'the sites that have left or joined'
  const text = `the members differ from those of an earlier request, so the difference of the results can reveal the sums of ${sites}`
  return [{ topic: 'members', text }]
}
