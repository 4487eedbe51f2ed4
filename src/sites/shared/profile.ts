/**
 * With a profile, the sites compare their columns with each other, and run the checks of `tutti fit` on their own rows. Their findings are
 * counts and errors, so the same code turns those of one site, or their total, into warnings.
 */
import * as v from 'valibot'
import { ProtocolError } from '../../base/errors.ts'
import { warningsOfCopies } from '../../estimators/trust/duplicates.ts'
import { groupsMessage, warningsOfLeaks } from '../../estimators/trust/leaks.ts'
import { timeOrderWarning } from '../../estimators/trust/time-order.ts'
import type { Warning } from '../../estimators/trust/warning.ts'
import type { DateOrder } from '../../data/dates/date-text.ts'
import { label, list, most } from './fields.ts'
import type { Summed } from './fixed-point.ts'
import { type Selection, selection } from './selection.ts'

export const profileRequest = v.strictObject({
  task: v.literal('profile'),
  ...selection,
  /** The columns that at least half of the sites offer, but which are left out because the others do not. */
  wanted: v.optional(list(label, most.columns)),
})

/** The ways in which a column of one site can differ from that of the others. */
export const noDifference = { marker: 0, codes: 0, unit: 0, effect: 0, reversed: 0 }
export type DifferenceKind = keyof typeof noDifference
export const differenceKinds = Object.keys(noDifference) as DifferenceKind[]

/** Each part of the findings is one sum. It is a list of records with these fields. */
const fields = {
  /** For each column, and then the target: the sites that differ in each way. */
  differences: differenceKinds,
  leaks: ['rows', 'error', 'baseline', 'groups', 'sign'],
  /** For each column, if rows are held out. */
  times: ['sites', 'rising', 'falling'],
  /** One record, if rows are held out. */
  copies: ['rows', 'copies', 'byChance', 'skippedTrain', 'skippedTest'],
  /** One record: the sites whose persons seem to have several rows, and that lack the rule `person`. */
  repeats: ['sites'],
} as const
type Part = keyof typeof fields
const parts = Object.keys(fields) as Part[]

export type Findings = { readonly [Name in Part]: readonly Readonly<Record<(typeof fields)[Name][number], number>>[] }

export function termsOfFindings(findings: Findings): Summed[] {
  return parts.map((part) => {
    const records: readonly Readonly<Record<string, number>>[] = findings[part]
    return Float64Array.from(records.flatMap((record) => fields[part].map((field) => record[field]!)))
  })
}

/** @param totals - All totals of a profile. The findings are its last ones. */
export function findingsOfTotals(totals: readonly Summed[]): Findings {
  if (totals.length < parts.length) throw new ProtocolError('sites: the checks of the sites are incomplete')
  const entries = parts.map((part, at) => {
    const [total, names] = [totals.at(at - parts.length)!, fields[part]]
    const record = (row: number): object => Object.fromEntries(names.map((name, j) => [name, total[row * names.length + j]]))
    return [part, Array.from({ length: total.length / names.length }, (_, row) => record(row))]
  })
  return Object.fromEntries(entries) as Findings
}

const personFix = 'If new rows will be about other persons, each owner must name the column of the persons in the rule person.'
const timeFix = 'each owner must add "split": "last:COLUMN" to the rules of its table'

/** The warnings of `tutti fit`, with fixes that work between sites. */
export function warningsOfFindings(
  { columns, target }: Selection,
  { leaks, times, copies, repeats }: Omit<Findings, 'differences'>,
): Warning[] {
  const goal = { classes: target?.classes, targetName: target?.name }
  const named = columns.map(({ name, date }) => ({ label: name, key: name, ...(date && { date: date as DateOrder }) }))
  const warnings = warningsOfLeaks(goal, named, leaks, personFix)
  if (repeats.some(({ sites }) => sites > 0) && !warnings.some(({ code }) => code === 'groups'))
    warnings.push({ code: 'groups', message: groupsMessage("value in a column of an owner's file", goal, personFix) })
  const ordered = times.findIndex(({ sites, rising, falling }) => rising + falling > sites / 2)
  if (ordered >= 0) warnings.push(timeOrderWarning(columns[ordered]!.name, times[ordered]!.rising > 0, 'random', timeFix))
  return [...warnings, ...copies.flatMap((counts) => warningsOfCopies(counts, 'the rule person or split'))]
}
