/** Finds categories with other names or numbers, such as 1 and 2 instead of 0 and 1. */
import { listed } from '../../../base/text/fault-text.ts'
import { upTo } from '../../../base/up-to.ts'
import type { Column } from '../../../data/preprocessing/table.ts'
import { type Comparison, countValues, type Difference, sumVotes, withoutGaps } from './comparison.ts'

/** A column of numbers has codes if it has no other values than these. */
const smallIntegers = upTo(12).map((at) => at - 1)
const leastShare = 0.02

/** The rows with each possible code. All are 0 if the column has other numbers. */
function codesOf({ words, values }: Column): { text: string; rows: number }[] {
  const counts = countValues(withoutGaps(values))
  if (words) return words.map((text, code) => ({ text, rows: counts.get(code) ?? 0 }))
  const hasCodes = [...counts.keys()].every((value) => smallIntegers.includes(value))
  return smallIntegers.map((code) => ({ text: String(code), rows: hasCodes ? (counts.get(code) ?? 0) : 0 }))
}

/** Sites often lack a category, or have one more. So a site differs only if it both lacks a usual code and has an unusual one. */
export async function compareCodes(columns: readonly Column[], { sum, leastCount }: Comparison): Promise<Difference[]> {
  const own = columns.map(codesOf)
  const votes = own.map((codes) => codes.map(({ rows }) => rows >= leastCount))
  const totals = await sumVotes(
    sum,
    votes.map((each) => [each.includes(true), ...each]),
  )
  return columns.flatMap(({ name, values }, at) => {
    const [voters = 0, ...sites] = totals[at]!
    const leastRows = Math.max(leastCount, leastShare * values.length)
    const unusual = own[at]!.filter(({ rows }, code) => rows >= leastRows && sites[code]! <= voters / 2).map(({ text }) => text)
    const lacking = own[at]!.filter(({ rows }, code) => rows === 0 && sites[code]! >= voters / 2).map(({ text }) => text)
    if (unusual.length === 0 || lacking.length === 0) return []
    const found = `${name} has ${listed(unusual)} at your site, but never ${listed(lacking)}, unlike at most other sites`
    const rule = JSON.stringify({ [name]: { YOURS: 'THEIRS' } })
    return { column: name, kind: 'codes', text: `${found}. If you use other codes, translate each with the rule "words": ${rule}.` }
  })
}
