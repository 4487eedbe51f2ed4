/** What the threshold of a classifier of two classes should achieve, and the threshold that does. */
import { ConfigError, DataError } from '../../base/errors.ts'
import { shown } from '../../base/option-checks.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { formatShare } from '../../base/text/format.ts'

/**
 * A fixed probability, the best F1, the least precision or recall, or the lowest cost, given those of a false alarm and of a missed row.
 * As a text: `0.3`, `f1`, `precision:0.5`, `recall:0.9` or `cost:1,20`.
 */
export type ThresholdGoal =
  | number
  | 'f1'
  | { readonly precision: number }
  | { readonly recall: number }
  | { readonly cost: readonly [falseAlarm: number, miss: number] }

/** @throws {ConfigError} for anything that is no goal */
export function parseGoal(given: unknown): ThresholdGoal {
  const goal: unknown = typeof given === 'string' ? goalOfText(given) : given
  const isShare = (value: unknown): boolean => typeof value === 'number' && value > 0 && value <= 1
  const { precision, recall, cost, ...others } = Object(goal) as Record<string, unknown>
  const areCosts = Array.isArray(cost) && cost.length === 2 && cost.every((each) => Number.isFinite(each) && each > 0)
  const isOne = Object.keys(Object(goal)).length === 1 && Object.keys(others).length === 0
  if (goal === 'f1' || isShare(goal) || (isOne && (areCosts || isShare(precision ?? recall)))) return goal as ThresholdGoal
  const fix = 'cost:1,20 means that a missed row costs as much as 20 false alarms'
  throw new ConfigError(faultText('threshold: unknown goal', '0.3, f1, precision:0.5, recall:0.9 or cost:1,20', shown(given), fix))
}

function goalOfText(text: string): unknown {
  const [kind, rest] = text.split(/:(.*)/s)
  const numberOf = (each: string): number => (each.endsWith('%') ? Number(each.slice(0, -1)) / 100 : Number(each))
  if (rest === undefined) return text === 'f1' ? text : numberOf(text)
  return { [kind]: kind === 'cost' ? rest.split(',').map(Number) : numberOf(rest) }
}

/** The weights of the rows that get an alarm at a threshold. */
interface Point {
  readonly threshold: number
  readonly hits: number
  readonly falseAlarms: number
}

/** A precision of fewer alarms is mostly luck. */
const fewestAlarms = 10

/** From no alarm to an alarm for every row. Each threshold lies between two probabilities, so that rounding changes no answer. */
function curveOf(shares: Float64Array, arePositive: ArrayLike<number>, weights?: ArrayLike<number>): (Point & { readonly rows: number })[] {
  const order = Int32Array.from(shares.keys()).sort((a, b) => shares[b] - shares[a])
  const curve = [{ threshold: 1, hits: 0, falseAlarms: 0, rows: 0 }]
  let hits = 0
  let falseAlarms = 0
  for (const [at, row] of order.entries()) {
    if (arePositive[row]) hits += weights?.[row] ?? 1
    else falseAlarms += weights?.[row] ?? 1
    const next = shares[order[at + 1]]
    if (next !== shares[row]) curve.push({ threshold: next === undefined ? 0 : (shares[row] + next) / 2, hits, falseAlarms, rows: at + 1 })
  }
  return curve
}

/**
 * @param shares - The probability of the positive class, for rows that the model has not seen
 * @throws {DataError} if no threshold gives the precision
 */
export function thresholdFor(goal: Exclude<ThresholdGoal, number>, ...rows: Parameters<typeof curveOf>): number {
  const curve = curveOf(...rows)
  const positives = curve.at(-1)!.hits
  const best = (gainOf: (point: Point) => number): number => curve.reduce((a, b) => (gainOf(b) > gainOf(a) ? b : a)).threshold
  if (goal === 'f1') return best(({ hits, falseAlarms }) => hits / (hits + falseAlarms + positives))
  if ('cost' in goal) return best(({ hits, falseAlarms }) => goal.cost[1] * hits - goal.cost[0] * falseAlarms)
  if ('recall' in goal) return curve.find(({ hits }) => hits >= goal.recall * positives)!.threshold
  const precisionOf = ({ hits, falseAlarms }: Point): number => hits / (hits + falseAlarms)
  const certain = curve.filter((point) => point.rows >= fewestAlarms)
  const found = certain.findLast((point) => precisionOf(point) >= goal.precision)
  if (found) return found.threshold
  const most = certain.reduce((largest, point) => Math.max(largest, precisionOf(point)), 0)
  throw new DataError(
    faultText('threshold: the model is not that precise', `at most ${formatShare(most)}`, formatShare(goal.precision), 'ask for less'),
  )
}
