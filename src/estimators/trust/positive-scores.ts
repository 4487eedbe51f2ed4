/** A model that never finds a rare class still has a high accuracy. These scores show that. */
import { mean } from '../../base/statistics.ts'
import { sumOf } from '../../base/sums.ts'
import { shortened } from '../../base/charts/svg.ts'
import { formatShare } from '../../base/text/format.ts'
import type { ClassScores } from './held-out-scores.ts'

/** The scores of one of two classes. */
export interface PositiveScores {
  readonly positive: string
  /** The share of its alarms that are right. It is 0 without any alarm. */
  readonly precision: number
  /** The share of its rows that get an alarm. */
  readonly recall: number
  readonly f1: number
}

/** The mean recall of the classes that have rows. */
export const balancedAccuracyOf = ({ support, hits }: ClassScores): number =>
  mean(support.flatMap((rows, at) => (rows > 0 ? hits[at] / rows : [])))

/** Undefined unless there are two classes. @param name - The positive class (default: the rarer one) */
export function positiveScores({ classes, support, hits }: ClassScores, name?: string): PositiveScores | undefined {
  if (classes.length !== 2) return undefined
  const at = name === undefined ? Number(support[1] <= support[0]) : classes.indexOf(name)
  const alarms = hits[at] + support[1 - at] - hits[1 - at]
  const [precision, recall] = [alarms, support[at]].map((rows) => hits[at] / rows || 0)
  return { positive: classes[at], precision, recall, f1: (2 * hits[at]) / (alarms + support[at]) || 0 }
}

/** The smaller of two classes is rare below this share of the rows. */
const rareShare = 0.25

/** A sentence about the rare one of two classes, or else nothing. */
export function rareClassText(scores: ClassScores): string {
  const found = positiveScores(scores)
  const least = Math.min(...scores.support)
  if (!found || scores.noise || least === 0 || least >= rareShare * sumOf(scores.support)) return ''
  const name = `the rare class '${shortened(found.positive)}'`
  if (found.recall === 0) return ` It finds no row of ${name}.`
  return ` It finds ${formatShare(found.recall)} of ${name}, and ${formatShare(found.precision)} of its alarms are right.`
}
