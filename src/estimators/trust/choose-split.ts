/** Random rows flatter a model if they have relatives among the training rows. So the checks for copies, groups and time choose the split. */
import { formatShare } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { fewRows } from '../../data/row-id.ts'
import { scrambled } from '../../data/rows/fold-plan.ts'
import { keysOfColumns } from '../model-selection/place-of.ts'
import { comparedColumns, startOfLatest } from '../model-selection/split-keys.ts'
import type { SplitRule } from '../model-selection/split-rule.ts'
import { shareOfCopies } from './duplicates.ts'
import { findGroups } from './find-groups.ts'
import { correlationAlong, onePerKey } from './likeness.ts'
import { type CheckedRows, RowChecker } from './row-checker.ts'
import { isCheckable } from './sample.ts'
import { areTimestamps, timeDirection, timesOf } from './time-order.ts'

/** With fewer different times, no folds could follow each other. */
const fewestTimes = 5
/** The time decides the split if it explains this share of the variance of the target. Each row is compared with this many later ones. */
const nearby = { correlation: 0.05, rows: 10 } as const
/** Such a date describes a person. It is not the time of the row. */
const birthName = /birth|born|(^|[^a-z])dob($|[^a-z])|geburt/i

/** @throws {DataError} if no split satisfies all findings */
export function chooseSplit(data: Dataset, share: number): SplitRule {
  if (data.rows < fewRows) return { kind: 'random', share }
  const compared = comparedColumns(data)
  const copies = compared.length === 0 ? 0 : shareOfCopies(data, compared)
  const checker = isCheckable(data) ? new RowChecker(data, copies > 0 ? compared : undefined) : undefined
  const groups = checker && findGroups(data, checker)
  const time = checker && findTime(data, checker.even, groups?.at, share)
  const names = checker ? keysOfColumns(data) : []
  const common = { share, ...(copies === 0 && { hasFewCopies: true as const }) }
  // The workers of a large table number their free texts separately, so equal ones have no common key.
  const hasKeys = copies > 0 && !(lazyOf(data.features) && data.declared?.includes('free text'))
  // Copies have the same group, so that keeps them together, too.
  const ofCopies = hasKeys && !groups ? `about ${formatShare(copies)} of the rows have a copy` : undefined
  const reason = [time?.reason, groups?.reason, ofCopies].filter(Boolean).join(', and ')
  const related = groups ? { column: names[groups.at] } : ofCopies && { isDistinct: true as const }
  if (time) return { ...common, kind: 'last', time: names[time.at], ...related, reason }
  if (groups) return { ...common, kind: 'by', column: names[groups.at], reason }
  return ofCopies ? { ...common, kind: 'distinct', reason } : { ...common, kind: 'random' }
}

/** The column by which the rows are ordered in time, or else the date on which the target depends most. */
function findTime(data: Dataset, { rows, column, likeness }: CheckedRows, groupsAt: number | undefined, share: number) {
  const names = keysOfColumns(data)
  const unrelated = groupsAt === undefined ? rows : onePerKey(rows, column(groupsAt))
  const found = tableOf(data).columns.flatMap((info, at) => {
    const described = { ...info, values: column(at) }
    const times = at === groupsAt || birthName.test(info.name) ? undefined : timesOf(described)
    if (!times || !canDivide(times, share)) return []
    const isOrdered = timeDirection(described) !== 0
    // Beside groups, a split by time costs half of the rows. So their order alone is not enough.
    if (isOrdered && groupsAt === undefined) return { at, strength: info.date ? 3 : 2, reason: `the rows are ordered by ${names[at]}` }
    // A year or a month may describe the row, as the year in which a house was built does.
    if (!likeness || !(isOrdered || info.date || info.words || areTimestamps(times))) return []
    // The order of the file must not decide between equal times, because it may follow the target.
    const order = unrelated
      .filter((row) => !Number.isNaN(times[row]))
      .sort((a, b) => times[a] - times[b] || scrambled(a, 1) - scrambled(b, 1))
    const strength = correlationAlong(order, likeness, nearby.rows)
    return strength < nearby.correlation ? [] : { at, strength, reason: `the target changes with ${names[at]}` }
  })
  return found.toSorted((a, b) => b.strength - a.strength).at(0)
}

/** Whether most rows have a time, and whether the latest ones come near the share. */
function canDivide(times: Float64Array, share: number): boolean {
  if (times.filter(Number.isNaN).length > 0.25 * times.length || new Set(times).size < fewestTimes) return false
  const start = startOfLatest(times, share)!
  const latest = times.filter((time) => time >= start).length / times.length
  return share === 0 || (latest > share / 4 && latest < share + 0.3)
}
