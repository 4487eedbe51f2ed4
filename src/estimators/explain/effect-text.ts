/** Predictions, values and curves in words. */
import { shownText } from '../../base/text/fault-text.ts'
import { formatNumber, formatPercent } from '../../base/text/format.ts'
import { shortened } from '../../base/charts/svg.ts'
import type { ShownValue } from './aligned-rows.ts'
import type { ClassName, Unit } from './model-outputs.ts'
import type { Dependence } from './partial-dependence.ts'

/** Whether the unit is a fraction, which is shown in percent. */
export const isShare = (unit: Unit): boolean => unit === 'probability' || unit === 'vote'

/** A prediction in its unit. */
export const levelText = (value: number, unit: Unit): string => (isShare(unit) ? formatPercent(value, 1) : formatNumber(value))

/** A name in at most 40 characters. */
export const label = (text: ClassName): string => shortened(shownText(String(text)))

/** A value of the table, in at most 40 characters. */
export function valueText(value: ShownValue): string {
  if (value === null) return 'missing'
  if (typeof value === 'string') return label(value.replace(/^([\d-]{10})T(\d\d:\d\d)(?::00|(:\d\d))\.000Z$/, '$1 $2$3'))
  return Number.isInteger(value) ? label(value) : String(Number(value.toPrecision(5)))
}

/** The name of the explained number, such as `probability of yes`. */
export function quantityText(unit: Unit, explained: ClassName | undefined): string {
  if (explained === undefined) return unit === 'target' ? 'prediction' : unit === 'score' ? 'score' : 'logarithm of the prediction'
  const kind = unit === 'vote' ? 'share of votes for' : `${unit} of`
  return `${kind} ${label(explained)}`
}

/** A curve counts as rising or falling if its ends are this close to its extremes, as a fraction of its range. */
const wiggle = 0.15

/** The shape of a curve in words, such as `rises from 12.0 % at 19 to 31.0 % at 60`. */
export function shapeText({ values, average, unit, isCategorical }: Dependence, hasVerb = false): string {
  const [least, most] = [Math.min(...average), Math.max(...average)]
  if (least === most) return `stays at ${levelText(least, unit)}`
  const point = (at: number): string => `${levelText(average[at]!, unit)} ${isCategorical ? 'for' : 'at'} ${valueText(values[at] ?? null)}`
  const [low, high, last] = [average.indexOf(least), average.indexOf(most), average.length - 1]
  const change = (average[last]! - average[0]!) / (most - least)
  if (isCategorical || Math.abs(change) < 1 - wiggle)
    return hasVerb ? `ranges from ${point(low)} to ${point(high)}` : `highest ${point(high)}, lowest ${point(low)}`
  return `${change > 0 ? 'rises' : 'falls'} from ${point(0)} to ${point(last)}`
}

/** The difference between the highest and the lowest point. */
export const rangeOf = ({ average }: Dependence): number => Math.max(...average) - Math.min(...average)

/** The curve of a column for the class that it changes most. */
export function strongestCurve(curves: readonly Dependence[], column: string): Dependence | undefined {
  return curves.filter((curve) => curve.column === column).sort((a, b) => rangeOf(b) - rangeOf(a))[0]
}
