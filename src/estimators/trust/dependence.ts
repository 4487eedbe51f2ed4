/** Five visits of one patient say less than five patients. So a score on related rows is less certain than their number suggests. */
import { sumOf } from '../../base/sums.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { labelledRows } from '../../data/rows/unlabelled.ts'
import { groupsIn, groupValuesOf, hasGroups, timesIn, valuesOf } from '../model-selection/split-keys.ts'
import type { SplitRule } from '../model-selection/split-rule.ts'
import type { Scores } from './held-out-scores.ts'
import { evenSample, rowsAtHand } from './sample.ts'
import { shareInterval } from './tally.ts'

const sampledRows = 5000
/** The latest rows are divided into this many periods. */
const periods = 8
/** A smaller factor hardly changes an interval, and is often only noise. */
const leastFactor = 1.2

/** The rows that define the baseline. After a change of level, any model would beat the constant of earlier times. */
export const baselineRows = ({ kind }: SplitRule, train: Dataset, test: Dataset): Dataset => (kind === 'last' ? test : train)

const sampleOf = (rows: Dataset): Dataset => labelledRows(evenSample(rowsAtHand(rows), sampledRows))

/** Allows for the groups and periods of the held-out rows in their scores. */
export function withDependence(scores: Scores, rule: SplitRule, train: Dataset, test: Dataset): Scores {
  if (rule.kind === 'random') return scores
  const sample = sampleOf(test)
  const { values: targets } = sample.target!
  const usual = sampleOf(baselineRows(rule, train, test)).target!.values
  const effects = unitsOf(sample, rule).map((units) => excessVariance({ targets, usual, areClasses: sample.classes !== undefined }, units))
  // A sample has only a part of the neighbours of each row.
  return widened(scores, 1 + (Math.max(...effects) * (scores.rows - 1)) / (sample.rows - 1))
}

/** Widens the interval and lowers the lead by a design effect (Kish, Survey Sampling, 1965). */
export function widened(scores: Scores, effect: number): Scores {
  const factor = Math.min(scores.rows, effect)
  if (!(factor > leastFactor)) return scores
  const common = { worth: scores.rows / factor, lead: scores.lead / Math.sqrt(factor) }
  if (scores.task === 'classes') return { ...scores, ...common, interval: shareInterval(scores.accuracy, common.worth) }
  const unexplained = 1 - scores.r2
  const ratio = unexplained > 0 ? ((1 - scores.interval[0]) / unexplained) ** Math.sqrt(factor) : 1
  return { ...scores, ...common, interval: [1 - unexplained * ratio, 1 - unexplained / ratio] }
}

/** The group of each row, its period, or both. */
function unitsOf(rows: Dataset, rule: SplitRule): Float64Array[] {
  const groups = hasGroups(rule) ? [groupValuesOf(groupsIn(rows))] : []
  if (rule.kind !== 'last') return groups
  const times = rule.time === undefined ? Float64Array.from(upTo(rows.rows)) : valuesOf(timesIn(rows, rule.time))
  return [...groups, periodsOf(times)]
}

/** Numbers a few periods with equally many rows. */
export function periodsOf(times: Float64Array): Float64Array {
  const sorted = times.toSorted()
  const starts = upTo(periods).map((period) => sorted[Math.floor((period * sorted.length) / periods)])
  return times.map((time) => starts.findLastIndex((start) => start <= time))
}

/** The targets of the scored rows, and those from which the baseline comes. */
interface Targets {
  readonly targets: ArrayLike<number>
  readonly usual: ArrayLike<number>
  readonly areClasses: boolean
}

/** How far each target is from the usual one. Classes count by whether they are the most frequent one. */
function deviationsOf({ targets, usual, areClasses }: Targets): Float64Array {
  const byClass = Map.groupBy(areClasses ? Array.from(usual) : [], (label) => label)
  const [frequent] = [...byClass].reduce((most, each) => (each[1].length > most[1].length ? each : most), [Number.NaN, []])
  const measured = (values: ArrayLike<number>) => Float64Array.from(values, (value) => (areClasses ? Number(value === frequent) : value))
  const mean = sumOf(measured(usual)) / usual.length
  return measured(targets).map((value) => value - mean)
}

/** By which fraction the variance of a sum exceeds that of independent rows. */
export function excessVariance(targets: Targets, units: readonly string[] | Float64Array): number {
  const deviations = deviationsOf(targets)
  const sums = new Map<string | number, number>()
  for (const [row, unit] of units.entries()) sums.set(unit, (sums.get(unit) ?? 0) + deviations[row])
  return sumOf([...sums.values()].map((sum) => sum ** 2)) / sumOf(deviations.map((value) => value ** 2)) - 1
}
